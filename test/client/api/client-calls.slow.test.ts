/** The public client's calls: each has its own timeout, and stores what was passed. */
// oxlint-disable no-restricted-globals, no-restricted-properties -- a user's handler uses them
import { Console } from 'node:console';
import { randomUUID } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { openClient } from '../../../src/client/api/client.ts';
import { AdminClient } from '../../../src/client/index.ts';

const TIMEOUT = 2000;

async function start(nodes: 1 | 3 = 1, callTimeoutMs = TIMEOUT) {
  const cluster = await startCluster({ clock: 'virtual', nodes });
  const run = (promise) => cluster.until(promise);
  const client = openClient(cluster.client({ callTimeoutMs, strictTimeouts: true }), () => undefined);
  await run(cluster.connect().queue('q'));
  const queue = await run(client.queue('q'));
  const timed = (call) => {
    const since = cluster.now();
    return call().then(
      () => ({ ms: null }),
      (error) => ({ ms: Math.round(cluster.now() - since), error }),
    );
  };
  const stored = async () => (await run(queue.peek({ max: 100 }))).map((message) => message.text());
  return { cluster, run, client, queue, timed, stored };
}

it('produces to a partition that was added after its last metadata, and refuses one that does not exist', async () => {
  const { cluster, run, client } = await start();
  await run(client.createTopic('t', { partitions: 1 }));
  await run(client.produce('t', 'a'));
  await run(new AdminClient(cluster.client()).createPartitions('t', 2));
  expect(await run(client.produce('t', 'b', { partition: 1 }))).toMatchObject({ partition: 1, offset: 0 });
  await expect(run(client.produce('t', 'c', { partition: 2 }))).rejects.toThrow('which has 2');
});

const OUTAGES = { dead: ['kill', 'start'], silent: ['pause', 'resume'] };

it.each(Object.keys(OUTAGES).flatMap((outage) => [true, false].map((hasSent) => [outage, hasSent])))(
  'each send waits for its own timeout while the node is %s (sent before: %s)',
  async (outage, hasSent) => {
    const { cluster, run, queue, timed, stored } = await start();
    if (hasSent) await run(queue.send('first'));
    const [begin, end] = OUTAGES[outage];
    cluster[begin](1);
    const sends: Promise<{ ms: number | null }>[] = [];
    for (let index = 0; index < 80; index += 1) {
      sends.push(timed(() => queue.send(index, index % 2 === 0 ? {} : { dedupeId: `${index}` })));
      await cluster.pass(100);
    }
    await cluster[end](1);
    const results = await run(Promise.all(sends));
    expect(new Set(results.map(({ ms }) => ms))).toEqual(new Set([TIMEOUT, null]));
    const values = (await stored()).filter((text) => text !== 'first').map(Number);
    expect(values).toEqual([...new Set(values)].sort((a, b) => a - b));
    expect(values).toEqual(expect.arrayContaining(results.flatMap(({ ms }, index) => (ms === null ? index : []))));
    // These timed out before they were ever sent.
    expect(values.filter((index) => index > 10 && index < 55)).toEqual([]);
  },
);

it.each(Object.keys(OUTAGES))('every other call fails at its timeout while the node is %s', async (outage) => {
  const { cluster, run, client, queue, timed } = await start();
  const sent = await run(queue.send(1));
  const [held] = await run(queue.receive());
  const fanout = await run(client.fanout('f'));
  const transactions = client.transactions('g', { check: () => 'commit' });
  cluster[OUTAGES[outage][0]](1);
  const calls = {
    createTopic: () => client.createTopic('t'),
    queue: () => client.queue('q', { maxAttempts: 3 }),
    produce: () => client.produce('t', 1),
    consume: () => client.consume('q', () => undefined),
    subscribe: () => fanout.subscribe('g'),
    transaction: () => transactions.send('q', 1, () => 'commit'),
    ack: () => held.ack(),
    get: () => queue.get(sent),
    cancel: () => queue.cancel(sent),
    erase: () => queue.purge({ eraseHistory: true }),
    schedule: () => queue.schedule('s', '@daily', 1),
  };
  for (const name of ['receive', 'counts', 'peek', 'purge', 'pause', 'redrive', 'history', 'schedules'])
    calls[name] = () => queue[name]();
  const results = await run(
    Promise.all(Object.entries(calls).map(async ([name, call]) => [name, (await timed(call)).ms])),
  );
  expect(results.filter(([, ms]) => !(ms >= TIMEOUT && ms <= TIMEOUT + 101))).toEqual([]);
});

