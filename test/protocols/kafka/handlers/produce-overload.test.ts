/** Only the batches of a client that has given up are dropped for their wait, and no batch overtakes a refused one. */
import { expect, it, vi } from 'vitest';
import { API_TABLE, errorCode, FrameReader, readResponseHeader, WireCodec } from '../../../../src/kafka-wire/index.ts';
import { produceHandler } from '../../../../src/protocols/kafka/handlers/index.ts';
import { LeftRequestsByClient } from '../../../../src/protocols/kafka/server/left-requests.ts';
import { BATCH_HEADER_SIZE, buildBatch, compressedBatch, readBatchHeader } from '../../../../storage/batch/index.ts';
import { Scheduler } from '../../../../storage/index.ts';
import { keepingSink } from '../../../replication/replica/fake-transport.ts';
import { testClients } from '../../../server/test-clients.ts';
import { frameOf, gone, serverRig } from '../server/fake-connection.ts';
import { HandlerRig } from './handler-rig.ts';

const { schema } = API_TABLE.produce;

async function node(leftRequests?) {
  const rig = new HandlerRig();
  const hosted = await rig.host(1, 0);
  const { clock } = rig;
  const handlers = [produceHandler(rig.broker)];
  const client = serverRig({ pendingRequestsMax: 64 }, handlers, { clock, leftRequests });
  const clients = testClients({ clock, log: keepingSink().sink });
  const connect = (remote) => serverRig({ pendingRequestsMax: 64 }, handlers, { clock, clients, remote });
  const scheduler = Scheduler.of(clock);
  let id = 0;
  const produce = ({ sequence, producerId = 7, acks = -1, timeoutMs = 1000, isLarge = false } = {}) => {
    const producer = sequence === undefined ? undefined : { id: producerId, epoch: 0, baseSequence: sequence };
    const plain = buildBatch({
      records: [{ key: null, value: Buffer.alloc(isLarge ? 2 << 20 : 1), timestamp: clock.wallNow() }],
      producer,
    });
    const header = { ...readBatchHeader(plain), compression: 'gzip' };
    const batch = isLarge ? compressedBatch(header, plain.subarray(BATCH_HEADER_SIZE)) : plain;
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: [batch] }] }];
    return frameOf(schema, 7, (id += 1), { acks, timeoutMs, topicData });
  };
  /** The frames arrive while the light clients' time is used up, and then wait for `waitMs`. */
  const sendAndWait = async (waitMs, ...frames) => {
    scheduler.client().exhausted();
    scheduler.prepay(10);
    client.send(...frames);
    scheduler.msPerWait = waitMs;
    await clock.advance(1);
    scheduler.msPerWait = 0;
  };
  /** Other clients stay ahead of this one until the returned function is called. */
  const sendAndStarve = (...frames) => {
    scheduler.client().exhausted();
    scheduler.prepay(10);
    const enqueue = vi.spyOn(scheduler, 'enqueue').mockReturnValueOnce(undefined);
    client.send(...frames);
    const [[budget]] = enqueue.mock.calls;
    return () => scheduler.enqueue(budget);
  };
  /** The node runs turns for other clients meanwhile. */
  const stayBusy = async (ms, turnMs = 10) => {
    for (let spent = 0; spent < ms; spent += turnMs) {
      scheduler.client().later(() => undefined);
      await clock.advance(turnMs);
    }
  };
  const responses = () => {
    const reader = new FrameReader(1 << 20);
    for (const bytes of client.connection.written.splice(0)) reader.push(bytes);
    const found = [];
    for (let next = reader.next(); next.kind === 'frame'; next = reader.next()) {
      const { bodyAt } = readResponseHeader(next.bytes, schema, 7);
      found.push(new WireCodec().decodeResponse(schema, 7, next.bytes, bodyAt));
    }
    return found;
  };
  const codes = () => responses().map((each) => each.responses[0].partitionResponses[0].errorCode);
  const settle = () => clock.advance(100);
  return {
    rig,
    client,
    connect,
    clock,
    scheduler,
    produce,
    sendAndWait,
    sendAndStarve,
    stayBusy,
    responses,
    codes,
    settle,
    logEnd: () => hosted.partition(1).replica.log.logEnd,
  };
}

it.each([{}, { timeoutMs: 100 }, { acks: 1 }, { sequence: 0 }])(
  'appends a send with %o of a connected client, however long it has waited',
  async (options) => {
    const { scheduler, produce, sendAndWait, codes, settle, logEnd } = await node();
    await sendAndWait(100_000, produce(options));
    await settle();
    expect([codes(), logEnd(), scheduler.stats.refused]).toEqual([[0], 1, 0]);
  },
);

