/** The errors, results and progress of jobs, through `flotilla/client` in a simulated cluster. */
import { expect, it } from 'vitest';
import {
  AdminClient,
  JobError,
  KafkaClient,
  openClient,
  parseAddress,
  receiveMessages,
  settleMessages,
} from '../../../src/client/index.ts';
import { WorkerResults } from '../../../src/client/queue/worker-results.ts';
import { propertiesOf } from '../../../src/protocols/amqp/record-mapping.ts';
import { fromRecord } from '../../../src/protocols/rocketmq/message.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { QueueRig } from '../queue-rig.ts';
import { tell } from '../../rigs/story.ts';

const SMALL = { segmentBytes: 4096, sizes: { memoryBudget: 4 << 20 } };
const upTo = (count) => Array.from({ length: count }, (_, index) => index);

/** Each `connect` is another machine. */
const story = (options, plot) =>
  tell({ nodes: 1, ...options }, async (stage) => {
    const { cluster } = stage;
    const bootstrap = cluster.bootstrap().map(parseAddress);
    const connect = (clientId) => {
      const kafka = new KafkaClient({ ...cluster.clientPorts(clientId), sendsStacks: true }, { bootstrap, clientId });
      return Object.assign(
        openClient(kafka, () => undefined),
        { kafka },
      );
    };
    const run = (promise) => cluster.wait(promise);
    const failure = (promise) =>
      run(
        promise.then(
          () => null,
          (error) => error,
        ),
      );
    const client = connect('app');
    await plot({ stage, cluster, client, connect, run, failure, pass: (ms) => run(client.kafka.sleep(ms)) });
  });

it('resolves the first result() on a plain queue, even if another process has finished the job already', async () => {
  await story({}, async ({ client, connect, run, pass, failure }) => {
    const queue = await run(client.queue('q', { maxAttempts: 1 }));
    const handler = (job) => (job.json() === 0 ? Promise.reject(new RangeError('zero')) : { half: job.json() / 2 });
    (await run(connect('worker').queue('q'))).work(handler);
    const sent = await run(Promise.all([0, 2, 4].map((value) => queue.send(value))));
    await pass(500);
    expect(await run(queue.get(sent[1]))).toBeNull();
    expect(await run(Promise.all(sent.slice(1).map((each) => queue.result(each))))).toEqual([{ half: 1 }, { half: 2 }]);
    expect(await failure(queue.result(sent[0]))).toMatchObject({
      name: 'JobError',
      message: 'zero',
      cause: { name: 'RangeError' },
    });
    const later = await run(queue.send(6));
    expect(await run(queue.result(later, { timeout: 200 }))).toEqual({ half: 3 });
  });
});

it('resolves the first result() to an instance of a class', async () => {
  class Receipt {
    id = 7;
  }
  await story({}, async ({ client, run, pass }) => {
    const queue = await run(client.queue('q'));
    queue.work(() => ({ receipt: new Receipt() }));
    const sent = await run(queue.send('job'));
    await pass(500);
    expect(await run(queue.result(sent))).toEqual({ receipt: { id: 7 } });
  });
});

it.each([
  ['at once', undefined, 0, { name: 'JobError', state: 'removed' }],
  ['much later', undefined, 20_000, { code: 'RESOURCE_NOT_FOUND' }],
  ['after keepResults', '1s', 3000, { code: 'RESOURCE_NOT_FOUND' }],
])('gives no result to a cancelled job whose handler returns %s', async (_, keepResults, delayMs, expected) => {
  await story({}, async ({ cluster, client, run, pass, failure }) => {
    const queue = await run(client.queue('q', { keepResults }));
    let finish = null;
    queue.work(() => new Promise((resolve) => (finish = resolve)));
    const sent = await run(queue.send('job'));
    await cluster.until(() => finish !== null, 5000, 'the handler starts');
    await run(queue.cancel(sent, { running: true }));
    if (delayMs > 0) await pass(delayMs);
    finish('done');
    await pass(100);
    expect(await failure(queue.result(sent))).toMatchObject(expected);
  });
});

