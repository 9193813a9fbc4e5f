/**
 * Bringing a log's files to what the recovery plan says. Every step can be repeated: a crash within it changes nothing
 * that the next start would not do again, because the checkpoint and the journal stay until all is synced.
 *
 * ```
 *  list ─▶ remove what no checkpoint knows ─▶ check what must be whole ─▶ cut at `keep` ─▶ replay the journal | scan
 * ```
 * Nothing here syncs (the checkpoint that follows does), so nothing here may be reported durable.
 */
import { offset } from '../../../raft/index.ts';
import type { BatchPosition, Offset, TermStart } from '../../../raft/index.ts';
import { isHoleMark } from '../../batch/index.ts';
import { DiskError } from '../../disk.ts';
import type { DirectoryEntry } from '../../disk.ts';
import { misnamed } from '../../segment/batch-place.ts';
import { DamageError, orDamage } from '../../segment/damage.ts';
import { removeIfThere } from '../../segment/remove-file.ts';
import { removeIndex, unknownEnd } from '../../segment/segment-index.ts';
import type { IndexPorts } from '../../segment/segment-index.ts';
import { segmentBaseOf, segmentFileName } from '../../segment/segment-name.ts';
import { positionOf } from '../../segment/segment-run.ts';
import { SegmentSet } from '../../segment/segment-set.ts';
import type { SegmentShape } from '../../segment/segment-set.ts';
import { hasWrongLength, walkBatches } from '../../segment/segment-walk.ts';
import { emptySummary, RELATIVE_MAX, Segment } from '../../segment/segment.ts';
import type { SegmentSummary } from '../../segment/segment.ts';
import { finishCleaning } from '../compaction/cleaned-files.ts';
import type { GroupRecord } from '../checkpoint/group-record.ts';
import { applyOperation } from '../log-state.ts';
import type { LogFacts } from '../log-state.ts';
import { referencedFiles, scannedFiles } from './candidate-files.ts';
import { createIfMissing, extendOverHoles, surveyEnd } from './recover-holes.ts';
import { recoverReferenced } from './recover-referenced.ts';
import type { RecoveryPlan } from './recovery-plan.ts';
import { rewriteUnsynced } from './rewrite-unsynced.ts';

export interface RecoveredFiles {
  readonly set: SegmentSet;
  readonly facts: LogFacts;
  /** An empty file lies beyond the end. It is stray, or the unsynced records before it are gone. */
  readonly mayLackEnd: boolean;
}

/**
 * Rejects with {@link DamageError} or {@link DiskError}. `thorough`: look at every file, not only at the last (the
 * node did not stop in order). `isWritten`: only the process died since the last checkpoint.
 */
export async function recoverFiles(
  ports: IndexPorts,
  directory: string,
  record: GroupRecord,
  plan: RecoveryPlan,
  shape: SegmentShape,
  thorough: boolean,
  isWritten: boolean,
): Promise<RecoveredFiles> {
  const entries = await listEntries(ports, directory, record);
  const bases = entries.flatMap((entry) => segmentBaseOf(entry.name) ?? []);
  const { keep, facts, referenced } = plan;
  const withReferences =
    referenced === null ? [] : await referencedFiles(ports, directory, bases, referenced, facts.logStart);
  const before = record.segments.filter((segment) => keep !== null && segment.base < keep);
  const kept = before.filter((segment) => isKept(segment, before, plan, plan.scan === null ? withReferences : bases));
  const set = new SegmentSet(ports, directory, shape, kept, plan.from);
  set.hasGaps ||= record.gaps;
  set.keepClosed(record.segments);
  set.isRepairable = () => ports.isRepairable?.(record.group) === true;
  await finishCleaning(ports.disk, directory, record.moving, kept, entries);
  const lastBefore = before.at(-1)?.base ?? -1;
  const limit = plan.scan?.limit ?? null;
  const isScanned = plan.scan !== null && (limit === null || limit > facts.logEnd);
  const later = (isScanned ? bases : withReferences).filter((base) => base > lastBefore);
  const toScan = isScanned ? await scannedFiles(ports, directory, later, facts.logStart) : later;
  for (const base of bases) {
    if (kept.some((segment) => segment.base === base) || toScan.includes(base)) continue;
    await removeFiles(set, new Segment(directory, emptySummary(base)));
  }
  await checkFiles(set, plan, bases, thorough);
  if (keep !== null) await set.truncate(keep, plan.scan === null && referenced === null);
  let last = set.segments.at(-1);
  // The truncation fell into a hole, so the place of the batches after it is unknown.
  if (plan.scan !== null && last?.lastBatch === last?.bytes && last?.largest != null)
    throw new DamageError(last.path, last.bytes, `the batch before offset ${keep} is damaged`);
  let fileBytes = last === undefined ? 0 : await recoverLast(set, last, plan, bases);
  const strays = referenced === null ? [] : await recoverReferenced(set, toScan, referenced, facts);
  for (const base of strays) await set.setAside(base);
  if (referenced !== null) {
    last = set.segments.at(-1);
    fileBytes = last === undefined ? 0 : await ports.files.sizeOf(last.path);
  }
  if (plan.scan === null) {
    if (last?.isDoubted === false && fileBytes > last.bytes) await cutFile(set, last);
    // The old file may be why they had to be rescued.
    if (record.rescued && plan.batches !== null) await set.close();
    // Batches below the log start are not replayed. Appending after an older end would mark the log as having gaps.
    if (last === undefined && set.end < facts.logStart) await set.reset(facts.logStart);
    await plan.batches?.(async (batches) => {
      await set.append(batches);
    });
    return { set, facts, mayLackEnd: false };
  }
  // A failed sync leaves pages that look written and are not.
  if (record.rescued && record.lossy) await rewriteUnsynced(set, toScan);
  const scanned = await scan(set, plan, last, fileBytes, toScan, isWritten && plan.scan.limit === null);
  await set.trim(scanned.facts.logStart);
  if (set.segments.length === 0) await set.reset(scanned.facts.logEnd);
  return { set, ...scanned };
}

