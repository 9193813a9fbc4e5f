/**
 * Compaction of a log's closed segments: one after the other, or a few small neighbours as one, each replaced in one step that
 * a crash cannot split.
 *
 * ```
 *  keys of what was never cleaned ─▶ for each segment (group of small ones) from the first on: <base>.log.cleaned written, synced
 *     ─▶ group record with the new size, synced (from here on it counts) ─▶ rename, files of the others removed ─▶ directory synced
 * ```
 * May be cleaned: the log's first segments, as far as they are closed, lie whole below where everything is decided (the last stable
 * offset), and the last checkpoint has recorded them as they are. The rename is repeated at start when it was
 * interrupted (`cleaned-files.ts`). Below `GroupRecord.cleaned` no key stands twice, so only what lies above is remembered, as far
 * as memory allows; a pass that was interrupted is begun anew, and finds what it had done.
 * A group whose copy does not fit on the disk is left as it is, because a later one may free the space for it.
 */
import { offset } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import { ListCursor } from '../../batch-list/list-cursor.ts';
import { isHoleMark, readBatchHeader } from '../../batch/index.ts';
import { lacksSpace } from '../../disk.ts';
import type { DiskFile } from '../../disk.ts';
import { CompactionNeedsSpace } from '../../replica-log.ts';
import type { AbortedRange, CompactionLimits, CompactionNeed, LogLife } from '../../replica-log.ts';
import { proveEnd, proveEndAgain } from '../../segment/segment-index.ts';
import { CLEANED_SUFFIX } from '../../segment/segment-name.ts';
import { unlessRemoved } from '../../segment/segment-set.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';
import { HOLE_MARK_REASON } from '../../segment/segment.ts';
import type { Segment } from '../../segment/segment.ts';
import type { Boundary } from '../../segment/batch-boundaries.ts';
import { misnamed, misplaced } from '../../segment/batch-place.ts';
import type { KnownTerms } from '../../segment/batch-place.ts';
import { walkBatches } from '../../segment/segment-walk.ts';
import type { BatchVisitor } from '../../segment/segment-walk.ts';
import { DamageError } from '../../segment/damage.ts';
import { SpaceRefused } from '../../space-account.ts';
import type { SpaceAccount, TakeSpace } from '../../space-account.ts';
import type { Steps } from '../../steps.ts';
import type { WorkBudget } from '../../work-budget.ts';
import { CleanedTransactions } from './cleaned-transactions.ts';
import { cleanBatch, losesExpired, seeKeys } from './cleaning.ts';
import type { GroupRecord } from '../checkpoint/group-record.ts';
import { KeyOffsets } from './key-offsets.ts';
import { LeftoverTracker } from './leftovers.ts';
import type { ExpiryMoment } from './leftovers.ts';
import { compactionNeed } from '../log-life.ts';
import { segmentGroups } from './segment-groups.ts';
import { removeRest, swapSegments } from './segment-swap.ts';
import type { Group, SwappedLog } from './segment-swap.ts';

const WRITE_BYTES = 1024 * 1024;
/** Of a file that is written at once are never more bytes unsynced: a large sync would hold up the journal's. */
const UNSYNCED_BYTES = 4 * WRITE_BYTES;

export interface Compactable extends SwappedLog {
  readonly formatVersion: number;
  readonly space: SpaceAccount;
  readonly budget: WorkBudget;
  /** Resolves when all that the log has taken on is in the files; to null when it ended before. */
  settled(): Promise<unknown>;
  terms(): KnownTerms;
  /** Something was cut off since the pass began: a key may have been newest in what is gone. */
  isCut(): boolean;
  /** For a step that names a file outside `exclusively`. Closing the log waits for it, and it rejects afterwards. */
  whileOpen<T>(step: () => Promise<T>): Promise<T>;
}

export interface CompactionOptions extends CompactionLimits, ExpiryMoment {
  readonly minLagMs: number;
  /** Below it everything is committed, and no transaction is open. */
  readonly stableEnd: Offset;
  /** All aborted transactions that end below it, ascending by marker. */
  readonly aborted: readonly AbortedRange[];
}

/** What one pass knows. */
interface Pass {
  readonly log: Compactable;
  readonly options: CompactionOptions;
  readonly keys: KeyOffsets;
  readonly transactions: CleanedTransactions;
  readonly kept: LeftoverTracker;
  /** What lies from here on was not looked at, and stays as it is. */
  end: Offset;
}

