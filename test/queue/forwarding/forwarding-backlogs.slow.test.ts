/** Targets that are full, leaderless or not bound yet hold back only their own copies. */
import { expect, it } from 'vitest';
import { stuckMessages } from '../../../src/protocols/http/inspection/queue-checks.ts';
import { bodies, REJECT, routingStory } from '../../rigs/routing-rig.ts';

const numbers = (count, from = 0) => Array.from({ length: count }, (_, index) => String(from + index));
const sorted = (values) => values.toSorted((a, b) => a - b);
const FULL_AT_10 = { 'x-max-length': 10, 'x-overflow': 'reject-publish' };

async function delayedExchange(client, exchange, queues) {
  await client.exchange(exchange, 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } });
  for (const [name, given] of Object.entries(queues)) {
    if (given !== null) await client.queue(name, given);
    await client.bind(exchange, name);
  }
}

async function sendLater({ cluster }, client, exchange, values) {
  const results = await cluster.wait(
    Promise.all(values.map((body) => client.publish(exchange, '', body, { delayMs: 100 }))),
  );
  expect(results.filter(({ kind }) => kind === 'error')).toEqual([]);
}

function notesOf({ cluster, rig }, topic) {
  const { queueEngine } = rig.node(cluster.leader(topic, 0));
  return [
    ...queueEngine
      .subscriptions()
      .find(({ partition }) => partition.id.topic === topic)
      .notes.keys(),
  ];
}

it('a full queue holds back no other queue and costs a few notes, whatever its backlog', () =>
  routingStory({ nodes: 1 }, async (story) => {
    const { cluster, connect, ok, rig } = story;
    const client = connect();
    // With 21 targets, 1,000 messages exceed the limit on the notes of unfinished fan-outs.
    const others = Object.fromEntries(numbers(20).map((number) => [`q${number}`, {}]));
    await delayedExchange(client, 'shop', { audit: { ...FULL_AT_10, 'x-max-length': 0 }, ...others });
    await delayedExchange(client, 'billing', { invoices: {}, ledger: {} });
    await sendLater(story, client, 'shop', numbers(1000));
    await cluster.run(2000);
    await sendLater(story, client, 'billing', ['bill']);
    await cluster.run(500);
    expect([await client.count('q0'), await client.count('q19'), await client.count('invoices')]).toEqual([
      1000, 1000, 1,
    ]);
    expect(notesOf(story, '__delayed').length).toBeLessThan(5);
    expect(stuckMessages(rig.node().queueEngine)).toMatchObject([
      { message: expect.stringContaining('(1000 forwarding)') },
    ]);
    await ok(client.session.deleteQueue('audit', {}));
    await rig.drained('__delayed');
    expect([await client.count('q0'), notesOf(story, '__delayed')]).toEqual([1000, []]);
  }));

it('a nearly full queue takes as many messages as fit, and the rest in order', () =>
  routingStory({ nodes: 1 }, async ({ cluster, ok, rig }) => {
    await rig.queue('out', { 'queue.max.length': '10' });
    await rig.queue('timers', { 'queue.forward.topic': 'out' });
    await cluster.wait(Promise.all(numbers(60).map((value) => rig.send('timers', value, { delay: 100 }))));
    const received = [];
    for (let round = 0; round < 6; round += 1) {
      await cluster.run(500);
      const deliveries = await ok(rig.queues.receive({ topic: 'out' }, { max: 1000, waitMs: 0 }));
      expect(deliveries).toHaveLength(10);
      received.push(...bodies(deliveries));
    }
    expect(received).toEqual(numbers(60));
  }));

it('backlogs of several full queues survive crashes, and each copy arrives once', () =>
  routingStory({ seed: 3 }, async (story) => {
    const { cluster, connect, ok, rig } = story;
    await delayedExchange(connect(), 'shop', { a: FULL_AT_10, b: { ...FULL_AT_10, 'x-max-length': 25 }, c: {} });
    const random = cluster.world.random.fork('crashes');
    for (let round = 0; round < 3; round += 1) {
      await sendLater(story, connect(), 'shop', numbers(20, 20 * round));
      await ok(rig.operations.run('purge', { topic: round % 2 === 0 ? 'a' : 'b' }));
      await cluster.run(90 + random.below(40));
      cluster.powerLoss(cluster.leader(round === 2 ? 'a' : '__delayed', 0), 'lose-all');
      await cluster.run(300);
      cluster.startDead();
      await cluster.untilReady();
    }
    for (let round = 0; round < 7; round += 1) {
      for (const topic of ['a', 'b']) await ok(rig.operations.run('purge', { topic }));
      await cluster.run(250);
    }
    await rig.drained('__delayed');
    for (const queue of ['a', 'b', 'c']) expect(sorted(await rig.values(queue))).toEqual(numbers(60));
    expect(notesOf(story, '__delayed')).toEqual([]);
  }));

