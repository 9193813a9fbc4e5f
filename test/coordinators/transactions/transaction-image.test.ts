/** What is known of transactional ids that come, go, and come again. */
import { expect, test } from 'vitest';
import { TransactionImage } from '../../../src/coordinators/transactions/transaction-image.ts';
import { transactionRecord } from '../../../src/coordinators/transactions/transaction-record.ts';
import { NO_PARTITIONS } from '../../../src/coordinators/transactions/transaction.ts';
import type { Transaction } from '../../../src/coordinators/transactions/transaction.ts';
import { WireCodec } from '../../../src/kafka-wire/index.ts';

const codec = new WireCodec();
const empty: Transaction = {
  producerId: 1,
  previousProducerId: 1,
  nextProducerId: null,
  producerEpoch: 0,
  lastProducerEpoch: null,
  timeoutMs: 1_000,
  status: 'Empty',
  partitions: NO_PARTITIONS,
  updatedAt: 1,
  startedAt: null,
  clientVersion: 0,
};

function write(image: TransactionImage, next: Transaction | null): number {
  image.apply(transactionRecord(codec, 'pay', next), { base: 0 });
  return image.decided('pay', next);
}

test('an id that was forgotten and is back stays, though the end of its former life is told again', () => {
  const image = new TransactionImage(codec);
  image.commit('pay', write(image, empty), empty);
  const forgotten = write(image, null);
  image.commit('pay', forgotten, null);
  const back = write(image, { ...empty, producerId: 2 });
  expect(image.commit('pay', forgotten, null)).toBe(false);
  image.commit('pay', back, { ...empty, producerId: 2 });
  expect(image.known('pay')).toMatchObject({ pending: false, transaction: { producerId: 2 } });
});

test('a record that could not be read is gone once another has its key', () => {
  const image = new TransactionImage(codec);
  const { key } = transactionRecord(codec, 'pay', null);
  image.apply({ key, value: Buffer.from('7fff', 'hex') }, { base: 0 });
  write(image, empty);
  expect(image.names()).toEqual([{ kind: 'transaction', transactionalId: 'pay' }]);
});
