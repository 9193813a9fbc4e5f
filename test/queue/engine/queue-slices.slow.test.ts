/** Scattered messages are indexed and delivered in slices, beside the node's other work. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { Scheduler } from '../../../storage/index.ts';
import { WorkBudget } from '../../../storage/work-budget.ts';
import { QueueRig } from '../queue-rig.ts';
import { tell } from '../../rigs/story.ts';

const COUNT = 2000;
const MIXED = Array.from({ length: COUNT }, (_, id) => ({ text: `${id}`, key: `k${id}`, priority: 9 - (id % 10) }));

function withQueue(configs, plot) {
  return tell({ nodes: 3 }, async (stage) => {
    const rig = await QueueRig.create(stage, { 'queue.order': 'key', ...configs });
    await plot(rig, stage.cluster);
  });
}

/** Every slice is used up at once, and the next comes `delayMs` later. */
function slowDown({ clock }, delayMs = 20) {
  const groups = Object.values(Object.assign(Scheduler.of(clock), { checksPerSlice: 1 }).stats.groups);
  const later = Reflect.get(WorkBudget.prototype, 'later');
  const spy = vi.spyOn(WorkBudget.prototype, 'later').mockImplementation(function (this: WorkBudget, callback) {
    if (groups.includes(this.group)) clock.setTimer(delayMs, () => later.call(this, callback));
    else later.call(this, callback);
  });
  onTestFinished(() => spy.mockRestore());
}

async function expectEqualReplicas(rig) {
  const states = await rig.replicaStates();
  expect(states[0][0].messages.length).toBe(COUNT);
  expect(new Set(states.map((state) => JSON.stringify(state))).size).toBe(1);
}

it('acknowledges and pushes a large batch only when its last slice is indexed', () =>
  withQueue({}, async (rig, cluster) => {
    const priorities = [];
    const onDeliveries = (deliveries) => priorities.push(...deliveries.map(({ priority }) => priority));
    rig.queue.attach({ holder: 'waiting', credit: 200, onDeliveries });
    slowDown(rig.leader);
    const { state } = rig.queue.stored;
    const counted = rig.send(MIXED).then(() => state.count('ready') + state.count('acquired'));
    await cluster.until(() => rig.leader.partition.highWatermark >= COUNT, 5000, 'it is committed');
    expect(state.count('ready')).toBeLessThan(COUNT / 2);
    expect(await cluster.wait(counted)).toBe(COUNT);
    await expectEqualReplicas(rig);
    expect(priorities).toEqual(Array(200).fill(0));
  }));

it.each([
  ['a delivery', async (rig) => rig.settle(await rig.take(5), 'release')],
  [
    'a change of the order',
    ({ stage, cluster }) =>
      cluster.wait(stage.admin.alterConfigs({ kind: 'topic', name: 'q' }, [{ key: 'queue.order', value: 'none' }])),
  ],
  [
    'a crash',
    async (rig) => {
      await rig.cluster.run(200);
      rig.cluster.kill(rig.leaderNode);
      await rig.cluster.startAll();
    },
  ],
])('has equal replicas after %s within a batch', (_name, interrupt) =>
  withQueue({}, async (rig, cluster) => {
    // A take from a drained queue would finish the batch.
    await rig.publish(MIXED.slice(0, 1));
    slowDown(rig.leader);
    void rig.send(MIXED.slice(1));
    await cluster.until(() => rig.leader.isWithinBatch, 5000, 'it has paused');
    await interrupt(rig);
    await cluster.run(3000);
    await expectEqualReplicas(rig);
  }),
);

it('acquires only a window of scattered messages at a time, and serves pushes and takes', () =>
  withQueue({}, async (rig, cluster) => {
    await rig.publish(MIXED);
    let [delivered, mostUnderWay] = [0, 0];
    const onDeliveries = ({ length }) => {
      mostUnderWay = Math.max(mostUnderWay, rig.queue.stored.state.count('acquired') - delivered);
      delivered += length;
    };
    for (let id = 0; id < 50; id += 1) {
      rig.queue.attach({ holder: `pushed-${id}`, credit: 20, onDeliveries });
      void rig.queue
        .attach({ holder: `taker-${id}` })
        .take(20)
        .then(onDeliveries);
    }
    await cluster.until(() => delivered === COUNT, 5000, 'all are delivered');
    expect(mostUnderWay).toBeLessThan(400);
  }));

it('frees its log although senders never let the slices reach the log end', () =>
  withQueue({ 'segment.bytes': `${1 << 20}` }, async (rig, cluster) => {
    for (let count = 0; count < 4; count += 1) await rig.publish(['x'.repeat(600_000)]);
    const taken = await rig.take(4);
    slowDown(rig.leader);
    const { partition } = rig.leader;
    const send = async () => {
      while (partition.firstOffset === 0) await rig.send(MIXED);
    };
    void Promise.all([send(), send()]);
    await rig.settle(taken, 'ack');
    await cluster.until(() => partition.firstOffset > 0, 2000, 'the log start has moved');
  }));

