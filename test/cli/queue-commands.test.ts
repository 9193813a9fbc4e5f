/** The queue, dlq and message commands, and the queue metrics, against a simulated node. */
import { beforeEach, expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { listDeadLetterQueues, redriveDeadLetters, showDeadLetters } from '../../src/cli/commands/dlq.ts';
import { showMessage } from '../../src/cli/commands/message-show.ts';
import { findMessages, traceMessage } from '../../src/cli/commands/message.ts';
import { cancelMessage, promoteJob, retryJob, showJobs } from '../../src/cli/commands/queue-jobs.ts';
import { peekQueue, receiveFromQueue, sendToQueue } from '../../src/cli/commands/queue-messages.ts';
import {
  createQueue,
  deleteQueue,
  describeQueue,
  kickQueue,
  listQueues,
  purgeQueue,
  subscribeGroup,
  updateQueue,
} from '../../src/cli/commands/queue.ts';
import { queueMetrics } from '../../src/protocols/http/node-metrics.ts';
import { finish } from '../../storage/index.ts';
import { cannedContext } from './canned-context.ts';

let cluster;
let ports;

async function run(command, ...args) {
  const bootstrap = cluster.simulation.bootstrap();
  const { context, output } = cannedContext({ format: 'jsonl', views: {}, ports, bootstrap, timeoutMs: 10_000 });
  await cluster.until(command(context, ...args).finally(() => context.access.close()));
  return output()
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
}

const values = (messages) => messages.map(({ value }) => value);

beforeEach(async () => {
  cluster = await startCluster({ nodes: 1, clock: 'virtual' });
  ports = cluster.client().ports;
  await run(createQueue, 'q', { config: ['queue.trace=true'] });
});

it("shows a job's errors, also on its dead letter, and its result", async () => {
  const queue = await cluster.until(cluster.connect().queue('q', { keepResults: '1h' }));
  const [bad, good] = await cluster.until(queue.sendBulk([{ value: 'bad' }, { value: 'good' }]));
  const held = await cluster.until(queue.receive({ max: 2 }));
  await cluster.until(
    Promise.all([
      held[0].retry({ delay: 0, error: new TypeError('boom') }),
      held[1].ack({ result: Buffer.from('ok') }),
    ]),
  );
  const errors = [{ attempt: 1, name: 'TypeError', message: 'boom' }];
  expect(await run(peekQueue, 'q', {})).toMatchObject([{ errors }]);
  expect(await run(showMessage, bad.id, {})).toMatchObject([{ state: 'ready', errors, message: { value: 'bad' } }]);
  expect(await run(showMessage, good.id, {})).toMatchObject([{ state: 'completed', result: { base64: 'b2s=' } }]);
  await run(receiveFromQueue, 'q', { settle: 'reject' });
  await cluster.pass(1000);
  const [letter] = await run(showDeadLetters, 'q.dlq', {});
  expect(await run(showMessage, letter.id, {})).toMatchObject([{ errors: [], deadLetter: { errors } }]);
  await expect(run(showMessage, 'q:0:999', {})).rejects.toMatchObject({ exitCode: 65 });
});

it('follows the id of a failed job to its dead letter', async () => {
  await run(sendToQueue, 'q', 'bad', {});
  const [{ id }] = await run(receiveFromQueue, 'q', { settle: 'reject' });
  await cluster.pass(60_000);
  await expect(run(showMessage, id, {})).rejects.toMatchObject({
    exitCode: 65,
    next: 'see `flotilla message show q.dlq:0:0`',
  });
  await expect(run(showMessage, 'q:0:999', {})).rejects.toMatchObject({
    next: expect.stringContaining('flotilla dlq show q.dlq'),
  });
});

it("shows the origin and error of a consumer's dead letter, and says why it is not redriven", async () => {
  const client = cluster.connect();
  await cluster.until(client.produce('t', 'bad'));
  const handler = () => Promise.reject(new RangeError('poison'));
  await cluster.until(client.consume('t', handler, { group: 'g', maxAttempts: 2, onError: () => undefined }));
  await cluster.pass(10_000);
  const bootstrap = cluster.simulation.bootstrap();
  const { context, output, notes } = cannedContext({ format: 'table', views: {}, ports, bootstrap });
  for (const command of [showDeadLetters, redriveDeadLetters]) await cluster.until(command(context, 't.g.dlq', {}));
  context.access.close();
  expect(output()).toMatch(/t\.g\.dlq:0:0 +t:0:0 +g +attempts +2 +bad +RangeError: poison[^]*skipped 1/);
  expect(notes).toEqual(Array(2).fill(expect.stringContaining('handle them with a worker')));
});

it('does not take the dead letters of a deleted queue for those of its successor', async () => {
  for (const value of ['first', 'second']) await run(sendToQueue, 'q', value, {});
  await run(receiveFromQueue, 'q', { settle: 'reject', max: 2 });
  await cluster.pass(60_000);
  await run(receiveFromQueue, 'q.dlq', {});
  await expect(run(showMessage, 'q:0:1', {})).rejects.toThrow('is now the dead letter q.dlq:0:1');
  await run(deleteQueue, 'q', {});
  await run(createQueue, 'q', {});
  await expect(run(showMessage, 'q:0:1', {})).rejects.toThrow('is finished or does not exist');
});

it('sends, peeks, receives, kicks, purges and deletes', async () => {
  await run(sendToQueue, 'q', 'plain', {});
  await run(sendToQueue, 'q', 'later', { delay: '1h' });
  await run(sendToQueue, 'q', 'urgent', { priority: 0 });
  expect(values(await run(peekQueue, 'q', {}))).toEqual(['urgent', 'plain', 'later']);
  expect(await run(receiveFromQueue, 'q', { settle: 'bury' })).toMatchObject([{ value: 'urgent', attempts: 1 }]);
  expect(await run(listQueues)).toMatchObject([{ name: 'q', subscriptions: [{ ready: 1, delayed: 1, buried: 1 }] }]);
  expect(await run(kickQueue, 'q', {})).toMatchObject([{ kicked: 1 }]);
  expect(values(await run(receiveFromQueue, 'q', { max: 5 }))).toEqual(['urgent', 'plain']);
  expect(await run(purgeQueue, 'q', {})).toMatchObject([{ purged: 1 }]);
  expect((await run(describeQueue, 'q'))[0].subscriptions[0].finished).toEqual({ acked: 2, purged: 1 });
  const samples = finish(queueMetrics(cluster.simulation.node(1).node)).filter(({ value }) => value !== 0);
  expect(samples.map(({ name, labels, value }) => [name.replace('flotilla_queue_', ''), labels.reason, value])).toEqual(
    [
      ['published_total', undefined, 3],
      ['deliveries_total', undefined, 3],
      ['acknowledged_total', undefined, 2],
      ['discarded_total', 'purged', 1],
    ],
  );
  await run(deleteQueue, 'q', {});
  expect(await run(listQueues)).toEqual([]);
});

it('names what is wrong', async () => {
  await cluster.createTopic('plain');
  await expect(run(deleteQueue, 'plain', {})).rejects.toThrow('not a queue');
  await expect(run(peekQueue, 'qq', {})).rejects.toMatchObject({ exitCode: 65, next: 'did you mean q?' });
  await expect(run(createQueue, 'q', {})).rejects.toThrow('already exists');
  await expect(run(createQueue, 'r', { retry: '1s,soon' })).rejects.toThrow('--retry');
  await expect(run(sendToQueue, 'q', 'x', { delay: '4000d' })).rejects.toThrow('flotilla-delay');
});

it('says that redriven messages wait for room', async () => {
  await run(createQueue, 'small', { config: ['queue.max.length=1'] });
  await run(sendToQueue, 'small', 'a', {});
  await run(receiveFromQueue, 'small', { max: 1, settle: 'reject' });
  await cluster.pass(2000);
  await run(sendToQueue, 'small', 'b', {});
  const { context, notes } = cannedContext({
    format: 'jsonl',
    views: {},
    ports,
    bootstrap: cluster.simulation.bootstrap(),
    timeoutMs: 10_000,
  });
  await cluster.until(redriveDeadLetters(context, 'small.dlq', {}).finally(() => context.access.close()));
  expect(notes).toEqual([expect.stringContaining('1 message is still in small.dlq')]);
});

it('shows dead letters, redrives them at the given rate, and traces a message', async () => {
  for (const key of 'abcd') await run(sendToQueue, 'q', key, { key });
  await run(receiveFromQueue, 'q', { max: 4, settle: 'reject' });
  await cluster.pass(2000);
  expect(await run(listDeadLetterQueues)).toMatchObject([{ name: 'q.dlq', messages: 4 }]);
  expect(await run(showDeadLetters, 'q.dlq', { max: 1 })).toMatchObject([
    { value: 'a', deadLetter: { reason: 'rejected' } },
  ]);
  expect(await run(redriveDeadLetters, 'q.dlq', { id: ['q.dlq:0:2'] })).toMatchObject([{ redriven: 1 }]);
  const since = cluster.now();
  expect(await run(redriveDeadLetters, 'q.dlq', { rate: 1 })).toMatchObject([{ redriven: 3, skipped: 0 }]);
  expect(cluster.now() - since).toBeGreaterThanOrEqual(2000);
  expect(values(await run(receiveFromQueue, 'q', { max: 9, wait: '1s' }))).toEqual(['c', 'a', 'b', 'd']);
  const [, original] = await run(findMessages, 'q', 'a', {});
  expect((await run(traceMessage, original.id)).map(({ cause }) => cause)).toEqual([
    'published',
    'delivered',
    'rejected',
    'forwarded',
  ]);
});

it('cancels a message by either id, and a running one only on request', async () => {
  const [first] = await run(sendToQueue, 'q', 'first', { jobId: 'a' });
  expect(await run(sendToQueue, 'q', 'again', { jobId: 'a' })).toEqual([{ ...first, duplicate: true }]);
  expect(await run(cancelMessage, 'q', { jobId: ['a'] })).toMatchObject([{ id: first.id, cancelled: true }]);
  const [{ id }] = await run(sendToQueue, 'q', 'second', { jobId: 'a' });
  await run(receiveFromQueue, 'q', { settle: 'none' });
  for (const [options, text] of [
    [{ id: [id] }, 'is running'],
    [{ jobId: ['b'] }, 'does not exist'],
    [{ jobId: [''] }, 'length of a job id'],
    [{ id: ['other:0:0'] }, 'must name a message of q'],
    [{ id: [id], jobId: ['a'] }, 'give one'],
    [{}, 'give one'],
  ])
    await expect(run(cancelMessage, 'q', options)).rejects.toThrow(text);
  await run(cancelMessage, 'q', { id: [id], running: true });
  expect(await run(peekQueue, 'q', {})).toEqual([]);
});

it('updates only the given configs of a queue or an existing subscription', async () => {
  await run(updateQueue, 'q', { maxAttempts: 3, ttl: '1h' });
  await run(updateQueue, 'q', { lock: '5s', unset: ['queue.ttl.ms'] });
  const [{ configs }] = await run(describeQueue, 'q');
  expect(configs).toMatchObject({ 'queue.delivery.limit': '3', 'queue.lock.ms': '5000', 'queue.trace': 'true' });
  expect(configs['queue.ttl.ms']).toBeUndefined();
  await run(createQueue, 't', { subscriptions: true });
  await run(subscribeGroup, 't', { group: 'g' });
  await run(updateQueue, 't', { group: 'g', maxAttempts: 2 });
  expect((await run(describeQueue, 't'))[0].subscriptions[0].configs).toEqual({ 'queue.delivery.limit': '2' });
  await expect(run(updateQueue, 't', { group: 'h', maxAttempts: 2 })).rejects.toThrow('no subscription');
  await expect(run(updateQueue, 'q', {})).rejects.toThrow('nothing to change');
  await expect(run(updateQueue, 'q', { unset: ['queue.mode'] })).rejects.toThrow('queue.mode');
});

it('lists, promotes, retries and purges jobs by state', async () => {
  const [later] = await run(sendToQueue, 'q', 'later', { delay: '1h' });
  for (const value of ['bad', 'worse']) await run(sendToQueue, 'q', value, {});
  await run(receiveFromQueue, 'q', { settle: 'reject', max: 2 });
  await cluster.pass(1000);
  const jobs = await run(showJobs, 'q', { state: ['failed,delayed'] });
  expect(jobs.map(({ state, message }) => `${state} ${message.value}`)).toEqual([
    'delayed later',
    'failed bad',
    'failed worse',
  ]);
  expect(await run(promoteJob, 'q', { id: [later.id] })).toMatchObject([{ promoted: true }]);
  await expect(run(promoteJob, 'q', { id: [later.id] })).rejects.toThrow('is not a delayed job');
  expect(await run(retryJob, 'q', { id: [jobs[1].id] })).toMatchObject([{ retried: true }]);
  expect(await run(purgeQueue, 'q', { state: 'failed', olderThan: '100ms' })).toMatchObject([{ purged: 1 }]);
  expect(await run(describeQueue, 'q')).toMatchObject([{ subscriptions: [{ completed: 0, failed: 2 }] }]);
  await expect(run(showJobs, 'q', { state: ['done'] })).rejects.toThrow('is not one of');
});
