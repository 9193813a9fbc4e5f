/** Batches that wait too long for the scheduler are refused, and none overtakes them. */
import { expect, it, vi } from 'vitest';
import { API_TABLE, errorCode, FrameReader, readResponseHeader, WireCodec } from '../../../../src/kafka-wire/index.ts';
import { produceHandler } from '../../../../src/protocols/kafka/handlers/index.ts';
import { BATCH_HEADER_SIZE, buildBatch, compressedBatch, readBatchHeader } from '../../../../storage/batch/index.ts';
import { Scheduler } from '../../../../storage/index.ts';
import { frameOf, gone, metadataFrame, serverRig } from '../server/fake-connection.ts';
import { HandlerRig } from './handler-rig.ts';

const { schema } = API_TABLE.produce;
const REFUSED = errorCode('REQUEST_TIMED_OUT');

async function node() {
  const rig = new HandlerRig();
  const hosted = await rig.host(1, 0);
  const { clock } = rig;
  const client = serverRig({ pendingRequestsMax: 64 }, [produceHandler(rig.broker)], { clock });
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
  const codes = () => {
    const reader = new FrameReader(1 << 20);
    for (const bytes of client.connection.written.splice(0)) reader.push(bytes);
    const found = [];
    for (let next = reader.next(); next.kind === 'frame'; next = reader.next()) {
      const { bodyAt, correlationId } = readResponseHeader(next.bytes, schema, 7);
      if (correlationId === 0) found.push('metadata');
      else
        found.push(
          new WireCodec().decodeResponse(schema, 7, next.bytes, bodyAt).responses[0].partitionResponses[0].errorCode,
        );
    }
    return found;
  };
  const settle = () => clock.advance(100);
  return {
    client,
    clock,
    scheduler,
    produce,
    sendAndWait,
    sendAndStarve,
    codes,
    settle,
    logEnd: () => hosted.partition(1).replica.log.logEnd,
  };
}

it.each([
  [{}, 700, 0],
  [{}, 800, REFUSED],
  [{ timeoutMs: 30_000 }, 22_000, 0],
  [{ timeoutMs: 100 }, 200, 0],
  [{ acks: 1 }, 22_000, 0],
  [{ acks: 1 }, 23_000, REFUSED],
])('a send with %o that waits for %i ms gets code %i', async (options, waitMs, code) => {
  const { scheduler, produce, sendAndWait, codes, settle, logEnd } = await node();
  await sendAndWait(waitMs, produce(options));
  await settle();
  expect([codes(), logEnd(), scheduler.stats.refused]).toEqual(code === 0 ? [[0], 1, 0] : [[code], 0, 1]);
});

it('never refuses acks=0', async () => {
  const { client, produce, sendAndWait, settle, logEnd } = await node();
  await sendAndWait(100_000, produce({ acks: 0 }));
  await settle();
  expect([logEnd(), client.connection.closed]).toEqual([1, 'no']);
});

it('refuses the batches behind a refused one of a new idempotent producer, and takes their retries', async () => {
  const { client, produce, sendAndWait, codes, settle, logEnd } = await node();
  await sendAndWait(800, produce({ sequence: 0 }));
  client.send(produce({ sequence: 1 }), produce({ sequence: 2 }));
  await settle();
  expect([codes(), logEnd(), client.connection.closed]).toEqual([[REFUSED, REFUSED, REFUSED], 0, 'no']);
  client.send(...[0, 1, 2].map((sequence) => produce({ sequence })));
  await settle();
  expect([codes(), logEnd()]).toEqual([[0, 0, 0], 3]);
});

it('responds to what it has read, appends nothing more and closes the connection of any other producer', async () => {
  const { client, produce, sendAndWait, codes, settle, logEnd } = await node();
  client.send(produce());
  await sendAndWait(800, produce(), produce({ timeoutMs: 30_000 }), metadataFrame(0));
  client.send(produce());
  await settle();
  expect([codes(), logEnd(), client.connection.closed]).toEqual([[0, REFUSED, REFUSED, 'metadata'], 1, 'ended']);
  expect(client.lines.join()).toContain('overloaded');
});

it('takes a batch with a sequence but no producer id, as kafkajs sends it, for one without idempotence', async () => {
  const { client, produce, sendAndWait, codes, settle, logEnd } = await node();
  const plain = { producerId: -1, sequence: 0 };
  await sendAndWait(800, produce(plain), produce({ ...plain, timeoutMs: 30_000 }));
  await settle();
  expect([codes(), logEnd(), client.connection.closed]).toEqual([[REFUSED, REFUSED], 0, 'ended']);
});

it.each([
  [700, [[0, 0], 2, 0]],
  [800, [[REFUSED, REFUSED], 0, 2]],
])('counts the %i ms that a large batch waits for the decompression of others', async (waitMs, expected) => {
  const { client, clock, scheduler, produce, codes, settle, logEnd } = await node();
  const other = scheduler.client();
  void other.group.beginLongJob(other);
  client.send(produce({ isLarge: true }), produce({ timeoutMs: 30_000 }));
  await clock.advance(waitMs);
  other.group.endLongJob();
  await settle();
  expect([codes(), logEnd(), scheduler.stats.refused]).toEqual(expected);
});

it('refuses a batch before the client times out, although its turn has not come', async () => {
  const { client, clock, produce, sendAndStarve, codes, logEnd } = await node();
  sendAndStarve(produce(), produce({ timeoutMs: 30_000 }));
  await clock.advance(740);
  expect(codes()).toEqual([]);
  await clock.advance(20);
  expect([codes(), logEnd(), client.connection.closed]).toEqual([[REFUSED, REFUSED], 0, 'ended']);
});

it('lets a batch that is not overdue wait for its turn behind a refused one', async () => {
  const { clock, produce, sendAndStarve, codes, settle, logEnd } = await node();
  const giveTurn = sendAndStarve(produce({ sequence: 0 }), produce({ sequence: 0, producerId: 8, timeoutMs: 30_000 }));
  await clock.advance(5000);
  expect([codes(), logEnd()]).toEqual([[REFUSED], 0]);
  giveTurn();
  await settle();
  expect([codes(), logEnd()]).toEqual([[0], 1]);
});

it.each([
  [-1, 2, 0],
  [0, 0, 2],
])('with acks=%i, drops %i waiting batches of a client that has left, and appends %i', async (acks, refused, end) => {
  const { client, clock, scheduler, produce, sendAndStarve, settle, logEnd } = await node();
  const giveTurn = sendAndStarve(produce({ acks }), produce({ acks }));
  gone(client, 'ended');
  await clock.advance(5000);
  expect(scheduler.stats.refused).toBe(refused);
  giveTurn();
  await settle();
  expect(logEnd()).toBe(end);
});
