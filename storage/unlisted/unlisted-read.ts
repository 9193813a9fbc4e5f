/** Reads a segment that has no batch list. Offsets and terms are compared with the neighbours, the log's terms and `.checksums`. */
import { assert, offset } from '../../raft/index.ts';
import type { BatchPosition, Offset } from '../../raft/index.ts';
import { isHoleMark } from '../batch/index.ts';
import type { DiskFile } from '../disk.ts';
import type { ReadLimit } from '../replica-log.ts';
import type { Boundary } from '../segment/batch-boundaries.ts';
import { BATCH_HEADER_BYTES, invalidBatchHeader, readBatchHeader } from '../segment/batch-header.ts';
import { misnamed, misplaced } from '../segment/batch-place.ts';
import type { KnownTerms } from '../segment/batch-place.ts';
import { scanBatch } from '../segment/batch-scan.ts';
import type { FoundBatch } from '../segment/batch-scan.ts';
import { DamageError } from '../segment/damage.ts';
import { proveEndAgain } from '../segment/segment-index.ts';
import { EMPTY_RUN, finishRun, positionOf } from '../segment/segment-run.ts';
import type { ReadHint, SegmentRun } from '../segment/segment-run.ts';
import { seekBoundary } from '../segment/segment-seek.ts';
import type { SegmentSet } from '../segment/segment-set.ts';
import { HOLE_MARK_REASON } from '../segment/segment.ts';
import type { Segment } from '../segment/segment.ts';

/** Room for the batches between an index entry and the first wanted one. */
const SKIPPED_BYTES = 8192;

/** See `readSegments`. */
export async function readUnlisted(
  set: SegmentSet,
  segment: Segment,
  from: Offset,
  limit: ReadLimit,
  hint: ReadHint | null,
  terms: KnownTerms,
): Promise<SegmentRun> {
  const known = hint !== null && hint.segment === segment && hint.offset === from;
  const start = known ? hint : await seekBoundary(set.ports, segment, from, set.shape.indexIntervalBytes);
  const walked: FoundBatch[] = [];
  const found = await collect(set, segment, start, from, limit, terms, walked);
  await requireListed(set, segment, start, walked, terms);
  return found;
}

/** Also the batches before the first wanted one, which may be skipped only because their offset has rotted. */
async function requireListed(
  set: SegmentSet,
  segment: Segment,
  start: Boundary,
  batches: readonly FoundBatch[],
  terms: KnownTerms,
): Promise<void> {
  const checksums = segment.checksums.cursor(set.ports, segment.summary());
  let previousEnd: number = start.offset;
  for (const { header, position } of batches) {
    const checked = checksums.faultOf(header, previousEnd, terms);
    const fault = checked instanceof Promise ? await checked : checked;
    if (fault !== null) throw new DamageError(segment.path, position, fault);
    previousEnd = header.end;
  }
  if (checksums.hasMetForeignEntry) await proveEndAgain(set.ports, segment);
}

/** Adds the batches that it has skipped or returns to `walked`. */
async function collect(
  set: SegmentSet,
  segment: Segment,
  start: Boundary,
  from: Offset,
  limit: ReadLimit,
  terms: KnownTerms,
  walked: FoundBatch[],
): Promise<SegmentRun> {
  const { files, buffers } = set.ports;
  const open = await files.use(segment.path, 'write');
  const remaining = segment.intactUntil(start.position) - start.position;
  let buffer = buffers.take(Math.min(limit.bytesMax, remaining, buffers.largeBytes), remaining);
  // Scattered small reads must not each fill a buffer.
  const isSmall = 4 * limit.bytesMax < buffers.bufferBytes;
  let size = isSmall ? Math.min(buffer.length, limit.bytesMax + SKIPPED_BYTES) : buffer.length;
  try {
    let { position, offset: end } = start;
    while (position < segment.intactUntil(position)) {
      const wanted = Math.min(size, segment.intactUntil(position) - position);
      const got = await open.file.read(buffer.subarray(0, wanted), position);
      const places = { terms, hasGaps: set.hasGaps };
      const piece = pick(segment, buffer.subarray(0, got), { position, offset: end }, from, limit, places, walked);
      if (set.hasGaps) await confirmLast(open.file, segment, buffer.subarray(0, got), position, piece);
      if (piece.positions.length > 0 || piece.ended) return finishRun(set, segment, buffer, piece, position);
      position += piece.skipped;
      end = offset(piece.passed);
      if (piece.skipped > 0) continue;
      // Not even one batch is whole: it is cut off in the file, too big for the caller, or wants a larger buffer.
      if (got < size) throw new DamageError(segment.path, position, 'the last batch is incomplete');
      if (piece.needed > limit.bytesMax && !limit.atLeastOne) return finishRun(set, segment, buffer, piece, position);
      assert(piece.needed > size, () => `a batch of ${piece.needed} bytes must fit`);
      if (piece.needed > buffer.length) {
        buffers.give(buffer);
        buffer = buffers.take(piece.needed);
      }
      size = isSmall ? piece.needed : buffer.length;
    }
    buffers.give(buffer);
    return { run: EMPTY_RUN, next: null };
  } finally {
    open.release();
  }
}

