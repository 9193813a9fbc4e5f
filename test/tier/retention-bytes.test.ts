import { expect, it } from 'vitest';
import type { PartitionTier } from '../../src/cluster/metadata/index.ts';
import type { Partition } from '../../src/partition/index.ts';
import { totalRetentionTarget } from '../../src/tier/engine/trim/retention.ts';

/** The ranges [0,10) and [10,11) have 1000 and 900 bytes. The disk begins at 10, and retention keeps 1500 bytes. */
function targetWith(...segments: readonly { end: number; bytes: number }[]): number {
  const log = { logStart: 10, segmentSizes: () => segments, retentionTarget: () => null };
  const settings = { log: { delete: true, retentionMs: null, retentionBytes: 1500 } };
  const partition = { highWatermark: segments.at(-1)?.end, localStart: 10, replica: { log }, settings };
  const ranges = [
    { end: 10, bytes: 1000, maxTimestamp: 0 },
    { end: 11, bytes: 900, maxTimestamp: 0 },
  ];
  const tier = { logStart: 0, tieredEnd: 11, bytes: 1900, ranges };
  const time = { wallNow: 0, uploadedAt: 0 };
  return totalRetentionTarget(partition as unknown as Partition, tier as unknown as PartitionTier, time);
}

it('keeps retention.bytes when a segment has a large uploaded batch and small ones that wait', () => {
  expect(targetWith({ end: 20, bytes: 1000 })).toBe(0);
});

it('counts the segments above the tiered end', () => {
  expect(targetWith({ end: 20, bytes: 1000 }, { end: 30, bytes: 600 })).toBe(10);
});
