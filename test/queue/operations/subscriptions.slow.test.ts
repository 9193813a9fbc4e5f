/** A subscription is one pair of topic and group: it has its own configs, and covers every partition. */
import { expect, it, vi } from 'vitest';
import { NodeSubscriptionRegistry } from '../../../src/queue/engine/partition/subscription-registry.ts';
import { startCluster } from '../../../chaos/testing.ts';
import { QueueAdmin } from '../../../src/client/index.ts';
import { decodeImage, encodeImage, subscriptionsOf } from '../../../src/cluster/metadata/index.ts';
import { ShareMember } from '../../rigs/share-member.ts';

const KEYS = Array.from({ length: 20 }, (_, index) => `k${index}`);

async function start({ nodes = 1 as 1 | 3, seed = 1, settings = {} } = {}) {
  const cluster = await startCluster({ nodes, seed, clock: 'virtual', settings });
  const run = (promise) => cluster.until(promise);
  const client = cluster.connect();
  const admin = new QueueAdmin(cluster.client());
  return {
    cluster,
    client,
    admin,
    run,
    fanout: (name, options = {}) => run(client.fanout(name, options)),
    texts: async (from) => (await run(from.receive({ max: 100, wait: '2s' }))).map((each) => each.text()).sort(),
    registered: (topic) => [...subscriptionsOf(cluster.simulation.image().topicsByName.get(topic)).byGroup.keys()],
    described: async (topic) => (await run(admin.describe(topic))).subscriptions,
    /** Sends to all partitions from a client that has seen the new ones. */
    grow: async (topic, count, mode = 'fanout') => {
      await run(cluster.admin.createPartitions(topic, count));
      await cluster.pass(50);
      const sender = await run(cluster.connect()[mode](topic));
      const sent = await run(Promise.all(KEYS.map((key) => sender.send(key, { key }))));
      expect(new Set(sent.map(({ partition }) => partition)).size).toBe(count);
    },
  };
}

it('keeps the filters of one group on two topics apart', async () => {
  const { cluster, fanout, run, texts } = await start();
  const [orders, users] = [await fanout('orders'), await fanout('users')];
  const placed = await run(orders.subscribe('g', { tags: ['placed'] }));
  const signups = await run(users.subscribe('g', { tags: ['signup'] }));
  for (const topic of [orders, users]) for (const tag of ['placed', 'signup']) await run(topic.send(tag, { tag }));
  expect([await texts(placed), await texts(signups)]).toEqual([['placed'], ['signup']]);
  const image = cluster.simulation.image();
  expect(image.groupConfigs.size).toBe(0);
  expect(decodeImage(encodeImage(image)).image.topicsByName.get('users')).toEqual(image.topicsByName.get('users'));
});

it("takes its own value, then the group's, then the topic's, and never applies a group's to a queue", async () => {
  const { cluster, client, admin, fanout, run, texts } = await start();
  const topic = await fanout('t', { config: { 'queue.filter.tags': 'topic' } });
  const subscription = await run(topic.subscribe('g'));
  const delivered = async () => {
    await cluster.pass(50);
    for (const tag of ['own', 'group', 'topic']) await run(topic.send(tag, { tag }));
    return texts(subscription);
  };
  expect(await delivered()).toEqual(['topic']);
  await run(cluster.admin.alterConfigs({ kind: 'group', name: 'g' }, [{ key: 'queue.filter.tags', value: 'group' }]));
  expect(await delivered()).toEqual(['group']);
  await run(topic.subscribe('g', { tags: ['own'] }));
  await run(topic.subscribe('g', { lock: '1m' }));
  expect(await delivered()).toEqual(['own']);
  await run(admin.configure({ topic: 't', group: 'g' }, { 'queue.filter.tags': null }));
  expect(await delivered()).toEqual(['group']);

  await run((await run(client.queue('q'))).send('shared'));
  await run(
    cluster.admin.alterConfigs({ kind: 'group', name: 'g' }, [{ key: 'share.auto.offset.reset', value: 'earliest' }]),
  );
  const member = await new ShareMember(cluster, 'm', { topic: 'q' }).join();
  expect(await member.take(1)).toMatchObject([{ value: 'shared' }]);
});

