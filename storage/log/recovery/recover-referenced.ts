/**
 * Recovers the batches that the journal only refers to. They were synced, so anything missing or wrong is damage, never a torn tail.
 */
import type { Offset } from '../../../raft/index.ts';
import { isHoleMark } from '../../batch/index.ts';
import type { Boundary } from '../../segment/batch-boundaries.ts';
import { BATCH_HEADER_BYTES } from '../../segment/batch-header.ts';
import type { BatchHeader } from '../../segment/batch-header.ts';
import { misnamed } from '../../segment/batch-place.ts';
import { DamageError } from '../../segment/damage.ts';
import { FileWindow } from '../../segment/file-window.ts';
import { headerAt } from '../../segment/header-search.ts';
import { segmentFileName } from '../../segment/segment-name.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';
import { walkBatches } from '../../segment/segment-walk.ts';
import { RELATIVE_MAX } from '../../segment/segment.ts';
import type { Segment } from '../../segment/segment.ts';
import type { LogFacts } from '../log-state.ts';
import { createIfMissing, extendOverHoles } from './recover-holes.ts';
import type { Referenced } from './recovery-plan.ts';

/** The files from the one that holds the log start up to the one that holds the last referenced batch. */
export function referencedFiles(bases: readonly Offset[], { end }: Referenced, logStart: Offset): readonly Offset[] {
  const first = bases.findLast((base) => base <= logStart) ?? 0;
  return bases.filter((base) => base >= first && base < end);
}

/**
 * Extends `set` to the end of the references, through its last segment and then the files `bases`. Rejects with
 * {@link DamageError} or the disk's error.
 */
export async function recoverReferenced(
  set: SegmentSet,
  bases: readonly Offset[],
  referenced: Referenced,
  facts: LogFacts,
): Promise<void> {
  const lacksFirstFile = set.segments.length === 0 && (bases[0] ?? Infinity) > Math.max(set.end, facts.logStart);
  // A file that is too short or may be another log's is not extended. The repair decides what of it is good.
  const isBlocked = set.segments.at(-1)?.isDoubted === true && set.end < (bases[0] ?? referenced.end);
  if ((lacksFirstFile || isBlocked) && set.isRepairable()) {
    const segment = set.newSegment(set.end);
    await createIfMissing(set, segment);
    set.adopt(segment);
  }
  const last = set.segments.at(-1);
  if (last !== undefined) await extendTo(set, last, bases[0] ?? referenced.end, referenced, facts);
  for (const [index, base] of bases.entries()) {
    const follows = set.segments.length === 0 ? base <= Math.max(set.end, facts.logStart) : base === set.end;
    if (!follows) throw base < set.end ? strayFile(set, base) : incomplete(set, base);
    const segment = set.newSegment(base);
    set.adopt(segment);
    await extendTo(set, segment, bases[index + 1] ?? referenced.end, referenced, facts);
  }
  if (set.end !== referenced.end) throw incomplete(set, referenced.end);
}

/** In a repairable log, what the file lacks up to `end` becomes holes. The journal has their offsets and terms. */
async function extendTo(
  set: SegmentSet,
  segment: Segment,
  end: Offset,
  referenced: Referenced,
  facts: LogFacts,
): Promise<void> {
  if (!set.isRepairable()) return extend(set, segment, referenced, facts);
  const start = segment.bytes;
  const accept = (header: BatchHeader): boolean => {
    if ((referenced.crcs.get(header.end) ?? header.crc) === header.crc) return true;
    throw new DamageError(segment.path, start, `batch ${header.base} is not the one that the journal refers to`);
  };
  // Only damage is worth another scan of the journal.
  if (segment.end < end)
    await extendOverHoles(set, segment, end, facts, (header, hole) => hole === null && accept(header));
  if (end < referenced.end && (await isStray(set, segment, end))) throw strayFile(set, end);
  if (segment.end >= end) return;
  const anchors = await journaledBoundaries(set, segment, end, referenced);
  const damage = await extendOverHoles(set, segment, end, facts, accept, anchors);
  if (segment.end >= end) return;
  const from = segment.bytes;
  // It reaches beyond the file, so that it outlasts a repair of these bytes: the next file may be missing too.
  const to = Math.max(await set.ports.files.sizeOf(segment.path), from) + BATCH_HEADER_BYTES;
  segment.noteHole({ kind: 'bytes', from, to, base: segment.end, end, reason: damage ?? incomplete(set, end).reason });
}

/** Where the journal's batch sizes place the headers that the file still has. A lost header then hides no later batch. */
async function journaledBoundaries(
  set: SegmentSet,
  segment: Segment,
  end: Offset,
  referenced: Referenced,
): Promise<readonly Boundary[]> {
  const batches = (await referenced.positions()).filter((batch) => batch.base >= segment.end && batch.end <= end);
  const file = await FileWindow.open(set.ports, segment.path);
  return file.use(async () => {
    const boundaries: Boundary[] = [];
    let position = segment.bytes;
    for (const { base, bytes } of batches) {
      if ((await headerAt(file, position))?.base === base) boundaries.push({ position, offset: base });
      position += bytes;
    }
    return boundaries;
  });
}

async function extend(set: SegmentSet, segment: Segment, { end, crcs }: Referenced, facts: LogFacts): Promise<void> {
  const size = await set.ports.files.sizeOf(segment.path);
  const from = segment.bytes;
  const walked = await walkBatches(set.ports, segment.path, from, size, ({ header, position }, source, at) => {
    if (header.base !== segment.end || header.end > end || header.end - 1 - segment.base > RELATIVE_MAX)
      throw new DamageError(segment.path, position, `batch ${header.base} does not follow offset ${segment.end}`);
    if ((crcs.get(header.end) ?? header.crc) !== header.crc)
      throw new DamageError(segment.path, from, `batch ${header.base} is not the one that the journal refers to`);
    const wrongTerm = misnamed(header, facts);
    if (wrongTerm !== null) throw new DamageError(segment.path, position, wrongTerm);
    set.note(segment, header, isHoleMark(source, at));
    return header.end < end;
  });
  if (walked.kind === 'bad') throw new DamageError(segment.path, walked.position, walked.reason);
}

/** Whether the file named `base` is no segment of this log: the file of `previous` has that offset, and it begins with another. */
async function isStray(set: SegmentSet, previous: Segment, base: Offset): Promise<boolean> {
  if (previous.isDoubted) return false;
  const next = await readHeader(set, previous.path, previous.bytes);
  if (next?.base !== previous.end || next.end <= base) return false;
  const first = await readHeader(set, pathOf(set, base), 0);
  return first !== null && first.base !== base;
}

async function readHeader(set: SegmentSet, path: string, position: number): Promise<BatchHeader | null> {
  const file = await FileWindow.open(set.ports, path);
  return file.use(() => headerAt(file, position));
}

/** A rebuild moves the file that the error names to the quarantine, so it must not name the good one. */
function strayFile(set: SegmentSet, base: Offset): DamageError {
  return new DamageError(pathOf(set, base), 0, `offset ${base} belongs to the previous segment: move this file away`);
}

function pathOf(set: SegmentSet, base: Offset): string {
  return `${set.directory}/${segmentFileName(base, 'log')}`;
}

function incomplete(set: SegmentSet, expected: Offset): DamageError {
  const reason = `offsets [${set.end}, ${expected}) are missing`;
  const last = set.segments.at(-1);
  if (last !== undefined) return new DamageError(last.path, last.bytes, reason);
  return new DamageError(pathOf(set, set.end), null, reason);
}
