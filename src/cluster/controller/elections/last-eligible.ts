/**
 * Bounds what an automatic election of a lossy replica may lose: the writes that an eligible replica had not synced.
 *
 * A replica that loses power or its log leaves the ISR and the ELR. `wasEligible` remembers that it held every committed record
 * until then, like the last known ELR of KIP-966. It holds while the ISR is below its minimum, because nothing commits meanwhile.
 * `eligibleDirectory` holds as long, and lets a node that has started without its volume be eligible again when that is back.
 */
import type { NodeId } from '../../../../raft/index.ts';
import type { LossyReplica, Partition } from '../../metadata/index.ts';
import { covers, isAhead, mostComplete } from './log-comparison.ts';

/** The new report of a replica that still has its data directory. */
export function withEligibility({ isr, elr, lossy }: Partition, report: LossyReplica): LossyReplica {
  const { node } = report;
  const wasEligible =
    isr.includes(node) || elr.includes(node) || lossy.some((each) => each.node === node && each.wasEligible);
  return wasEligible ? { ...report, wasEligible } : report;
}

/** The absent data directory of `node` that has every committed record. */
export function eligibleDirectoryOf({ lossy }: Partition, node: NodeId): LossyReplica['eligibleDirectory'] {
  return lossy.find((each) => each.node === node)?.eligibleDirectory;
}

/** The reports once records can commit without these replicas. */
export function withoutEligibility(reports: readonly LossyReplica[]): readonly LossyReplica[] {
  return reports.map(({ wasEligible: _wasEligible, eligibleDirectory: _directory, ...report }) => report);
}

/** The most complete of the `present` logs that cover an eligible one, or else of all. An exactly ranked eligible log comes first. */
export function bestLossy({ lossy }: Pick<Partition, 'lossy'>, present: readonly LossyReplica[]): LossyReplica | null {
  for (const eligible of [lossy.filter(isRanked), lossy]) {
    const covering = present.filter((report) =>
      eligible.some((other) => other.end > 0 && coversEligible(lossy, report, other)),
    );
    if (covering.length > 0) return mostComplete(covering, isAhead);
  }
  return mostComplete(present, isAhead);
}

/** It still has all that was committed before its matched term. */
function isRanked({ matchedTerm, isShortened }: LossyReplica): boolean {
  return matchedTerm !== undefined && isShortened !== true;
}

/**
 * A power loss often takes an eligible log back to an earlier term, and then nothing can prove that it covers it. Insisting on a
 * proof would give up all that the other logs have kept, so one that is not older, and as long as every eligible log, is enough.
 */
function coversEligible(lossy: readonly LossyReplica[], report: LossyReplica, other: LossyReplica): boolean {
  if (other.wasEligible !== true || other.failed) return false;
  if (covers(report, other)) return true;
  const isLongest = lossy.every(({ wasEligible, end }) => wasEligible !== true || report.end >= end);
  const hasRanked = lossy.some((each) => each.wasEligible === true && each.end > 0 && isRanked(each));
  return !hasRanked && report.lastTerm >= other.lastTerm && isLongest;
}

/** Whether electing `best` could discard synced records that another replica still has. */
export function mayBeStale({ replicas, lossy }: Pick<Partition, 'replicas' | 'lossy'>, best: LossyReplica): boolean {
  const isLongest = lossy.every((report) => !report.failed && !isAhead(report, best));
  // An empty log may have lost its files, so it is no reason to pass over a failed or longer one.
  const isBounded = lossy.some((other) =>
    other.end > 0 ? coversEligible(lossy, best, other) : other.wasEligible && isLongest,
  );
  return !isBounded && replicas.length > 1;
}
