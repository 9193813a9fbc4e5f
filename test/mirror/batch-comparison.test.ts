/** Divergence is found by content, and compaction on either side is not taken for it. */
import { expect, it } from 'vitest';
import { batchesDiffer } from '../../src/mirror/engine/batch-comparison.ts';
import { buildBatch, readBatchHeader, writeBatchHeader } from '../../storage/batch/index.ts';
import type { BatchHeader } from '../../storage/batch/index.ts';

function batch(values: string, header: Partial<BatchHeader> = {}): Buffer {
  const records = Array.from(values, (value) => ({ key: null, value: Buffer.from(value), timestamp: 1 }));
  const bytes = Buffer.from(buildBatch({ records, lastOffsetDelta: Math.max(0, records.length - 1) }));
  writeBatchHeader(bytes, { ...readBatchHeader(bytes), baseOffset: 10, ...header });
  return bytes;
}

it.each([
  ['the same records under another term and producer id', batch('ab', { term: 7, producerId: 3 }), false],
  ['a compacted batch', batch('b', { lastOffsetDelta: 1 }), false],
  ['an emptied batch', batch('', { baseOffset: 5, lastOffsetDelta: 20 }), false],
  ['a batch after a gap', batch('x', { baseOffset: 12 }), false],
  ['a batch with a delete horizon', batch('ab', { hasDeleteHorizon: true, maxTimestamp: 9 }), false],
  ['other records', batch('ax'), true],
  ['another timestamp', batch('ab', { maxTimestamp: 9 }), true],
  ['another range', batch('b', { baseOffset: 11 }), true],
])('compares with %s', (_name, other, differs) => {
  expect(batchesDiffer(batch('ab'), other)).toBe(differs);
});