it('does not end a wait with the result of a job in a new queue of the same name', async () => {
  await story({}, async ({ client, connect, run, pass }) => {
    const queue = await run(client.queue('q', { keepResults: '1h' }));
    const sent = await run(queue.send('alice'));
    const waiting = queue.result(sent).catch((error) => error);
    await pass(300);
    const other = connect('other');
    await run(new AdminClient(other.kafka).deleteTopic('q'));
    const again = await run(other.queue('q', { keepResults: '1h' }));
    const second = await run(again.send('bob'));
    again.work((job) => job.text());
    expect(second.id).toBe(sent.id);
    expect(await run(waiting)).toMatchObject({
      code: 'RESOURCE_NOT_FOUND',
      message: expect.stringContaining('deleted'),
    });
    expect(await run(queue.result(second))).toBe('bob');
  });
});

it('waits for a result through an outage that is longer than the call timeout', async () => {
  await story({}, async ({ cluster, client, run, pass }) => {
    const queue = await run(client.queue('q', { keepResults: '1h' }));
    const waiting = queue.result(await run(queue.send('job')), { timeout: '1h' }).catch((error) => error);
    cluster.kill(1);
    await pass(client.kafka.callTimeoutMs + 10_000);
    cluster.startDead();
    queue.work(() => 'done');
    expect(await run(waiting)).toBe('done');
  });
});

it('gives a dead letter no header that the last release refuses to send, or that AMQP and RocketMQ show', async () => {
  await story({}, async ({ client, run, failure }) => {
    const config = { 'max.message.bytes': '1000' };
    const letters = await run(client.queue('letters', { config }));
    const queue = await run(client.queue('q', { maxAttempts: 1, deadLetterTopic: 'letters', config }));
    queue.work(() => Promise.reject(new Error('x'.repeat(2000))));
    await failure(queue.result(await run(queue.send('job')), { timeout: '20s' }));
    const [letter] = await run(letters.peek());
    expect(letter.deadLetter.error.name).toBe('Error');
    // That client throws for any `flotilla-` header that it does not know.
    expect(Object.keys(letter.headers).filter((name) => name.startsWith('flotilla-'))).toEqual(
      [
        'forward-id',
        'origin-topic',
        'origin-partition',
        'origin-offset',
        'dead-letter-reason',
        'dead-letter-attempts',
      ].map((name) => `flotilla-${name}`),
    );
    const record = { key: null, value: null, headers: letter.rawHeaders, timestamp: 0, attempts: 1 };
    expect([propertiesOf(record, []).headers, fromRecord(record).properties.size]).toEqual([undefined, 0]);
  });
});

it("does not touch a handler's value while no results are kept", async () => {
  await story({}, async ({ cluster, client, run, failure }) => {
    const queue = await run(client.queue('q', { keepResults: 0 }));
    let touched = 0;
    const value = { toJSON: () => (touched += 1) };
    Object.defineProperty(value, 'secret', { enumerable: true, get: () => (touched += 1) });
    const circular = {};
    circular.self = circular;
    const sent = await run(Promise.all([0, 1].map((each) => queue.send(each))));
    let handled = 0;
    const worker = queue.work((job) => ((handled += 1), [value, circular][job.json()]));
    await cluster.until(() => handled === 2, 5000, 'both jobs');
    await run(worker.stop());
    expect([touched, await run(queue.counts())]).toEqual([
      0,
      { ready: 0, delayed: 0, acquired: 0, buried: 0, waiting: 0 },
    ]);
    expect((await failure(queue.result(sent[0]))).message).toContain('keepResults is 0');
  });
});

it('holds on only to small plain values, and only for a few seconds', () => {
  const pushed = [];
  let now = 0;
  const results = new WorkerResults(
    { push: ({ receipt }) => pushed.push(receipt.offset) },
    () => now,
    () => Buffer.of(0),
  );
  const finish = (value, offset) => results.report({ partition: 0, offset, token: 1 }, value);
  finish('stale', 9);
  now = 11_000;
  const unfit = [
    new Response('body'),
    { body: Buffer.alloc(1 << 20).subarray(0, 1) },
    'x'.repeat(9000),
    upTo(1000),
    { run() {} },
  ];
  [undefined, { list: [1, Buffer.from('a')] }, ...unfit].forEach(finish);
  results.setKept(true);
  expect(pushed).toEqual([0, 1]);
});