it('starts afresh after an unsubscribe, and after its topic is recreated', async () => {
  const { cluster, fanout, run, texts, registered, described } = await start({ nodes: 3 });
  let topic = await fanout('t', { partitions: 3 });
  const first = await run(topic.subscribe('g', { tags: ['a'] }));
  await run(topic.send('old', { tag: 'a' }));
  await run(first.unsubscribe());
  expect([registered('t'), await described('t')]).toEqual([[], []]);
  const second = await run(topic.subscribe('g', { from: 'latest' }));
  await run(topic.send('new', { tag: 'b' }));
  expect(await texts(second)).toEqual(['new']);

  await run(topic.subscribe('g', { tags: ['a'] }));
  await run(cluster.admin.deleteTopic('t'));
  await cluster.pass(200);
  topic = await run(cluster.connect().fanout('t'));
  expect(await described('t')).toEqual([]);
  await run(topic.send('again', { tag: 'b' }));
  expect(await texts(await run(topic.subscribe('g')))).toEqual(['again']);
});

it.each(['fanout', 'queue'])('a running worker of a %s gets the messages of new partitions', async (mode) => {
  const { cluster, client, run, grow } = await start({ nodes: 3 });
  const topic = await run(client[mode]('t'));
  const source = mode === 'queue' ? topic : await run(topic.subscribe('g', { from: 'latest' }));
  const seen = [];
  source.work((message) => seen.push(message.text()));
  await cluster.pass(500);
  await grow('t', 3, mode);
  await cluster.until(() => seen.length === KEYS.length, 5000);
  expect(new Set(seen)).toEqual(new Set(KEYS));
});

it('a share group member is assigned a new partition', async () => {
  const { cluster, fanout, grow } = await start();
  await fanout('t');
  const member = await new ShareMember(cluster, 'm').join();
  await grow('t', 2);
  expect((await member.heartbeat()).assignment.topicPartitions).toMatchObject([{ partitions: [0, 1] }]);
});

it('covers a new partition without a consumer, so that retention is counted', async () => {
  const { cluster, fanout, run, grow, described } = await start({
    settings: { 'log.retention.check.interval.ms': 500 },
  });
  const topic = await fanout('t', { config: { 'retention.ms': 2000, 'segment.ms': 1000 } });
  await run(topic.subscribe('g', { from: 'latest' }));
  await grow('t', 2);
  expect(await described('t')).toMatchObject([{ ready: KEYS.length }]);
  await cluster.pass(10_000);
  expect(await described('t')).toMatchObject([{ ready: 0, finished: { retention: KEYS.length } }]);
});

it.each([0, 2])('finishes a subscribe whose node dies %s ms after the metadata changed', async (delayMs) => {
  const { cluster, fanout, run, registered, described } = await start({ nodes: 3 });
  const topic = await fanout('t', { partitions: 3 });
  const node = cluster.leader('t', 1);
  const { internal } = cluster.simulation.node(node).node.operations;
  void internal.run(
    'subscribe',
    { topic: 't', group: 'g' },
    { start: 'earliest', configs: { 'queue.filter.tags': 'a' } },
  );
  await cluster.until(() => registered('t').length > 0);
  await cluster.pass(delayMs);
  cluster.kill(node);
  await run(Promise.all(KEYS.map((key) => topic.send(key, { key, tag: 'a' }))));
  expect(await described('t')).toMatchObject([{ ready: KEYS.length, configs: { 'queue.filter.tags': 'a' } }]);
});

