/** `flotilla/client` and kafkajs behind one interface. Both have their default settings, and wait for all in-sync replicas. */
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import type { Client } from '../../../src/client/index.ts';

export interface KeyValue {
  readonly key: string;
  readonly value: string;
}

export interface Driver {
  readonly name: string;
  send(topic: string, records: KeyValue[]): Promise<unknown>;
  /** Reads from the beginning in a new group. Resolves to the function that stops it. */
  consume(
    topic: string,
    onBatch: (messages: readonly { readonly value: Buffer | null }[]) => void,
  ): Promise<() => Promise<void>>;
  close(): Promise<void>;
}

/** kafkajs hands over all that a fetch has of a partition. */
const BATCH_MAX = 100_000;

export function flotillaDriver(client: Client): Driver {
  return {
    name: 'flotilla/client',
    send: (topic, records) => Promise.all(records.map(({ key, value }) => client.produce(topic, value, { key }))),
    async consume(topic, onBatch) {
      const consumer = await client.consume(topic, onBatch, { group: topic, batch: BATCH_MAX });
      return () => consumer.stop();
    },
    close: () => client.close(),
  };
}

export async function kafkajsDriver(brokers: readonly string[]): Promise<Driver> {
  const kafka = new Kafka({ brokers: [...brokers], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  return {
    name: 'kafkajs',
    send: (topic, messages) => producer.send({ topic, messages }),
    async consume(topic, onBatch) {
      const consumer = kafka.consumer({ groupId: topic });
      await consumer.subscribe({ topic, fromBeginning: true });
      await consumer.run({ eachBatch: ({ batch }) => Promise.resolve(onBatch(batch.messages)) });
      return () => consumer.disconnect();
    },
    close: () => producer.disconnect(),
  };
}