it.each([
  [{ acks: -1 }, 29_000, 2],
  [{ acks: -1 }, 31_000, 0],
  [{ acks: 1 }, 31_000, 0],
  [{ acks: 0 }, 100_000, 2],
])(
  'of two batches with %o that wait for %i ms after their client has left, appends %i',
  async (options, waitMs, end) => {
    const { client, clock, scheduler, produce, sendAndStarve, settle, logEnd } = await node();
    const giveTurn = sendAndStarve(produce(options), produce(options));
    gone(client, 'ended');
    await clock.advance(waitMs);
    giveTurn();
    await settle();
    const drops = client.lines.filter((line) => line.includes('requests of a disconnected client dropped'));
    expect([logEnd(), scheduler.stats.refused, drops.length]).toEqual([end, 2 - end, Number(end === 0)]);
  },
);

it.each([
  ['at its timeout', [{}, {}], 1000, 10, 0],
  ['shortly before its timeout', [{}, {}], 900, 200, 0],
  ['before its timeout, which has not passed yet', [{}, {}], 700, 100, 2],
  ['well before its timeout', [{}, {}], 300, 5000, 2],
  ['well before the timeout of its oldest request', [{ timeoutMs: 30_000 }, { timeoutMs: 100 }], 1000, 5000, 2],
  ['at the timeout of its oldest request', [{}, { timeoutMs: 30_000 }], 1000, 10, 0],
  ['with acks=0', [{ acks: 0 }, { acks: 0 }], 1000, 5000, 2],
  ['without a timeout', [{ timeoutMs: 0 }, { timeoutMs: 0 }], 1000, 5000, 2],
])('drops all batches of a client that closes %s, or none', async (_, sends, openMs, laterMs, end) => {
  const { client, produce, sendAndStarve, stayBusy, settle, logEnd } = await node();
  const giveTurn = sendAndStarve(...sends.map((each) => produce(each)));
  await stayBusy(openMs);
  gone(client, 'ended');
  await stayBusy(laterMs);
  giveTurn();
  await settle();
  expect(logEnd()).toBe(end);
});

it('keeps the batches of a client whose close is seen late, after a long turn', async () => {
  const { client, produce, sendAndStarve, stayBusy, settle, logEnd } = await node();
  const giveTurn = sendAndStarve(produce());
  await stayBusy(2000, 2000);
  gone(client, 'ended');
  giveTurn();
  await settle();
  expect(logEnd()).toBe(1);
});

it('keeps the batches of a client whose close is seen late, because its socket was not read', async () => {
  const { client, produce, sendAndStarve, stayBusy, settle, logEnd } = await node();
  const giveTurn = sendAndStarve(...Array.from({ length: 70 }, () => produce()));
  await stayBusy(2000);
  gone(client, 'reset');
  giveTurn();
  await settle();
  expect(logEnd()).toBe(70);
});

it.each([
  ['drops', true, 0],
  ['appends', false, 2],
])('holds a costly batch whose turn comes just before its timeout, and then %s it', async (_, closes, end) => {
  const { client, produce, sendAndStarve, stayBusy, logEnd } = await node();
  const giveTurn = sendAndStarve(produce({ isLarge: true }), produce());
  await stayBusy(900);
  giveTurn();
  await stayBusy(100);
  expect(logEnd()).toBe(0);
  if (closes) gone(client, 'ended');
  await stayBusy(400);
  expect(logEnd()).toBe(end);
});

it.each([
  [900, true, 0],
  [2000, true, 2000],
  [20_000, true, 5000],
  [2000, false, 0],
])('after a wait of %i ms, with others waiting: %s, asks for a pause of %i ms', async (waitMs, isBusy, throttleMs) => {
  const { clock, scheduler, produce, sendAndStarve, responses, settle } = await node();
  const giveTurn = sendAndStarve(produce());
  await clock.advance(waitMs);
  const other = scheduler.client();
  if (isBusy) for (let jobs = 0; jobs < 2; jobs += 1) void other.group.beginLongJob(other);
  giveTurn();
  await settle();
  expect(responses().map(({ throttleTimeMs }) => Math.floor(throttleTimeMs / 100) * 100)).toEqual([throttleMs]);
});

it("skips a left batch that was appended before, but not its producer's next one", async () => {
  const { rig, client, produce, sendAndStarve, settle, logEnd } = await node();
  const [first, second] = [produce({ sequence: 0 }), produce({ sequence: 1 })];
  client.send(Buffer.from(first));
  await settle();
  const handed = vi.spyOn([...rig.hosted.values()][0].partition(1), 'produce');
  const giveTurn = sendAndStarve(first, second);
  gone(client, 'ended');
  giveTurn();
  await settle();
  expect([handed.mock.calls.length, logEnd()]).toEqual([1, 2]);
});

