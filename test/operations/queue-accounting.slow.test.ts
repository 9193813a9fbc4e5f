/** confirmed = acknowledged + dead-lettered + dropped + pending, as the CLI and the HTTP API show it. */
import { expect, it } from 'vitest';
import { describeQueue } from '../../src/cli/commands/queue.ts';
import { queueAccounting } from '../../src/operations/index.ts';
import { cannedContext } from '../cli/canned-context.ts';
import { serveApi } from '../rigs/http-api-rig.ts';
import { QueueRig } from '../queue/queue-rig.ts';
import { tell } from '../rigs/story.ts';

const NONE = { confirmed: 0, acknowledged: 0, moved: 0, deadLettered: 0, dropped: 0, droppedByCause: {}, pending: 0 };

let commands = 0;

async function described(cluster, name, format) {
  const options = {
    format,
    views: {},
    ports: cluster.clientPorts(`cli${(commands += 1)}`),
    bootstrap: cluster.bootstrap(),
    timeoutMs: 10_000,
  };
  const { context, output } = cannedContext(options);
  await cluster.wait(describeQueue(context, name).finally(() => context.access.close()));
  return output();
}

async function accountingOf(cluster, name) {
  const { subscriptions } = await serveApi(cluster).ok(`GET /queues/${name}`);
  expect(JSON.parse(await described(cluster, name, 'json')).subscriptions[0].accounting).toEqual(
    subscriptions[0].accounting,
  );
  return subscriptions[0].accounting;
}

it('adds up through transactions, dead letters, a redrive, reclaim, a failover and an index rebuild', () =>
  tell({ segmentBytes: 4096, sizes: { memoryBudget: 4 << 20 } }, async (stage) => {
    const { cluster } = stage;
    const rig = await QueueRig.create(stage, { 'queue.filter.sql': 'skip IS NULL' });
    const inTransaction = (id) => ({ transactional: true, producer: { id, epoch: 0, baseSequence: 0 } });
    const end = (producerId, committed) => {
      const marker = { producerId, producerEpoch: 0, coordinatorTerm: 0, committed };
      return cluster.wait(new Promise((resolve) => rig.leader.partition.writeMarker(marker, resolve)));
    };
    await rig.publish(['aborted'], inTransaction(1));
    await rig.publish(['committed'], inTransaction(2));
    expect(await accountingOf(cluster, 'q')).toEqual(NONE);
    await end(1, false);
    await end(2, true);
    const skipped = { text: 'skipped', headers: [{ key: 'skip', value: Buffer.from('1') }] };
    await rig.publish([skipped, 'rejected', 'redriven', 'buried', { text: 'later', delay: '1d' }]);
    const [committed, rejected, redriven, buried] = await rig.take(4);
    await rig.settle([committed], 'ack');
    await rig.settle([rejected, redriven], 'reject');
    await rig.settle([buried], 'bury');
    await cluster.run(2000);
    expect(await serveApi(cluster).ok('POST /queues/q.dlq/redrive', { max: 1 })).toMatchObject({ redriven: 1 });
    await cluster.run(1000);
    for (let round = 0; round < 40; round += 1) {
      await rig.publish(['x'.repeat(1000)]);
      await rig.settle(await rig.take(1), 'ack');
    }
    await cluster.until(() => rig.leader.partition.firstOffset > buried.offset, 120_000, 'the log is reclaimed');

    const expected = {
      ...NONE,
      confirmed: 47,
      acknowledged: 41,
      deadLettered: 2,
      dropped: 1,
      droppedByCause: { filtered: 1 },
      pending: 3,
    };
    expect(await accountingOf(cluster, 'q')).toEqual(expected);
    for (const node of cluster.numbers()) {
      cluster.kill(node);
      cluster.machine(node).damageStore('/data/queue-index');
    }
    await cluster.startAll();
    await rig.untilLeader();
    await cluster.run(1000);
    expect(await accountingOf(cluster, 'q')).toEqual(expected);
    expect(await accountingOf(cluster, 'q.dlq')).toEqual({
      ...NONE,
      confirmed: 2,
      acknowledged: 1,
      moved: 1,
      pending: 1,
    });
    expect(await described(cluster, 'q', 'table')).toMatch(
      /confirmed +47\n= acknowledged +41\n\+ dead-lettered +2\n\+ dropped +1 \(1 filtered\)\n\+ pending +3\n$/,
    );
  }));

it('counts a forwarded timer as moved, not as a dead letter', () =>
  tell({ nodes: 1 }, async (stage) => {
    await stage.topic('target');
    const rig = await QueueRig.create(stage, { 'queue.forward.topic': 'target' });
    await rig.publish([
      { text: 'soon', delay: '1s' },
      { text: 'later', delay: '1d' },
    ]);
    await stage.cluster.run(3000);
    expect(await accountingOf(stage.cluster, 'q')).toEqual({
      ...NONE,
      confirmed: 2,
      acknowledged: 1,
      moved: 1,
      pending: 1,
    });
  }));

it.each([
  ['dead letters', { rejected: 2, attempts: 1 }, { deadLettered: 3, moved: 0 }],
  ['timers', { due: 3 }, { deadLettered: 0, moved: 3 }],
  ['redrives from a queue that buries', { redrive: 3, rejected: 5 }, { deadLettered: 0, moved: 3 }],
  ['both', { due: 2, expired: 1 }, { deadLettered: 1, moved: 2 }],
])('divides the %s that an earlier version forwarded', (_, events, expected) => {
  expect(queueAccounting({ states: {}, events, finished: { forwarded: 3 }, forwarded: {} })).toMatchObject(expected);
});

it('shows a message that no counter accounts for', () => {
  const totals = { states: { ready: 1 }, events: { published: 3 }, finished: { acked: 1 }, forwarded: {} };
  const lost = { dropped: 1, droppedByCause: { lost: 1 } };
  expect(queueAccounting(totals)).toEqual({ ...NONE, confirmed: 3, acknowledged: 1, pending: 1, ...lost });
});

it('shows the group configs that apply to a subscription beside its own', () =>
  tell({}, async ({ cluster }) => {
    await serveApi(cluster).ok('POST /definitions', {
      version: 1,
      topics: [{ name: 'news', partitions: 1, configs: { 'queue.mode': 'subscriptions' } }],
      groups: [{ name: 'g', configs: { 'queue.filter.tags': 'sport', 'queue.lock.ms': '1000' } }],
      subscriptions: [{ topic: 'news', group: 'g', configs: { 'queue.lock.ms': '2000' } }],
    });
    expect((await described(cluster, 'news', 'table')).match(/^queue\..*/gm)).toEqual([
      'queue.lock.ms      2000',
      'queue.filter.tags  sport (group config)',
    ]);
  }));