/** Bytes that were freed. Rejects with a fault of the disk or {@link DamageError}: the log is to go offline. */
export async function compact(log: Compactable, given: CompactionOptions): Promise<number> {
  const { set } = log;
  const options = { ...given };
  // What is being cut off lies where the high watermark may be by now, and would pass for the newest of its key.
  if ((await log.settled()) === null) return 0;
  // A start has finished what a crash interrupted. No later one must take the next file of that name for the same.
  if (log.record().moving.length > 0) await log.store({ ...log.record(), moving: [] });
  const keys = new KeyOffsets(options.keyBytesMax);
  const transactions = new CleanedTransactions(options.aborted);
  const pass: Pass = {
    log,
    options,
    keys,
    transactions,
    kept: new LeftoverTracker(options, options.aborted),
    end: offset(0),
  };
  const seen: Segment[] = [];
  for (const segment of cleanable(set, log.record(), options)) {
    const fits = await seeSegment(pass, segment);
    if (!segment.removed) seen.push(segment);
    if (!fits) break;
  }
  let freed = 0;
  let done: number = pass.end;
  let refusal: CompactionNeedsSpace | null = null;
  for (const group of segmentGroups(seen, set.shape.segmentBytesMax)) {
    const freedHere = await cleanIfItFits(pass, group);
    if (freedHere instanceof CompactionNeedsSpace) {
      if (refusal === null) done = Math.min(done, group[0].base);
      refusal ??= freedHere;
      // The group keeps records that later tombstones and markers still have to cancel.
      options.keepsTombstones = true;
      continue;
    }
    if (freedHere === null) {
      // Outdated records are left in it: no later pass would look for them below `cleaned`, and a tombstone behind must not go before.
      done = Math.min(done, group[0].base);
      break;
    }
    freed += freedHere;
  }
  // As work on the files, which a deletion waits for: the record must not be back when the log is gone.
  await log.exclusively(async () => {
    const record = log.record();
    if (!log.isCut()) options.onAbortedGone?.(pass.kept.abortMarkersGoneBelow(done));
    // A pass that stopped early has not seen all leftovers.
    const isWhole = !set.segments.slice(0, -1).some(({ end }) => end > done && end <= record.cleaned);
    const cleaned = offset(Math.max(done, record.cleaned));
    if (isWhole && cleaned > 0 && !log.isCut()) await log.store({ ...record, cleaned, leftovers: pass.kept.leftovers });
  });
  if (refusal !== null) throw refusal;
  return freed;
}

export interface CleanableMoment {
  readonly wallNow: number;
  readonly minLagMs: number;
  readonly stableEnd: Offset;
}

/**
 * The segments that may be cleaned, from the first one on; none is left out between two: a marker is told from an idle one
 * by what lies before it.
 */
function cleanable(set: SegmentSet, record: GroupRecord, moment: CleanableMoment): readonly Segment[] {
  const known = new Map(record.segments.map((segment) => [segment.base as number, segment]));
  return leading(ripe(set, record.cleaned, moment), (segment) => {
    return known.get(segment.base)?.bytes === segment.bytes && !segment.dirty;
  });
}

/** Whether the last checkpoint has recorded all that is old enough and decided. */
export function isCovered(set: SegmentSet, record: GroupRecord, moment: CleanableMoment): boolean {
  return cleanable(set, record, moment).length === ripe(set, record.cleaned, moment).length;
}

/** The closed segments, from the first one on, whose records may be compacted by now. */
function ripe(set: SegmentSet, cleaned: Offset, moment: CleanableMoment): readonly Segment[] {
  return leading(set.segments.slice(0, -1), (segment) => isRipe(segment, cleaned, moment));
}

function leading(segments: readonly Segment[], test: (segment: Segment) => boolean): readonly Segment[] {
  const firstOther = segments.findIndex((segment) => !test(segment));
  return firstOther < 0 ? segments : segments.slice(0, firstOther);
}

/** {@link compactionNeed} of the segments that could be compacted, those that no checkpoint covers yet included. */
export function needOf(
  set: SegmentSet,
  moment: CleanableMoment,
  cleaned: Offset,
  life: LogLife,
): CompactionNeed | null {
  return compactionNeed(ripe(set, cleaned, moment), cleaned, life, moment.wallNow);
}

/** Below the last stable offset, and old enough; what was cleaned once is. */
function isRipe(segment: Segment, cleaned: Offset, { wallNow, minLagMs, stableEnd }: CleanableMoment): boolean {
  if (segment.end > stableEnd) return false;
  if (segment.holes.length > 0) return false;
  if (minLagMs === 0 || segment.end <= cleaned) return true;
  return segment.largest === null || segment.age(wallNow) >= minLagMs;
}

/** The first pass over one segment: its transactions, and the keys of what was never cleaned. False: the table is full. */
async function seeSegment(pass: Pass, segment: Segment): Promise<boolean> {
  const { keys, transactions, log } = pass;
  const { cleaned } = log.record();
  let fits = true;
  await walk(pass, segment, startOf(segment), function* (batch) {
    const header = readBatchHeader(batch);
    const isDirty = header.baseOffset >= cleaned && !transactions.isAborted(header);
    fits = !isDirty || (yield* seeKeys(batch, header, keys));
    if (!fits) return false;
    transactions.see(header);
    pass.end = offset(header.baseOffset + header.lastOffsetDelta + 1);
    return true;
  });
  if (fits && segment.end > pass.end) pass.end = segment.end;
  return fits;
}