it('gives a take from a drained queue the most urgent messages of a large batch', () =>
  withQueue({}, async (rig, cluster) => {
    slowDown(rig.leader);
    void rig.send(MIXED);
    await cluster.until(() => rig.leader.isWithinBatch, 5000, 'it has paused');
    expect(new Set((await rig.take(200)).map(({ priority }) => priority))).toEqual(new Set([0]));
    await expectEqualReplicas(rig);
  }));

it('applies retention only to indexed messages', () =>
  tell({ nodes: 1 }, async (stage) => {
    const configs = { 'queue.mode': 'subscriptions', 'segment.bytes': `${1 << 20}`, 'retention.bytes': '1' };
    const rig = await QueueRig.create(stage, configs);
    const { leader, cluster } = rig;
    const subscription = await cluster.wait(leader.subscribe('g', 0));
    slowDown(leader, 200);
    const batch = MIXED.slice(0, 1000).map(({ priority }) => ({ text: 'x'.repeat(700), priority }));
    for (let count = 0; count < 3; count += 1) void rig.send(batch);
    await cluster.until(() => leader.partition.firstOffset >= 2000, 30_000, 'the log start has moved');
    expect(subscription.stored.state.from(0).first).toBe(leader.partition.firstOffset);
    expect(await rig.take(10, subscription)).toHaveLength(10);
  }));

it('keeps the messages that are not indexed yet through an erasure', () =>
  withQueue({}, async (rig, cluster) => {
    slowDown(rig.leader, 200);
    const { leader, queue } = rig;
    const { state } = queue.stored;
    // No indexed message holds the log start.
    queue.watch(() => {
      const indexed = queue.list('ready', 0, COUNT).map(({ offset }) => offset);
      if (leader.isWithinBatch && indexed.length > 0) void queue.delete(indexed);
    });
    void rig.send(MIXED);
    await cluster.until(() => leader.isWithinBatch, 5000, 'it has paused');
    expect(await cluster.wait(leader.history.erase(''))).toBe('erased');
    expect(state.at(COUNT - 1).location).toBeGreaterThanOrEqual(leader.partition.firstOffset);
  }));

it('indexes in slices under a length limit, and still refuses the first batch that exceeds it', () =>
  withQueue({ 'queue.max.length': `${2 * COUNT}` }, async (rig, cluster) => {
    slowDown(rig.leader);
    const results = [MIXED, MIXED, MIXED.slice(0, 1)].map((batch) =>
      rig.send(batch).then(({ kind }) => kind === 'queue-full'),
    );
    await cluster.until(() => rig.leader.isWithinBatch, 5000, 'it has paused');
    expect(await cluster.wait(Promise.all(results))).toEqual([false, false, true]);
    expect(rig.queue.stored.state.count('ready')).toBe(2 * COUNT);
  }));

it('serves a new subscription although senders leave no slice for it', () =>
  tell({ nodes: 1 }, async (stage) => {
    const rig = await QueueRig.create(stage, { 'queue.mode': 'subscriptions' });
    const { leader, cluster } = rig;
    for (let count = 0; count < 5; count += 1) await rig.publish(MIXED);
    slowDown(leader, 60_000);
    let isServed = false;
    void leader.subscribe('g', 0).then(() => (isServed = true));
    await cluster.run(100);
    expect(isServed).toBe(false);
    for (let count = 0; count < 10 && !isServed; count += 1) {
      void rig.send(MIXED);
      await cluster.run(100);
    }
    expect(isServed).toBe(true);
  }));

async function withManyDue(rig) {
  const delayed = MIXED.map((message) => ({ ...message, key: undefined, delay: 60_000 }));
  for (let count = 0; count < 4; count += 1) await rig.publish(delayed);
  const { clock } = rig.leader;
  const wallNow = clock.wallNow.bind(clock);
  clock.wallNow = () => wallNow() + 120_000;
  return rig.queue.stored.state;
}

it('makes one slice of messages due in a turn of the event loop, however many turns the partition has', () =>
  withQueue({}, async (rig, cluster) => {
    const state = await withManyDue(rig);
    Scheduler.of(rig.leader.clock).checksPerSlice = 100;
    for (let turns = 0; turns < 4; turns += 1) rig.leader.turn(false);
    expect(state.count('ready')).toBeLessThan(1.1 * COUNT);
    await cluster.until(() => state.count('ready') === 4 * COUNT, 1000, 'all are due');
  }));

it('serves a consumer with a selector while many messages become due', () =>
  withQueue({}, async (rig, cluster) => {
    rig.queue.attach({ holder: 'picky', credit: 1, selector: () => true, onDeliveries: () => undefined });
    const state = await withManyDue(rig);
    await cluster.until(() => state.count('acquired') === 1, 1000, 'it has a message');
    expect(state.count('delayed')).toBeGreaterThan(0);
  }));
