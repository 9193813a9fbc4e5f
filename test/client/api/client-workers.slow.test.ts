/** Timeouts, signals and fairness of workers, and the calls that manage a queue, in the virtual cluster. */
import { inspect } from 'node:util';
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { BulkSendError } from '../../../src/client/api/jobs/bulk-send-error.ts';
import { openClient } from '../../../src/client/index.ts';

const EMPTY = { ready: 0, delayed: 0, acquired: 0, buried: 0, waiting: 0 };
const never = () => new Promise(() => {});
const aborted = ({ signal }) =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve(signal.reason)));

async function start({ nodes = 1 as 1 | 3, ...options } = {}) {
  const cluster = await startCluster({ nodes, clock: 'virtual', seed: 1 });
  const errors = [];
  const client = cluster.connect({ onError: (error) => errors.push(error) });
  const run = (promise) => cluster.until(promise);
  const queue = await run(client.queue('q', options));
  const timer = cluster.client();
  const sendAll = (values) => run(queue.sendBulk(values.map((value) => ({ value }))));
  return { cluster, client, queue, errors, run, sendAll, sleep: (ms) => timer.sleep(ms) };
}

it('fails a job at its timeout and frees its slot, whatever the handler does', async () => {
  const { cluster, queue, errors, run, sendAll, sleep } = await start({ maxAttempts: 1, deadLetter: 'bury' });
  await sendAll(['hangs', 'returns', 'throws the reason', 'fails late', 'quick']);
  const signals = [];
  const handlers = {
    hangs: never,
    returns: aborted,
    'throws the reason': async (job) => Promise.reject(new Error('aborted', { cause: await aborted(job) })),
    'fails late': () => sleep(1500).then(() => Promise.reject(new Error('late'))),
    quick: () => sleep(900),
  };
  queue.work((job) => (signals.push(job.signal), handlers[job.text()](job)), { timeout: '1s' });
  await cluster.pass(7000);
  expect(signals.map(({ reason }) => reason?.kind)).toEqual([...Array(4).fill('timeout'), undefined]);
  expect(errors.map((error) => error.kind ?? error.message)).toEqual([...Array(4).fill('timeout'), 'late']);
  expect(await run(queue.counts())).toEqual({ ...EMPTY, buried: 4 });
  expect(() => queue.work(never, { timeout: 0 })).toThrow('timeout (in milliseconds) must be an integer from 1');
});

it('aborts at the timeout of stop, and returns a job that gives up without acknowledging it or counting the attempt', async () => {
  const { cluster, queue, run, sendAll } = await start({ maxAttempts: 1 });
  await sendAll(['returns', 'throws']);
  const reasons = [];
  const handler = async (job) => {
    reasons.push((await aborted(job)).kind);
    if (job.text() === 'throws') job.signal.throwIfAborted();
  };
  const worker = queue.work(handler, { concurrency: 2 });
  await cluster.pass(500);
  const stopped = worker.stop({ timeout: '2s' });
  await cluster.pass(1900);
  expect(reasons).toEqual([]);
  await run(stopped);
  expect(reasons).toEqual(['shutdown', 'shutdown']);
  expect((await run(queue.receive({ max: 2 }))).map(({ attempts }) => attempts)).toEqual([1, 1]);
});

it('cancels a running job only when asked to, and tells its worker long before the next renewal', async () => {
  const { cluster, queue, errors, run, sendAll } = await start({ lock: '1h' });
  const [sent] = await sendAll(['long', 'next']);
  const seen = [];
  queue.work(async (job) => seen.push(job.text() === 'long' ? [(await aborted(job)).kind, job.lockLost] : job.text()));
  await cluster.pass(500);
  expect([await run(queue.cancel(sent)), await run(queue.cancel(sent, { running: true }))]).toEqual([false, true]);
  await cluster.pass(200);
  expect([seen, errors, await run(queue.counts())]).toEqual([[['lock-lost', true], 'next'], [], EMPTY]);
  expect(await run(queue.cancel(sent, { running: true }))).toBe(false);
});

it('aborts a job whose lock cannot be renewed in time', async () => {
  const { cluster, queue, run, sendAll } = await start({ lock: '2s' });
  await sendAll(['job']);
  const jobs = [];
  queue.work((job) => (jobs.push(job) === 1 ? aborted(job) : undefined));
  await cluster.pass(5000);
  expect(jobs[0].signal.aborted).toBe(false);
  cluster.kill(1);
  await cluster.pass(2600);
  expect(jobs[0].signal.reason.kind).toBe('lock-lost');
  await cluster.start(1);
  await cluster.until(() => jobs.length === 2);
  await cluster.pass(500);
  expect(await run(queue.counts())).toEqual(EMPTY);
});

it.each([1, 3])('shares prefetched jobs with idle workers once they are slow: %i partitions', async (partitions) => {
  const { cluster, queue, run, sleep } = await start({ partitions });
  const jobs = (count, value, priority) =>
    Array.from({ length: count }, (_, key) => ({ value, options: { priority, key: `${key}` } }));
  await run(queue.sendBulk([...jobs(300, 'quick', 1), ...jobs(20, 'slow', 2)]));
  const started = [];
  const handler = (job) => (job.text() === 'slow' ? (started.push(job.attempts), sleep(1000)) : undefined);
  queue.work(handler);
  await cluster.until(() => started.length > 0);
  await cluster.pass(50);
  expect((await run(queue.counts())).acquired).toBeGreaterThanOrEqual(20);
  for (let count = 0; count < 4; count += 1) queue.work(handler);
  await cluster.pass(5000);
  expect(started).toEqual(Array(20).fill(1));
});

