/**
 * Finds what a failed log still has after its checkpoint, where recovery could not.
 *
 * ```
 *  checkpointed │ good │ hole │ good │ rest        a hole needs known offsets and terms; the rest goes to the quarantine
 * ```
 * No file is shortened or removed here. Recovery does that once the new record is stored, so a crash before then loses nothing.
 */
import { offset } from '../../../raft/index.ts';
import type { LogPosition, Offset, TermStart } from '../../../raft/index.ts';
import { BATCH_HEADER_BYTES } from '../../segment/batch-header.ts';
import type { BatchHeader } from '../../segment/batch-header.ts';
import { misnamed } from '../../segment/batch-place.ts';
import { orDamage } from '../../segment/damage.ts';
import { FileWindow, salvageInto } from '../../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../../segment/header-search.ts';
import { removeIfThere } from '../../segment/remove-file.ts';
import { loadIndex, saveIndex } from '../../segment/segment-index.ts';
import type { IndexPorts } from '../../segment/segment-index.ts';
import { segmentBaseOf } from '../../segment/segment-name.ts';
import { positionOf } from '../../segment/segment-run.ts';
import { SegmentSet } from '../../segment/segment-set.ts';
import { hasWrongLength, walkBatches } from '../../segment/segment-walk.ts';
import { emptySummary, RELATIVE_MAX } from '../../segment/segment.ts';
import type { Segment, SegmentSummary } from '../../segment/segment.ts';
import { finishCleaning } from '../compaction/cleaned-files.ts';
import type { GroupRecord } from '../checkpoint/group-record.ts';
import { applyOperation } from '../log-state.ts';
import type { LogFacts } from '../log-state.ts';
import { extendOverHoles, surveyEnd } from './recover-holes.ts';
import type { RecoveryPlan } from './recovery-plan.ts';

const SHAPE = { segmentBytesMax: 1 << 30, indexIntervalBytes: 4096, compact: false };

export interface SalvageRules {
  /** No batch may end above this. */
  readonly endMax: number;
  readonly termMax: number;
  /** An operator accepts loss: search damage for later batches, guess the terms of holes, and keep the known end. */
  readonly acceptsLoss: boolean;
  readonly formatVersion: number;
}

/** The bytes `[from, to)` of a file. */
export interface FilePiece {
  readonly path: string;
  readonly from: number;
  readonly to: number;
  /** The offset at which they should begin, if they are batches. */
  readonly base?: Offset;
}

export interface SalvagedFiles {
  readonly facts: LogFacts;
  /** They are synced. */
  readonly segments: readonly SegmentSummary[];
  readonly unplaced: readonly FilePiece[];
}

/** The facts of the log as its batches are found. */
class Placement {
  facts: LogFacts;
  readonly #opened: readonly TermStart[];
  readonly #rules: SalvageRules;

  constructor(plan: RecoveryPlan, rules: SalvageRules) {
    this.facts = plan.facts;
    this.#opened = plan.scan?.opened ?? [];
    this.#rules = rules;
  }

  fits(header: BatchHeader, isAfterHole: boolean): boolean {
    const { facts } = this;
    if (header.end <= facts.logEnd) return misnamed(header, facts) === null;
    const { endMax, termMax, acceptsLoss } = this.#rules;
    const opened = this.#opened.findLast(({ start }) => start <= header.base)?.term ?? 0;
    const known = Math.max(opened, facts.terms.at(-1)?.term ?? facts.logStartTerm);
    if (header.end > endMax || header.term < known || header.term > termMax) return false;
    return header.term === known || !isAfterHole || acceptsLoss;
  }

  /** Offsets of no known term get the term of `position`. */
  extendTo({ end, term }: LogPosition): void {
    if (end <= this.facts.logEnd) return;
    const opened = this.#opened.filter(({ start }) => start >= this.facts.logEnd && start < end);
    for (const start of opened) this.facts = applyOperation(this.facts, { kind: 'open-term', start });
    const last = this.facts.terms.at(-1);
    const start = { term, start: opened.at(-1)?.start ?? this.facts.logEnd };
    if (last === undefined || last.term < term) this.facts = applyOperation(this.facts, { kind: 'open-term', start });
    this.facts = { ...this.facts, logEnd: end };
  }
}

/** For a log whose batches `plan` does not have. Rejects with the disk's error, and can be repeated. */
export async function salvageFiles(
  ports: IndexPorts,
  directory: string,
  record: GroupRecord,
  plan: RecoveryPlan,
  rules: SalvageRules,
): Promise<SalvagedFiles> {
  await finishCleaning(ports.disk, directory, record.moving, record.segments);
  const recorded = record.segments.filter(({ end, bytes }) => bytes > 0 && end <= (plan.keep ?? -1));
  const set = new SegmentSet(ports, directory, SHAPE, recorded, plan.from);
  set.hasGaps = record.gaps;
  const placement = new Placement(plan, rules);
  const unplaced: FilePiece[] = [];
  for (const segment of await filesToScan(set, plan.facts.logStart)) {
    const size = await ports.files.sizeOf(segment.path);
    if (size <= segment.bytes) continue;
    if (!record.whole && record.failure?.kind === 'disk') await rewrite(ports, segment.path, size);
    await scan(set, segment, size, placement, rules);
    if (segment.bytes < size && !(await isTornWrite(ports, segment, size)))
      unplaced.push({ path: segment.path, from: segment.bytes, to: size, base: segment.end });
  }
  if (rules.acceptsLoss && record.reached !== undefined) placement.extendTo(record.reached.position);
  set.directoryDirty = true;
  await set.saveLists(rules.formatVersion);
  await set.sync();
  return { facts: placement.facts, segments: withMissing(set.summaries(), placement.facts), unplaced };
}