it("starts at 'latest' on a restarted leader that does not know its high watermark yet", async () => {
  const { cluster, fanout, run, registered, described } = await start({ nodes: 3 });
  const topic = await fanout('t', { partitions: 3 });
  await run(Promise.all(KEYS.map((key) => topic.send(key, { key }))));
  const controller = cluster.controller();
  cluster.pause((controller % 3) + 1);
  void cluster.simulation
    .node(controller)
    .node.operations.internal.run('subscribe', { topic: 't', group: 'g' }, { start: 'latest' });
  await cluster.until(() => registered('t').length > 0);
  for (const node of [1, 2, 3]) cluster.powerLoss(node);
  await cluster.simulation.startAll();
  await cluster.pass(1000);
  expect(await described('t')).toMatchObject([{ group: 'g', ready: 0 }]);
});

it('replaces the old state of a partition that missed an unsubscribe and a new subscribe', async () => {
  const { cluster, fanout, run, registered, described } = await start({ nodes: 3 });
  const topic = await fanout('t', { partitions: 3, replicationFactor: 1 });
  await run(topic.subscribe('g'));
  await run(Promise.all(KEYS.map((key) => topic.send(key, { key }))));
  const down = [1, 2, 3].find((node) => node !== cluster.controller());
  await cluster.stop(down);
  const { internal } = cluster.simulation.node(cluster.controller()).node.operations;
  const source = { topic: 't', group: 'g' };
  expect(await run(internal.run('unsubscribe', source))).toMatchObject({ code: 'unavailable' });
  expect(registered('t')).toEqual([]);
  expect(await run(internal.run('subscribe', source, { start: 'latest' }))).toMatchObject({ code: 'unavailable' });
  await cluster.start(down);
  await cluster.pass(1000);
  expect(await described('t')).toMatchObject([{ group: 'g', ready: 0 }]);
});

it('registers a subscription that is only in the log, and covers the partitions that it has missed', async () => {
  const { cluster, fanout, run, grow, texts, registered, described } = await start({ nodes: 3 });
  const topic = await fanout('t');
  await run(topic.send('before'));
  const reconcile = vi.spyOn(NodeSubscriptionRegistry.prototype, 'reconcile').mockReturnValue();
  const number = cluster.leader('t', 0);
  const leader = cluster.simulation.node(number).node.queueEngine.leader(cluster.simulation.replica(number, 't', 0));
  await run(leader.subscribe('g', leader.partition.logEnd, new Map()));
  await grow('t', 2);
  expect(registered('t')).toEqual([]);

  reconcile.mockRestore();
  cluster.kill(number);
  await cluster.pass(15_000);
  expect(registered('t')).toEqual(['g']);
  const subscription = await run(topic.subscribe('g', { from: 'latest', lock: '1h' }));
  expect(await texts(subscription)).toEqual(KEYS.toSorted());
  await run(subscription.unsubscribe());
  await cluster.pass(2000);
  expect([registered('t'), await described('t')]).toEqual([[], []]);
});

it('registers a share group where it chose to start, keeps its configs on a reset, and deletes both', async () => {
  const { cluster, admin, fanout, run, grow, registered, described } = await start();
  const topic = await fanout('t', { partitions: 2 });
  await run(Promise.all(KEYS.map((key) => topic.send(key, { key }))));
  const member = await new ShareMember(cluster, 'm').join();
  for (let tries = 0; tries < 5; tries += 1) expect(await member.fetch()).toEqual([]);
  expect([registered('t'), await described('t')]).toMatchObject([['g'], [{ ready: 0 }]]);
  await member.leave();
  await grow('t', 3);
  const [{ ready }] = await described('t');
  const inPartition = async (partition) =>
    (await run(admin.peek({ topic: 't', group: 'g' }, { partition, offset: 1 }))).length;
  expect([ready > 0, await inPartition(2)]).toEqual([true, 1]);

  await run(admin.configure({ topic: 't', group: 'g' }, { 'queue.lock.ms': '5000' }));
  expect(await member.reset(0)).toBe('ok');
  expect([await inPartition(0), (await described('t'))[0].configs]).toEqual([1, { 'queue.lock.ms': '5000' }]);
  await member.ask('deleteShareGroupOffsets', { topics: [{ topicName: 't' }] });
  await cluster.pass(2000);
  expect([registered('t'), await described('t')]).toEqual([[], []]);
});

