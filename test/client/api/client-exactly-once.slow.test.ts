/** `atomically` commits a consumer's position together with what it sends. */
import { afterEach, expect, it, vi } from 'vitest';
import { BrokerLink } from '../../../src/client/broker-link.ts';
import { ClientError } from '../../../src/client/index.ts';
import { CommitCall } from '../../../src/client/queue/commit-call.ts';
import { CommitError } from '../../../src/client/queue/commit-error.ts';
import { startConsumerRig, upTo } from './consumer-rig.ts';

const IN_TRANSACTION = { group: 'g', commit: 'transaction' };

afterEach(() => void vi.restoreAllMocks());

async function start(count, options = {}) {
  const rig = await startConsumerRig(options);
  const { client, run } = rig;
  await rig.create('t');
  await rig.send('t', upTo(count));
  const queue = await run(client.queue('out'));
  const move = (message, by = client) =>
    by.queue('out').then((out) => by.atomically((tx) => (tx.send(out, message.json()), tx.ack(message))));
  const outputs = async () => (await run(queue.peek({ max: 100 }))).map((each) => each.json());
  return { ...rig, queue, move, outputs };
}

it('moves batches into a queue and a topic exactly once, through the loss of each node', async () => {
  const { cluster, client, queue, run, sleep, outputs, committed } = await start(60, { nodes: 3 });
  const handler = (messages) =>
    client.atomically(async (tx) => {
      for (const message of messages) {
        tx.send(queue, message.json());
        tx.produce('copy', message.json(), { key: 'k' });
        tx.ack(message);
      }
      await sleep(500);
    });
  const copies = [];
  await run(client.consume('copy', (message) => copies.push(message.json())));
  await run(client.consume('t', handler, { ...IN_TRANSACTION, batch: 2 }));
  for (const node of [1, 2, 3]) {
    await cluster.pass(2505);
    cluster.kill(node);
    await cluster.pass(2000);
    await cluster.start(node);
  }
  await cluster.until(() => copies.includes(59), 120_000);
  expect([await committed(), await outputs(), copies]).toEqual([{ 't-0': 60 }, upTo(60), upTo(60)]);
});

it('repeats a message whose transaction failed, even if caught, and none that was committed', async () => {
  const { cluster, client, queue, run, move, outputs, committed } = await start(4);
  const calls = [];
  const handler = async (messages) => {
    const count = calls.push(messages.map(({ offset }) => offset));
    if (count === 1) return client.atomically((tx) => (tx.ack(messages[3]), tx.send(queue, undefined))).catch(() => 0);
    await move(messages[0]);
    throw new Error('after the commit');
  };
  await run(client.consume('t', handler, { ...IN_TRANSACTION, batch: 4 }));
  await cluster.pass(5000);
  expect(calls).toEqual([upTo(4), upTo(4), [1, 2, 3], [2, 3], [3]]);
  expect([await outputs(), await committed()]).toEqual([upTo(4), { 't-0': 4 }]);
});

it('fences a member that has lost its partition without knowing it', async () => {
  const { cluster, connect, run, move, outputs } = await start(2);
  const [zombie, successor] = [connect(), connect()];
  const { request } = BrokerLink.prototype;
  let [resume, outcome, silenced] = [null, null, null];
  // Its heartbeats seem to succeed, and never arrive.
  vi.spyOn(BrokerLink.prototype, 'request').mockImplementation(function (this: BrokerLink, ...call) {
    if (call[0].name !== 'Heartbeat' || call[1].memberId !== (silenced ??= call[1].memberId))
      return request.apply(this, call);
    return Promise.resolve({ errorCode: 0 });
  });
  const stalled = async (message) => {
    await new Promise((resolve) => (resume = resolve));
    outcome = await move(message, zombie).catch((error) => error);
  };
  await run(zombie.consume('t', stalled, IN_TRANSACTION));
  await cluster.until(() => silenced !== null);
  await run(successor.consume('t', (message) => move(message, successor), IN_TRANSACTION));
  await cluster.pass(20_000);
  resume();
  await cluster.until(() => outcome !== null);
  expect(outcome).toMatchObject({ outcome: 'aborted', message: expect.stringContaining('no longer owns t-0') });
  expect(await outputs()).toEqual([0, 1]);
});

