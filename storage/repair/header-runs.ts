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

interface Member extends Sighting {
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
  const isShifted = (batch: Sighting): boolean => hasGaps && !listed.has(batch) && listed.twinsOf(batch).length > 0;
  const all = found.flatMap((each, replica) =>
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
    batch.run.isContradicted || beaten.has(batch.run) || (hasGaps && losesTo(batch, rivals.twinsOf(batch)));
  const own = all.filter(({ run, isIntact }) => run.replica === 0 && isIntact);
  return {
    chosen: own.filter(
      (batch) =>
        listed.has(batch) ||
        (!isRefused(batch) && !isInGap(batch) && (!needsList || batch.run.support >= LISTED_SUPPORT)),
    ),
    hasRefused: own.some(isRefused) || found[0]?.some(isShifted) === true,
  };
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
function inRuns(found: readonly Found[], replica: number, hasGaps: boolean): readonly Member[] {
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