async function cleanIfItFits(pass: Pass, group: Group): Promise<number | null | CompactionNeedsSpace> {
  const bytes = group.reduce((sum, segment) => sum + segment.bytes, 0);
  try {
    return await pass.log.space.replace('compaction', bytes, (take) => cleanGroup(pass, group, take));
  } catch (error) {
    if (error instanceof CompactionNeedsSpace) return error;
    throw error;
  }
}

/** Bytes that were freed; null: some of it was cut off, trimmed or removed meanwhile, and it stays as it is. */
async function cleanGroup(pass: Pass, group: Group, take: TakeSpace): Promise<number | null> {
  const { log, keys, transactions, kept, options } = pass;
  const { set } = log;
  const end = group.at(-1)?.end;
  let goneEnd = 0;
  const clean = function* (batch: Buffer): Steps<Buffer | null> {
    const header = readBatchHeader(batch);
    if (header.baseOffset >= pass.end) return batch;
    const isLast = header.baseOffset + header.lastOffsetDelta + 1 === end;
    const keepsPlace = isLast || (transactions.isLastOfProducer(header) && kept.needsLastBatch(header));
    const left = yield* cleanBatch(batch, keys, transactions, { ...options, keepsPlace });
    if (left !== batch && losesExpired(header, options)) {
      // A marker goes once its transaction is outdated, perhaps by records far behind it.
      const outdatedBelow = header.control ? log.record().cleaned : 0;
      goneEnd = Math.max(goneEnd, outdatedBelow, Math.min(header.baseOffset + header.lastOffsetDelta + 1, pass.end));
    }
    if (left === null) kept.noteDropped(header);
    else kept.noteKept(left === batch ? header : readBatchHeader(left));
    return left;
  };
  if (group.length === 1) {
    const [segment] = group;
    const isChanged = await changes(pass, segment, clean);
    if (segment.removed) return null;
    if (!isChanged) return 0;
  }
  const cleaned = await writeCleaned(pass, group, clean, take);
  if (cleaned === null) return null;
  const isThere = (segment: Segment): boolean => set.segments.includes(segment) && set.segments.at(-1) !== segment;
  const mayStart = (): boolean => group.every(isThere) && !log.isCut() && group.at(-1)?.end === cleaned.end;
  if (!(await swapSegments(log, { group, cleaned, end: pass.end, goneEnd, mayStart }))) return null;
  return group.reduce((sum, segment) => sum + segment.bytes, -cleaned.bytes);
}

/** Whether anything in `segment` is to change, as far as it is there. */
async function changes(pass: Pass, segment: Segment, clean: (batch: Buffer) => Steps<Buffer | null>): Promise<boolean> {
  let isChanged = false;
  await walk(pass, segment, startOf(segment), function* (batch) {
    isChanged = (yield* clean(batch)) !== batch;
    return !isChanged;
  });
  return isChanged;
}

export function openCleaned(log: Compactable, cleaned: Segment): Promise<DiskFile> {
  return log.whileOpen(() => log.set.ports.disk.open(`${cleaned.path}${CLEANED_SUFFIX}`, 'create'));
}

export async function saveCleanedList(log: Compactable, { list, checksums }: Segment): Promise<void> {
  await log.whileOpen(
    async () => list?.save(CLEANED_SUFFIX) ?? checksums.save(log.set.ports.disk, log.formatVersion, CLEANED_SUFFIX),
  );
}

/**
 * Writes what is left of `group` beside it, piece by piece; durable, name included, when it resolves. Null: some of it
 * was removed meanwhile.
 */
async function writeCleaned(
  pass: Pass,
  group: Group,
  clean: (batch: Buffer) => Steps<Buffer | null>,
  take: TakeSpace,
): Promise<Segment | null> {
  const { set } = pass.log;
  const cleaned = set.newSegment(group[0].base, group.find(({ list }) => list === null) ?? group[0]);
  try {
    await fillCleaned(pass, group, cleaned, clean, take);
    if (!group.some((segment) => segment.removed)) await set.ports.disk.syncDirectory(set.directory);
  } catch (error) {
    if (!lacksSpace(error)) throw error;
    // What was written of it takes space that is wanted.
    await pass.log.whileOpen(() => removeRest(set, cleaned));
    const refusal = new CompactionNeedsSpace(error.message, { cause: error });
    if (error instanceof SpaceRefused) refusal.neededBytes = error.neededBytes;
    throw refusal;
  }
  if (group.some((segment) => segment.removed)) {
    await pass.log.whileOpen(() => removeRest(set, cleaned));
    return null;
  }
  cleaned.writtenAt = group.at(-1)?.writtenAt ?? null;
  // Its indexes are complete in memory: it was noted from its first byte.
  cleaned.indexedFrom = 0;
  return cleaned;
}

