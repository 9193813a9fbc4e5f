/** A purge, a kick or a redrive is one run with a fixed end and a true count, however often its steps are repeated. */
import { afterEach, expect, it, vi } from 'vitest';
import { QueueAdmin } from '../../../src/client/index.ts';
import { ClientError } from '../../../src/client/client-error.ts';
import { KafkaClient } from '../../../src/client/kafka-client.ts';
import { sleep } from '../../../src/platform/ports/index.ts';
import { SubscriptionMachine } from '../../../src/queue/engine/machine/index.ts';
import { LedHistory } from '../../../src/queue/engine/partition/led-history.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { withClient } from '../../rigs/job-rig.ts';

afterEach(() => vi.restoreAllMocks());

/** Each message is a run of its own. */
const jobs = (count, options = {}) =>
  Array.from({ length: count }, (_, id) => ({ value: 'x', options: { priority: id % 2, ...options } }));

/** The node handles every request of this kind, but the response to every other one is lost. */
function loseResponses(name) {
  const { on } = KafkaClient.prototype;
  let calls = 0;
  vi.spyOn(KafkaClient.prototype, 'on').mockImplementation(async function (node, api, ...rest) {
    const response = await on.call(this, node, api, ...rest);
    if (api.name === name && (calls += 1) % 2 === 1) throw new ClientError('timeout', 'the response was lost');
    return response;
  });
}

it('counts every message once and spares later ones, through lost responses and a failover', () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q'));
    await run(queue.sendBulk(jobs(3000)));
    loseResponses('QueueOperation');
    const leader = cluster.leader('q', 0);
    const discard = vi.spyOn(SubscriptionMachine.prototype, 'discard');
    const [seen, later] = [[], []];
    const purged = queue.purge({
      onProgress: (progress) => {
        if (seen.push(progress) === 1) later.push(queue.send('later'));
      },
    });
    await cluster.until(() => discard.mock.calls.length >= 3, 20_000, 'the purge is under way');
    cluster.kill(leader);
    expect(await run(purged)).toBe(3000);
    await run(later);
    expect(seen).toEqual([0, 3000].map((count) => ({ purged: count, total: 3000 })));
    expect((await run(queue.peek())).map((message) => message.text())).toEqual(['later']);
    expect(Math.max(...discard.mock.results.map(({ value }) => value.count))).toBe(500);
  }));

it('outlasts every timeout while it advances, and delivers meanwhile', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q'));
    const [{ node }] = cluster.nodes();
    const slowPurge = async (start) => {
      await run(queue.sendBulk(jobs(8000, { delay: '1h' })));
      const [subscription] = node.queueEngine.subscriptions();
      const commit = subscription.commit.bind(subscription);
      const pause = () => new Promise((resolve) => node.options.ports.clock.setTimer(2000, resolve));
      subscription.commit = () => pause().then(commit);
      const purged = start();
      await cluster.run(1000);
      await run(queue.send('fresh'));
      const [fresh] = await run(queue.receive({ wait: 20_000 }));
      expect([fresh.text(), subscription.stats().counts.delayed > 0]).toEqual(['fresh', true]);
      await run(fresh.ack());
      const result = await run(purged);
      subscription.commit = commit;
      return result;
    };
    const seen = [];
    expect(await slowPurge(() => queue.purge({ onProgress: ({ purged }) => seen.push(purged) }))).toBe(8000);
    expect([...new Set(seen)]).toEqual(Array.from({ length: 17 }, (_, step) => 500 * step));
    // AMQP, the management API and plain HTTP ask for all steps at once.
    expect(await slowPurge(() => node.operations.internal.run('purge', { topic: 'q' }))).toMatchObject({ value: 8000 });
  }));

