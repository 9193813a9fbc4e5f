/** Chooses the best surviving copy of one partition, and tells what it may have lost. Pure. See docs/internals/rescue.md. */
import type { DirectoryId, NodeId } from '../../../raft/index.ts';
import { compareHistories, electable, isPrefix } from './history.ts';
import type { PlannedPartition } from './plan.ts';
import type { LogCopy, PartitionReport } from './report.ts';

export interface Holder {
  readonly node: NodeId;
  /** Null: it is salvaged. */
  readonly directory: DirectoryId | null;
  /** The metadata knows this directory, and its last start. */
  readonly isRegistered: boolean;
  /** Empty if it is a replica without a log. */
  readonly log: LogCopy;
}

type Place = Pick<PlannedPartition, 'topic' | 'topicId' | 'partition'>;

/** `mayLackMetadata`: the ISR may have changed in metadata that is lost. Null: the ordinary rules lose nothing. */
export function planPartition(
  place: Place,
  record: PartitionReport,
  holders: readonly Holder[],
  mayLackMetadata: boolean,
): PlannedPartition | null {
  const isQuorum = record.replication === 'quorum';
  const replicas = holders.filter(({ node }) => record.replicas.includes(node));
  const sure = isQuorum ? electableVoter(record, replicas) : mayLackMetadata ? null : eligibleReplica(record, replicas);
  const best = sure ?? bestCopy(record, holders);
  const needsRepair = holders.some(({ log }) => log.holes.length > 0);
  const lateCopies = holders.filter((holder) => best !== null && startsLate(holder, best.log));
  if (sure !== null && !needsRepair && lateCopies.length === 0) return null;
  const logEnd = best?.log.logEnd ?? 0;
  const prefixes = holders.filter(({ log }) => best !== null && isPrefix(log.history, best.log.history));
  const complete = replicas.filter(isComplete).length;
  const mayLackTail = isQuorum || record.replicas.length - complete >= record.copiesMin;
  const logStart = Math.min(logEnd, Math.max(0, ...prefixes.map(({ log }) => log.logStart)));
  const { tieredEnd = 0 } = record;
  return {
    ...place,
    ...(tieredEnd > 0 && { tieredEnd }),
    replication: record.replication,
    best: best?.node ?? null,
    hasCopy: logEnd > 0,
    logStart,
    logEnd,
    mayLoseTail: sure === null && (mayLackTail || prefixes.length < holders.length || logEnd < tieredEnd),
    damaged: (best?.log.holes ?? [])
      .filter(({ endOffset }) => endOffset > Math.max(logStart, tieredEnd))
      .map(({ firstOffset, endOffset }) => ({ firstOffset: Math.max(firstOffset, tieredEnd), endOffset })),
    term: Math.max(record.leaderTerm, ...holders.map(({ log }) => log.term)),
    isForced: isQuorum && sure === null && best !== null,
    needsElection: sure === null && (!isQuorum || best === null),
    needsRepair,
    truncated:
      best?.log.holes.length === 0
        ? holders.flatMap((holder) =>
            lateCopies.includes(holder) ? { node: holder.node, logEnd: 0 } : unfillableFrom(holder, best.log),
          )
        : [],
  };
}

const firstOffset = ({ history }: LogCopy): number => history.terms[0]?.start ?? 0;

/** A salvaged copy that has lost its oldest files would pass for a trimmed one, and as the leader have the others delete them too. */
function startsLate({ directory, log }: Holder, best: LogCopy): boolean {
  return directory === null && firstOffset(log) > Math.max(firstOffset(best), best.logStart, log.logStart);
}

/** A salvage gives a hole the term of the next batch. No copy that has those offsets in another term can fill it. */
function unfillableFrom({ node, directory, log }: Holder, best: LogCopy): PlannedPartition['truncated'] {
  const termAt = ({ history }: LogCopy, at: number): number | undefined =>
    history.terms.findLast(({ start }) => start <= at)?.term;
  const hole = log.holes.find(({ firstOffset: at }) => {
    const [own, known] = [termAt(log, at), termAt(best, at)];
    return at >= best.logStart && at < best.logEnd && own !== undefined && known !== undefined && own > known;
  });
  return directory === null && hole !== undefined ? [{ node, logEnd: hole.firstOffset }] : [];
}

function isComplete({ isRegistered, log }: Holder): boolean {
  return isRegistered && log.isComplete;
}

function eligibleReplica({ eligible }: PartitionReport, replicas: readonly Holder[]): Holder | null {
  const sure = replicas.filter((holder) => isComplete(holder) && eligible.includes(holder.node));
  return sure.toSorted((left, right) => missingOffsets(left) - missingOffsets(right))[0] ?? null;
}

function electableVoter(record: PartitionReport, replicas: readonly Holder[]): Holder | null {
  const electors = replicas.flatMap((holder) => {
    const { node, directory, log } = holder;
    // An empty replica may have forgotten its vote, and so does not vote once there has been a leader.
    if (directory === null || !log.isComplete || (log.term === 0 && record.leaderTerm > 0)) return [];
    return { holder, self: { node, directory }, history: log.history, voters: log.voters ?? record.voters };
  });
  const winner = electable(electors, Math.max(record.leaderTerm, ...replicas.map(({ log }) => log.history.term)));
  return winner === null || compareHistories(winner.history, record.floor) < 0 ? null : winner.holder;
}

/**
 * A copy that extends another has all its records, so it takes over that one's rank. Between copies that have diverged, the last
 * term alone proves nothing in an isr partition: a leader commits older records without writing in its own term.
 */
function bestCopy(record: PartitionReport, holders: readonly Holder[]): Holder | null {
  const ownRank = ({ node, log }: Holder): number => {
    if (record.replication === 'quorum') return log.history.term;
    return Math.max(log.history.term, log.matchedTerm, record.eligible.includes(node) ? record.leaderTerm : 0);
  };
  // A log knows only its latest terms, so a prefix of its prefix may not look like its own.
  const ranks = new Map<Holder, number>();
  for (const holder of holders.toSorted((left, right) => left.log.history.end - right.log.history.end)) {
    const prefixes = holders.filter((other) => isPrefix(other.log.history, holder.log.history));
    ranks.set(holder, Math.max(0, ...prefixes.map((other) => ranks.get(other) ?? ownRank(other))));
  }
  const rank = (holder: Holder): number => ranks.get(holder) ?? 0;
  const preference = ({ node }: Holder): number =>
    record.replicas.includes(node) ? record.replicas.indexOf(node) : 1e9;
  const ranked = holders.toSorted(
    (left, right) =>
      rank(right) - rank(left) ||
      compareHistories(right.log.history, left.log.history) ||
      Number(!record.replicas.includes(left.node)) - Number(!record.replicas.includes(right.node)) ||
      missingOffsets(left) - missingOffsets(right) ||
      Number(left.directory === null) - Number(right.directory === null) ||
      (left.directory === null ? firstOffset(left.log) - firstOffset(right.log) : 0) ||
      preference(left) - preference(right),
  );
  return ranked[0] ?? null;
}

function missingOffsets({ log }: Holder): number {
  return log.holes.reduce((sum, { firstOffset, endOffset }) => sum + endOffset - firstOffset, 0);
}
