/** A change of the TTL, the order or the counted bytes rewrites the index in slices, while the queue delivers. */
import { afterEach, expect, it, vi } from 'vitest';
import { sleep } from '../../../src/platform/ports/index.ts';
import { Pager } from '../../../src/queue/engine/index-store/index.ts';
import { SubscriptionState } from '../../../src/queue/engine/machine/index.ts';
import { QueueRig, texts } from '../queue-rig.ts';
import { tell } from '../../rigs/story.ts';

afterEach(() => vi.restoreAllMocks());

const COUNT = 4000;

/** Each message is a run of its own. */
async function withBacklog(nodes, configs, optionsOf, plot) {
  await tell({ nodes }, async (stage) => {
    const rig = await QueueRig.create(stage, { 'queue.dead.letter': 'drop', ...configs });
    for (let from = 0; from < COUNT; from += 500) {
      const ids = Array.from({ length: 500 }, (_, at) => from + at);
      await rig.publish(ids.map((id) => ({ text: `${id}`, lock: 60_000 + (id % 2), ...optionsOf(id) })));
    }
    const { cluster } = stage;
    const isOutdated = () => rig.queue.stored.state.outdated !== null;
    /** Calls back when the leader has rewritten the first slice. */
    const change = async (key, value, meanwhile = () => undefined) => {
      const { queue } = rig;
      let during = null;
      const onReshaping = queue.onReshaping.bind(queue);
      const spy = vi.spyOn(queue, 'onReshaping').mockImplementation((isComplete) => {
        onReshaping(isComplete);
        if (!isComplete) during ??= [meanwhile()];
      });
      await cluster.wait(stage.admin.alterConfigs({ kind: 'topic', name: 'q' }, [{ key, value }]));
      await cluster.until(() => during !== null && !isOutdated(), 20_000, 'the index is rewritten');
      spy.mockRestore();
      return cluster.wait(Promise.resolve(during[0]));
    };
    await plot({ stage, cluster, rig, change });
  });
}

const setTtl = ({ stage, cluster }, value) =>
  cluster.wait(stage.admin.alterConfigs({ kind: 'topic', name: 'q' }, [{ key: 'queue.ttl.ms', value }]));

it('changes no row for a new TTL until that has passed, also after a restart', () =>
  withBacklog(
    1,
    {},
    (id) => (id === 0 ? { ttl: 20_000 } : {}),
    async (story) => {
      const { cluster, rig } = story;
      const { changes } = rig.leader.state.pager;
      await setTtl(story, '60000');
      await cluster.run(7000);
      const { expiresAt, appendedAt } = rig.queue.next('ready', 2)[1];
      expect([rig.leader.state.pager.changes, expiresAt - appendedAt]).toEqual([changes, 60_000]);
      cluster.kill(1);
      await cluster.startAll();
      await rig.untilLeader();
      await cluster.run(20_000);
      expect([rig.queue.stats().finished.expired, rig.leader.state.pager.changes < 100]).toEqual([1, true]);
      await cluster.run(40_000);
      expect([rig.queue.stats().finished.expired, rig.queue.stored.state.shortened]).toEqual([COUNT, null]);
    },
  ));

it('delivers nothing that a new TTL has expired, even before its row has it', () =>
  withBacklog(
    1,
    {},
    (id) => ({ priority: id === COUNT - 1 ? 1 : 2 }),
    async (story) => {
      const { cluster, rig } = story;
      await setTtl(story, '60000');
      await cluster.run(100);
      const { clock } = rig.leader;
      const jump = vi.spyOn(clock, 'wallNow').mockReturnValue(clock.wallNow() + 70_000);
      const taken = rig.queue.attach({ holder: 'worker' }).take(1);
      expect(rig.queue.stats().counts.acquired).toBe(0);
      jump.mockRestore();
      await cluster.wait(taken);
    },
  ));