it.each(['before', 'after', 'long after'])(
  'applies a commit once that takes effect %s its outcome is unknown',
  async (when) => {
    const { cluster, client, run, sleep, move, outputs, committed } = await start(3);
    const spy = vi.spyOn(CommitCall.prototype, 'run').mockImplementation(async function (this: CommitCall) {
      spy.mockRestore();
      if (when === 'before') await this.run();
      else void Promise.allSettled([sleep(when === 'after' ? 1 : 3000).then(() => this.run())]);
      throw new CommitError('unknown', new ClientError('timeout', 'no response'));
    });
    await run(client.consume('t', (message) => move(message), IN_TRANSACTION));
    await cluster.pass(10_000);
    expect([await outputs(), await committed()]).toEqual([upTo(3), { 't-0': 3 }]);
  },
);

it('does not let a delayed plain commit undo the position of a transaction', async () => {
  const { cluster, client, run, sleep, move, outputs, committed } = await start(3);
  const { request } = BrokerLink.prototype;
  const spy = vi.spyOn(BrokerLink.prototype, 'request').mockImplementation(function (this: BrokerLink, ...call) {
    if (call[0].name !== 'OffsetCommit') return request.apply(this, call);
    spy.mockRestore();
    void sleep(5000).then(() => request.apply(this, call));
    return Promise.reject(new ClientError('unreachable', 'the connection was reset'));
  });
  await run(client.consume('t', (message) => move(message), IN_TRANSACTION));
  await cluster.pass(10_000);
  expect([await outputs(), await committed()]).toEqual([upTo(3), { 't-0': 3 }]);
});

it('keeps a position out of a topic that was created again', async () => {
  const { cluster, client, run, create, send, move, outputs } = await start(1);
  let resume = null;
  const handler = async (message) => {
    if (resume === null) await new Promise((resolve) => (resume = resolve));
    await move(message);
  };
  await run(client.consume('t', handler, IN_TRANSACTION));
  await cluster.until(() => resume !== null);
  await run(cluster.admin.deleteTopic('t'));
  await create('t');
  await send('t', [7, 8]);
  resume();
  await cluster.pass(10_000);
  expect(await outputs()).toEqual([7, 8]);
});

const ack = (client, message) => client.atomically((tx) => tx.ack(message));

it.each([
  ['an earlier transaction', {}, (client, message) => ack(client, message).then(() => ack(client, message))],
  ['is still open', {}, (client, message) => Promise.all([ack(client, message), ack(client, message)])],
  ['another client', {}, (_client, message, other) => ack(other, message)],
  ['a result only for a job', {}, (client, message) => client.atomically((tx) => tx.ack(message, { result: 1 }))],
])('refuses: %s', async (text, options, act) => {
  const { cluster, client, connect, errors, run } = await start(1);
  const other = connect();
  await run(client.consume('t', (message) => act(client, message, other), { ...IN_TRANSACTION, ...options }));
  await cluster.until(() => errors.length > 0);
  expect(errors[0].message).toContain(text);
});

it.each([
  [{}, 'consume was called'],
  [{ batch: 9, maxAttempts: 1 }, 'consume was called'],
  [{ concurrency: 2 }, 'runs keys in parallel'],
  [{ group: undefined, from: 'earliest' }, 'has no group'],
])('ends a consumer with %j that lacks the option, although its handler catches the error', async (options, text) => {
  const { cluster, client, queue, run, outputs, committed } = await start(3);
  const handler = (given) =>
    client
      .atomically((tx) => {
        tx.send(queue, 'output');
        expect(() => tx.ack([given].flat()[0])).toThrow(TypeError);
      })
      .catch(() => undefined);
  const consumer = await run(client.consume('t', handler, { group: 'g', ...options }));
  const { message } = await run(consumer.done.catch((error) => error));
  expect(message).toContain("without commit: 'transaction'");
  expect(message).toContain(text);
  await cluster.pass(2000);
  expect([await outputs(), (await committed())['t-0'] ?? 0]).toEqual([[], 0]);
  expect(await run(client.describeQueue('t.g.dlq'))).toBeNull();
});

it('refuses a message whose handler has returned, or whose partition was moved by a seek', async () => {
  const { cluster, client, errors, run, move, outputs, failure } = await start(3);
  const seen = [];
  const handler = async (message) => {
    if (seen.push(message) === 1) await consumer.seek(2, { partition: 0 });
    await move(message);
  };
  const consumer = await run(client.consume('t', handler, IN_TRANSACTION));
  await cluster.pass(5000);
  expect([await outputs(), errors]).toMatchObject([[2], [{ message: expect.stringContaining('moved by a seek') }]]);
  expect((await failure(ack(client, seen[1]))).message).toContain('its handler has returned');
});
