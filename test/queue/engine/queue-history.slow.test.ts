/** `queue.history`: reading, replaying and erasing, through the client, the CLI and the HTTP API. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { replayHistory, showHistory } from '../../../src/cli/commands/queue-history.ts';
import { purgeQueue } from '../../../src/cli/commands/queue.ts';
import { HistoryAdmin, MessageAdmin } from '../../../src/client/index.ts';
import { connectNatively } from '../../../chaos/adapters/native/clients.ts';
import { cannedContext } from '../../cli/canned-context.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { QueueRig } from '../queue-rig.ts';
import { tell } from '../../rigs/story.ts';

const ALL = { from: 0 };
const texts = (messages) => messages.map((message) => message.text().trim());

async function start(options = {}) {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual' });
  const client = cluster.connect();
  const run = (promise) => cluster.until(promise);
  const queue = await run(client.queue('q', { history: '2h', ...options }));
  return { cluster, client, queue, run, ...helpers(run, queue) };
}

function helpers(run, queue) {
  const send = (values, options = {}) => run(Promise.all(values.map((value) => queue.send(value, options))));
  const finish = async (action = 'ack', from = queue, max = 1000) => {
    const messages = await run(from.receive({ max }));
    await run(Promise.all(messages.map((message) => message[action]())));
    return messages;
  };
  return { send, finish };
}

it('replays by the time of finishing, in order, and leaves unfinished messages alone', async () => {
  const { cluster, queue, run, send, finish } = await start();
  await send(['early']);
  await finish();
  await send(['a', 'b'], { key: 'k', headers: { trace: '1' }, priority: 5 });
  await send(['timer'], { delay: '3m' });
  await cluster.pass(90_000);
  expect(await run(queue.purge())).toBe(3);
  await send(['waiting']);
  expect((await run(queue.history())).map((each) => [each.text(), each.cause, each.attempts])).toEqual([
    ['timer', 'purged', 0],
    ['b', 'purged', 0],
    ['a', 'purged', 0],
    ['early', 'acked', 1],
  ]);
  expect(texts(await run(queue.history({ to: '-1m' })))).toEqual(['early']);
  expect(await run(queue.replay({ from: '-1m', dryRun: true }))).toEqual({ replayed: 3, skipped: 0 });
  expect(await run(queue.replay({ from: '-1m' }))).toEqual({ replayed: 3, skipped: 0 });
  expect(texts(await run(queue.history()))).toEqual(['early']);
  const again = await finish();
  expect(texts(again)).toEqual(['a', 'b', 'waiting']);
  expect(again[0]).toMatchObject({ key: 'k', attempts: 1, priority: 5, headers: { trace: '1' } });
  await cluster.pass(85_000);
  expect(await finish()).toEqual([]);
  await cluster.pass(6000);
  expect(texts(await finish())).toEqual(['timer']);
});

it('runs a message once however often the replay is repeated, unless asked to', async () => {
  const { queue, run, send, finish } = await start();
  const [first] = await send(['a', 'b', 'c']);
  await finish();
  expect(await run(queue.replay({ ids: [first] }))).toEqual({ replayed: 1, skipped: 0 });
  const [copy] = await finish();
  const racing = await run(Promise.all([queue.replay(ALL), queue.replay(ALL)]));
  expect(racing[0].replayed + racing[1].replayed).toBe(2);
  await run(queue.purge());
  expect(await run(queue.replay(ALL))).toEqual({ replayed: 2, skipped: 1 });
  expect(texts(await finish())).toEqual(['b', 'c']);
  expect(await run(queue.replay({ ...ALL, again: true }))).toEqual({ replayed: 3, skipped: 0 });
  await finish();
  await send(['republished'], { headers: copy.headers });
  await finish();
  expect(await run(queue.replay(ALL))).toEqual({ replayed: 1, skipped: 3 });
});

it('replays a message whose deduplication id is still in its window, but not its duplicate', async () => {
  const { queue, run, send, finish } = await start();
  await send(['first'], { dedupeId: 'id' });
  await send(['duplicate'], { dedupeId: 'id' });
  await finish();
  expect(await run(queue.replay(ALL))).toMatchObject({ replayed: 1 });
  expect(texts(await finish())).toEqual(['first']);
  await run(queue.purge({ eraseHistory: true }));
  expect(await send(['late'], { dedupeId: 'id' })).toMatchObject([{ duplicate: true }]);
});

it('fills a full queue and continues later', async () => {
  const { queue, run, send, finish } = await start({ maxLength: 2 });
  for (const batch of ['ab', 'cd', 'e']) await send([...batch]).then(() => finish());
  const seen = [];
  for (let round = 0; round < 2; round += 1) {
    await expect(run(queue.replay(ALL))).rejects.toThrow('the queue is full');
    seen.push(...texts(await finish()));
  }
  await run(queue.replay(ALL));
  expect([...seen, ...texts(await finish())].join('')).toBe('abcde');
});

it('leaves dead letters to the redrive, and keeps a replayed one a dead letter', async () => {
  const { cluster, client, queue, run, send, finish } = await start();
  const letters = await run(client.queue('q.dlq', { history: '1h' }));
  await send(['bad']);
  await finish('reject');
  await cluster.pass(1000);
  expect(await run(queue.history())).toMatchObject([{ cause: 'forwarded' }]);
  expect(await run(queue.replay(ALL))).toMatchObject({ replayed: 0 });
  await run(letters.purge());
  await run(letters.replay(ALL));
  expect(await run(new MessageAdmin(cluster.client()).redrive('q.dlq', { max: 9 }))).toMatchObject({ redriven: 1 });
  await cluster.pass(1000);
  expect((await finish()).map(({ headers }) => 'routing.replay-of' in headers)).toEqual([false]);
  expect(await run(queue.replay({ ...ALL, cause: 'forwarded' }))).toMatchObject({ replayed: 1 });
});

it('keeps a history per subscription, and replays to that group alone', async () => {
  const { client, run, finish } = await start();
  const topic = await run(client.fanout('t', { partitions: 2 }));
  const [own, other] = [
    await run(topic.subscribe('own', { history: '1h', tags: ['x'] })),
    await run(topic.subscribe('other')),
  ];
  await run(Promise.all([topic.send('kept', { tag: 'x' }), topic.send('filtered')]));
  await finish('ack', own);
  await finish('ack', other);
  await expect(run(other.history())).rejects.toThrow('t (group other) keeps no history');
  expect(await run(own.replay(ALL))).toMatchObject({ replayed: 1 });
  expect([texts(await finish('ack', own)), await finish('ack', other)]).toEqual([['kept'], []]);
  await run(own.purge({ eraseHistory: true }));
  expect(await run(own.history())).toEqual([]);
});

it('pages through several partitions, and refuses bad input by name', async () => {
  const { cluster, client, queue, run } = await start({ partitions: 3 });
  await run(Promise.all(Array.from({ length: 20 }, (_, index) => queue.send(index, { key: `k${index}` }))));
  await run(queue.purge());
  const api = serveApi(cluster.simulation);
  const values = [];
  for (let query = ''; query !== null;) {
    const { messages, cursor } = await api.ok(`GET /queues/q/history?limit=3&cause=purged${query}`);
    values.push(...messages.map(({ value }) => Number(value)));
    query = cursor && `&cursor=${cursor}`;
  }
  expect(values).toEqual((await run(queue.history({ max: 99 }))).map((message) => message.json()));
  expect(new Set(values).size).toBe(20);
  expect(await api.ok('POST /queues/q/replay', { from: '-1m' })).toEqual({ replayed: 20, skipped: 0, cursor: null });
  await run(queue.purge());
  await api.ok('DELETE /queues/q/history');
  expect(await api.ok('GET /queues/q/history')).toEqual({ messages: [], cursor: null });
  for (const [body, error] of [
    [{}, 'from or ids'],
    [{ from: 'soon' }, 'from: "soon"'],
    [{ from: 'now', to: '-1h' }, 'later than to'],
    [{ from: '-1h', cursor: '9:0:1:1' }, 'cursor'],
    [{ ids: [{ partition: 3, offset: 0 }] }, 'partition'],
  ])
    expect(await api.send('POST /queues/q/replay', body)).toMatchObject({
      status: 400,
      error: expect.stringContaining(error),
    });
  await expect(queue.replay({})).rejects.toThrow('replay needs from');
  await expect(queue.replay({ from: '30m' })).rejects.toThrow('from must be a time ago');
  await expect(queue.history({ cause: 'lost' })).rejects.toThrow('cause must be one of');
  await expect(run(client.queue('r', { config: { 'queue.history': '366d' } }))).rejects.toThrow('queue.history');
});

it('serves the CLI', async () => {
  const { cluster, run, send } = await start();
  const { ports } = cluster.client();
  const cli = async (command, options) => {
    const { context, output } = cannedContext({
      format: 'table',
      views: {},
      ports,
      bootstrap: cluster.simulation.bootstrap(),
      timeoutMs: 10_000,
    });
    context.now = () => ports.clock.wallNow();
    await run(command(context, 'q', options).finally(() => context.access.close()));
    return output();
  };
  await send(['a', 'b', 'c']);
  await cli(purgeQueue, {});
  expect(await cli(showHistory, { max: 1 })).toMatch(/q:0:2 +purged .* ago +0 .* c\n$/);
  expect(await cli(replayHistory, { from: '-30m', dryRun: true })).toBe('would replay 3 messages to q\n');
  const since = cluster.now();
  expect(await cli(replayHistory, { from: '-30m', cause: ['acked,purged'], rate: 1 })).toBe(
    'replayed 3 messages to q\n',
  );
  expect(cluster.now() - since).toBeGreaterThanOrEqual(2000);
  expect(await cli(purgeQueue, { eraseHistory: true })).toContain('erased');
  expect(await cli(showHistory, {})).toContain('no finished messages');
  await expect(cli(replayHistory, {})).rejects.toThrow('--from');
  await expect(cli(replayHistory, { from: '-1h', cause: ['lost'] })).rejects.toThrow('--cause');
});

async function withHistory(stage, history) {
  const { cluster } = stage;
  const rig = await QueueRig.create(stage, { 'queue.history': history });
  const { client, kafka } = connectNatively({ stage }, { name: 'app', ports: cluster.clientPorts('app') });
  const run = (promise) => cluster.wait(promise);
  const queue = await run(client.queue('q'));
  const rebuild = async () => {
    for (const node of cluster.numbers()) {
      cluster.kill(node);
      cluster.machine(node).damageStore('/data/queue-index');
    }
    await cluster.startAll();
    await rig.untilLeader();
  };
  const churn = async (count) => {
    for (let round = 0; round < count; round += 1) {
      await rig.publish(['x'.padEnd(1000)]);
      await rig.settle(await rig.take(1), 'ack');
    }
  };
  return { cluster, rig, kafka, queue, run, rebuild, churn, ...helpers(run, queue) };
}

const SMALL = { segmentBytes: 4096, sizes: { memoryBudget: 4 << 20 } };

it('survives reclaim, a failover during a replay, a restart and an index rebuild', () =>
  tell(SMALL, async (stage) => {
    const { cluster, rig, kafka, queue, run, rebuild, churn, finish } = await withHistory(stage, '1h');
    await churn(30);
    await cluster.run(2000);
    const steps = new HistoryAdmin(kafka, { topic: 'q' }).replay({ ...ALL, step: 4 });
    for (let step = 0; step < 3; step += 1) await run(steps.next());
    const interrupted = steps.next();
    await cluster.run(1);
    cluster.kill(rig.leaderNode);
    await run(interrupted);
    await cluster.startAll();
    await cluster.run(2000);
    for (const node of cluster.numbers()) cluster.kill(node);
    await cluster.startAll();
    const left = (await run(queue.history({ max: 99 }))).length;
    expect(left).toBeLessThan(22);
    await rebuild();
    expect(await run(queue.replay(ALL))).toEqual({ replayed: left, skipped: 0 });
    const originals = (await finish()).map(({ headers }) => headers['routing.replay-of']);
    expect([originals.length, new Set(originals).size]).toEqual([30, 30]);
  }));

it('frees the disk when the history ends, although old timers keep finishing', () =>
  tell({ ...SMALL, nodes: 1 }, async (stage) => {
    const { cluster, rig, queue, run, churn } = await withHistory(stage, '5s');
    const timers = [];
    for (let index = 0; index < 14; index += 1) timers.push((await rig.publish([{ text: 'timer', delay: '1d' }])).base);
    const sizes = [];
    for (const offset of timers) {
      await churn(10);
      await run(rig.queue.delete([offset]));
      await cluster.run(2000);
      sizes.push(rig.leader.partition.replica.log.sizeBytes);
      expect(texts(await run(queue.history({ max: 11 }))).sort()).toEqual(['timer', ...'x'.repeat(10)]);
    }
    expect(Math.max(...sizes)).toBeLessThan(110_000);
    await cluster.run(5000);
    expect(await run(queue.history())).toEqual([]);
    await cluster.until(() => rig.leader.partition.replica.log.sizeBytes < 10_000, 400_000, 'the log is reclaimed');
  }));

it('erases the records on every replica, and keeps what a consumer holds', () =>
  tell({}, async (stage) => {
    const { cluster, rig, queue, run, rebuild, send, finish } = await withHistory(stage, '1h');
    await send(['acked', 'held', 'purged']);
    await finish('ack', queue, 1);
    const [held] = await run(queue.receive());
    expect(await run(queue.purge({ eraseHistory: true }))).toBe(1);
    for (const node of cluster.numbers()) {
      const read = await run(cluster.node(node).node.queues.internal.read('q', 0, { from: 0, max: 9 }));
      expect([read.value.records, cluster.replica(node, 'q', 0).firstOffset > 2]).toEqual([[], true]);
    }
    await run(held.retry({ delay: 0 }));
    await rebuild();
    expect(await run(queue.history())).toEqual([]);
    expect(texts(await finish())).toEqual(['held']);
    await rig.publish(['open'], { transactional: true, producer: { id: 1, epoch: 0, baseSequence: 0 } });
    await expect(run(queue.purge({ eraseHistory: true }))).rejects.toThrow('open transaction');
  }));

it('counts empty headers towards the size of a page and of a replayed batch', () =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster, rig, queue, run } = await withHistory(stage, '1h');
    const { queues } = cluster.node(1).node;
    const headers = Array.from({ length: 4000 }, () => ({ key: '', value: null }));
    for (let index = 0; index < 3; index += 1) await run(queues.internal.publish('q', { value: null, headers }));
    await run(queue.purge());
    const { history } = rig.leader;
    const filter = { from: 0, to: 10 ** 14, causes: ['purged'] };
    expect((await run(history.list('', filter, { time: 10 ** 14, offset: 0 }, 9, 100_000))).messages).toHaveLength(1);
  }));

it.each(['0', '1s'])('does not show again what queue.history=%s has hidden', async (shorter) => {
  const { cluster, queue, run, send, finish } = await start();
  const configure = (value) =>
    run(cluster.admin.alterConfigs({ kind: 'topic', name: 'q' }, [{ key: 'queue.history', value }]));
  await send(['old']);
  await finish();
  await cluster.pass(5000);
  await configure(shorter);
  await configure('2h');
  expect([await run(queue.history()), await run(queue.replay(ALL))]).toEqual([[], { replayed: 0, skipped: 0 }]);
  await send(['new']);
  await finish();
  await cluster.pass(5000);
  expect(texts(await run(queue.history()))).toEqual(['new']);
});