it('expires each message on time under a new TTL, although the clock had stepped back between them', () =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster } = stage;
    const rig = await QueueRig.create(stage, { 'queue.dead.letter': 'drop' });
    await rig.publish(['before']);
    cluster.machine(1).clock.setWallSkew(-3_600_000);
    await cluster.run(10_000);
    await rig.publish(['after']);
    await setTtl({ stage, cluster }, '20000');
    await cluster.run(21_000);
    expect([rig.queue.stats().finished.expired, texts(await rig.take(2))]).toEqual([1, ['before']]);
  }));

it('delivers while a longer TTL is written, and keeps its consumers', () =>
  withBacklog(
    3,
    { 'queue.ttl.ms': '60000' },
    () => ({}),
    async ({ cluster, rig, change }) => {
      const { queue } = rig;
      const consumer = queue.attach({ holder: 'worker' });
      const [from, taken] = await change('queue.ttl.ms', '3600000', () =>
        Promise.all([queue.stored.state.outdated.from, consumer.take(2)]),
      );
      expect([from <= COUNT / 2, texts(taken), queue.closed]).toEqual([true, ['0', '1'], false]);
      await cluster.run(1000);
      for (const [{ messages }] of await rig.replicaStates())
        expect(new Set(messages.map(({ expiresAt, appendedAt }) => expiresAt - appendedAt))).toEqual(
          new Set([3_600_000]),
        );
    },
  ));

it("expires nothing by a TTL that was removed, and keeps each message's own", () =>
  withBacklog(
    1,
    { 'queue.ttl.ms': '60000' },
    (id) => (id % 4 === 0 ? { ttl: 90_000 } : {}),
    async (story) => {
      const { cluster, rig, change } = story;
      const { clock } = rig.leader;
      await change('queue.ttl.ms', '-1', () => {
        const later = clock.wallNow() + 70_000;
        const jump = vi.spyOn(clock, 'wallNow').mockReturnValue(later);
        rig.queue.turn();
        jump.mockRestore();
      });
      expect(rig.queue.stats().counts.ready).toBe(COUNT);
      await cluster.run(91_000);
      expect(rig.queue.stats().finished.expired).toBe(COUNT / 4);
    },
  ));

it.each(['key', 'group'])('keeps the order from the moment at which it becomes %s', (order) =>
  withBacklog(
    1,
    {},
    (id) => ({ key: `k${id % 3}`, priority: id < COUNT - 3 ? 2 : 1 }),
    async ({ rig, change }) => {
      const consumer = rig.queue.attach({ holder: 'worker' });
      expect(texts(await change('queue.order', order, () => consumer.take(3)))).toEqual(['0', '1', '2']);
      const next = texts(await rig.cluster.wait(consumer.take(3)));
      expect(next).toEqual(order === 'key' ? [] : ['3', '4', '5']);
      await change('queue.order', 'none');
      expect(texts(await rig.cluster.wait(consumer.take(1)))).toEqual([`${COUNT - 3}`]);
      expect(rig.queue.stored.state.inconsistency()).toBeNull();
    },
  ),
);

it.each([
  [1, `${COUNT - 1}`],
  [2, '0'],
])('delivers by priority while the order changes (the last message has priority %i)', (priority, first) =>
  withBacklog(
    1,
    {},
    (id) => ({ key: `k${id}`, priority: id < COUNT - 1 ? 2 : priority }),
    async ({ rig, change, cluster }) => {
      const got = [];
      const onDeliveries = (deliveries) => got.push(...texts(deliveries));
      await change('queue.order', 'key', () => rig.queue.attach({ holder: 'worker', credit: 1, onDeliveries }));
      await cluster.run(100);
      expect(got).toEqual([first]);
    },
  ),
);

it('counts the values of existing messages', () =>
  withBacklog(
    1,
    {},
    () => ({ text: 'abc' }),
    async ({ rig, change }) => {
      await change('queue.max.bytes.counted', 'values');
      expect(rig.queue.stored.state.waitingValueBytes).toBe(3 * COUNT);
    },
  ));

