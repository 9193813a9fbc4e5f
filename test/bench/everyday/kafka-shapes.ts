/** The everyday shapes over Kafka's protocol. Each producer and consumer has its own connections. */
import { randomBytes, randomInt } from 'node:crypto';
import { Consumer, GroupAdmin, Producer, TransactionalProducer } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import type { BenchTarget } from '../bench-target.ts';
import { stampedBody, times } from './load.ts';
import type { Load, Shape } from './load.ts';

function keyedRecord(topic: string): { topic: string; key: Buffer; value: Buffer } {
  return { topic, key: randomBytes(8), value: stampedBody() };
}

function read(
  client: KafkaClient,
  load: Load,
  topic: string,
  partitions: number,
  onOffset?: (offset: number) => Promise<void>,
): void {
  const assignments = Array.from({ length: partitions }, (_, partition) => ({ topic, partition, from: { offset: 0 } }));
  const consumer = new Consumer(client, { assignments, isolation: 'committed' });
  load.poll(async () => {
    for (const { offset, value } of (await consumer.poll()).flatMap(({ records }) => records)) {
      if (!load.isRunning) return;
      if (onOffset !== undefined) await onOffset(offset);
      load.received(value);
    }
  });
}

function keyed(partitions: number, producers: number, readers: number, periodMs = 0): Shape<BenchTarget>['start'] {
  return async (target, load) => {
    const topic = await target.topic(target.client(), 'keyed', partitions);
    await times(readers, () => read(target.client(), load, topic, partitions));
    await times(producers, () => {
      const producer = new Producer(target.client());
      load.repeat(() => producer.send(keyedRecord(topic)), periodMs);
    });
  };
}

export const KAFKA_SHAPES: Readonly<Record<string, Shape<BenchTarget>>> = {
  keyed: { about: '16 producers over 24 partitions', start: keyed(24, 16, 1) },
  'many-senders': { about: '256 producers over 24 partitions', start: keyed(24, 256, 1) },
  light: { about: '24 partitions that share 200 records a second', start: keyed(24, 10, 1, 50) },
  'many-readers': { about: '4 producers, and 20 consumers of all 12 partitions', start: keyed(12, 4, 20) },
  'commit-each': {
    about: '8 groups that commit every offset',
    hasBacklog: true,
    start: async (target, load) => {
      const topic = await target.topic(target.client(), 'commits', 1);
      const producer = new Producer(target.client());
      await load.fill(8, () => producer.send(keyedRecord(topic)));
      await times(8, async (group) => {
        const client = target.client();
        const admin = new GroupAdmin(client);
        const commit = (offset: number): Promise<void> =>
          admin.commit(`${topic}-${group}`, [{ topic, partition: 0, offset }]);
        await commit(0);
        read(client, load, topic, 1, (offset) => commit(offset + 1));
      });
    },
  },
  transactions: {
    about: '8 producers with two records in each transaction',
    start: async (target, load) => {
      const topic = await target.topic(target.client(), 'transactions', 6);
      read(target.client(), load, topic, 6);
      await times(8, async (index) => {
        const producer = new TransactionalProducer(target.client(), { transactionalId: `${topic}-${index}` });
        const send = (): Promise<unknown> => producer.send({ ...keyedRecord(topic), partition: randomInt(6) });
        await producer.init();
        load.repeat(async () => {
          producer.begin();
          await Promise.all([send(), send()]);
          await producer.commit();
        });
      });
    },
  },
};