it('keeps each kind of result for keepResults, and finishes a job whose result cannot be stored', async () => {
  await story({}, async ({ client, run, pass, failure }) => {
    const queue = await run(client.queue('q', { keepResults: '10s', partitions: 2 }));
    const values = [undefined, null, 'text', Buffer.from([0, 255]), { list: [1] }, 'x'.repeat(70_000), 1n];
    const sent = await run(Promise.all(values.map((_, at) => queue.send(at, { key: `k${at}` }))));
    const results = sent.map((each) => queue.result(each).catch((error) => error.message));
    queue.work((job) => values[job.json()], { concurrency: 3 });
    expect(await run(Promise.all(results))).toEqual([
      ...values.slice(0, 5),
      expect.stringContaining('result must have at most 65536 bytes'),
      expect.stringContaining('BigInt'),
    ]);
    expect(await run(queue.get(sent[6].id))).toMatchObject({
      state: 'completed',
      attempts: 1,
      message: null,
      result: undefined,
    });
    await pass(11_000);
    expect(await run(queue.get(sent[2]))).toBeNull();
    expect(await failure(queue.result(sent[2]))).toMatchObject({ code: 'RESOURCE_NOT_FOUND' });
  });
});

it('ends a wait at its timeout or signal, and when the job is removed or buried', async () => {
  await story({}, async ({ client, run, failure }) => {
    const queue = await run(client.queue('q', { keepResults: '1h' }));
    const [buried, cancelled] = await run(Promise.all([queue.send(1), queue.send(2, { delay: '1h' })]));
    const controller = new AbortController();
    const aborted = queue.result(buried, { signal: controller.signal }).catch((error) => error);
    expect(await failure(queue.result(buried, { timeout: '2s' }))).toMatchObject({ kind: 'timeout' });
    controller.abort('enough');
    expect(await aborted).toBe('enough');
    const waits = [buried, cancelled].map((each) => queue.result(each).catch((error) => error));
    const [held] = await run(queue.receive());
    await run(Promise.all([held.bury({ error: 'not now' }), queue.cancel(cancelled)]));
    const errors = await run(Promise.all(waits));
    expect(errors.every((error) => error instanceof JobError)).toBe(true);
    expect(errors).toMatchObject([
      { state: 'buried', message: 'not now' },
      { state: 'removed', reason: 'deleted' },
    ]);
    const debounced = { dedupeId: 'id', debounce: '1h' };
    const replaced = await run(queue.send(3, debounced));
    await run(queue.send(4, debounced));
    expect(await failure(queue.result(replaced))).toMatchObject({ state: 'removed', reason: 'debounced' });
    await expect(queue.get('other:0:0')).rejects.toThrow('the id of a message that was sent to q');
    expect((await failure(queue.get('q:5:0'))).message).toContain('no partition 5');
  });
});

it('gives a dead letter the error of each attempt, and a redriven message starts afresh', async () => {
  await story({}, async ({ client, run, pass }) => {
    const queue = await run(client.queue('q', { retry: [10, 10], lock: '1s' }));
    const sent = await run(queue.send('job'));
    await run(queue.receive());
    const [second] = await run(queue.receive({ wait: '5s' }));
    await run(second.retry({ delay: '2s' }));
    const names = ({ errors }) => errors.map(({ attempt, name }) => `${attempt} ${name}`);
    const waiting = await run(queue.get(sent));
    expect([waiting.state, waiting.message.text(), names(waiting)]).toEqual([
      'delayed',
      'job',
      ['1 LockExpired', '2 Released'],
    ]);
    expect((await run(queue.peek())).map(names)).toEqual([names(waiting)]);
    const worker = queue.work(() => Promise.reject(new TypeError(`two\nlines ${'é'.repeat(5000)}`)));
    await pass(3000);
    await run(worker.stop());
    const [{ deadLetter, headers }] = await run((await run(client.queue('q.dlq'))).peek());
    expect(names(deadLetter)).toEqual(['1 LockExpired', '2 Released', '3 TypeError']);
    expect(deadLetter.error).toMatchObject({
      worker: expect.stringMatching(/^app@/),
      message: expect.stringMatching(/^two\nlines é+\.\.\.$/),
    });
    expect(Buffer.byteLength(deadLetter.error.stack)).toBeLessThanOrEqual(4096);
    expect(headers['x-flotilla-error']).toMatch(/^TypeError: two lines é/);
    await run(queue.redrive());
    const [again] = await run(queue.receive({ wait: '5s' }));
    expect([again.deadLetter, again.headers['x-flotilla-errors'], (await run(queue.get(again.id))).errors]).toEqual([
      null,
      undefined,
      [],
    ]);
  });
});