it('keeps a full queue full while its values are being counted', () =>
  withBacklog(
    1,
    {},
    () => ({ text: 'abc' }),
    async ({ stage, cluster, rig, change }) => {
      const limit = { key: 'queue.max.bytes', value: `${3 * COUNT - 10}` };
      await cluster.wait(stage.admin.alterConfigs({ kind: 'topic', name: 'q' }, [limit]));
      const publish = () => cluster.node(1).node.queues.internal.publish('q', { value: Buffer.from('abc') });
      const { log } = rig.leader.partition.replica;
      const read = log.read.bind(log);
      log.read = (from, most) => sleep(rig.leader.clock, 200).then(() => read(from, { ...most, bytesMax: 1 }));
      expect(await change('queue.max.bytes.counted', 'values', publish)).toMatchObject({ code: 'full' });
    },
  ));

it('finishes the rewrite after a restart from a checkpoint that was taken during it', () =>
  withBacklog(
    1,
    {},
    (id) => ({ key: `k${id % 3}` }),
    async ({ stage, cluster, rig }) => {
      const { log } = rig.leader.partition.replica;
      const read = log.read.bind(log);
      vi.spyOn(log, 'read').mockImplementation((from, limit) =>
        limit.failsAtHole && from > 0 ? new Promise(() => undefined) : read(from, { ...limit, bytesMax: 1 }),
      );
      await cluster.wait(
        stage.admin.alterConfigs({ kind: 'topic', name: 'q' }, [{ key: 'queue.order', value: 'key' }]),
      );
      await cluster.run(7000);
      expect(rig.queue.stored.state.outdated.from).toBe(500);
      cluster.kill(1);
      await cluster.startAll();
      await rig.untilLeader();
      await cluster.run(100);
      expect([rig.queue.stored.state.outdated, texts(await rig.take(10))]).toEqual([null, ['0', '1', '2']]);
      expect(cluster.machine(1).log.lines.join('\n')).not.toContain('rebuilding the queue index');
    },
  ));

it('frees the pages of a deleted subscription in slices', () => {
  const pager = new Pager(undefined, undefined, 48);
  const state = new SubscriptionState(pager);
  for (let offset = 0; offset < 3000; offset += 1) state.append(offset, offset, 1);
  const pages = pager.cachedPages;
  state.destroy();
  expect(pager.cachedPages).toBe(pages);
  pager.freeDiscarded(100);
  expect(pager.cachedPages).toBe(pages - 100);
  pager.freeDiscarded(pages);
  expect([pager.cachedPages, pager.discarded]).toEqual([0, []]);
});

it('goes on freeing a deleted subscription after a restart', () =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('q', { configs: { 'queue.mode': 'subscriptions' } });
    const rig = new QueueRig(stage);
    await rig.untilLeader();
    const { internal } = cluster.node(1).node.operations;
    await cluster.wait(internal.run('subscribe', { topic: 'q', group: 'g' }, { start: 'earliest', configs: {} }));
    await rig.publish(Array.from({ length: 2000 }, (_, id) => ({ text: '', priority: id % 2 })));
    await cluster.run(7000);
    const stored = () => cluster.machine(1).disk.find('/data/queue-index').store.range({ from: 'p/', to: 'p0' });
    expect((await stored()).length).toBeGreaterThan(40);
    const { pager } = rig.leader.state;
    vi.spyOn(pager, 'freeDiscarded').mockImplementation(() => {
      vi.spyOn(pager, 'hasDirty').mockImplementation((limit) => limit <= 3000);
    });
    await cluster.wait(internal.run('unsubscribe', { topic: 'q', group: 'g' }));
    await cluster.run(50);
    cluster.kill(1);
    await cluster.startAll();
    await cluster.run(10_000);
    expect(await stored()).toEqual([]);
  }));
