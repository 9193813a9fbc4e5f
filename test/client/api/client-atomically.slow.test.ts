/** `client.atomically` in the virtual cluster: alone, in workers, and when a commit fails. */
import { expect, it, vi } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { ATTEMPT } from '../../../src/client/api/attempt.ts';
import { deduplicate } from '../../../src/client/api/deduplicate.ts';
import { BrokerLink } from '../../../src/client/broker-link.ts';
import { ClientError, openClient } from '../../../src/client/index.ts';
import { CommitError } from '../../../src/client/queue/commit-error.ts';
import { TransactionPool } from '../../../src/coordinators/transactions/index.ts';
import { Partition } from '../../../src/partition/partition.ts';

const EMPTY = { ready: 0, delayed: 0, acquired: 0, buried: 0, waiting: 0 };

async function start(options = {}) {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual', seed: 1, ...options });
  const errors = [];
  const client = cluster.connect({ onError: (error) => errors.push(error) });
  const run = (promise) => cluster.until(promise);
  const input = await run(client.queue('in', { retry: [100, 100], lock: 1000 }));
  const output = await run(client.queue('out', { maxLength: 5 }));
  const timer = cluster.client();
  const move = (job) => client.atomically((tx) => (tx.send(output, job.text()), tx.ack(job)));
  const texts = async (queue) => (await run(queue.peek())).map((each) => each.text());
  const take = async (text) => (await run(input.send(text).then(() => input.receive())))[0];
  const failure = (promise) => run(promise.then(() => null).catch((error) => error));
  return { cluster, client, input, output, errors, run, move, texts, take, failure, sleep: (ms) => timer.sleep(ms) };
}

/** The next commit loses its request or its response. */
function loseCommit(what: 'request' | 'response') {
  const { request } = BrokerLink.prototype;
  const spy = vi.spyOn(BrokerLink.prototype, 'request').mockImplementation(async function (this: BrokerLink, ...call) {
    if (call[0].name !== 'QueueCommit') return request.apply(this, call);
    spy.mockRestore();
    if (what === 'response') await request.apply(this, call);
    throw new ClientError('unreachable', 'the connection was reset');
  });
}

it('commits a slow handler’s sends, event, ack and result, and frees the prefetch', async () => {
  const { cluster, client, input, output, errors, run, sleep } = await start();
  const sent = await run(input.sendBulk([{ value: 1 }, { value: 2 }]));
  const handler = (job) =>
    client.atomically(async (tx) => {
      tx.ack(job, { result: job.json() * 2 });
      await sleep(2500);
      tx.send(output, job.json(), { priority: 3, jobId: `j${job.text()}` });
      tx.send(output, 'once', { delay: '1h', dedupeId: 'same' });
      tx.produce('events', job.json(), { key: 'k', timestamp: 1000 });
    });
  input.work(handler, { prefetch: 1 });
  expect(await run(Promise.all(sent.map((each) => input.result(each))))).toEqual([2, 4]);
  const events = [];
  await run(
    client.consume('events', (each) => events.push(`${each.key} ${each.text()} ${each.timestamp}`), {
      from: 'earliest',
    }),
  );
  await cluster.pass(500);
  expect(events).toEqual(['k 1 1000', 'k 2 1000']);
  expect(await run(output.peek())).toMatchObject([{ jobId: 'j1', priority: 3 }, { jobId: 'j2' }, { state: 'delayed' }]);
  expect([await run(input.counts()), errors]).toEqual([EMPTY, []]);
});

it.each([
  ['throws', (moving) => moving],
  ['swallows the error', (moving) => moving.catch(() => null)],
  ['does not wait', (moving) => void moving.catch(() => null)],
])('retries the job of a failed commit if its handler %s', async (_, finish) => {
  const { cluster, input, output, run, move, texts } = await start();
  await run(output.sendBulk([1, 2, 3, 4, 5].map((value) => ({ value }))));
  await run(input.send('a'));
  const attempts = [];
  const handler = async (job) => {
    if (attempts.push(job.attempts) === 2) await output.purge();
    return finish(move(job));
  };
  input.work(deduplicate(handler));
  await cluster.pass(3000);
  expect([attempts, await texts(output), await run(input.counts())]).toEqual([[1, 2], ['a'], EMPTY]);
});

it('sends nothing for a job whose lock has expired, or whose handler has timed out', async () => {
  const { cluster, client, input, output, errors, move, texts, take, failure, sleep } = await start();
  const expired = await take('a');
  await cluster.pass(1500);
  const error = await failure(move(expired));
  expect(error).toBeInstanceOf(CommitError);
  expect(error).toMatchObject({ outcome: 'aborted', code: 'INVALID_RECORD_STATE', retriable: false });
  const handler = (job) =>
    client.atomically(async (tx) => {
      tx.ack(job);
      tx.send(output, job.attempts);
      if (job.attempts === 2) await sleep(500);
    });
  input.work(handler, { timeout: 300 });
  await cluster.pass(2000);
  expect(await texts(output)).toEqual(['3']);
  expect(errors).toMatchObject([{ kind: 'timeout' }, { outcome: 'aborted' }]);
});

