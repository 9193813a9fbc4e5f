/** Reads a listed segment: the list says which bytes to read, and what they must be. */
import type { BatchPosition, Offset } from '../../raft/index.ts';
import type { ReadLimit } from '../replica-log.ts';
import { misnamed } from '../segment/batch-place.ts';
import type { KnownTerms } from '../segment/batch-place.ts';
import { scanBatch } from '../segment/batch-scan.ts';
import type { ScanStep } from '../segment/batch-scan.ts';
import { DamageError } from '../segment/damage.ts';
import { EMPTY_RUN, finishRun, positionOf } from '../segment/segment-run.ts';
import type { SegmentRun } from '../segment/segment-run.ts';
import type { SegmentSet } from '../segment/segment-set.ts';
import type { Segment } from '../segment/segment.ts';
import type { BatchList } from './batch-list.ts';
import { ListCursor, listFault, whyNoBatch } from './list-cursor.ts';
import type { ListEntry } from './list-entries.ts';

/** See `readSegments`. */
export async function readListed(
  set: SegmentSet,
  segment: Segment,
  list: BatchList,
  from: Offset,
  limit: ReadLimit,
  terms: KnownTerms,
): Promise<SegmentRun> {
  const { files, buffers } = set.ports;
  const entries = await wantedEntries(segment, list, from, limit, buffers.largeBytes);
  const [position, to] = [entries[0]?.previous.to, entries.at(-1)?.to];
  if (position === undefined || to === undefined) return { run: EMPTY_RUN, next: null };
  const buffer = buffers.take(to - position, to - position);
  const open = await files.use(segment.path, 'write');
  let got: number;
  try {
    got = await open.file.read(buffer.subarray(0, to - position), position);
  } finally {
    open.release();
  }
  const positions: BatchPosition[] = [];
  let bytes = 0;
  for (const entry of entries) {
    const fault = faultIn(scanBatch(buffer, bytes, got), entry, terms);
    if (fault !== null && bytes === 0) throw new DamageError(segment.path, position, fault);
    // The next read begins here, and reports it.
    if (fault !== null) break;
    positions.push(positionOf(entry));
    bytes += entry.bytes;
  }
  return finishRun(set, segment, buffer, { positions, skipped: 0, bytes }, position);
}

function faultIn(step: ScanStep, entry: ListEntry, terms: KnownTerms): string | null {
  if (step.kind !== 'batch') return step.kind === 'bad' ? step.reason : 'the last batch is incomplete';
  // Both files may date from before a truncation.
  return listFault(entry, step.header) ?? misnamed(step.header, terms);
}

async function wantedEntries(
  segment: Segment,
  list: BatchList,
  from: Offset,
  limit: ReadLimit,
  bufferBytes: number,
): Promise<readonly ListEntry[]> {
  const cursor = new ListCursor(list);
  const entries: ListEntry[] = [];
  let bytes = 0;
  for (let entry = await cursor.seek(from); entry !== undefined;) {
    const hole = whyNoBatch(entry);
    if (hole !== null && bytes === 0) throw new DamageError(segment.path, entry.previous.to, hole);
    const firstMax = limit.atLeastOne ? Infinity : limit.bytesMax;
    const bytesMax = bytes === 0 ? firstMax : Math.min(limit.bytesMax, bufferBytes);
    bytes += entry.bytes;
    if (hole !== null || entry.end > limit.end || bytes > bytesMax) break;
    entries.push(entry);
    const next = cursor.at(entry.to);
    entry = next instanceof Promise ? await next : next;
  }
  return entries;
}