it('purges over HTTP in steps, and refuses the cursor of another queue or action', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const api = serveApi(cluster);
    const queue = await run(client.queue('q', { partitions: 3 }));
    await run(client.queue('other'));
    await run(jobs(9).map(({ value }, id) => queue.send(value, { key: `${id}` })));
    const { cursor, ...first } = await api.ok('POST /queues/q/purge?cursor=start');
    expect(first).toEqual({ purged: 0, total: 9 });
    await run(queue.send('later'));
    const statusOf = async (name, text) =>
      (await api.send(`POST /queues/${name}/purge?cursor=${encodeURIComponent(text)}`)).status;
    expect(await statusOf('other', cursor)).toBe(409);
    for (const bad of ['x', cursor.replace('purge', 'buried'), `${cursor},0:0:0:1:0:0`, `${cursor}x`])
      expect(await statusOf('q', bad)).toBe(400);
    for (let repeats = 0; repeats < 2; repeats += 1)
      expect(await api.ok(`POST /queues/q/purge?cursor=${encodeURIComponent(cursor)}`)).toEqual({
        purged: 9,
        total: 9,
        cursor: null,
      });
    expect(await run(queue.counts())).toMatchObject({ ready: 1 });
  }));

it('refuses the cursor of another subscription, or of one that was created again', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const fanout = await run(client.fanout('t'));
    await run(fanout.subscribe('g'));
    await run(fanout.send('x'));
    const { internal } = cluster.nodes()[0].node.operations;
    const source = { topic: 't', group: 'g' };
    const { value } = await run(internal.run('purgeStep', source, {}));
    await run(fanout.subscribe('other'));
    const other = { ...source, group: 'other' };
    expect(await run(internal.run('purgeStep', other, value))).toMatchObject({ code: 'conflict' });
    await run(internal.run('unsubscribe', source));
    const again = await run(fanout.subscribe('g', { from: 'earliest' }));
    expect(await run(internal.run('purgeStep', source, value))).toMatchObject({ code: 'conflict' });
    expect(await run(again.counts())).toMatchObject({ ready: 1 });
  }));

it('kicks no more than it was asked to when responses are lost', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q'));
    await run(queue.sendBulk(jobs(1500, { delay: '1h' })));
    loseResponses('QueueOperation');
    expect(await run(new QueueAdmin(cluster.client('kicker')).kick({ topic: 'q' }, 'delayed', 700))).toBe(700);
    expect(await run(queue.counts())).toMatchObject({ ready: 700, delayed: 800 });
  }));

it('redrives no more than it was asked to, and counts all, when responses are lost', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q'));
    await run(queue.sendBulk(jobs(1500, { ttl: 1 })));
    await cluster.run(3000);
    loseResponses('QueueRedrive');
    const seen = [];
    const result = await run(queue.redrive({ max: 1200, onProgress: ({ redriven }) => seen.push(redriven) }));
    expect([result, seen]).toEqual([{ redriven: 1200, skipped: 0 }, [1000, 1200]]);
    await cluster.run(3000);
    expect(await run(queue.counts())).toMatchObject({ ready: 1200 });
  }));

it('counts every replayed message when responses are lost', () =>
  withClient({}, async ({ client, run }) => {
    const queue = await run(client.queue('q', { config: { 'queue.history': '1h' } }));
    await run(queue.sendBulk(jobs(2500)));
    await run(queue.purge());
    loseResponses('QueueReplay');
    expect(await run(queue.replay({ from: 0 }))).toMatchObject({ replayed: 2500, skipped: 0 });
    expect(await run(queue.counts())).toMatchObject({ ready: 2500 });
  }));

const NARROW = { 'queue.max.length': 10, 'queue.overflow': 'reject' };
const TO_DEAD = { 'queue.dead.letter': 'topic', 'queue.dead.letter.topic': 'dead' };

async function receiveAll({ run }, queue) {
  let count = 0;
  for (
    let messages;
    (messages = await run(queue.receive({ max: 10, wait: 3000 }))).length > 0;
    count += messages.length
  )
    await run(messages.map((message) => message.ack()));
  return count;
}

it('leaves the messages of a redrive that wait for room in their origin', () =>
  withClient({}, async (story) => {
    const { cluster, client, run } = story;
    const dead = await run(client.queue('dead'));
    const queue = await run(client.queue('q', { config: TO_DEAD }));
    await run(queue.sendBulk(jobs(50, { ttl: 1 })));
    await cluster.run(3000);
    await run(client.queue('q', { config: NARROW }));
    expect(await run(dead.redrive({ max: 45 }))).toMatchObject({ redriven: 45 });
    expect(await run(dead.purge())).toBe(5);
    expect(await receiveAll(story, queue)).toBe(45);
  }));

