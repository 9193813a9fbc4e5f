/** What a node does for one message, declaration or deadline does not grow with its consumers and queues. */
import { expect, it } from 'vitest';
import { inOrder } from '../../src/queue/service/leader-consume.ts';
import { Scheduler } from '../../storage/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';
import { Rig } from '../rigs/forwarding-rig.ts';
import { tell } from '../rigs/story.ts';

const DAY_MS = 86_400_000;
const range = (length) => Array.from({ length }, (_, at) => at);
const story = (plot) => tell({ nodes: 1 }, (stage) => plot(new Rig(stage), stage.cluster));

/** Counts the calls of a method of these objects. */
function countCalls(objects, name) {
  const calls = { count: 0 };
  for (const object of objects) {
    const method = object[name];
    object[name] = (...given) => ((calls.count += 1), method.apply(object, given));
  }
  return calls;
}

function consume(rig, count, more = {}) {
  const got = [];
  const options = {
    sources: [{ topic: 'q' }],
    prefetch: 1,
    onDeliveries: (each) => got.push(...each),
    onEnd() {},
    ...more,
  };
  return { got, consumers: range(count).map(() => rig.queues.consume(options).value) };
}

it('runs no turn for messages that wait, and notices a step of the clock', () =>
  story(async (rig, cluster) => {
    await rig.queue('q', {}, { partitions: 40 });
    for (const key of range(40)) void rig.send('q', 'x', { key: String(key), delay: DAY_MS });
    await cluster.run(10_000);
    const subscriptions = rig.node().queueEngine.subscriptions();
    const count = (state) => subscriptions.reduce((sum, each) => sum + each.stats().counts[state], 0);
    const turns = countCalls(subscriptions, 'turn');
    await cluster.run(10_000);
    expect([turns.count, count('delayed')]).toEqual([0, 40]);
    const { clock } = cluster.machine(1);
    clock.setWallSkew(DAY_MS - 30_000);
    await cluster.run(5000);
    expect(count('delayed')).toBe(40);
    clock.setWallSkew(DAY_MS);
    await cluster.run(600);
    expect(count('ready')).toBe(40);
  }));

it('tells a few of many idle consumers of a message, and all of a burst', () =>
  story(async (rig, cluster) => {
    await rig.queue('q', {}, { partitions: 2 });
    const { got, consumers } = consume(rig, 100);
    await cluster.run(1000);
    const woken = countCalls(consumers, 'schedule');
    await rig.ok(rig.send('q', 'one'));
    await cluster.run(1000);
    expect(got).toHaveLength(1);
    expect(woken.count).toBeLessThan(20);
    for (const at of range(99)) void rig.send('q', String(at));
    await cluster.run(200);
    expect(got).toHaveLength(100);
  }));

it('tells further consumers if the first ones do not come', () =>
  story(async (rig, cluster) => {
    await rig.queue('q');
    await rig.stats('q');
    const [subscription] = rig.node().queueEngine.subscriptions();
    const told = new Set();
    for (const at of range(100)) {
      const consumer = subscription.attach({ holder: String(at) });
      consumer.setStatus({ hasRoom: true });
      consumer.watch(() => (consumer.watch(null), told.add(at), true));
    }
    await rig.ok(rig.send('q', 'one'));
    await cluster.run(100);
    expect(told.size).toBe(100);
  }));

it('shows a declaration only to the consumers and streams of its queue', () =>
  story(async (rig, cluster) => {
    await rig.queue('q');
    const { consumers } = consume(rig, 3);
    const waiting = consume(rig, 1, { sources: [{ topic: 'later' }], waitForSources: true });
    await cluster.run(500);
    const { leaders } = rig.node().queues;
    const streams = [...leaders.attachments.get(rig.node().image().topicsByName.get('q').id)];
    const visits = countCalls([...consumers, ...streams], 'onImage');
    await rig.queue('later');
    await rig.ok(rig.send('later', 'x'));
    await cluster.run(500);
    expect([streams.length, visits.count, waiting.got.length]).toEqual([3, 0, 1]);
  }));

it('releases the messages of many leaving consumers over several turns', () =>
  story(async (rig, cluster) => {
    await rig.queue('q');
    const { got, consumers } = consume(rig, 400);
    for (const at of range(400)) void rig.send('q', String(at));
    await cluster.until(() => got.length === 400, 5000, 'all hold a message');
    const [subscription] = rig.node().queueEngine.subscriptions();
    const left = new Set();
    Scheduler.of(rig.node().options.ports.clock).checksPerSlice = 100;
    for (const consumer of consumers) consumer.close();
    await cluster.until(() => left.add(subscription.countHolders()).has(0), 100, 'all have left');
    expect(left.size).toBeGreaterThan(2);
    expect(subscription.stats()).toMatchObject({ consumers: 0, counts: { ready: 400 } });
  }));

it('applies a new config to many partitions over several turns', () =>
  story(async (rig, cluster) => {
    await rig.queue('q', {}, { partitions: 200 });
    const { queueEngine } = rig.node();
    await cluster.until(() => queueEngine.subscriptions().length === 200, 5000, 'all are served');
    const subscriptions = queueEngine.subscriptions();
    const changed = new Set();
    Scheduler.of(rig.node().options.ports.clock).checksPerSlice = 50;
    const count = () => subscriptions.filter(({ policy }) => policy.isPaused).length;
    void rig.stage.admin.alterConfigs({ kind: 'topic', name: 'q' }, [{ key: 'queue.paused', value: 'true' }]);
    await cluster.until(() => changed.add(count()).has(200), 5000, 'all are paused');
    expect(changed.size).toBeGreaterThan(2);
  }));

it('keeps attaches and closes in order across slices, and reports a late error to its own stream', async () => {
  const [clock, done] = [new TestClock(), []];
  const budget = Object.assign(Scheduler.of(clock), { checksPerSlice: 1 }).client();
  const run = (work) => inOrder(budget, work, ({ message }) => done.push(message));
  run(() => done.push('first'));
  run(() => JSON.parse('{}').missing.field);
  run(() => done.push('last'));
  expect(done).toEqual(['first']);
  await clock.advance(10);
  expect(done).toEqual(['first', expect.stringContaining('field'), 'last']);
});
