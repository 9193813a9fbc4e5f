/** What operators see and can do after records or nodes are lost. */
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { expect, it } from 'vitest';
import { GroupAdmin, Producer, AdminClient } from '../../../src/client/index.ts';
import { groupLag } from '../../../src/client/group-lag.ts';
import { accept, ONE, spoil } from './gap-rig.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { withClient } from '../../rigs/job-rig.ts';
import { Backup, clientOf, committedRecords } from '../../rigs/restore-rig.ts';
import { TransactionalClient } from '../../rigs/transactional-client.ts';

const write = (stage, text) =>
  new Producer(clientOf(stage), {}).send({ topic: 't', key: null, value: Buffer.from(text) });

it('backs up the last copy of a queue and a topic, whose new leader cannot commit', () =>
  withClient({ nodes: 5, settings: ONE.settings }, async ({ stage, cluster, client, run }) => {
    const assignments = [[1, 2, 3]];
    const create = (name, configs) =>
      run(stage.admin.createTopic({ name, partitions: null, replicationFactor: null, assignments, configs }));
    await create('t', {});
    await create('q', { 'queue.mode': 'queue' });
    const queue = await run(client.queue('q'));
    for (const text of ['a', 'b']) await run(Promise.all([queue.send(text), write(stage, text)]));
    for (const node of [3, 2, 1]) {
      cluster.kill(node);
      await cluster.run(5000);
    }
    cluster.startDead([1, 2]);
    await cluster.run(20_000);
    for (const name of ['t', 'q']) {
      await run(stage.admin.electLeader(name, 0, 'unclean'));
      await cluster.run(1000);
      expect(cluster.replica(3, name, 0).latest()).toEqual({ kind: 'offset-not-available' });
    }
    const backup = await Backup.of(stage, undefined, { allowPartial: true });
    expect(backup.manifest.omitted).toEqual([]);
    const target = await backup.replacement(ONE);
    await backup.restore(target);
    expect(await committedRecords(target, 't')).toEqual(['0:a', '1:b']);
    expect((await serveApi(target.cluster).ok('GET /queues/q')).subscriptions).toMatchObject([{ ready: 2 }]);
  }));

it('accounts for the messages that a queue has lost', () =>
  withClient(ONE, async ({ stage, cluster, client, run }) => {
    const queue = await run(client.queue('q', { config: { 'segment.bytes': '1048576' } }));
    const offsets = [];
    for (const id of 'abc') offsets.push((await run(queue.send(id.padEnd(600_000)))).offset);
    await run((await run(queue.receive({ max: 1, wait: 1000 })))[0].ack());
    await cluster.until(() => cluster.replica(1, 'q', 0).firstOffset > 0, 600_000, 'the totals are logged');
    await spoil(stage, 'q', [offsets[1]]);
    await accept(stage, 'q');
    await cluster.run(5000);
    const { subscriptions, notes } = await serveApi(cluster).ok('GET /queues/q');
    expect(notes).toEqual([expect.stringContaining('accepted loss')]);
    expect(subscriptions[0].accounting).toMatchObject({
      confirmed: 3,
      acknowledged: 1,
      pending: 1,
      droppedByCause: { lost: 1 },
    });
  }));

it('counts no lag for a gap at the end of a topic', () =>
  withClient(ONE, async ({ stage, cluster, run }) => {
    await stage.topic('t');
    for (const id of 'abc') await run(write(stage, id.padEnd(20_000)));
    const kafka = clientOf(stage);
    await run(new GroupAdmin(kafka).commit('g', [{ topic: 't', partition: 0, offset: 1 }]));
    const lags = async () => {
      const { node } = cluster.node(1);
      return [
        (await run(groupLag(kafka, { group: 'g', members: [] })))[0].lag,
        (await run(node.coordinators.lag.measure(node.hosting))).entries[0].sum,
        (await serveApi(cluster).ok('GET /groups')).groups[0].lag,
      ];
    };
    expect(await lags()).toEqual([2, 2, 2]);
    await spoil(stage, 't', [1, 2]);
    await accept(stage, 't');
    expect(await lags()).toEqual([0, 0, 0]);
    expect((await serveApi(cluster).ok('GET /groups/g')).caveats.lag.kind).toBe('loss');
    expect((await serveApi(cluster).ok('GET /topics/t')).caveats.records.kind).toBe('loss');
  }));

it.each(['__transaction_state', 't'])(
  'aborts a transaction that an unclean election of %s has left open',
  async (lossy) => {
    const cluster = new SimCluster({ seed: 1, nodes: 5, settings: ONE.settings });
    await cluster.startAll();
    const admin = new AdminClient(cluster.client('admin'));
    const producer = new TransactionalClient(cluster, 'producer', 'id', 2);
    await cluster.wait(producer.init());
    const { replicas } = cluster.record('__transaction_state', 0);
    const assignments = [cluster.numbers().filter((node) => !replicas.includes(node))];
    await cluster.wait(
      admin.createTopic({
        name: 't',
        partitions: null,
        replicationFactor: null,
        assignments,
        configs: { 'min.insync.replicas': '1' },
      }),
    );
    const [stale, ...current] = cluster.record(lossy, 0).replicas.toReversed();
    const send = async () => expect(await cluster.wait(producer.write('t', 0, ['a']))).toBe(0);
    if (lossy === 't') await send();
    cluster.kill(stale);
    await cluster.run(5000);
    if (lossy === 't') expect(await cluster.wait(producer.end(false))).toBe(0);
    else await send();
    await cluster.run(1000);
    for (const node of current) cluster.kill(node);
    cluster.startDead(current);
    await cluster.run(5000);
    await cluster.wait(admin.electLeader(lossy, 0, 'unclean'));
    cluster.startDead();
    await cluster.run(5000);
    expect(await cluster.wait(producer.read('t', 0))).toEqual({ values: [], decided: true });
  },
);
