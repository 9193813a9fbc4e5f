/** Producers without idempotence that offer more than a node can take, and give up on a request after one second. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RealCluster } from '../../chaos/testing.ts';
import { ClientError } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { BUSY_TOPIC, clicksBatch, connectProducers, IN_FLIGHT_MAX } from './busy-clients.ts';

const PRODUCERS = 200;
const TIMEOUT_MS = 1000;
const TICK_MS = 5;

interface Producer {
  readonly client: KafkaClient;
  inFlight: number;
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

export interface Overload {
  /** The batches so far that were acknowledged within the timeout. */
  acknowledged(): number;
  stop(): Promise<void>;
}

/** A batch that fails is not sent again, because the offered rate is fixed. */
export async function offer(cluster: RealCluster, batchesPerSecond: number): Promise<Overload> {
  const producers = (await connectProducers(cluster, PRODUCERS)).map((client) => ({
    client,
    inFlight: 0,
    isReady: false,
  }));
  const partitionData = [{ index: 0, records: clicksBatch() }];
  const state = { acknowledged: 0, isRunning: true };
  await Promise.all(producers.map((producer) => handshake(producer, state)));
  const send = async (producer: Producer): Promise<void> => {
    const { client } = producer;
    const topicId = client.metadata.topics.get(BUSY_TOPIC)?.id ?? '';
    const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ name: BUSY_TOPIC, topicId, partitionData }] };
    const sentAt = performance.now();
    const isStored = await client
      .on(1, API_TABLE.produce.schema, request, TIMEOUT_MS)
      .then(({ responses }) => responses[0]?.partitionResponses[0]?.errorCode === 0, failed);
    if (isStored && performance.now() - sentAt <= TIMEOUT_MS) state.acknowledged += 1;
    if (isStored || !producer.isReady) return;
    producer.isReady = false;
    await handshake(producer, state);
  };
  const run = async (): Promise<void> => {
    const startedAt = performance.now();
    for (let offered = 0; state.isRunning; await sleep(TICK_MS))
      for (; offered < ((performance.now() - startedAt) / 1000) * batchesPerSecond; offered += 1) {
        const producer = producers[offered % PRODUCERS];
        if (producer?.isReady !== true || producer.inFlight >= IN_FLIGHT_MAX) continue;
        producer.inFlight += 1;
        void send(producer).finally(() => (producer.inFlight -= 1));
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
