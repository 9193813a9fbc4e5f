/**
 * What a replica does, before it runs, after the unclean election of its quorum partition (docs/internals/membership.md).
 *
 * The elected replica appends a voters entry that names only itself. Every other log from before the election is quarantined and
 * copied again. Both steps follow from the metadata and the log alone, so a crash only repeats them.
 *
 * An old log never meets the new one. A restarted node hosts nothing before it has applied its registration, and so knows of the
 * reset. A node that kept running drops the partition's messages from the new term until it does.
 */
import { byteCount, includesVoter, offset } from '../../../raft/index.ts';
import type { Term, Voter } from '../../../raft/index.ts';
import type { ReplicaLog } from '../../../storage/index.ts';
import { partitionVoters } from '../../cluster/metadata/index.ts';
import type { Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import { buildControl } from '../../replication/replica/index.ts';

export type ResetStep = { readonly kind: 'force-voters'; readonly term: Term } | { readonly kind: 'quarantine' };

/** The term of a quorum partition's last unclean election, or null. During a restore, it was an ISR partition. */
export function resetTerm({ replication, uncleanTerm, importedTerm }: PartitionRecord): Term | null {
  return replication === 'quorum' && uncleanTerm !== null && uncleanTerm > (importedTerm ?? 0) ? uncleanTerm : null;
}

export function resetStep(record: PartitionRecord, self: Voter, log: ReplicaLog): ResetStep | null {
  const term = resetTerm(record);
  const { terms, logStartTerm, hardState, logEnd } = log.recovered;
  if (term === null || (terms.at(-1)?.term ?? logStartTerm) >= term) return null;
  if (record.leaderTerm === term && includesVoter(partitionVoters(record), self)) return { kind: 'force-voters', term };
  // A log in the new term is a new copy that has yet to reach the election.
  return logEnd > 0 && hardState.term < term ? { kind: 'quarantine' } : null;
}

interface ForcedEntry {
  readonly term: Term;
  /** The only voter. */
  readonly voter: Voter;
  /** Of the cluster. */
  readonly featureLevel: number;
}

/** Appends a forced voters entry to a log that no replica is using. Resolves when it is durable, and never if the log fails. */
export function forceVoters(
  log: ReplicaLog,
  { term, voter, featureLevel }: ForcedEntry,
  wallNow: number,
): Promise<void> {
  const base = log.logEnd;
  const control = {
    kind: 'voters',
    voters: [voter],
    ...(featureLevel >= FeatureLevel.V9 && { isForced: true as const }),
  } as const;
  const position = { base, end: offset(base + 1), term, bytes: byteCount(0), control };
  const bytes = buildControl(position, wallNow);
  const append = [{ position: { ...position, bytes: byteCount(bytes.length) }, bytes }];
  const hardState = term > log.recovered.hardState.term ? { term, votedFor: null } : null;
  return new Promise((durable) => {
    log.persist({ hardState, truncateTo: null, reset: null, openTerms: [], append, logStart: null }, durable);
  });
}