it('lets a connected producer go first once its oldest batch has waited for 10 s', async () => {
  const { client, clock, scheduler, produce, sendAndStarve } = await node();
  sendAndStarve(produce());
  const [[budget]] = scheduler.enqueue.mock.calls;
  await clock.advance(9000);
  expect(budget.isOverdue()).toBe(false);
  await clock.advance(2000);
  expect(budget.isOverdue()).toBe(true);
  gone(client, 'ended');
  expect(budget.isOverdue()).toBe(false);
});

it.each([
  [999, 1],
  [1000, 0],
])('with %i of 1,000 bytes left by other clients, appends %i left batch', async (bytes, end) => {
  const leftRequests = Object.assign(new LeftRequestsByClient(1000), { bytes });
  const { client, produce, sendAndStarve, settle, logEnd } = await node(leftRequests);
  const giveTurn = sendAndStarve(produce({ acks: 0 }));
  gone(client, 'ended');
  expect(leftRequests.isFull).toBe(true);
  giveTurn();
  await settle();
  const isLogged = client.lines.join().includes('the request buffer is full');
  expect([logEnd(), isLogged, leftRequests.bytes]).toEqual([end, end === 0, bytes]);
});

it.each([-1, 0])('logs a left batch with acks=%i whose partition has gone meanwhile', async (acks) => {
  const { rig, client, produce, sendAndStarve, settle } = await node();
  const giveTurn = sendAndStarve(produce({ acks }));
  gone(client, 'ended');
  rig.hosted.clear();
  giveTurn();
  await settle();
  expect(client.lines.join()).toMatch(/requests of a disconnected client dropped.*failed with code 6/);
});

it('drops the batches behind a dropped one, although they have waited less', async () => {
  const { client, clock, produce, sendAndStarve, settle, logEnd } = await node();
  const giveTurn = sendAndStarve(produce());
  await clock.advance(31_000);
  client.send(produce());
  gone(client, 'ended');
  giveTurn();
  await settle();
  expect(logEnd()).toBe(0);
});

it.each([
  [29_000, 2],
  [31_000, 0],
])('counts the %i ms that a large batch waits for the decompression of others', async (waitMs, end) => {
  const { client, clock, scheduler, produce, settle, logEnd } = await node();
  const other = scheduler.client();
  void other.group.beginLongJob(other);
  client.send(produce({ isLarge: true }), produce());
  gone(client, 'ended');
  await clock.advance(waitMs);
  other.group.endLongJob();
  await settle();
  expect(logEnd()).toBe(end);
});

it.each([
  ['its producer', 2, 7, 3],
  ['another producer', 0, 8, 5],
])('when %s sends on a later connection, drops %i costly batches of an open one', async (_, drops, producerId, end) => {
  const { connect, scheduler, produce, settle, logEnd } = await node();
  const [earlier, later] = [connect('10.0.0.9:1'), connect('10.0.0.9:2')];
  const other = scheduler.client();
  for (let jobs = 0; jobs < 2; jobs += 1) void other.group.beginLongJob(other);
  earlier.send(...[0, 1].map((sequence) => produce({ sequence, isLarge: true })));
  await settle();
  later.send(...[0, 1, 2].map((sequence) => produce({ sequence, producerId, isLarge: true })));
  await settle();
  expect(logEnd()).toBe(0);
  for (let jobs = 0; jobs < 2; jobs += 1) other.group.endLongJob();
  await settle();
  expect([scheduler.stats.refused, logEnd()]).toEqual([drops, end]);
});

it('refuses the batches behind one that was refused before its partition existed, and takes their retries', async () => {
  const { rig, client, produce, codes, settle, logEnd } = await node();
  const hosted = new Map(rig.hosted);
  rig.hosted.clear();
  client.send(produce({ sequence: 5 }));
  await settle();
  for (const [key, partition] of hosted) rig.hosted.set(key, partition);
  client.send(produce({ sequence: 6 }), produce({ sequence: 7 }));
  await settle();
  expect([codes(), logEnd()]).toEqual([Array(3).fill(errorCode('NOT_LEADER_OR_FOLLOWER')), 0]);
  client.send(...[5, 6, 7].map((sequence) => produce({ sequence })));
  await settle();
  expect([codes(), logEnd()]).toEqual([[0, 0, 0], 3]);
});