it('a leaderless target holds back neither a fan-out nor other half messages', () =>
  routingStory({ nodes: 4 }, async (story) => {
    const { cluster, connect, ok, rig } = story;
    const client = connect();
    await rig.topic('down', { assignments: [[4]] });
    await rig.topic('up', { assignments: [[1]] });
    await delayedExchange(client, 'shop', { down: null, up: null });
    const prepare = (topic) => ok(rig.messages(1).prepare('shop', topic, { value: Buffer.from('-1') }));
    const ids = [await prepare('down'), await prepare('up')];
    cluster.kill(4);
    await sendLater(story, client, 'shop', numbers(50));
    for (const id of ids) await ok(rig.messages(1).decide('shop', id, 'commit'));
    await cluster.run(3000);
    expect(sorted(await rig.values('up'))).toEqual(numbers(51, -1));
    cluster.startDead();
    for (const source of ['__delayed', '__half.shop']) await rig.drained(source);
    expect(sorted(await rig.values('down'))).toEqual(numbers(51, -1));
  }));

const AT_LEAST_ONCE = {
  'x-queue-type': 'quorum',
  'x-dead-letter-strategy': 'at-least-once',
  'x-overflow': 'reject-publish',
  'x-dead-letter-exchange': 'failed',
};

async function rejectAll({ ok }, client, queue, values) {
  for (const body of values) {
    await ok(client.publish('', queue, body));
    const { delivery, settle } = await ok(client.session.get(queue));
    await ok(settle(delivery, REJECT));
  }
}

it('an at-least-once dead letter waits for a route, and for another if its target is deleted', () =>
  routingStory({}, async (story) => {
    const { cluster, connect, ok, rig } = story;
    await connect().queue('payments', AT_LEAST_ONCE);
    await rejectAll(story, connect(), 'payments', numbers(5));
    await cluster.run(1500);
    cluster.kill(cluster.leader('payments', 0));
    cluster.startDead();
    await cluster.untilReady();
    const client = connect();
    await client.exchange('failed', 'fanout');
    await client.queue('closed', { ...FULL_AT_10, 'x-max-length': 0 });
    await client.bind('failed', 'closed');
    await cluster.run(2500);
    await ok(client.session.deleteQueue('closed', {}));
    await cluster.run(2500);
    expect((await rig.stats('payments')).counts.forwarding).toBe(5);
    await client.queue('open');
    await client.bind('failed', 'open');
    await rig.drained('payments');
    expect(sorted(bodies(await client.take('open')))).toEqual(numbers(5));
    expect((await rig.stats('payments')).finished).toMatchObject({ forwarded: 5, dropped: 0 });
  }));

it('a dead letter whose only target is deleted takes the route that is left, or is counted as dropped', () =>
  routingStory({ nodes: 1 }, async (story) => {
    const { cluster, connect, ok, rig } = story;
    const client = connect();
    await client.exchange('spare', 'fanout');
    await client.exchange('failed', 'fanout', { arguments: { 'alternate-exchange': 'spare' } });
    await client.queue('jobs', { 'x-dead-letter-exchange': 'failed' });
    await client.queue('rest');
    for (const body of ['dropped', 'kept']) {
      await client.queue('closed', { ...FULL_AT_10, 'x-max-length': 0 });
      await client.bind('failed', 'closed');
      await rejectAll(story, client, 'jobs', [body]);
      await cluster.run(300);
      await ok(client.session.deleteQueue('closed', {}));
      await rig.drained('jobs');
      await client.bind('spare', 'rest');
    }
    expect(bodies(await client.take('rest'))).toEqual(['kept']);
    expect((await rig.stats('jobs')).finished).toMatchObject({ forwarded: 1, dropped: 1 });
  }));

it('at-least-once dead letters count against the length limit until they have left', () =>
  routingStory({ nodes: 1 }, async (story) => {
    const { cluster, connect, ok, refused, rig } = story;
    const client = connect();
    await client.queue('payments', { ...AT_LEAST_ONCE, 'x-max-length': 3 });
    await rejectAll(story, client, 'payments', numbers(2));
    const burst = await cluster.wait(Promise.all(numbers(3, 2).map((body) => client.publish('', 'payments', body))));
    expect(burst.map(({ kind }) => kind)).toEqual(['ok', 'error', 'error']);
    expect(await refused(client.publish('', 'payments'))).toContain('full');
    // Even a queue that takes its own dead letters back has room for them.
    await client.exchange('failed', 'fanout');
    await client.bind('failed', 'payments');
    await rig.drained('payments');
    expect(sorted(bodies(await client.take('payments')))).toEqual(numbers(3));
    await ok(client.publish('', 'payments'));
  }));

it('buries a batch whose target is deleted without a commit for each message', () =>
  routingStory({ nodes: 1 }, async ({ cluster, rig }) => {
    await rig.queue('out');
    await rig.queue('timers', { 'queue.forward.topic': 'out' });
    const subscriptions = () => rig.node().queueEngine.subscriptions();
    await cluster.wait(Promise.all(numbers(300).map((value) => rig.send('timers', value, { delay: 500 }))));
    const source = subscriptions().find(({ partition }) => partition.id.topic === 'timers');
    const commit = source.commit.bind(source);
    let [commits, deletion] = [0, null];
    source.commit = () => {
      commits += 1;
      deletion ??= rig.operations.run('delete', { topic: 'out' });
      return deletion.then(commit);
    };
    await rig.drained('timers');
    expect((await rig.stats('timers')).counts.buried).toBe(300);
    expect(commits).toBeLessThan(10);
  }));