it.each(['retry', 'bury'])('redrives a dead-letter queue that has no ready message after a %s', async (action) => {
  await story({}, async ({ client, run, pass }) => {
    const queue = await run(client.queue('q'));
    await run(queue.send('job'));
    await run((await run(queue.receive()))[0].reject());
    await pass(1000);
    const letters = await run(client.queue('q.dlq'));
    await run((await run(letters.receive()))[0][action]({ delay: '1h' }));
    expect(await run(letters.redrive())).toEqual({ redriven: 1, skipped: 0 });
  });
});

it('keeps the last ten errors, and the latest progress, of each subscription', async () => {
  await story({}, async ({ cluster, client, run }) => {
    const topic = await run(client.fanout('t'));
    const [flaky, idle] = await run(
      Promise.all([
        topic.subscribe('flaky', { retry: [1], maxAttempts: 50, keepResults: '1h' }),
        topic.subscribe('idle'),
      ]),
    );
    const sent = await run(topic.send('job'));
    let finish = null;
    flaky.work(async (job) => {
      if (job.attempts <= 12) throw new Error(`attempt ${job.attempts}`);
      expect(() => job.progress('x'.repeat(5000))).toThrow('progress must have at most 4096 bytes');
      await Promise.all(upTo(100).map((percent) => job.progress({ percent })));
      return new Promise((resolve) => (finish = resolve));
    });
    await cluster.until(() => finish !== null, 10_000, 'the last attempt');
    expect(await run(flaky.get(sent))).toMatchObject({ state: 'acquired', attempts: 13, progress: { percent: 99 } });
    finish('done');
    expect(await run(flaky.result(sent))).toBe('done');
    const { errors, progress } = await run(flaky.get(sent));
    expect([errors.map(({ message }) => message), progress]).toEqual([
      upTo(10).map((at) => `attempt ${at + 3}`),
      undefined,
    ]);
    expect(await run(idle.get(sent))).toMatchObject({ state: 'ready', errors: [] });
  });
});

it('refuses an oversized or malformed report, and stores none for a stale receipt', async () => {
  await story({}, async ({ client, run }) => {
    const queue = await run(client.queue('q'));
    const sent = await run(queue.send('job'));
    const [receipt] = await run(receiveMessages(client.kafka, 1, { topic: 'q' }, { max: 1, waitMs: 1000 }));
    const settlements = [
      { receipt, action: 'ack', report: Buffer.alloc(70_000) },
      { receipt, action: 'retry', report: Buffer.from('not json') },
      { receipt: { ...receipt, token: 1 }, action: 'reject', report: Buffer.from('{"message":"stale"}') },
    ];
    const results = await run(settleMessages(client.kafka, 1, { topic: 'q' }, settlements));
    expect(results.map((each) => each.code ?? each)).toEqual(['MESSAGE_TOO_LARGE', 'INVALID_REQUEST', 'stale']);
    expect(await run(queue.get(sent))).toMatchObject({ state: 'acquired', errors: [] });
  });
});

