/**
 * Chooses a leader when every available eligible replica has restarted.
 *
 * A restarted node cannot tell whether its disk was rolled back, so its registration records (last term, log end) in
 * `Partition.lossy`. Every ELR member once held all committed records. With at most one bad node, the more complete of
 * any two still does. With fewer than two, the other replicas are the only evidence, and all of them are compared.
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

type Compared = Pick<Partition, 'replicas' | 'elr' | 'lossy' | 'uncleanTerm'>;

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
  const eligible = reports.filter(({ node }) => elr.includes(node));
  if (!eligible.some(({ node }) => live.includes(node))) return null;
  // A log that predates an unclean election may belong to the abandoned history.
  const others = reports.filter(({ node, lastTerm }) => !elr.includes(node) && lastTerm >= (uncleanTerm ?? 0));
  const enough = eligible.length >= 2;
  const candidates = enough ? eligible : [...eligible, ...others];
  const best = mostComplete(candidates.filter(({ node }) => live.includes(node)));
  if (best === null) return null;
  const unbeaten = !candidates.some((other) => isAhead(other, best));
  const unreported = replicas.filter((node) => !hasRestarted(partition, node) || isBlocked(partition, node));
  return {
    leader: best.node,
    complete: unbeaten && (enough || unreported.every((node) => live.includes(node))),
    confirmed: unbeaten && (enough || unreported.length === 0),
  };
}

/** The longest log of the newest term (Raft thesis 3.6.1). The first wins a tie. */
export function mostComplete(replicas: readonly LossyReplica[]): LossyReplica | null {
  let best: LossyReplica | null = null;
  for (const each of replicas) if (best === null || isAhead(each, best)) best = each;
  return best;
}

export function isAhead(one: LossyReplica, other: LossyReplica): boolean {
  return one.lastTerm > other.lastTerm || (one.lastTerm === other.lastTerm && one.end > other.end);
}