it.each(['request', 'response'] as const)('repeats a commit whose %s was lost, and applies it once', async (what) => {
  const { client, input, output, run, move, texts, take } = await start();
  const [first, second] = [await take('a'), await take('b')];
  for (const commit of [
    () => move(first),
    () => client.atomically((tx) => tx.ack(second)),
    () => client.atomically((tx) => tx.send(output, 'c')),
    () => client.atomically((tx) => (tx.send(output, 'd'), tx.send(input, 'd'))),
  ]) {
    loseCommit(what);
    await run(commit());
  }
  expect([await texts(output), await texts(input)]).toEqual([['a', 'c', 'd'], ['d']]);
});

it('passes a job id on although the marker of the ack arrives last, and a lookup finds the new job', async () => {
  const { client, run, sleep } = await start();
  const steps = await run(client.queue('steps', { partitions: 3 }));
  await run(steps.send('first', { jobId: 'j', key: 'a' }));
  const [job] = await run(steps.receive());
  const { writeMarker } = Partition.prototype;
  const spy = vi.spyOn(Partition.prototype, 'writeMarker').mockImplementation(function (this: Partition, ...given) {
    void sleep(this.id.index === job.partition ? 300 : 0).then(() => writeMarker.apply(this, given));
  });
  const commit = client.atomically((tx) => (tx.ack(job), tx.send(steps, 'second', { jobId: 'j', key: 'b' })));
  const { message } = await run(commit.then(() => steps.get({ jobId: 'j' })).finally(() => spy.mockRestore()));
  expect([message.text(), message.partition === job.partition]).toEqual(['second', false]);
});

it('drops duplicates for a full queue, and writes no event if that queue refuses', async () => {
  const { client, output, run, texts, failure } = await start();
  await run(output.sendBulk([1, 2, 3, 4].map((value) => ({ value, options: { jobId: `j${value}` } }))));
  const commit = (...ids) =>
    client.atomically((tx) => (tx.produce('events', 'e'), ids.forEach((jobId) => tx.send(output, jobId, { jobId }))));
  const produced = vi.spyOn(Partition.prototype, 'produce');
  expect(await failure(commit('j1', 'j5', 'j6'))).toMatchObject({ outcome: 'aborted', code: 'POLICY_VIOLATION' });
  await run(commit('j1', 'j5', 'j5'));
  expect(produced.mock.contexts.filter(({ id }) => id.topic === 'events')).toHaveLength(1);
  produced.mockRestore();
  await run(client.atomically((tx) => tx.send(output, 'again', { jobId: 'j2' })));
  expect(await texts(output)).toEqual(['1', '2', '3', '4', 'j5']);
});

it.each([1, 3])('counts idle handlers as room in a queue of %i partitions', async (partitions) => {
  const { cluster, client, run, failure } = await start();
  const short = await run(client.queue('short', { partitions, maxLength: 6 }));
  const handler = vi.fn();
  short.work(handler, { concurrency: 20, prefetch: 20 });
  await cluster.pass(500);
  const commit = (length) => client.atomically((tx) => Array.from({ length }, () => tx.send(short, 'job')));
  expect(await failure(commit(27))).toMatchObject({ code: 'POLICY_VIOLATION' });
  await run(commit(22));
  await cluster.pass(500);
  expect(handler).toHaveBeenCalledTimes(22);
});

it('takes the largest message of a plain send, several batches, and more commits than it has sessions', async () => {
  const { client, input, run, failure } = await start();
  const commit = (...sizes) => client.atomically((tx) => sizes.forEach((size) => tx.send(input, Buffer.alloc(size))));
  for (const send of [(size) => input.send(Buffer.alloc(size)), commit]) {
    await run(send(1_048_516));
    expect(await failure(send(1_048_517))).toMatchObject({ code: 'MESSAGE_TOO_LARGE' });
  }
  await run(commit(256 << 10, 256 << 10));
  await run(Promise.all(Array.from({ length: 300 }, () => commit(1))));
  expect((await run(input.counts())).ready).toBe(304);
});

it('keeps the lock of a received job while the commit waits for its coordinator', async () => {
  const { output, run, move, texts, take, sleep } = await start();
  const spy = vi.spyOn(TransactionPool.prototype, 'begin').mockImplementation(async function (...given) {
    spy.mockRestore();
    await sleep(3000);
    return this.begin(...given);
  });
  await run(move(await take('a')));
  expect(await texts(output)).toEqual(['a']);
});