it('refuses what is no subscription or no config of one, and cancels a message of one', async () => {
  const { cluster, client, admin, fanout, run, registered } = await start();
  await run(client.queue('q'));
  const topic = await fanout('t');
  const source = { topic: 't', group: 'g' };
  for (const [call, reason] of [
    [() => admin.unsubscribe({ topic: 'q' }), 'name the group'],
    [() => admin.subscribe({ topic: 'q' }, 'latest'), 'name the group'],
    [() => admin.unsubscribe({ topic: 'q', group: 'g' }), 'has no groups'],
    [() => admin.configure(source, { 'queue.lock.ms': '1' }), 'has no subscription'],
    [() => admin.subscribe(source, 'latest', { 'queue.max.length': '1' }), "config 'queue.max.length'"],
    [() => admin.subscribe(source, 'latest', { 'queue.filter.sql': 'a =' }), 'queue.filter.sql cannot be'],
  ])
    await expect(run(call())).rejects.toThrow(reason);
  expect([registered('t'), cluster.simulation.ends]).toEqual([[], []]);
  const subscription = await run(topic.subscribe('g'));
  const sent = await run(topic.send('later', { delay: '1h' }));
  expect([await run(subscription.cancel(sent)), await run(subscription.cancel(sent))]).toEqual([true, false]);
});

it('keeps its filter and dead-letter topic while an unsubscribe waits for the dead letters', async () => {
  const { cluster, client, admin, fanout, run, texts } = await start();
  const topic = await fanout('t');
  const box = await run(client.queue('box', { maxLength: 1 }));
  await run(box.send('filler'));
  const subscription = await run(topic.subscribe('g', { deadLetterTopic: 'box', tags: ['a'] }));
  for (const text of ['first', 'second']) await run(topic.send(text, { tag: 'a' }));
  const [first, second] = await run(subscription.receive({ max: 2, wait: '1s' }));
  await run(first.reject());
  const unsubscribed = admin.unsubscribe({ topic: 't', group: 'g' });
  await cluster.pass(100);
  await run(second.reject());
  await run(topic.send('other', { tag: 'b' }));
  expect(await run(subscription.receive({ wait: '100ms' }))).toEqual([]);
  await run(client.queue('box', { maxLength: Infinity }));
  await run(unsubscribed);
  expect(await texts(box)).toEqual(['filler', 'first', 'second']);
  expect((await run(admin.list())).map(({ name }) => name)).toEqual(['box', 't']);
});

it('describes and deletes the subscription of a share group with a long name', async () => {
  const { cluster, admin, fanout, run, described } = await start();
  await fanout('t');
  const group = 'g'.repeat(300);
  const member = await new ShareMember(cluster, 'm', { groupId: group }).join();
  await member.fetch();
  await member.leave();
  expect(await described('t')).toMatchObject([{ group }]);
  await run(admin.unsubscribe({ topic: 't', group }));
  expect(await described('t')).toEqual([]);
});

it('limits the length of a config that is padded with spaces', async () => {
  const { cluster, admin, fanout, run } = await start();
  await fanout('t');
  const [key, value] = ['queue.retry.schedule', `1s${' '.repeat(40_000)}`];
  for (const call of [
    () => admin.subscribe({ topic: 't', group: 'g' }, 'latest', { [key]: value }),
    () => cluster.admin.alterConfigs({ kind: 'group', name: 'g' }, [{ key, value }]),
    () => cluster.admin.alterConfigs({ kind: 'topic', name: 't' }, [{ key, value }]),
  ])
    await expect(run(call())).rejects.toThrow('at most 32767 characters');
});
