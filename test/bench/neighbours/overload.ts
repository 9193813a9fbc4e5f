/** Producers that offer more than a node can take, and give up on a request after one second. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RealCluster } from '../../../chaos/testing.ts';
import { ClientError, refuseUnlessOk } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import type { Encodable, ProduceResponse } from '../../../src/kafka-wire/index.ts';
import { readBatchHeader, writeBatchHeader } from '../../../storage/batch/index.ts';
import { BUSY_TOPIC, clicksBatch, connectProducers, IN_FLIGHT_MAX } from './busy-clients.ts';

const PRODUCERS = 200;
const TIMEOUT_MS = 1000;
const TICK_MS = 5;

interface Batch {
  readonly records: Uint8Array;
}

interface Producer {
  readonly client: KafkaClient;
  readonly nextBatch: () => Uint8Array;
  /** In the order in which they were first sent. */
  readonly unacknowledged: Set<Batch>;
  isReady: boolean;
}

/** As Kafka's clients do, a producer finishes the handshake of a new connection before it sends again. */
async function handshake(producer: Producer, state: { readonly isRunning: boolean }): Promise<void> {
  while (state.isRunning && !producer.isReady)
    producer.isReady = await producer.client
      .on(1, API_TABLE.metadata.schema, { topics: [] }, 30_000)
      .then(() => true, failed);
}

/** A timeout or a closed connection, which the count shows. */
function failed(error: unknown): false {
  if (error instanceof ClientError) return false;
  throw error;
}

/** As Kafka's Java client does, it closes the connection when a request times out, even if earlier ones were just answered. */
async function produceOrClose(
  client: KafkaClient,
  request: Encodable<typeof API_TABLE.produce.schema.request>,
): Promise<ProduceResponse> {
  const link = await client.link(1);
  const timer = setTimeout(() => link.close(new ClientError('timeout', 'a produce request timed out')), TIMEOUT_MS);
  return link.request(API_TABLE.produce.schema, request, TIMEOUT_MS).finally(() => clearTimeout(timer));
}

export interface Overload {
  /** The batches so far that were acknowledged within the timeout of an attempt. */
  acknowledged(): number;
  stop(): Promise<void>;
}

/** Returns the source of a producer's batches. */
async function sequenced(client: KafkaClient, batch: Uint8Array): Promise<() => Uint8Array> {
  const request = { transactionalId: null, transactionTimeoutMs: 60_000 };
  const { producerId, producerEpoch } = await client.retry(async () => {
    const response = await client.any(API_TABLE.initProducerId.schema, request);
    refuseUnlessOk(response.errorCode, 'get a producer id');
    return response;
  });
  const header = readBatchHeader(batch);
  let sent = 0;
  return () => {
    const copy = Buffer.from(batch);
    writeBatchHeader(copy, { ...header, producerId, producerEpoch, baseSequence: header.recordCount * sent++ });
    return copy;
  };
}

/** Without idempotence, a batch that fails is not sent again, because the offered rate is fixed. With it, it must be. */
export async function offer(cluster: RealCluster, batchesPerSecond: number, isIdempotent: boolean): Promise<Overload> {
  const batch = clicksBatch();
  const producers: Producer[] = [];
  for (const client of await connectProducers(cluster, PRODUCERS)) {
    const nextBatch = isIdempotent ? await sequenced(client, batch) : () => batch;
    producers.push({ client, nextBatch, unacknowledged: new Set(), isReady: false });
  }
  const state = { acknowledged: 0, isRunning: true };
  await Promise.all(producers.map((producer) => handshake(producer, state)));
  const send = async (producer: Producer, sent: Batch): Promise<void> => {
    const { client, unacknowledged } = producer;
    const partitionData = [{ index: 0, records: sent.records }];
    const topicId = client.metadata.topics.get(BUSY_TOPIC)?.id ?? '';
    const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ name: BUSY_TOPIC, topicId, partitionData }] };
    const sentAt = performance.now();
    const isStored = await produceOrClose(client, request).then(
      ({ responses }) => responses[0]?.partitionResponses[0]?.errorCode === 0,
      failed,
    );
    const isFirstResult = (isStored || !isIdempotent) && unacknowledged.delete(sent);
    if (isStored && isFirstResult && performance.now() - sentAt <= TIMEOUT_MS) state.acknowledged += 1;
    if (isStored || !producer.isReady) return;
    producer.isReady = false;
    await handshake(producer, state);
    if (isIdempotent && state.isRunning) for (const again of unacknowledged) void send(producer, again);
  };
  const run = async (): Promise<void> => {
    const startedAt = performance.now();
    for (let offered = 0; state.isRunning; await sleep(TICK_MS))
      for (; offered < ((performance.now() - startedAt) / 1000) * batchesPerSecond; offered += 1) {
        const producer = producers[offered % PRODUCERS];
        if (producer?.isReady !== true || producer.unacknowledged.size >= IN_FLIGHT_MAX) continue;
        const sent = { records: producer.nextBatch() };
        producer.unacknowledged.add(sent);
        void send(producer, sent);
      }
  };
  const running = run();
  return {
    acknowledged: () => state.acknowledged,
    async stop() {
      state.isRunning = false;
      await running;
      for (const { client } of producers) client.close();
    },
  };
}
