/**
 * With a full request buffer, a node does not read its sockets. It must still tell a producer that has timed out from
 * one that has left.
 */
import { expect, it, vi } from 'vitest';
import { API_TABLE } from '../../../../src/kafka-wire/index.ts';
import { produceHandler } from '../../../../src/protocols/kafka/handlers/index.ts';
import { apiHandler, respond } from '../../../../src/protocols/kafka/server/index.ts';
import { TimedOutClients } from '../../../../src/protocols/kafka/server/timed-out-clients.ts';
import { buildBatch } from '../../../../storage/batch/index.ts';
import { Scheduler } from '../../../../storage/index.ts';
import { keepingSink } from '../../../replication/replica/fake-transport.ts';
import { testClients } from '../../../server/test-clients.ts';
import { frameOf, gone, serverRig } from '../server/fake-connection.ts';
import { HandlerRig } from './handler-rig.ts';

const POOL_BYTES = 1 << 20;

async function node() {
  const rig = new HandlerRig();
  const hosted = await rig.host(1, 0);
  const { clock } = rig;
  const scheduler = Scheduler.of(clock);
  const versions = apiHandler(API_TABLE.apiVersions, () => respond({ errorCode: 0, apiKeys: [] }));
  const handlers = [produceHandler(rig.broker), versions];
  const clients = testClients({ clock, log: keepingSink().sink }, { memory: { requests: 2 * POOL_BYTES } });
  const timedOut = new TimedOutClients(clock);
  const limits = { pendingRequestsMax: 64, pendingBytesMax: 32 << 20 };
  const connect = (remote = '10.0.0.9:1') => serverRig(limits, handlers, { clock, clients, timedOut, remote });
  const others = clients.requests.open({ resume() {}, evict() {} });
  others.running = 1;
  const produce = () => {
    const batch = buildBatch({ records: [{ key: null, value: Buffer.alloc(70_000), timestamp: clock.wallNow() }] });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: [batch] }] }];
    return frameOf(API_TABLE.produce.schema, 7, 1, { acks: -1, timeoutMs: 1000, topicData });
  };
  const stayBusy = async (ms) => {
    for (let spent = 0; spent < ms; spent += 10) {
      scheduler.client().later(() => undefined);
      await clock.advance(10);
    }
  };
  /** A client whose batch waits for its turn until `giveTurn` is called. */
  const waitingProducer = () => {
    const client = connect();
    scheduler.client().exhausted();
    scheduler.prepay(10);
    const enqueue = vi.spyOn(scheduler, 'enqueue').mockReturnValueOnce(undefined);
    client.send(produce());
    const [[budget]] = enqueue.mock.calls;
    enqueue.mockRestore();
    return { client, giveTurn: () => scheduler.enqueue(budget) };
  };
  return {
    connect,
    produce,
    stayBusy,
    others,
    noteTimeout: (host = '10.0.0.9') => timedOut.add(host, 'tests', 1000),
    logEnd: () => hosted.partition(1).replica.log.logEnd,
    shakeHands(remote) {
      const client = connect(remote);
      client.send(frameOf(API_TABLE.apiVersions.schema, 0, 1, {}));
      return client;
    },
    waitingProducer,
    /** Other clients have filled the buffer. */
    blockedProducer(othersBytes = POOL_BYTES) {
      others.hold(othersBytes);
      const producer = waitingProducer();
      expect(producer.client.connection.paused).toBe(true);
      return producer;
    },
    /** Returns what ends the wait of the other clients. */
    overload() {
      const other = scheduler.client();
      for (let jobs = 0; jobs < 2; jobs += 1) void other.group.beginLongJob(other);
      return () => [0, 1].forEach(() => other.group.endLongJob());
    },
  };
}