/** The segments that {@link recoverFiles} leaves, if that does not depend on the files. Otherwise null. */
export function idleSegments(record: GroupRecord, plan: RecoveryPlan): readonly SegmentSummary[] | null {
  const { logStart, logEnd } = plan.facts;
  const wasWritten = record.flush === 'always' ? plan.touchesFiles : plan.scan !== null;
  if (wasWritten || record.segments.some(({ end }) => end > logEnd)) return null;
  return record.segments.filter(({ base, end }) => base < logEnd && end > logStart);
}

/**
 * Segments below the log start are of no use, except to a scan: behind what the checkpoint knows of the last one there
 * may be more. `bases` are the files that may be scanned.
 */
function isKept(
  segment: SegmentSummary,
  before: readonly SegmentSummary[],
  plan: RecoveryPlan,
  bases: readonly Offset[],
): boolean {
  // Cut at `keep` it may lie below the log start although it did not before.
  if (Math.min(segment.end, plan.keep ?? segment.end) > plan.facts.logStart) return true;
  return segment === before.at(-1) && bases.includes(segment.base);
}

async function listEntries(
  ports: IndexPorts,
  directory: string,
  record: GroupRecord,
): Promise<readonly DirectoryEntry[]> {
  try {
    return await ports.disk.list(directory);
  } catch (error) {
    if (!(error instanceof DiskError && error.kind === 'missing')) throw error;
    throw new DamageError(directory, null, `the directory of ${record.group} is missing`);
  }
}

async function checkFiles(
  set: SegmentSet,
  plan: RecoveryPlan,
  bases: readonly Offset[],
  thorough: boolean,
): Promise<void> {
  for (const segment of set.segments) {
    const isLast = segment === set.segments.at(-1);
    // A file that was cut by a truncation may be shorter than the checkpoint says; then `keep` lies below its end.
    const damage = await orDamage(checkFile(set, segment, bases, thorough && !isLast));
    if (damage === undefined) continue;
    if (!set.isRepairable() || (isLast && mayHaveGrown(segment, plan, bases))) throw damage;
    await (isLast ? createIfMissing(set, segment) : surveyEnd(set, segment, plan.facts));
  }
}

/** Whether it may have had unjournaled batches. A file that begins at its end rules that out. */
function mayHaveGrown({ base, end }: Segment, { unsynced, keep }: RecoveryPlan, bases: readonly Offset[]): boolean {
  return unsynced && !(base < end && end === keep && bases.includes(end));
}

async function checkFile(set: SegmentSet, segment: Segment, bases: readonly Offset[], bySize: boolean): Promise<void> {
  if (!bases.includes(segment.base)) throw new DamageError(segment.path, null, 'the file is missing');
  if (!bySize) return;
  const size = await set.ports.files.sizeOf(segment.path);
  if (size < segment.bytes) {
    throw new DamageError(segment.path, size, `the file is truncated; expected ${segment.bytes} bytes`);
  }
}