it('keeps errors and results through reclaim, a wiped replica and a failover, and then forgets them', async () => {
  await story({ nodes: 3, ...SMALL }, async ({ stage, cluster, client, run, pass }) => {
    const queue = await run(client.queue('q', { keepResults: '50s', retry: ['1d'] }));
    const worker = queue.work((job) => (job.text() === 'bad' ? Promise.reject(new Error('boom')) : job.offset));
    const sent = [];
    for (const value of ['bad', ...upTo(40).map(() => 'x'.repeat(2000))]) sent.push(await run(queue.send(value)));
    await run(queue.result(sent.at(-1)));
    await run(worker.stop());
    const replicas = () => cluster.numbers().map((node) => cluster.replica(node, 'q', 0));
    await cluster.until(
      () => replicas().every(({ firstOffset }) => firstOffset > sent[20].offset),
      30_000,
      'the log start moves',
    );
    const rig = new QueueRig(stage);
    const [first, ...followers] = [rig.leaderNode, ...cluster.numbers().filter((node) => node !== rig.leaderNode)];
    for (const node of followers) {
      cluster.kill(node);
      cluster.machine(node).disk.wipe();
      cluster.startDead();
      await pass(8000);
      await rig.replicaStates();
    }
    cluster.kill(first);
    expect(await run(Promise.all(sent.slice(1).map((each) => queue.result(each))))).toEqual(
      sent.slice(1).map(({ offset }) => offset),
    );
    expect(await run(queue.get(sent[0]))).toMatchObject({
      state: 'delayed',
      errors: [{ attempt: 1, message: 'boom' }],
    });
    await pass(50_000);
    await run(queue.cancel(sent[0]));
    await pass(1000);
    expect([rig.queue.stored.reports.outcome(sent[1].offset), await run(queue.get(sent.at(-1)))]).toEqual([null, null]);
  });
});

it('takes reports over HTTP, and groups the failures of a queue and its dead letters by error', async () => {
  await story({}, async ({ cluster, client, run, pass }) => {
    const { ok, send, begin } = serveApi(cluster);
    const queue = await run(client.queue('q', { keepResults: '1h' }));
    await run(queue.sendBulk(upTo(6).map((value) => ({ value }))));
    const { messages } = await ok('POST /queues/q/receive?max=6');
    const settle = (at, body) => send('POST /queues/q/settle', { receipts: [messages[at].receipt], ...body });
    const job = (at) => `GET /queues/q/job?partition=0&offset=${messages[at].offset}`;
    for (const [at, action] of ['retry', 'reject', 'bury'].entries())
      await settle(at, { action, error: { message: `user ${at}: 503` } });
    await settle(3, { action: 'retry', error: { message: 'user 3: 404' } });
    await settle(4, { action: 'reject' });
    await settle(5, { action: 'renew', progress: 0.5 });
    expect(await ok(job(5))).toMatchObject({ state: 'acquired', progress: 0.5, result: null });
    expect(await settle(5, { progress: 1 })).toMatchObject({ status: 400 });
    expect(await settle(5, { result: 'x'.repeat(70_000) })).toMatchObject({ status: 413 });
    const waiting = begin(`${job(5)}&wait=10s`);
    await pass(1000);
    await settle(5, { result: { sent: true } });
    expect(await run(waiting)).toMatchObject({ state: 'completed', result: { sent: true } });
    expect(await send('GET /queues/q/job?partition=0&offset=999')).toMatchObject({ status: 404 });
    expect(await ok('GET /queues/q/failures')).toMatchObject({
      complete: true,
      groups: [
        { message: 'user 2: 503', count: 3, retrying: 1, buried: 1, deadLettered: 1 },
        { message: 'user 3: 404', count: 1 },
        { name: 'rejected', deadLettered: 1, example: { topic: 'q.dlq' } },
      ],
    });
  });
});

it('tells the first result() that its job has been replaced by a debounced one', async () => {
  await story({}, async ({ client, run, failure }) => {
    const queue = await run(client.queue('q'));
    const debounced = { dedupeId: 'id', debounce: '1h' };
    const replaced = await run(queue.send(1, debounced));
    await run(queue.send(2, debounced));
    const error = await failure(queue.result(replaced, { timeout: '3s' }));
    expect(error).toMatchObject({ name: 'JobError', state: 'removed', reason: 'debounced' });
  });
});