it.each([0, 8])('leaves dead letters that wait for a length limit, with %i rounds of inflow and outflow', (rounds) =>
  withClient({}, async (story) => {
    const { cluster, client, run } = story;
    const dead = await run(client.queue('dead', { config: NARROW }));
    const queue = await run(client.queue('q', { config: TO_DEAD }));
    await run(queue.sendBulk(jobs(50, { ttl: 1 })));
    await cluster.run(1000);
    const purged = new QueueAdmin(cluster.client('operator')).purge({ topic: 'q' });
    for (let round = 0; round < rounds; round += 1) {
      await cluster.run(300);
      await run((await run(dead.receive({ max: 1, wait: 2000 })))[0].ack());
      await run(queue.sendBulk(jobs(3, { ttl: 1 })));
    }
    expect([await run(purged), await receiveAll(story, dead)]).toEqual([0, 50 + 2 * rounds]);
  }),
);

it('leaves dead letters whose target has no leader', () =>
  withClient({ nodes: 3 }, async (story) => {
    const { stage, cluster, client, run } = story;
    await stage.topic('dead', { replicationFactor: 1, configs: { 'queue.mode': 'queue' } });
    const [dead, queue] = await run([client.queue('dead'), client.queue('q', { config: TO_DEAD })]);
    cluster.kill(cluster.leader('dead', 0));
    await run(queue.sendBulk(jobs(20, { ttl: 1 })));
    await cluster.run(3000);
    expect(await run(queue.purge())).toBe(0);
    cluster.startDead();
    await cluster.run(10_000);
    expect(await receiveAll(story, dead)).toBe(20);
  }));

it.each([100_000, 1200])('a kick of %i takes the jobs that are due first, once, and no later ones', (max) =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q'));
    const delayOf = (id: number): number => 864e5 + ((id * 7) % 1500) * 1000;
    await run(queue.sendBulk(jobs(1500).map(({ value }, id) => ({ value, options: { delay: delayOf(id) } }))));
    const [{ node }] = cluster.nodes();
    const [subscription] = node.queueEngine.subscriptions();
    const commit = subscription.commit.bind(subscription);
    subscription.commit = () => sleep(node.options.ports.clock, 300).then(commit);
    const seen: number[] = [];
    const consumer = node.queues.internal.consume({
      sources: [{ topic: 'q' }],
      prefetch: 2000,
      onDeliveries: (deliveries) => {
        for (const each of deliveries) {
          seen.push(each.offset);
          void consumer.settle(each, { kind: 'release', delayMs: 600_000 });
        }
      },
      onEnd: () => undefined,
    }).value;
    const kicked = new QueueAdmin(cluster.client('kicker')).kick({ topic: 'q' }, 'delayed', max);
    await cluster.run(100);
    await run(queue.sendBulk(jobs(10, { delay: '1h' })));
    const first = [...jobs(1500).keys()].filter((id) => delayOf(id) < 864e5 + max * 1000);
    expect(await run(kicked)).toBe(first.length);
    await cluster.run(3000);
    expect(seen.toSorted((left, right) => left - right)).toEqual(first);
  }),
);

it.each(['client', 'node'])('an erasure that the %s drives runs once, for as long as it advances', (driver) =>
  withClient({ nodes: 1 }, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q'));
    for (let count = 0; count < 12; count += 1) await run(queue.send(Buffer.alloc(530_000)));
    for (let held = 0; held < 12;) held += (await run(queue.receive({ max: 12 }))).length;
    const [{ node }, partition] = [cluster.node(1), cluster.replica(1, 'q', 0)];
    const { reader, clock } = node.queueEngine.leader(partition);
    const [read, { logEnd }] = [reader.read.bind(reader), partition];
    // Copying the held messages takes longer than any timeout.
    reader.read = (location) => sleep(clock, 4000).then(() => read(location));
    const erase = vi.spyOn(LedHistory.prototype, 'erase');
    loseResponses('QueueOperation');
    const erasing =
      driver === 'client'
        ? queue.purge({ eraseHistory: true })
        : node.operations.internal.run('eraseHistory', { topic: 'q' }, {});
    expect(await cluster.wait(erasing, 90_000)).toEqual(driver === 'client' ? 0 : { kind: 'ok', value: null });
    expect([erase.mock.calls.length, partition.firstOffset >= logEnd]).toEqual([1, true]);
  }),
);