/** {@link checkLast}, with holes for its damage. If the damage may hide unjournaled batches, the log's end is unknown, and it fails. */
async function recoverLast(
  set: SegmentSet,
  segment: Segment,
  plan: RecoveryPlan,
  bases: readonly Offset[],
): Promise<number> {
  const checked = await orDamage(checkLast(set, segment, plan.facts));
  if (typeof checked === 'number') return checked;
  if (!set.isRepairable()) throw checked;
  await surveyEnd(set, segment, plan.facts);
  const size = await set.ports.files.sizeOf(segment.path);
  if (mayHaveGrown(segment, plan, bases) && (size < segment.bytes || segment.isDoubted)) throw checked;
  return size;
}

/**
 * The last segment must be whole up to its end, and its last batch the one that is known, good and of its term. Answers
 * the bytes of the file.
 */
async function checkLast(set: SegmentSet, segment: Segment, facts: LogFacts): Promise<number> {
  const size = await set.ports.files.sizeOf(segment.path);
  if (size < segment.bytes)
    throw new DamageError(segment.path, size, `the file is truncated; expected ${segment.bytes} bytes`);
  let end = 0;
  let wrong: string | null = null;
  const walked = await walkBatches(set.ports, segment.path, segment.lastBatch, segment.bytes, ({ header }) => {
    end = header.end;
    wrong = unknownEnd(segment, header.crc) ?? misnamed(header, facts);
    return true;
  });
  if (walked.kind === 'bad') throw new DamageError(segment.path, walked.position, walked.reason);
  if (wrong !== null) throw new DamageError(segment.path, segment.lastBatch, wrong);
  segment.isProven = true;
  if (segment.bytes > 0 && end !== segment.end) {
    throw new DamageError(segment.path, segment.lastBatch, `the last batch ends at ${end}, not at ${segment.end}`);
  }
  return size;
}

/** Keeps the good batches behind what is trusted, and cuts the rest off. */
async function scan(
  set: SegmentSet,
  plan: RecoveryPlan,
  last: Segment | undefined,
  lastBytes: number,
  bases: readonly Offset[],
  isWritten: boolean,
): Promise<Omit<RecoveredFiles, 'set'>> {
  const state = { facts: plan.facts, opened: [...(plan.scan?.opened ?? [])], mayLackEnd: false };
  const limit = plan.scan?.limit ?? null;
  const believe = (position: BatchPosition): boolean => {
    const lastTerm = state.facts.terms.at(-1)?.term ?? state.facts.logStartTerm;
    if (limit !== null && position.end > limit) return false;
    if (position.end > state.facts.logStart) {
      const opening = state.opened.filter((entry) => entry.start <= position.base).at(-1);
      if (position.term < lastTerm || position.term < (opening?.term ?? 0)) return false;
      openTerms(state, position.base);
      const base = offset(Math.max(position.base, state.facts.logEnd));
      state.facts = applyOperation(state.facts, { kind: 'append', position: { ...position, base } });
    }
    return true;
  };
  const termAt = (at: number): number =>
    (state.opened.findLast(({ start }) => start <= at) ?? state.facts.terms.at(-1))?.term ?? state.facts.logStartTerm;
  const scanOverHoles = async (segment: Segment, to: number, fileBytes: number): Promise<boolean> => {
    const scanned = await orDamage(scanFile(set, segment, to, fileBytes, believe, isWritten));
    if (typeof scanned === 'boolean') return scanned;
    if (!set.isRepairable() || !isWritten) throw scanned;
    // Only the batches tell the terms here, so a hole needs the same term on both sides.
    await extendOverHoles(set, segment, offset(segment.base + RELATIVE_MAX), null, (header, hole) => {
      return (hole === null || termAt(hole.base) === header.term) && believe(positionOf(header));
    });
    return scanFile(set, segment, to, fileBytes, believe, isWritten);
  };
  let whole = limit === null || plan.facts.logEnd < limit;
  if (last !== undefined && !last.isDoubted && lastBytes >= last.bytes)
    whole = await scanOverHoles(last, whole ? lastBytes : last.bytes, lastBytes);
  let read = last ?? null;
  for (const base of bases) {
    const segment = set.newSegment(base);
    const size = await set.ports.files.sizeOf(segment.path);
    // A missing file before it would be a hole, unless it lay below the log start and was removed for that.
    const follows = base === set.end || (base > set.end && base <= plan.facts.logStart);
    // The log began inside a batch and was refilled with that whole batch. Its start may have advanced since.
    const isAround = set.segments.length === 0 && base < set.end && set.end <= plan.facts.logStart;
    if (whole && (follows || isAround) && size > 0) {
      set.adopt(segment);
      read = segment;
      whole = await scanOverHoles(segment, size, size);
      if (segment.bytes > 0) continue;
      set.disown(segment);
    }
    // It stays until a later start, so that a crash before the next checkpoint does not hide the doubt.
    if (isWritten && !follows && base > set.end && size === 0) {
      set.ports.warn?.('an empty file beyond the end of a log counts as a power loss', { path: segment.path });
      state.mayLackEnd = true;
      continue;
    }
    // Files are begun one after the other, each when the one before it has been written.
    if (isWritten && !follows && base > set.end) throw incomplete(set, whole ? null : read, base);
    // One that lies below was removed before and is back, because that was not synced: it says nothing of what follows.
    if (base >= set.end) whole = false;
    set.ports.files.forget(segment.path);
    await removeFiles(set, segment);
  }
  openTerms(state, state.facts.logEnd);
  return { facts: state.facts, mayLackEnd: state.mayLackEnd };
}