/** The last recorded segment, and the files after it. */
async function filesToScan(set: SegmentSet, logStart: Offset): Promise<readonly Segment[]> {
  const bases = (await set.ports.disk.list(set.directory)).flatMap(({ name }) => segmentBaseOf(name) ?? []);
  const last = set.segments.at(-1);
  const first = Math.max(last?.base ?? 0, bases.findLast((base) => base <= logStart) ?? 0);
  const segmentAt = (base: Offset): Segment => (base === last?.base ? last : set.newSegment(base));
  return bases.filter((base) => base >= first).map(segmentAt);
}

/** After a failed sync, the page cache may show bytes that the disk lacks, and no later sync would write them. */
async function rewrite(ports: IndexPorts, path: string, size: number): Promise<void> {
  const copy = `${path}.rewritten`;
  await removeIfThere(ports.disk, copy);
  try {
    await salvageInto(ports, path, { from: 0, to: size }, copy);
    ports.files.forget(path);
    await ports.disk.rename(copy, path);
  } finally {
    await removeIfThere(ports.disk, copy);
  }
}

/** Extends `segment` over its file, and adds it to `set` if it has a batch. */
async function scan(
  set: SegmentSet,
  segment: Segment,
  size: number,
  placement: Placement,
  { acceptsLoss }: SalvageRules,
): Promise<void> {
  const isRecorded = segment.bytes > 0;
  if (isRecorded) await surveyEnd(set, segment, placement.facts);
  if (segment.isDoubted || (!isRecorded && set.segments.length > 0 && segment.base < set.end)) return;
  segment.isProven = true;
  await loadIndex(set.ports, segment, SHAPE.indexIntervalBytes);
  do {
    await extendOverHoles(set, segment, offset(segment.base + RELATIVE_MAX), null, (header, hole) => {
      const fits = placement.fits(header, hole !== null || segment.end > placement.facts.logEnd);
      if (fits) placement.extendTo(positionOf(header));
      return fits;
    });
  } while (acceptsLoss && segment.bytes < size && (await skipDamage(set, segment, placement)));
  if (segment.bytes === 0) return;
  if (!isRecorded) set.adopt(segment);
  segment.dirty = true;
  // Its entries show where the holes end.
  await orDamage(saveIndex(set.ports.disk, segment));
}

/** Makes a hole up to the next batch that fits. One that a payload contains is followed by neither a header nor the end of the file. */
async function skipDamage(set: SegmentSet, segment: Segment, placement: Placement): Promise<boolean> {
  const file = await FileWindow.open(set.ports, segment.path);
  return file.use(async () => {
    for await (const position of headerLookalikes(file, segment.bytes + BATCH_HEADER_BYTES, file.size)) {
      const header = await file.batchAt(position, file.size);
      if (typeof header === 'string' || header.base <= segment.end || header.end > segment.base + RELATIVE_MAX)
        continue;
      const next = position + header.bytes;
      const isFollowed = next === file.size || ((await headerAt(file, next))?.base ?? -1) >= header.end;
      if (!isFollowed || !placement.fits(header, true)) continue;
      const offsets = { base: segment.end, end: offset(header.base) };
      segment.noteHole({ kind: 'bytes', from: segment.bytes, to: position, ...offsets, reason: 'no intact batch' });
      // A negative interval forces an index entry.
      segment.note(header, -1);
      segment.list?.add(header);
      placement.extendTo(positionOf(header));
      return true;
    }
    return false;
  });
}

/** The rest of the file is a part of one batch, which cannot have been acknowledged. */
async function isTornWrite(ports: IndexPorts, { path, bytes }: Segment, size: number): Promise<boolean> {
  const walked = await orDamage(walkBatches(ports, path, bytes, size, () => false));
  if (walked instanceof Error || walked.kind !== 'bad' || !walked.torn) return false;
  return (await orDamage(hasWrongLength(ports, path, bytes))) === false;
}

/** Adds a segment for each range that no file covers. Recovery makes a hole of it. */
function withMissing(found: readonly SegmentSummary[], { logStart, logEnd }: LogFacts): readonly SegmentSummary[] {
  const segments: SegmentSummary[] = [];
  const coverTo = (end: Offset): void => {
    const base = segments.at(-1)?.end ?? logStart;
    // Only a gap that compaction left is too wide for a segment.
    if (base >= end || end - base > RELATIVE_MAX) return;
    segments.push({ ...emptySummary(base), end, bytes: BATCH_HEADER_BYTES, largest: { timestamp: -1, offset: base } });
  };
  for (const segment of found.filter(({ end }) => end > logStart)) {
    coverTo(segment.base);
    segments.push(segment);
  }
  coverTo(logEnd);
  return segments;
}