it('names a full or deleted target while the job is still locked', async () => {
  const { cluster, input, output, run, move, failure } = await start();
  await run(output.sendBulk([1, 2, 3, 4, 5].map((value) => ({ value }))));
  const [job] = await run(input.send('a').then(() => input.receive({ lock: '10s' })));
  expect((await failure(move(job))).message).toContain('out: the queue is full');
  await run(cluster.admin.deleteTopic('out'));
  expect(await failure(move(job))).toMatchObject({ outcome: 'aborted', code: 'UNKNOWN_TOPIC_OR_PARTITION' });
  expect(await run(job.ack())).toBe(true);
});

it.each(['in', 'out'])('fails within seconds if its first queue, %s, is deleted', async (name) => {
  const { cluster, client, output, run, move, take, failure, sleep } = await start();
  const job = await take('a');
  await run(cluster.admin.deleteTopic(name));
  const commit = name === 'in' ? move(job) : client.atomically((tx) => tx.send(output, 'a'));
  expect(await failure(Promise.race([commit, sleep(5000)]))).toMatchObject({
    outcome: 'aborted',
    code: 'UNKNOWN_TOPIC_OR_PARTITION',
  });
});

it('refuses bad calls whole, and leaves the job to its caller', async () => {
  const { cluster, client, input, output, run, move, texts, take, failure } = await start();
  const other = cluster.connect();
  const foreign = await run(other.queue('out'));
  const job = await take('a');
  const bad = {
    'send has no option "dealy"': (tx) => tx.send(output, 1, { dealy: 1 }),
    'queue must be a queue or fanout of this client': (tx) => tx.send(foreign, 1),
    'job must be a job or message that this client has received': (tx) => tx.ack({ id: job.id }),
    'a job of a worker thread': (tx) => tx.ack(Object.create({ [ATTEMPT]: {} })),
    'is in a transaction already': (tx) => tx.ack(job),
    'at most 10000 messages': (tx) => Array.from({ length: 10_000 }, () => tx.produce('t', null)),
    'and 33554432 bytes': (tx) => tx.produce('t', Buffer.alloc(32 << 20)),
  };
  for (const [message, call] of Object.entries(bad)) {
    const refused = client.atomically((tx) => {
      tx.ack(job);
      tx.send(output, 'never');
      expect(() => call(tx)).toThrow(message);
    });
    expect(await failure(refused)).toMatchObject({ name: expect.stringMatching(/^(Type|Range)Error/) });
  }
  expect(await failure(other.atomically((tx) => tx.ack(job)))).toBeInstanceOf(TypeError);
  const ended = await run(client.atomically((tx) => tx));
  expect(() => ended.send(output, 1)).toThrow('the transaction has ended');
  await run(move(job));
  expect((await failure(move(job))).message).toContain('is settled already');
  expect([await run(job.retry()), await texts(output), await run(input.counts())]).toEqual([true, ['a'], EMPTY]);
});

it('acknowledges the jobs of workers on different nodes together', async () => {
  const { cluster, client, input, output, errors, run } = await start({ nodes: 3 });
  expect(cluster.leader('in', 0)).not.toBe(cluster.leader('out', 0));
  let first = null;
  const pair = async (job) => {
    if (first === null) return new Promise((done) => (first = { job, done }));
    const other = first;
    first = null;
    other.done(await client.atomically((tx) => (tx.ack(job), tx.ack(other.job))));
  };
  for (const queue of [input, output]) {
    await run(queue.sendBulk([1, 2, 3].map((value) => ({ value }))));
    queue.work(pair, { prefetch: 1 });
  }
  await cluster.pass(900);
  expect([await run(input.counts()), await run(output.counts()), errors]).toEqual([EMPTY, EMPTY, []]);
});

it('traces its sends, finishes a commit before it closes, and refuses later ones', async () => {
  const { cluster, output, run, failure } = await start();
  const spans = [];
  const headers = [{ key: 'traceparent', value: Buffer.from('t') }];
  const tracer = { send: async (record, send) => spans.push(await send({ ...record, headers })) };
  const client = openClient(cluster.client(), vi.fn(), vi.fn(), () => tracer as never);
  const queue = await run(client.queue('out'));
  const commit = () => client.atomically((tx) => (tx.send(queue, 'a'), 'value'));
  expect(await run(Promise.all([commit(), client.close()]))).toEqual(['value', undefined]);
  expect(await failure(commit())).toMatchObject({ outcome: 'aborted', kind: 'closed' });
  expect(await run(output.peek())).toMatchObject([{ id: spans[0].id, headers: { traceparent: 't' } }]);
});