/** Its indexes too: the next segment of that name would be searched by them. */
async function removeFiles(set: SegmentSet, segment: Segment): Promise<void> {
  set.directoryDirty = true;
  await set.removeLists(segment);
  await removeIfThere(set.ports.disk, segment.path);
  await removeIndex(set.ports.disk, segment);
}

/** @param torn the file that ends too early; null: one is missing before the one that begins at `next` */
function incomplete(set: SegmentSet, torn: Segment | null, next: Offset): DamageError {
  if (torn !== null)
    return new DamageError(torn.path, torn.bytes, `the file ends at ${torn.end}, the next one begins at ${next}`);
  const path = `${set.directory}/${segmentFileName(set.end, 'log')}`;
  return new DamageError(path, null, `the file is missing, or the one that begins at ${next} does not belong here`);
}

/** Terms that were opened at or below `at`, before the batch there. */
function openTerms(state: { facts: LogFacts; readonly opened: TermStart[] }, at: Offset): void {
  for (let first = state.opened[0]; first !== undefined && first.start <= at; first = state.opened[0]) {
    state.opened.shift();
    if (first.start >= state.facts.logEnd)
      state.facts = applyOperation(state.facts, { kind: 'open-term', start: first });
  }
}

/**
 * Answers whether the file was good to its very end. `isWritten`: only the process died, so everything before its last
 * write is there; what is bad before the end is damage then, not a torn tail.
 */
async function scanFile(
  set: SegmentSet,
  segment: Segment,
  to: number,
  fileBytes: number,
  believe: (position: BatchPosition) => boolean,
  isWritten: boolean,
): Promise<boolean> {
  let end: number = segment.end;
  const walked = await walkBatches(set.ports, segment.path, segment.bytes, to, ({ header }, source, at) => {
    const follows = set.hasGaps ? header.base >= end : header.base === end;
    if (!follows || header.end - 1 - segment.base > RELATIVE_MAX || !believe(positionOf(header))) return false;
    end = header.end;
    set.note(segment, header, isHoleMark(source, at));
    return true;
  });
  segment.dirty = true;
  if (segment.bytes === fileBytes) return to === fileBytes;
  if (isWritten && walked.kind !== 'end') {
    // What a dying process wrote last ends too early; a length that is damaged looks alike.
    const isTorn = walked.kind === 'bad' && walked.torn;
    const reason = walked.kind === 'bad' ? walked.reason : 'a batch is inconsistent with the preceding batches';
    if (!isTorn || (await hasWrongLength(set.ports, segment.path, segment.bytes)))
      throw new DamageError(segment.path, segment.bytes, reason);
  }
  await cutFile(set, segment);
  return false;
}

async function cutFile(set: SegmentSet, segment: Segment): Promise<void> {
  const open = await set.ports.files.use(segment.path, 'write');
  try {
    open.dirty = true;
    segment.dirty = true;
    await open.file.truncate(segment.bytes);
  } finally {
    open.release();
  }
}
