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
import type { SegmentSet } from '../../segment/segment-set.ts';
import { walkBatches } from '../../segment/segment-walk.ts';
import { RELATIVE_MAX } from '../../segment/segment.ts';
import type { Segment } from '../../segment/segment.ts';
import type { LogFacts } from '../log-state.ts';
import { pathOf, readHeader } from './candidate-files.ts';
import { createIfMissing, extendOverHoles } from './recover-holes.ts';
import type { Referenced } from './recovery-plan.ts';

/**
 * Extends `set` to the end of the references, through its last segment and then the files `bases`. Resolves to those of them
 * that are no segments of this log. Rejects with {@link DamageError} or the disk's error.
 */
export async function recoverReferenced(
  set: SegmentSet,
  bases: readonly Offset[],
  referenced: Referenced,
  facts: LogFacts,
): Promise<readonly Offset[]> {
  const strays = set.segments.length === 0 ? [] : bases.filter((base) => base < set.end);
  const left = bases.slice(strays.length);
  const lacksFirstFile = set.segments.length === 0 && (left[0] ?? Infinity) > Math.max(set.end, facts.logStart);
  // A file that is too short or may be another log's is not extended. The repair decides what of it is good.
  const isBlocked = set.segments.at(-1)?.isDoubted === true && set.end < (left[0] ?? referenced.end);
  if ((lacksFirstFile || isBlocked) && set.isRepairable()) {
    const segment = set.newSegment(set.end);
    await createIfMissing(set, segment);
    set.adopt(segment);
  }
  for (;;) {
    const last = set.segments.at(-1);
    if (last !== undefined) strays.push(...left.splice(0, await extendSegment(set, last, left, referenced, facts)));
    const base = left.shift();
    if (base === undefined) break;
    const follows = last === undefined ? base <= Math.max(set.end, facts.logStart) : base === set.end;
    if (!follows) throw incomplete(set, base);
    set.adopt(set.newSegment(base));
  }
  if (set.end !== referenced.end) throw incomplete(set, referenced.end);
  return strays;
}

/** Extends `segment` up to the next segment. Resolves to the number of stray files with which `following` begins. */
async function extendSegment(
  set: SegmentSet,
  segment: Segment,
  following: readonly Offset[],
  referenced: Referenced,
  facts: LogFacts,
): Promise<number> {
  if (!set.isRepairable()) {
    await extend(set, segment, referenced, facts);
    return following.filter((base) => base < segment.end).length;
  }
  const start = segment.bytes;
  const accept = (header: BatchHeader): boolean => {
    if ((referenced.crcs.get(header.end) ?? header.crc) === header.crc) return true;
    throw new DamageError(segment.path, start, `batch ${header.base} is not the one that the journal refers to`);
  };
  for (let strays = 0; ; strays += 1) {
    const end = following[strays] ?? referenced.end;
    if (segment.end < end)
      await extendOverHoles(set, segment, end, facts, (header, hole) => hole === null && accept(header));
    if (end < referenced.end && (await isStray(set, segment, end, referenced, facts))) continue;
    await extendDamaged(set, segment, end, referenced, facts, accept);
    return strays;
  }
}

/** What the file lacks up to `end` becomes holes. The journal has their offsets and terms, and only damage is worth another scan of it. */
async function extendDamaged(
  set: SegmentSet,
  segment: Segment,
  end: Offset,
  referenced: Referenced,
  facts: LogFacts,
  accept: (header: BatchHeader) => boolean,
): Promise<void> {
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

/** Whether the file named `base` is no segment of this log. `previous` has been extended over its intact batches below that offset. */
async function isStray(
  set: SegmentSet,
  previous: Segment,
  base: Offset,
  referenced: Referenced,
  facts: LogFacts,
): Promise<boolean> {
  // No segment begins inside a batch. As a hole on each side of the boundary, that batch could never be repaired.
  if (previous.end < base && (await referenced.positions()).some((batch) => batch.base < base && base < batch.end))
    return true;
  if (previous.isDoubted) return false;
  const isOwn = (header: BatchHeader): boolean =>
    (referenced.crcs.get(header.end) ?? header.crc) === header.crc && misnamed(header, facts) === null;
  const next = await readHeader(set.ports, previous.path, previous.bytes);
  if (next?.base !== previous.end || next.end <= base || !isOwn(next)) return false;
  const first = await readHeader(set.ports, pathOf(set.directory, base), 0);
  return first?.base !== base || !isOwn(first);
}

function incomplete(set: SegmentSet, expected: Offset): DamageError {
  const reason = `offsets [${set.end}, ${expected}) are missing`;
  const last = set.segments.at(-1);
  if (last !== undefined) return new DamageError(last.path, last.bytes, reason);
  return new DamageError(pathOf(set.directory, set.end), null, reason);
}