it('keeps the order of a message group when it returns prefetched jobs', async () => {
  const { cluster, queue, run, sleep } = await start({ config: { 'queue.order': 'group' } });
  const numbers = Array.from({ length: 120 }, (_, number) => number);
  await run(queue.sendBulk(numbers.map((value) => ({ value, options: { key: 'one' } }))));
  const seen = [];
  const handler = (job) => (seen.push(job.json()), job.json() % 60 > 50 ? sleep(300) : undefined);
  for (let count = 0; count < 2; count += 1) queue.work(handler);
  await cluster.until(() => seen.length === numbers.length);
  expect(seen).toEqual(numbers);
});

it('sends no part of an invalid bulk, and says which messages of a refused one were stored', async () => {
  const { queue, run, sendAll } = await start({ maxLength: 2 });
  await expect(queue.sendBulk([{ value: 1 }, { value: 2, options: { dealy: 1 } }])).rejects.toThrow(
    'messages[1]: send has no option "dealy"',
  );
  await expect(queue.sendBulk([{ name: 'x', data: 1 }])).rejects.toThrow(
    'has no option "name"; it takes value, options',
  );
  await expect(queue.sendBulk(['x'])).rejects.toThrow('messages[0]: it must be { value, options? }');
  expect([await sendAll([]), await run(queue.counts())]).toEqual([[], EMPTY]);
  const error = await sendAll([1, 2, 3]).catch((thrown) => thrown);
  expect(error).toBeInstanceOf(BulkSendError);
  expect(error.results.map((each) => each.code ?? each.topic)).toEqual(['q', 'q', 'POLICY_VIOLATION']);
});

it('peeks, prints and purges', async () => {
  const { client, queue, run } = await start();
  await run(
    queue.sendBulk([
      { value: 'held' },
      { value: { to: '\u001b[2J' }, options: { key: 'k' } },
      { value: Buffer.of(255), options: { delay: '1h' } },
    ]),
  );
  const [held] = await run(queue.receive());
  const peeked = await run(queue.peek());
  expect(peeked.map(({ state, attempts }) => `${state} ${attempts}`)).toEqual(['ready 0', 'delayed 0', 'acquired 1']);
  expect([(await run(queue.peek({ max: 2 }))).length, (await run(queue.peek({ state: 'buried' }))).length]).toEqual([
    2, 0,
  ]);
  expect(inspect(held)).toMatch(/id: 'q:0:\d+'.*value: 'held'.*attempts: 1/s);
  expect(inspect(peeked)).toMatch(/key: 'k'.*value: '\{"to".*state: 'ready'.*value: <Buffer ff>/s);
  expect([await run(queue.purge()), await run(queue.counts())]).toEqual([2, { ...EMPTY, acquired: 1 }]);
  await expect(run(client.queue('mail:failed'))).rejects.toThrow(`ASCII letters, digits, '.', '_' and '-'`);
});

it('redrives only its own dead letters from a shared queue, and all of them when called on that queue', async () => {
  const { cluster, client, queue, run } = await start({ deadLetterTopic: 'dead' });
  const topic = await run(client.fanout('t'));
  const groups = await run(
    Promise.all(['a', "b'"].map((group) => topic.subscribe(group, { deadLetterTopic: 'dead' }))),
  );
  expect(await run(queue.redrive())).toEqual({ redriven: 0, skipped: 0 });
  for (const sender of [queue, topic])
    await run(sender.sendBulk(['1', '2', '3'].map((n) => ({ value: n, options: { headers: { n } } }))));
  for (const receiver of [queue, ...groups])
    for (const job of await run(receiver.receive({ max: 3, wait: '5s' }))) await run(job.reject());
  await cluster.pass(2000);
  const redrive = async (receiver, options?) => {
    const { redriven } = await run(receiver.redrive(options));
    await cluster.pass(1000);
    return [redriven, (await run(receiver.peek())).length];
  };
  expect(await redrive(queue, { where: 'n = 1 OR n = 3' })).toEqual([2, 2]);
  expect(await redrive(groups[1], { max: 2 })).toEqual([2, 2]);
  expect(await redrive(await run(client.queue('dead')))).toEqual([5, 0]);
});

it('gets back a job whose delivery was lost with the connection, and keeps the job that it runs', async () => {
  const { cluster, queue, run, sendAll } = await start({ lock: '1h' });
  const { simulation } = cluster;
  const app = openClient(simulation.client('app'), () => undefined);
  const seen = [];
  const handler = (job) => (seen.push(`${job.text()} ${job.attempts}`), never());
  (await run(app.queue('q'))).work(handler, { concurrency: 3 });
  await sendAll(['running']);
  await cluster.pass(500);
  simulation.world.network.cut(simulation.machine(1), simulation.world.machine('app'), 'reset', 10, null);
  await sendAll(['lost']);
  await cluster.pass(10_000);
  expect([seen, await run(queue.counts())]).toEqual([['running 1', 'lost 1'], { ...EMPTY, acquired: 2 }]);
});

it('counts no attempt for a job whose delivery was lost while the worker was idle', async () => {
  const { cluster, run, sendAll } = await start();
  const { simulation } = cluster;
  const app = openClient(simulation.client('app'), () => undefined);
  const seen = [];
  (await run(app.queue('q'))).work((job) => void seen.push(`${job.text()} ${job.attempts}`));
  await cluster.pass(500);
  simulation.world.network.cut(simulation.machine(1), simulation.world.machine('app'), 'reset', 10, null);
  await sendAll(['lost']);
  await cluster.pass(10_000);
  expect(seen).toEqual(['lost 1']);
});
