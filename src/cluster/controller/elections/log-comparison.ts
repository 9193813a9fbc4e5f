/**
 * Chooses a leader when every available eligible replica has restarted.
 *
 * Safety under crashes comes first. Every ELR member holds all committed records, so any of them may lead. Another replica may lead
 * only if its log provably covers that of an ELR member. A higher last term is no such proof: a leader of a quiet partition commits
 * older records without writing in its own term, so a replica that led briefly before it has the higher term and lacks them.
 *
 * The second aim is to survive one rolled-back disk, which a restarted node cannot detect. Its registration records its log in
 * `Partition.lossy`. The higher ranked of two ELR members is complete if either is. With fewer than two, the other replicas are the
 * only evidence. If one of them ranks higher but cannot prove that it covers, the ELR member leads and the election is unconfirmed.
 */
import type { NodeId } from '../../../../raft/index.ts';
import { isOfflineReplica } from '../../metadata/index.ts';
import type { LossyReplica, Partition } from '../../metadata/index.ts';

export interface Comparison {
  /** The live replica with the most complete log. */
  readonly leader: NodeId;
  /** No absent replica is worth waiting for. */
  readonly complete: boolean;
  /** The leader's log covers that of a second ELR member, or of every replica. */
  readonly confirmed: boolean;
}

type Compared = Pick<Partition, 'replicas' | 'elr' | 'lossy' | 'leader' | 'leaderTerm' | 'uncleanTerm'>;
type Order = (one: LossyReplica, other: LossyReplica) => boolean;

export function hasRestarted({ lossy }: Pick<Partition, 'lossy'>, node: NodeId): boolean {
  return lossy.some((report) => report.node === node);
}

/** It holds every committed record, but cannot read its log or tell where that ends. */
export function isBlocked(partition: Pick<Partition, 'elr' | 'lossy'>, node: NodeId): boolean {
  return partition.elr.includes(node) && isOfflineReplica(partition, node);
}

/** Null: no restarted ELR member is live. */
export function compareLogs(partition: Compared, live: readonly NodeId[]): Comparison | null {
  const { replicas, elr, lossy, uncleanTerm } = partition;
  if (!elr.some((node) => live.includes(node))) return null;
  const reports: LossyReplica[] = [];
  for (const node of replicas)
    for (const report of lossy) if (report.node === node && !report.failed) reports.push(report);
  const isLive = ({ node }: LossyReplica): boolean => live.includes(node);
  const eligible = reports.filter(({ node }) => elr.includes(node));
  const safe = mostComplete(eligible.filter(isLive), outranks);
  if (safe === null) return null;
  const enough = eligible.length >= 2;
  // An absent one may be more complete, and is then the one to cover.
  const top = mostComplete([safe, ...eligible], outranks) ?? safe;
  const isSettled = enough && top === safe;
  // A log that predates an unclean election may belong to the abandoned history.
  const others = isSettled ? [] : reports.filter((each) => each !== safe && followedTerm(each) >= (uncleanTerm ?? 0));
  const covering = (log: LossyReplica): LossyReplica[] =>
    others.filter((other) => covers(other, log) && stillCovers(partition, other, log));
  const proven = covering(top);
  // Covering only the live one does not end the wait, but it is enough to lead once the wait has expired.
  const candidates = proven.some(isLive) ? proven : covering(safe);
  const best = mostComplete([safe, ...candidates.filter(isLive)], outranks) ?? safe;
  const coversTop = top === safe || proven.includes(best);
  const beats = (other: LossyReplica): boolean => outranks(other, best);
  const unreported = replicas.filter((node) => !hasRestarted(partition, node) || isBlocked(partition, node));
  return {
    leader: best.node,
    complete:
      coversTop && ![...eligible, ...proven].some(beats) && (enough || unreported.every((node) => live.includes(node))),
    confirmed: coversTop && ![...eligible, ...others].some(beats) && (enough || unreported.length === 0),
  };
}

/** Whether `one` provably has every committed record that `eligible` has. See `raft/matched-term.ts`. */
export function covers(one: LossyReplica, eligible: LossyReplica): boolean {
  const { matchedTerm, lastTerm, end } = eligible;
  // Two logs with the same last term are prefixes of that leader's log.
  if (matchedTerm === undefined) return end === 0 || (one.lastTerm === lastTerm && one.end >= end);
  return completeTerm(one) > matchedTerm || (followedTerm(one) >= matchedTerm && one.end >= end);
}

/**
 * A report is as old as its node's restart. Since then, one later leader may have truncated records from that log, and another may
 * have committed them. A matched term rules that out. So does a report that is newer than the eligible one, which no commit follows.
 */
function stillCovers({ lossy, leader, leaderTerm }: Compared, one: LossyReplica, eligible: LossyReplica): boolean {
  if (eligible.matchedTerm !== undefined || eligible.end === 0) return true;
  const laterLeaders = leaderTerm - one.lastTerm - (leader === null ? 1 : 0);
  return laterLeaders < 2 || lossy.indexOf(one) > lossy.indexOf(eligible);
}

/** The log is a prefix of the log of a leader of this term, or of a later one. */
function followedTerm({ matchedTerm, lastTerm }: LossyReplica): number {
  return matchedTerm ?? lastTerm;
}

/** The log has all that was committed before this term. */
function completeTerm(report: LossyReplica): number {
  return report.isShortened === true ? report.lastTerm : followedTerm(report);
}

function outranks(one: LossyReplica, other: LossyReplica): boolean {
  const lead = completeTerm(one) - completeTerm(other);
  return lead > 0 || (lead === 0 && one.end > other.end);
}

/** The first wins a tie. */
export function mostComplete(replicas: readonly LossyReplica[], isBetter: Order): LossyReplica | null {
  let best: LossyReplica | null = null;
  for (const each of replicas) if (best === null || isBetter(each, best)) best = each;
  return best;
}

/** By last term and end. That tells which log has more records, but not which has the committed ones. */
export function isAhead(one: LossyReplica, other: LossyReplica): boolean {
  return one.lastTerm > other.lastTerm || (one.lastTerm === other.lastTerm && one.end > other.end);
}