it('waits beyond the timeout in a long poll, and returns the messages of one that timed out', async () => {
  const { cluster, run, queue } = await start();
  expect(await run(queue.receive({ wait: '8s' }))).toEqual([]);
  await run(queue.send(1));
  cluster.pause(1);
  await expect(run(queue.receive())).rejects.toThrow('within 2000 ms');
  cluster.resume(1);
  await cluster.pass(1000);
  expect(await run(queue.receive())).toMatchObject([{ attempts: 1 }]);
});

it('makes one attempt with a timeout of 0', async () => {
  const { run, queue, stored } = await start(1, 0);
  await run(queue.send('a'));
  expect(await stored()).toEqual(['a']);
});

it('stores the bytes that a buffer held at the call', async () => {
  const { run, queue } = await start();
  const bytes = new Uint8Array(1);
  const shared = new Uint8Array(new SharedArrayBuffer(1));
  const forms = [bytes, bytes.buffer, Buffer.from(bytes.buffer), new DataView(bytes.buffer), shared.buffer];
  const sends = forms.map((value, index) => {
    bytes[0] = shared[0] = 48 + index;
    return queue.send(value, { key: bytes, headers: { h: bytes } });
  });
  bytes[0] = shared[0] = 0;
  await run(Promise.all(sends));
  const found = (await run(queue.peek())).map((message) => message.text() + message.key + message.headers.h);
  expect(found).toEqual(['000', '111', '222', '333', '444']);
});

it('refuses a value whose whole content JSON would drop', async () => {
  const { run, queue, stored } = await start();
  for (const value of [new Map([[1, 2]]), new Set([1]), Promise.resolve(1), new Blob(['a'])])
    await expect(run(queue.send(value))).rejects.toThrow('would be stored as {}');
  await run(queue.send({}));
  expect(await stored()).toEqual(['{}']);
});

it('opens a queue from several clients with different options at once', async () => {
  const { cluster, run, queue } = await start(3);
  const clients = [1, 2, 3].map(() => cluster.connect());
  for (let round = 1; round <= 5; round += 1)
    await run(Promise.all(clients.map((client, at) => client.queue('q', { maxAttempts: round * 10 + at }))));
  const keys = ['queue.delivery.limit'];
  const [{ value }] = await run(cluster.admin.describeConfigs({ kind: 'topic', name: 'q' }, { keys }));
  expect(['50', '51', '52']).toContain(value);
  await run(Promise.all([queue.pause(), queue.resume()]));
});

it('lets a handler log, draw ids and read the virtual time, but not wait for a real timer', async () => {
  const { cluster, run, queue } = await start();
  await cluster.advanceTime('2h');
  const output = new PassThrough();
  const seen = [];
  queue.work(async (job) => {
    await job.progress(1);
    if (job.text() === 'sleep') setTimeout(() => undefined, 1);
    new Console(output).log(randomUUID(), crypto.randomUUID(), Math.random());
    seen.push(Date.now() - job.timestamp, new Date() - job.timestamp);
  });
  await run(queue.send(1));
  await cluster.until(() => seen.length > 0);
  expect(seen.map((ms) => ms >= 0 && ms < 1000)).toEqual([true, true]);
  expect(String(output.read())).toMatch(/^\S{36} \S{36} \d/);
  await expect(run(queue.send('sleep')).then(() => cluster.pass(1000))).rejects.toThrow('virtual time cannot wait');
});
