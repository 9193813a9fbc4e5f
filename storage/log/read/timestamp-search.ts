/**
 * Searching a log by timestamp: segment by its largest timestamp, batch by the time index, record by looking inside.
 *
 * Timestamps need not rise along a log.
 *
 * What the tail has is taken before any file is read: batches that it forgets meanwhile would be looked for in neither.
 */
import { offset } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import type { TimestampedOffset } from '../../replica-log.ts';
import { readBatchHeader } from '../../segment/batch-header.ts';
import type { BatchHeader } from '../../segment/batch-header.ts';
import { asBuffer } from '../../int64.ts';
import { firstRecordFrom } from '../../segment/record-times.ts';
import { seekTime, walkFromOffset } from '../../segment/segment-seek.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';
import type { BatchVisitor } from '../../segment/segment-walk.ts';
import type { Segment } from '../../segment/segment.ts';
import type { Steps } from '../../steps.ts';
import type { WorkBudget } from '../../work-budget.ts';
import type { Tail } from './tail.ts';

interface Bounds {
  readonly start: Offset;
  readonly end: Offset;
}

/**
 * What is read in files: no batch that reaches into the tail. One that does is of before a cut, which the files do not know yet.
 */
function filed(bounds: Bounds, tail: Tail): Bounds {
  return { start: bounds.start, end: offset(Math.min(bounds.end, tail.begin)) };
}

/** The first record at or above `start` with a timestamp ≥ `timestamp`, in a batch that ends at or below `end`. */
export async function findTimestamp(
  set: SegmentSet,
  tail: Tail,
  timestamp: number,
  bounds: Bounds,
  budget: WorkBudget,
): Promise<TimestampedOffset | null> {
  const old = filed(bounds, tail);
  const recent = tail.from(offset(Math.max(tail.begin, bounds.start)));
  for (const segment of [...set.segments]) {
    if (segment.base >= old.end) break;
    if (segment.end <= old.start || segment.largest === null || segment.largest.timestamp < timestamp) continue;
    const found = await findInSegment(set, segment, timestamp, old, budget);
    if (found !== null) return found;
  }
  for (const batch of recent) {
    const bytes = asBuffer(batch.bytes);
    const header = readBatchHeader(bytes, 0);
    if (!mayHold(header, timestamp, bounds)) continue;
    const found = await budget.run(firstRecordFrom(bytes, 0, header, timestamp, bounds.start));
    if (found !== null) return found;
  }
  return null;
}

/** The first record with the largest timestamp, of the batches that end at or below `end`. */
export async function findLargest(
  set: SegmentSet,
  tail: Tail,
  bounds: Bounds,
  budget: WorkBudget,
): Promise<TimestampedOffset | null> {
  const old = filed(bounds, tail);
  const recent = tail.from(offset(Math.max(tail.begin, bounds.start)));
  let largest: number | null = null;
  const see = (header: BatchHeader, { end }: Bounds): boolean => {
    if (header.end > end) return false;
    if (header.end > bounds.start && header.maxTimestamp >= 0 && (largest === null || header.maxTimestamp > largest))
      largest = header.maxTimestamp;
    return true;
  };
  for (const segment of [...set.segments]) {
    if (segment.base >= old.end) break;
    if (segment.end <= old.start) continue;
    const isWhole = segment.base >= old.start && segment.end <= old.end;
    if (isWhole && segment.largest !== null) largest = Math.max(largest ?? -1, segment.largest.timestamp);
    else
      await walkFromOffset(
        set.ports,
        segment,
        Math.max(segment.base, old.start),
        segment.bytes,
        set.shape.indexIntervalBytes,
        ({ header }) => see(header, old),
        set,
      );
  }
  for (const batch of recent) see(readBatchHeader(asBuffer(batch.bytes), 0), bounds);
  return largest === null || largest < 0 ? null : findTimestamp(set, tail, largest, bounds, budget);
}

async function findInSegment(
  set: SegmentSet,
  segment: Segment,
  timestamp: number,
  bounds: Bounds,
  budget: WorkBudget,
): Promise<TimestampedOffset | null> {
  const { indexIntervalBytes } = set.shape;
  const entry = await seekTime(set.ports, segment, indexIntervalBytes, (times) => times.lookup(timestamp));
  const from = Math.max(entry === null ? segment.base : segment.base + entry.relative, bounds.start);
  let found: TimestampedOffset | null = null;
  const visit: BatchVisitor = async ({ header }, source, at) => {
    if (header.end > bounds.end) return false;
    if (mayHold(header, timestamp, bounds))
      found = await budget.run(firstRecordFrom(source, at, header, timestamp, bounds.start));
    return found === null;
  };
  await walkFromOffset(set.ports, segment, from, segment.bytes, indexIntervalBytes, visit, set);
  return found;
}

/** Like {@link findTimestamp}, in whole batches that were checked before. */
export function* firstRecordInBatches(
  batches: Buffer,
  timestamp: number,
  { start, end }: { readonly start: number; readonly end: number },
): Steps<TimestampedOffset | null> {
  const bounds = { start: offset(start), end: offset(end) };
  for (let at = 0; at < batches.length;) {
    const header = readBatchHeader(batches, at);
    const found = mayHold(header, timestamp, bounds)
      ? yield* firstRecordFrom(batches, at, header, timestamp, start)
      : null;
    if (found !== null) return found;
    at += header.bytes;
  }
  return null;
}

function mayHold(header: BatchHeader, timestamp: number, bounds: Bounds): boolean {
  return header.end <= bounds.end && header.end > bounds.start && header.maxTimestamp >= timestamp;
}
