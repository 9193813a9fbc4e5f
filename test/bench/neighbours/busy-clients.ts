/** Clients that keep a node busy. They send the same bytes again and again, so they need little CPU themselves. */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { connect as connectAmqp } from 'amqplib';
import type { RealCluster } from '../../../chaos/testing.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { BATCH_HEADER_SIZE, buildBatch, compressedBatch, readBatchHeader } from '../../../storage/batch/index.ts';
import type { Compression } from '../../../storage/compression/index.ts';
import { connectClient, produceTo } from '../bench-cluster.ts';

export const BUSY_TOPIC = 'clicks';
/** The default of Kafka's producers. */
export const IN_FLIGHT_MAX = 5;

export interface BusyLoad {
  /** The units sent so far. */
  count(): number;
  stop(): Promise<void>;
}

export function clicksBatch(compression: Compression = 'gzip', count = 10_000): Uint8Array {
  const timestamp = Date.now();
  const records = Array.from({ length: count }, (_, id) => {
    const value = Buffer.from(JSON.stringify({ id, kind: 'click', user: (id * 7919) % 9973 }));
    return { key: null, value, timestamp };
  });
  const plain = buildBatch({ records });
  return compressedBatch({ ...readBatchHeader(plain), compression }, plain.subarray(BATCH_HEADER_SIZE));
}

export async function connectProducers(cluster: RealCluster, count: number): Promise<KafkaClient[]> {
  const clients = Array.from({ length: count }, () => connectClient(cluster.bootstrap));
  await Promise.all(clients.map((client) => client.refresh([BUSY_TOPIC])));
  return clients;
}

/** Counts acknowledged batches. */
export async function gzipProducers(cluster: RealCluster, count: number): Promise<BusyLoad> {
  const batches = [{ partition: 0, records: clicksBatch() }];
  const clients = await connectProducers(cluster, count);
  const state = { stored: 0, isRunning: true };
  const send = async (client: KafkaClient): Promise<void> => {
    for (; state.isRunning; state.stored += 1) await produceTo(client, 1, BUSY_TOPIC, batches);
  };
  const sending = Promise.all(clients.flatMap((client) => Array.from({ length: IN_FLIGHT_MAX }, () => send(client))));
  return {
    count: () => state.stored,
    async stop() {
      state.isRunning = false;
      await sending;
      for (const client of clients) client.close();
    },
  };
}

function frame(type: number, payload: Buffer): Buffer {
  const header = Buffer.from([type, 0, 1, 0, 0, 0, 0]);
  header.writeUInt32BE(payload.length, 3);
  return Buffer.concat([header, payload, Buffer.from([0xce])]);
}

/** `basic.publish` of 200 bytes on channel 1, through the default exchange. */
function publishFrames(queue: string): Buffer {
  const method = Buffer.from([0, 60, 0, 40, 0, 0, 0, queue.length, ...Buffer.from(queue), 0]);
  const header = Buffer.from([0, 60, 0, 0, 0, 0, 0, 0, 0, 0, 0, 200, 0, 0]);
  return Buffer.concat([frame(1, method), frame(2, header), frame(3, Buffer.alloc(200))]);
}

/** Publishes without confirms as fast as the node reads. Counts messages. */
export async function amqpPublisher(cluster: RealCluster): Promise<BusyLoad> {
  const address = cluster.nodes[0]?.amqp ?? '';
  const model = await connectAmqp(address.includes('://') ? address : `amqp://${address}`);
  await (await model.createChannel()).assertQueue('busy');
  const { stream } = model.connection as unknown as { stream: Socket };
  const burst = Buffer.concat(Array<Buffer>(1000).fill(publishFrames('busy')));
  const state = { sent: 0, isRunning: true };
  const send = async (): Promise<void> => {
    for (; state.isRunning; state.sent += 1000) {
      if (!stream.write(burst)) await once(stream, 'drain');
      await new Promise(setImmediate);
    }
  };
  const sending = send();
  return {
    count: () => state.sent,
    async stop() {
      state.isRunning = false;
      await sending;
      await model.close();
    },
  };
}
