/**
 * Chooses among the headers that the replicas find in their holes. Headers that touch in a file form a *run* and have one origin, so
 * a run is accepted or refused as a whole.
 */
import type { ReportedBatch, Sighting } from '../log-integrity.ts';
import { BatchTable } from './batch-table.ts';

/** One list entry outweighs all headers. */
const LISTED_SUPPORT = 2 ** 24;
/** A header that is out of order loses a tie, but any confirmation outweighs that. */
const OUT_OF_ORDER_SUPPORT = -0.5;

interface Run {
  readonly replica: number;
  /** How many of its headers the other replicas or the lists confirm. */
  support: number;
  isContradicted: boolean;
}

/** The offsets that a batch can have, to judge by its neighbours in the file. */
interface Room {
  readonly least: number;
  readonly most: number;
}

interface Member extends Sighting, Room {
  readonly run: Run;
  /** Where the compaction gap before it begins. */
  readonly gapFrom: number;
}

/** For the first header of a file, `gapFrom` says from where that file has no earlier batch. */
type Found = Sighting & {
  readonly gapFrom?: number;
  /** It begins or ends where its hole does, in bytes and in offsets. */
  readonly isAtEdge?: boolean;
};

/** @param found the headers of each replica in the order of its file, this replica's first */
export function chooseHeaders(
  found: readonly (readonly Found[])[],
  listed: BatchTable<ReportedBatch>,
  { hasGaps, needsList }: { readonly hasGaps: boolean; readonly needsList: boolean },
): { readonly chosen: readonly Sighting[]; readonly hasRefused: boolean } {
  const isShifted = (batch: Sighting & Room): boolean => !listed.has(batch) && originalsOf(batch, listed).length > 0;
  const placed = found.map((each) => withRoom(each, hasGaps));
  const all = placed.flatMap((each, replica) =>
    inRuns(
      each.filter((batch) => !isShifted(batch)),
      replica,
      hasGaps,
    ),
  );
  const seen = new BatchTable(all);
  for (const batch of all) {
    const { run } = batch;
    run.isContradicted ||= batch.isIntact && !listed.has(batch) && listed.conflictsWith(batch).length > 0;
    // Several logs can have the same marker or empty batch.
    if (!batch.isDistinctive) continue;
    if (listed.has(batch)) run.support += LISTED_SUPPORT;
    else if (listed.near(batch).some((other) => agree(batch, other))) run.support += 1;
    else if (seen.near(batch).some((other) => other.run.replica !== run.replica && agree(batch, other)))
      run.support += 1;
  }
  const standing = all.filter(({ isIntact, run }) => isIntact && !run.isContradicted);
  const rivals = new BatchTable(standing);
  const losesTo = ({ run }: Member, others: readonly Member[]): boolean =>
    others.some((other) => other.run.support >= run.support);
  const beaten = new Set(standing.filter((batch) => losesTo(batch, rivals.conflictsWith(batch))).map(({ run }) => run));
  const gaps = standing.filter(({ run, gapFrom, base }) => gapFrom < base && run.support > 0 && !beaten.has(run));
  // It is another log's, or compaction has made it needless.
  const isInGap = ({ run, base, end }: Member): boolean =>
    run.support <= 0 && gaps.some((next) => next.gapFrom <= base && end <= next.base);
  const isRefused = (batch: Member): boolean =>
    batch.run.isContradicted || beaten.has(batch.run) || losesTo(batch, originalsOf(batch, rivals));
  const own = all.filter(({ run, isIntact }) => run.replica === 0 && isIntact);
  return {
    chosen: own.filter(
      (batch) =>
        listed.has(batch) ||
        (!isRefused(batch) && !isInGap(batch) && (!needsList || batch.run.support >= LISTED_SUPPORT)),
    ),
    hasRefused: own.some(isRefused) || placed[0]?.some(isShifted) === true,
  };
}

function withRoom(found: readonly Found[], hasGaps: boolean): readonly (Found & Room)[] {
  return found.map((batch, at) => {
    const isAdjacent = found[at - 1]?.end === batch.base || found[at + 1]?.base === batch.end;
    if (!hasGaps && (isAdjacent || batch.isAtEdge === true)) return { ...batch, least: batch.base, most: batch.end };
    // Two neighbours on each side, because the nearest may have rotted.
    const before = found.slice(Math.max(0, at - 2), at).filter(({ end }) => end <= batch.base);
    const after = found.slice(at + 1, at + 3).filter(({ base }) => batch.end <= base);
    const least = Math.max(0, ...before.map(({ end }) => end));
    return { ...batch, least, most: Math.min(...after.map(({ base }) => base)) };
  });
}

/** The batches that this one could be, had its offset rotted. A log may also hold identical batches, but elsewhere in the file. */
function originalsOf<Batch extends ReportedBatch>(batch: Sighting & Room, table: BatchTable<Batch>): readonly Batch[] {
  return table.twinsOf(batch).filter(({ base, end }) => batch.least <= base && end <= batch.most);
}

/** Compaction changes a batch's CRC, but never its offsets. */
function agree(one: ReportedBatch, other: ReportedBatch): boolean {
  return (
    one.base === other.base && one.end === other.end && (one.crc === other.crc || !one.isOriginal || !other.isOriginal)
  );
}

/** Whether a rotted offset in this batch would explain why it does not fit between the batches that it touches. */
function isOutOfOrder(before: Found | undefined, batch: Found, after: Found | undefined, hasGaps: boolean): boolean {
  const from = before?.isIntact === true && before.to === batch.from ? before.end : null;
  const to = after?.isIntact === true && batch.to === after.from ? after.base : null;
  if (batch.isAtEdge === true || from === batch.base || to === batch.end) return false;
  if (!hasGaps) return from !== null || to !== null;
  const [least, most] = [from ?? 0, to ?? Infinity];
  return least < most && (batch.base < least || most < batch.end);
}

/** A damaged batch ends its run, because a misplaced block may begin or end inside it. One that is out of order stands alone. */
function inRuns(found: readonly (Found & Room)[], replica: number, hasGaps: boolean): readonly Member[] {
  const members: Member[] = [];
  for (const [at, batch] of found.entries()) {
    const last = members.at(-1);
    const support = isOutOfOrder(last, batch, found[at + 1], hasGaps) ? OUT_OF_ORDER_SUPPORT : 0;
    if (
      last?.isIntact === true &&
      last.to === batch.from &&
      last.run.support + support === 0 &&
      (hasGaps ? last.end <= batch.base : last.end === batch.base)
    )
      members.push({ ...batch, run: last.run, gapFrom: last.end });
    else
      members.push({
        ...batch,
        run: { replica, support, isContradicted: false },
        gapFrom: batch.gapFrom ?? batch.base,
      });
  }
  return members;
}
