/** Headers count against the limits of reads and deliveries, whatever their values. */
import { expect, it } from 'vitest';
import { DeliveryPipeline } from '../../src/queue/engine/partition/delivery-pipeline.ts';
import { payloadBytes } from '../../src/queue/service/index.ts';

const recordWith = (headers) => ({ key: null, value: null, headers });
const EMPTY_HEADERS = recordWith(Array(100_000).fill({ key: '', value: null }));
const LONG_NAMES = recordWith(Array(100).fill({ key: 'k'.repeat(10_000), value: null }));

it('counts an empty header', () => {
  expect(payloadBytes(EMPTY_HEADERS)).toBeGreaterThan(1_000_000);
});

it.each([
  ['empty headers', EMPTY_HEADERS],
  ['long header names', LONG_NAMES],
])('returns the acquisitions that decompress to too many %s', async (_, record) => {
  const returned = [];
  const pipeline = new DeliveryPipeline({
    reader: { read: () => ({ message: () => ({ record, batch: {} }) }) },
    commit: async () => true,
    schedule: () => undefined,
    isClosed: () => false,
    holds: () => true,
    onSent() {},
    giveBack: (receipts) => returned.push(...receipts),
  });
  const grants = Array.from({ length: 50 }, (_, offset) => ({ first: offset, last: offset, token: 1, size: 1000 }));
  const { length } = await pipeline.deliver(grants);
  expect([length < 40, length + returned.length]).toEqual([true, 50]);
});
