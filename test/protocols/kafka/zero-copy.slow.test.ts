/** Fetches that are sent from the page cache, to a client that reads late. */
import { expect, it } from 'vitest';
import { batchOf, fetchFrom, produceTo } from '../../bench/bench-cluster.ts';
import { startCluster } from '../../../chaos/testing.ts';
import { deleteRecords, QuotaAdmin } from '../../../src/client/index.ts';
import { API_TABLE, requestFrame, WireCodec } from '../../../src/kafka-wire/index.ts';
import type { Connection } from '../../../src/platform/ports/index.ts';

const BATCH = batchOf(3, 100_000);
const FETCHED = 3 * BATCH.length;

/** The client has sent `count` fetches of the last three batches, and has read nothing. */
async function slowConsumer(settings = {}, count = 1) {
  const cluster = await startCluster({ clock: 'virtual', nodes: 1, settings: { 'tail.max.bytes': 0, ...settings } });
  const { simulation } = cluster;
  const { disk } = simulation.machine(1);
  disk.evictionOneIn = 0;
  await cluster.createTopic('events', 1, { 'message.timestamp.type': 'LogAppendTime', 'segment.bytes': '8388608' });
  await cluster.pass(1000);
  const client = simulation.client('writer');
  await cluster.until(client.refresh(['events']));
  for (let at = 0; at < 4; at += 1)
    await cluster.until(produceTo(client, 1, 'events', [{ partition: 0, records: BATCH }]));
  await cluster.pass(3000);
  const path = disk.paths().find((each) => /events-0.*\.log$/.test(each));
  const stored = disk.cachedBytes(path).subarray(BATCH.length);

  const topics = [{ topic: 'events', partitions: [{ partition: 0, fetchOffset: 3, partitionMaxBytes: 1 << 20 }] }];
  const request = requestFrame(
    new WireCodec(),
    API_TABLE.fetch.schema,
    11,
    { correlationId: 1, clientId: '' },
    { topics },
  );
  const chunks: Buffer[] = [];
  let isClosed = false;
  let socket: Connection;
  const opened = (connection: Connection) => {
    socket = connection;
    socket.pause();
    for (let at = 0; at < count; at += 1) socket.write(request);
    return { onData: (chunk: Buffer) => void chunks.push(chunk), onDrain() {}, onClose: () => void (isClosed = true) };
  };
  simulation.clientPorts('reader').network.connect('node1', 9092, opened, (reason) => expect.fail(reason));
  await cluster.pass(500);
  expect(disk.sentBytes).toBeGreaterThan(0);

  const { clients } = simulation.node(1).node;
  /** Reads on, and counts the complete responses. */
  const finish = async () => {
    socket.resume();
    await cluster.pass(1000);
    let responses = 0;
    for (let rest = Buffer.concat(chunks); rest.length > 0;) {
      const size = 4 + rest.readInt32BE(0);
      const records = rest.subarray(size - FETCHED, size);
      expect(records.equals(stored.subarray(0, records.length))).toBe(true);
      if (rest.length >= size) responses += 1;
      rest = rest.subarray(size);
    }
    expect(clients.responses.queued).toBe(0);
    return { responses, isClosed };
  };
  const closings = () => simulation.machine(1).log.lines.filter((line) => line.includes('connection closed'));
  return { cluster, client, clients, disk, path, finish, closings };
}

it('sends pipelined responses in order, and counts them', async () => {
  const { clients, disk, finish } = await slowConsumer({}, 8);
  expect(clients.responses.queued).toBeGreaterThan(FETCHED);
  expect(clients.responses.queued).toBeLessThan(6 * FETCHED);
  expect(await finish()).toEqual({ responses: 8, isClosed: false });
  expect(disk.sentBytes).toBeGreaterThan(4 * FETCHED);
  expect(clients.connections.list().map(({ delivered }) => delivered)).toContain(8 * 9);
});

it.each(['an eviction', 'a failed send'])('reads the rest after %s', async (cause) => {
  const { disk, path, finish } = await slowConsumer();
  const { sentBytes } = disk;
  if (cause === 'an eviction') disk.evictionOneIn = 1;
  else disk.inject({ operation: 'read', path });
  expect(await finish()).toEqual({ responses: 1, isClosed: false });
  expect(disk.sentBytes).toBe(sentBytes);
});

it('sends no damaged byte', async () => {
  const { disk, path, finish, closings } = await slowConsumer();
  disk.flipBit(path, (FETCHED + 1000) * 8);
  expect(await finish()).toEqual({ responses: 0, isClosed: true });
  expect(closings()).toEqual([expect.stringMatching(/warn connection closed: .*damaged or unreadable/)]);
});

it('blames neither the client nor the disk when the log start moves during a response', async () => {
  const { cluster, client, disk, finish, closings } = await slowConsumer();
  // As after another process has opened the segment.
  disk.evictionOneIn = 1;
  await cluster.until(deleteRecords(client, [{ topic: 'events', partition: 0, offset: 12 }]));
  expect(await finish()).toEqual({ responses: 0, isClosed: true });
  expect(closings()).toEqual([expect.stringMatching(/info connection closed: .*retention/)]);
});

it('counts against a fetch quota', async () => {
  const { cluster, client, disk, finish } = await slowConsumer();
  await finish();
  await cluster.until(new QuotaAdmin(client).alter({ 'client-id': null }, { consumer_byte_rate: FETCHED }));
  await cluster.pass(100);
  const [startedAt, sentBefore] = [cluster.now(), disk.sentBytes];
  const limits = { maxWaitMs: 0, partitionBytes: 1 << 20, bytes: 1 << 20 };
  for (let bytes = 0; bytes < 8 * FETCHED;)
    bytes += (await cluster.until(fetchFrom(client, 1, 'events', 0, 3, limits))).records.length;
  expect(disk.sentBytes - sentBefore).toBeGreaterThan(4 * FETCHED);
  expect(cluster.now() - startedAt).toBeGreaterThan(5000);
});

it('sends nothing more of a deleted topic', async () => {
  const { cluster, client, finish } = await slowConsumer();
  const request = { topics: [{ name: 'events' }], topicNames: ['events'], timeoutMs: 5000 };
  await cluster.until(client.on(1, API_TABLE.deleteTopics.schema, request));
  await cluster.pass(2000);
  expect(await finish()).toEqual({ responses: 0, isClosed: true });
});

it.each([{ 'queued.responses.max.bytes': 1 << 20 }, { 'connections.max.idle.ms': 5000 }])(
  'closes a client that does not read, with %o',
  async (settings) => {
    const { cluster, finish } = await slowConsumer(settings, 8);
    await cluster.pass(20_000);
    expect(await finish()).toEqual({ responses: 0, isClosed: true });
  },
);
