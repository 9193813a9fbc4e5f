/**
 * Replaces a segment by a new file with the same offsets, through the cleaner's rename.
 *
 * ```
 *  close, survey ─▶ checkpoint ─▶ write <base>.log.cleaned, sync ─▶ read it back ─▶ swap
 * ```
 */
import { assert, offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { ListCursor } from '../batch-list/list-cursor.ts';
import { MARK_TERM, UNKNOWN_CRC } from '../batch-list/list-entries.ts';
import { emptyBatch, holeMark } from '../batch/index.ts';
import { DiskError } from '../disk.ts';
import type { OffsetRange } from '../log-integrity.ts';
import { openCleaned, saveCleanedList } from '../log/compaction/compaction.ts';
import type { Compactable } from '../log/compaction/compaction.ts';
import { removeRest, swapSegments } from '../log/compaction/segment-swap.ts';
import type { Swap } from '../log/compaction/segment-swap.ts';
import { checksum, CRC_AT, readBatchHeader } from '../segment/batch-header.ts';
import { misnamed, misplaced, termBefore } from '../segment/batch-place.ts';
import { DamageError } from '../segment/damage.ts';
import { FileWindow } from '../segment/file-window.ts';
import { CLEANED_SUFFIX } from '../segment/segment-name.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';
import type { TakeSpace } from '../space-account.ts';
import type { Piece } from './donations.ts';
import { isListed, overlapping, searchHoles } from './hole-search.ts';
import type { Candidate } from './hole-search.ts';
import { quarantineStretches } from './quarantine-stretches.ts';
import type { ByteRange } from './quarantine-stretches.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';
import { hasLastCopies } from './stray-batches.ts';

/** Synced one at a time, because a large sync would delay the journal's. */
const WRITE_BYTES = 4 * 1024 * 1024;
const READ_BYTES = 1024 * 1024;

/** A hole, or the good batches between two. */
export interface Stretch extends OffsetRange {
  readonly from: number;
  readonly to: number;
  readonly hole: SegmentHole | null;
}

export interface OwnBatch extends Piece {
  readonly bytes: Buffer;
}

/** A piece without `bytes` stays a hole, which keeps the damaged bytes as its `remains`. */
export interface NewPiece extends Piece {
  readonly remains?: Buffer;
  /** The old file has intact batches with the offsets of this hole. */
  readonly hasBatches?: boolean;
}

/** What the new contents mean for the log. */
export interface RewriteEffects {
  readonly compactedEnd: Offset;
  /** State that was derived from the old records is void from here on. Null: it holds. */
  readonly changedFrom: Offset | null;
  readonly tombstones?: Pick<Swap, 'goneEnd' | 'restoredFrom'>;
}

/** Ascending; together they cover the file. */
export function stretchesOf(segment: Segment): readonly Stretch[] {
  const stretches: Stretch[] = [];
  let [from, base] = [0, segment.base];
  for (const hole of segment.holes) {
    stretches.push({ from, to: hole.from, base, end: hole.base, hole: null }, { ...hole, hole });
    [from, base] = [hole.to, hole.end];
  }
  stretches.push({ from, to: segment.bytes, base, end: segment.end, hole: null });
  return stretches.filter((each) => each.from < each.to);
}

/** Throws {@link DamageError} at damage that is newer than the last survey. */
export async function* ownBatches({ log }: RepairedLog, segment: Segment, stretch: Stretch): AsyncGenerator<OwnBatch> {
  const window = await FileWindow.open(log.set.ports, segment.path, true);
  const checksums = segment.checksumCursor(log.set.ports);
  const listed = segment.list && new ListCursor(segment.list);
  try {
    for (let position = stretch.from, end = stretch.base; position < stretch.to;) {
      const header = await window.batchAt(position, stretch.to);
      if (typeof header === 'string') throw new DamageError(segment.path, position, header);
      const fault =
        misplaced(segment, header, end, !log.set.hasGaps) ??
        misnamed(header, log.facts) ??
        (await (listed?.faultOf(header, position) ?? checksums?.faultOf(header, end, log.facts) ?? null));
      if (fault !== null) throw new DamageError(segment.path, position, fault);
      end = offset(header.end);
      yield { base: offset(header.base), end, bytes: Buffer.from(window.view(position, header.bytes)) };
      position += header.bytes;
    }
  } finally {
    await window.close();
  }
}

/** Finds all holes of the segment. */
export async function surveyWhole({ holes }: RepairedLog, segment: Segment): Promise<void> {
  const survey = await holes.survey(segment, { from: segment.base, isUncached: true, checksCacheToo: true });
  if (survey === null) throw new RepairAbandoned('the log was truncated or trimmed');
}

/** The size of the segment's file, which may be missing or shorter than recorded. */
export async function fileBytes({ environment }: RepairedLog, segment: Segment): Promise<number> {
  const file = await FileWindow.open(environment.ports, segment.path);
  await file.close();
  return file.size;
}

/** The byte from which the file may be a restored version. Without a hole mark, that has another size, and all later batches move. */
export async function restoredFrom(target: RepairedLog, segment: Segment): Promise<number> {
  const last = segment.holes.at(-1);
  if (last?.to !== segment.bytes) return Infinity;
  if ((await fileBytes(target, segment)) !== segment.bytes) return last.from;
  // It may have been written over the longer file.
  const hasMoved = (each: Candidate): boolean => isListed(each) && each.batch.to !== each.entry.to;
  const isLast = overlapping({ base: segment.end - 1, end: segment.end });
  return (await (await searchHoles(target, segment)).hasCandidate(hasMoved, isLast)) ? last.from : Infinity;
}

/**
 * `contents` is read once the segment is closed, and `effects` after it. Needs space for the new file, and for what exists of
 * `givenUp`: the bytes of the old file that go to the quarantine.
 */
export async function rewriteSegment(
  target: RepairedLog,
  files: Compactable,
  segment: Segment,
  contents: AsyncIterable<NewPiece>,
  effects: () => RewriteEffects,
  givenUp: readonly ByteRange[] = [],
): Promise<void> {
  const { space } = target.environment;
  const size = await fileBytes(target, segment);
  // Whatever exists of the old file is written again, to the new one or to the quarantine.
  await space.require(
    'repair',
    Math.min(size, segment.bytes),
    givenUp.some(({ from, to }) => from < Math.min(to, size)) ? null : size,
  );
  await space.replace('repair', size, (take) => replaceFile(target, files, segment, contents, effects, givenUp, take));
}

async function replaceFile(
  target: RepairedLog,
  files: Compactable,
  segment: Segment,
  contents: AsyncIterable<NewPiece>,
  effects: () => RewriteEffects,
  givenUp: readonly ByteRange[],
  take: TakeSpace,
): Promise<void> {
  const { log, holes, environment } = target;
  const { set } = log;
  await files.exclusively(async () => {
    if (set.segments.at(-1) === segment) await set.close();
    // A start has finished that rename. No later one must take the new file for it.
    if (files.record().moving.length > 0) await files.store({ ...files.record(), moving: [] });
  });
  holes.requireUsable();
  const next = set.newSegment(segment.base, segment);
  try {
    await readBack(target, next, await writeFile(target, files, next, batchesFor(target, segment, contents), take));
    if (next.holes.length > 0 && next.list === null) await keepChecksumsOfHoles(files, segment, next);
    await environment.ports.disk.syncDirectory(set.directory);
    // The record must name the segment as it is, and the log start below which batches were left out.
    holes.requireUsable();
    environment.changed(log);
    await environment.checkpoint();
    const needsWhole = segment.list?.isDamaged === true || (await hasLastCopies(target, segment));
    if (next.holes.length > 0 || givenUp.length > 0 || needsWhole)
      await quarantineStretches(target, segment, givenUp, needsWhole);
  } catch (error) {
    if (log.unusable() === null) await files.whileOpen(() => removeRest(set, next));
    throw error;
  }
  next.writtenAt = segment.writtenAt;
  const { compactedEnd, changedFrom, tombstones } = effects();
  const isRecorded = (): boolean =>
    files.record().segments.some(({ base, bytes }) => base === segment.base && bytes === segment.bytes);
  const dropStates = (): void => (changedFrom === null ? undefined : target.dropStates(changedFrom));
  const isSwapped = await swapSegments(files, {
    group: [segment],
    cleaned: next,
    end: compactedEnd,
    ...tombstones,
    mayStart: () => isRecorded() && !files.isCut() && !segment.removed && next.end === segment.end,
    before: dropStates,
    after: () => {
      dropStates();
      holes.update();
    },
  });
  holes.requireUsable();
  if (!isSwapped) throw new RepairAbandoned('the log was truncated or trimmed');
  environment.changed(log);
  if (changedFrom !== null) environment.rewritten(log, changedFrom);
}

interface NewBatch {
  readonly bytes: Buffer;
  readonly isMark?: true;
}

/** Adds the batches that keep the segment's end, and its offsets if the log has no gaps. */
async function* batchesFor(
  { log }: RepairedLog,
  old: Segment,
  contents: AsyncIterable<NewPiece>,
): AsyncGenerator<NewBatch> {
  const timestamp = old.largest?.timestamp ?? -1;
  let at = old.base;
  const padding = (end: Offset): NewBatch => {
    const { facts, set } = log;
    assert(set.hasGaps || end <= facts.logStart, () => `offsets [${at}, ${end}) are missing from ${old.path}`);
    return { bytes: emptyBatch({ base: set.hasGaps ? end - 1 : at, end }, termBefore(facts, end), timestamp) };
  };
  for await (const { base, end, bytes, remains, hasBatches } of contents) {
    if (bytes !== null) {
      if (base > at && !log.set.hasGaps) yield padding(base);
      yield { bytes };
    } else {
      // The missing batch may begin below the log start.
      const from = base <= log.facts.logStart ? at : base;
      if (from > at) yield padding(from);
      const mark = holeMark({ base: from, end }, termBefore(log.facts, end), timestamp, remains);
      // With a wrong CRC, it is damage to every release.
      mark.writeInt32BE(hasBatches === true ? UNKNOWN_CRC : ~mark.readInt32BE(CRC_AT), CRC_AT);
      yield { bytes: mark, isMark: true };
    }
    at = end;
  }
  if (at < old.end) yield padding(old.end);
}

/** Resolves to the checksum of the whole file. */
async function writeFile(
  { holes }: RepairedLog,
  files: Compactable,
  next: Segment,
  batches: AsyncIterable<NewBatch>,
  take: TakeSpace,
): Promise<number> {
  const { set } = files;
  const file = await openCleaned(files, next);
  let [sum, written] = [0, 0];
  let unwritten: Buffer[] = [];
  const flush = async (): Promise<void> => {
    holes.requireUsable();
    const bytes = Buffer.concat(unwritten);
    await take(bytes.length);
    await file.write([bytes], written);
    await file.datasync();
    await saveCleanedList(files, next);
    [sum, written, unwritten] = [checksum(bytes, sum), next.bytes, []];
  };
  try {
    await file.truncate(0);
    for await (const { bytes, isMark } of batches) {
      const previousEnd = next.end;
      if (isMark === true) {
        // A checksum of the mark would contradict the batch that it stands for.
        next.note(readBatchHeader(bytes, 0), set.shape.indexIntervalBytes);
        next.list?.add({ ...readBatchHeader(bytes, 0), term: MARK_TERM });
        next.noteHoleMark(previousEnd);
      } else set.note(next, readBatchHeader(bytes, 0));
      unwritten.push(bytes);
      if (next.bytes - written >= WRITE_BYTES) await flush();
    }
    if (unwritten.length > 0) await flush();
  } finally {
    await file.close();
  }
  return sum;
}

/** Their batches may be among the remains. */
async function keepChecksumsOfHoles(files: Compactable, old: Segment, next: Segment): Promise<void> {
  for await (const entries of old.checksums.read(files.set.ports)) {
    for (const entry of entries)
      if (next.holes.some(({ base, end }) => base < entry.end && entry.end <= end))
        next.checksums.keep(entry, old.checksums);
    await saveCleanedList(files, next);
  }
}

async function readBack({ environment }: RepairedLog, next: Segment, expected: number): Promise<void> {
  const path = `${next.path}${CLEANED_SUFFIX}`;
  const window = await FileWindow.open(environment.ports, path, true);
  await window.use(async () => {
    let sum = 0;
    for (let at = 0; at < next.bytes; at += READ_BYTES) {
      const bytes = await window.read(at, Math.min(READ_BYTES, next.bytes - at));
      if (typeof bytes === 'string') throw new DiskError('io', path, bytes);
      sum = checksum(bytes, sum);
    }
    if (sum !== expected) throw new DiskError('io', path, 'the file differs from what was just written');
  });
}
