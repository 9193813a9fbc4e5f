/** Headers count against the limits of reads and deliveries, whatever their values. */
import { expect, it } from 'vitest';
import { DeliveryMemory } from '../../src/queue/engine/partition/delivery-memory.ts';
import { DeliveryPipeline } from '../../src/queue/engine/partition/delivery-pipeline.ts';
import { payloadBytes } from '../../src/queue/service/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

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
  const responses = { max: 16 << 20, queued: 0, crowded: 0, reserved: 0 };
  const bytes = new Uint8Array(1000);
  const pipeline = new DeliveryPipeline({
    memory: new DeliveryMemory(new TestClock(), () => responses),
    reader: { find: () => ({ record, batch: { bytes, body: bytes } }) },
    commit: async () => true,
    schedule: () => undefined,
    isClosed: () => false,
    holds: () => true,
    mayAddHeaders: () => false,
    onSent() {},
    giveBack: (receipts) => returned.push(...receipts),
  });
  const grants = Array.from({ length: 50 }, (_, offset) => ({ first: offset, last: offset, token: 1, size: 1000 }));
  const { deliveries } = await pipeline.deliver(grants, await pipeline.reserve(1000, 50));
  const { length } = deliveries;
  expect([length < 40, length + returned.length]).toEqual([true, 50]);
});