async function fillCleaned(
  pass: Pass,
  group: Group,
  cleaned: Segment,
  clean: (batch: Buffer) => Steps<Buffer | null>,
  take: TakeSpace,
): Promise<void> {
  const file = await openCleaned(pass.log, cleaned);
  try {
    await file.truncate(0);
    const writing: Writing = { file, cleaned, synced: 0, clean, take };
    for (const segment of group) await appendCleaned(pass, segment, writing);
    await file.datasync();
    await saveCleanedList(pass.log, cleaned);
  } finally {
    await file.close();
  }
}

/** A file that is being written. */
interface Writing {
  readonly file: DiskFile;
  readonly cleaned: Segment;
  /** Bytes that are durable. */
  synced: number;
  readonly clean: (batch: Buffer) => Steps<Buffer | null>;
  readonly take: TakeSpace;
}

async function appendCleaned(pass: Pass, segment: Segment, writing: Writing): Promise<void> {
  const { file, cleaned, clean } = writing;
  for (let from = startOf(segment); from.position < segment.bytes;) {
    const pieces: Buffer[] = [];
    const at = cleaned.bytes;
    const isThere = await walk(pass, segment, from, function* (batch) {
      const header = readBatchHeader(batch);
      const end = header.baseOffset + header.lastOffsetDelta + 1;
      from = { position: from.position + batch.length, offset: offset(end) };
      const left = yield* clean(batch);
      if (left === null) return true;
      const { crc, maxTimestamp } = readBatchHeader(left);
      pass.log.set.note(cleaned, {
        base: header.baseOffset,
        end,
        term: header.term,
        bytes: left.length,
        crc,
        maxTimestamp,
      });
      // The walker uses its buffer again.
      pieces.push(Buffer.from(left));
      return cleaned.bytes - at < WRITE_BYTES;
    });
    if (!isThere) return;
    if (pieces.length > 0) {
      await writing.take(cleaned.bytes - at);
      await file.write(pieces, at);
    }
    if (cleaned.bytes - writing.synced < UNSYNCED_BYTES) continue;
    await file.datasync();
    await saveCleanedList(pass.log, cleaned);
    writing.synced = cleaned.bytes;
  }
}

function startOf({ base }: Segment): Boundary {
  return { position: 0, offset: base };
}

/**
 * Visits the segment's batches from `from` on; the buffer is only valid within a visit. Answers false when the segment is
 * removed meanwhile (it lies below the log start, mostly): what was found then is no damage.
 */
async function walk(
  { log, options }: Pass,
  segment: Segment,
  from: Boundary,
  visit: (batch: Buffer) => Steps<boolean>,
): Promise<boolean> {
  const { ports } = log.set;
  await unlessRemoved(segment, async () => {
    await proveEnd(ports, segment);
    let previousEnd: number = from.offset;
    const checksums = segment.checksumCursor(ports);
    const listed = segment.list && new ListCursor(segment.list);
    const onBatch: BatchVisitor = ({ header, position }, source, at) => {
      // Offsets and terms lie outside of a batch's CRC. After a truncation, the file may still have batches of removed terms.
      const reason =
        misplaced(segment, header, previousEnd, false) ?? (log.isCut() ? null : misnamed(header, log.terms()));
      if (reason !== null) throw new DamageError(segment.path, position, reason);
      if (isHoleMark(source, at)) throw new DamageError(segment.path, position, HOLE_MARK_REASON);
      const fault = listed?.faultOf(header, position) ?? checksums?.faultOf(header, previousEnd, log.terms()) ?? null;
      previousEnd = header.end;
      const batch = source.subarray(at, at + header.bytes);
      if (!(fault instanceof Promise)) return onChecked(fault, position, batch);
      return fault.then((found) => onChecked(found, position, batch));
    };
    const onChecked = (fault: string | null, position: number, batch: Buffer): boolean | Promise<boolean> => {
      if (fault !== null && !log.isCut()) throw new DamageError(segment.path, position, fault);
      const goesOn = log.budget.run(visit(batch));
      if (typeof goesOn === 'boolean') return goesOn;
      // One read can hold minutes of work, so the pass must be able to rest or stop here too.
      return goesOn.then(async (result) => {
        await options.pace(0);
        return result;
      });
    };
    const end = await walkBatches(ports, segment.path, from.position, segment.bytes, onBatch, options.pace);
    if (end.kind === 'bad') throw new DamageError(segment.path, end.position, end.reason);
    if (checksums?.hasMetForeignEntry === true && !log.isCut()) await proveEndAgain(ports, segment);
  });
  return !segment.removed;
}