/** After a gap, only the next header can show that a batch has a wrong offset. `source` begins at byte `position`. */
async function confirmLast(
  file: DiskFile,
  segment: Segment,
  source: Buffer,
  position: number,
  piece: Piece,
): Promise<void> {
  const last = piece.positions.at(-1);
  const at = piece.skipped + piece.bytes;
  const next = position + at;
  if (last === undefined || last.base === piece.positions.at(-2)?.end || next >= segment.intactUntil(next)) return;
  const header = Buffer.alloc(BATCH_HEADER_BYTES);
  if (source.copy(header, 0, at) < header.length) await file.read(header, next);
  const reason = invalidBatchHeader(header, 0) ?? misplaced(segment, readBatchHeader(header, 0), last.end, false);
  if (reason !== null) throw new DamageError(segment.path, next, reason);
}

interface Piece {
  readonly positions: readonly BatchPosition[];
  /** Bytes before the first batch that was wanted, and where these batches end. */
  readonly skipped: number;
  readonly passed: number;
  readonly bytes: number;
  /** The next batch is beyond the limits. */
  readonly ended: boolean;
  /** Bytes of the batch that was not whole in the buffer. */
  readonly needed: number;
}

/** `source` begins at byte `position` of the segment. */
function pick(
  segment: Segment,
  source: Buffer,
  { position, offset: end }: Boundary,
  from: Offset,
  limit: ReadLimit,
  places: Places,
  walked: FoundBatch[],
): Piece {
  const positions: BatchPosition[] = [];
  let skipped = 0;
  let bytes = 0;
  let previousEnd: number = end;
  for (let at = 0; at < source.length;) {
    const step = scanBatch(source, at, source.length);
    if (step.kind === 'bad') {
      // What was found before it is good; the next read begins here and tells.
      if (positions.length > 0) break;
      throw new DamageError(segment.path, position + at, step.reason);
    }
    if (step.kind === 'short')
      return { positions, skipped, passed: previousEnd, bytes, ended: false, needed: step.bytes };
    const { header } = step;
    const reason = misplaced(segment, header, previousEnd, !places.hasGaps) ?? misnamed(header, places.terms);
    if (reason !== null || (header.count === 0 && isHoleMark(source, at))) {
      if (positions.length > 0) break;
      throw new DamageError(segment.path, position + at, reason ?? HOLE_MARK_REASON);
    }
    previousEnd = header.end;
    const batch = { header, position: position + at };
    at += header.bytes;
    if (header.end <= from) {
      walked.push(batch);
      skipped = at;
      continue;
    }
    const first = positions.length === 0 && limit.atLeastOne;
    if (header.end > limit.end || (bytes + header.bytes > limit.bytesMax && !first)) {
      return { positions, skipped, passed: previousEnd, bytes, ended: true, needed: 0 };
    }
    walked.push(batch);
    positions.push(positionOf(header));
    bytes += header.bytes;
  }
  return { positions, skipped, passed: previousEnd, bytes, ended: false, needed: 0 };
}

/** What is known of batches apart from their bytes. */
interface Places {
  readonly terms: KnownTerms;
  /** A batch may begin above the end of the one before it. */
  readonly hasGaps: boolean;
}