it.each([
  ['drops', 'is known to time out', '10.0.0.9', 1100, 0],
  ['appends', 'has only connected again', '10.0.0.8', 1100, 1],
  ['appends', 'is known to time out, but closed well before its timeout', '10.0.0.9', 300, 1],
])('%s the batch of an unread connection whose client %s', async (_, __, host, closedMs, end) => {
  const { blockedProducer, noteTimeout, shakeHands, stayBusy, logEnd } = await node();
  const { client, giveTurn } = blockedProducer();
  await stayBusy(closedMs);
  gone(client, 'ended');
  shakeHands('10.0.0.9:2');
  noteTimeout(host);
  await stayBusy(2000);
  giveTurn();
  await stayBusy(500);
  expect(logEnd()).toBe(end);
});

it.each([
  ['drops', true, 0],
  ['appends', false, 1],
])('reads the socket before it works on an overdue batch, and then %s it', async (_, hasClosed, end) => {
  const { blockedProducer, noteTimeout, stayBusy, logEnd } = await node();
  const { client, giveTurn } = blockedProducer();
  await stayBusy(2000);
  noteTimeout();
  giveTurn();
  await stayBusy(20);
  expect([client.connection.paused, logEnd()]).toEqual([false, 0]);
  if (hasClosed) gone(client, 'ended');
  await stayBusy(400);
  expect(logEnd()).toBe(end);
});

it('reads no socket when the buffer is far beyond its limit, and appends the batch', async () => {
  const { blockedProducer, stayBusy, logEnd } = await node();
  const { client, giveTurn } = blockedProducer(2 * POOL_BYTES);
  await stayBusy(2000);
  giveTurn();
  await stayBusy(20);
  expect(client.connection.paused).toBe(true);
  await stayBusy(400);
  expect(logEnd()).toBe(1);
});

it('counts the time in which a request has waited in the socket', async () => {
  const { connect, produce, others, noteTimeout, stayBusy, logEnd } = await node();
  const [client, frame] = [connect(), produce()];
  client.send(frameOf(API_TABLE.apiVersions.schema, 0, 1, {}));
  others.hold(POOL_BYTES);
  client.send(frame.subarray(0, 66_000));
  await stayBusy(1500);
  noteTimeout();
  others.release(POOL_BYTES);
  await stayBusy(10);
  client.send(frame.subarray(66_000));
  gone(client, 'ended');
  await stayBusy(500);
  expect(logEnd()).toBe(0);
});

it('keeps what a client has left in its broken socket', async () => {
  const { blockedProducer, produce, stayBusy, logEnd } = await node();
  const { client, giveTurn } = blockedProducer();
  expect([client.server.onLeftover(produce()), client.server.onLeftover(produce())]).toEqual([true, true]);
  gone(client, 'reset');
  giveTurn();
  await stayBusy(500);
  expect([logEnd(), client.lines]).toEqual([3, []]);
});

async function afterTimeout() {
  const rig = await node();
  const { client, giveTurn } = rig.waitingProducer();
  await rig.stayBusy(1100);
  gone(client, 'ended');
  giveTurn();
  await rig.stayBusy(10);
  const waitOf = async (remote) => {
    const next = rig.shakeHands(remote);
    let waitedMs = 0;
    for (; next.answered().length === 0; waitedMs += 10) await rig.stayBusy(10);
    return Math.round(waitedMs / 50) * 50;
  };
  return { ...rig, waitOf };
}

it('delays the handshake of a client that has timed out, for less than its timeout, and no other', async () => {
  const { overload, waitOf, stayBusy } = await afterTimeout();
  expect(await waitOf('10.0.0.9:3')).toBe(0);
  overload();
  expect([await waitOf('10.0.0.9:4'), await waitOf('10.0.0.8:1')]).toEqual([750, 0]);
  await stayBusy(5000);
  expect(await waitOf('10.0.0.9:5')).toBe(0);
});

it('ends that delay when no other client waits', async () => {
  const { overload, shakeHands, stayBusy } = await afterTimeout();
  const endOverload = overload();
  const client = shakeHands('10.0.0.9:3');
  await stayBusy(200);
  expect(client.answered()).toEqual([]);
  endOverload();
  await stayBusy(150);
  expect(client.answered()).toEqual([1]);
});
