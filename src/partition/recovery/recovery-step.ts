/** What the applied metadata allows for a replica that is offline, or is shown as offline. See docs/internals/replica-stages.md. */
import type { NodeId } from '../../../raft/index.ts';
import { availableVoters, isOfflineReplica, isUncheckedIsr } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import type { Outage, ReplicaState } from '../hosting/replica-stage.ts';

/** A replica that stepped aside returns after this long even if nobody took over. */
const STEP_ASIDE_MS_MAX = 10_000;
/** The other voters may need a failed one for their election. It waits this long for a leader. */
const LEADER_WAIT_MS = 2000;
/** The longest pause between its retries until there is one. */
const LEADERLESS_RETRY_MS = 2000;

const ADVICE = {
  blocked:
    'free disk space, or correct the owner, permissions or mount of the file: the replica then returns by itself',
  conflict:
    'its log conflicts with that of the leader: if the leader is right, stop the node and remove the log directory',
  alone:
    'it is the only replica: restore the damaged file from a copy of the data directory, or move away a file that does not ' +
    'belong there, and restart the node; if neither helps, accept the loss with `flotilla partition recover`',
  noLeader:
    'no other replica can lead without data loss: start the missing ones, or keep the intact records with `flotilla partition recover`',
  noQuorumLeader: 'it is rebuilt when another replica is available',
  uncheckedLeader: 'it is rebuilt when its leader has checked its own logs',
};

export interface Situation {
  readonly self: NodeId;
  readonly image: MetadataImage;
  readonly record: PartitionRecord;
  readonly state: ReplicaState;
  readonly now: number;
}

export interface RecoveryStep {
  /** `reopen` keeps every record. `rebuild` may shorten the log. */
  readonly action: 'reopen' | 'rebuild' | 'wait';
  readonly notBefore?: number;
  /** For the operator. */
  readonly advice?: string;
}

/** Whether the metadata disagrees with the replica's stage. */
export function needsReport({ self, record, state }: Situation): boolean {
  const { isr, elr, leader, leaderTerm, replication, replicas } = record;
  const { outage, stage } = state;
  const isShown = isOfflineReplica(record, self);
  if (outage === null) {
    if (!isShown || stage === 'opening' || stage === 'rebuilding') return false;
    // Under a leader, it returns by joining the ISR.
    return replication === 'quorum' || leader === null;
  }
  if (outage.cause === 'unmade' && replicas.length === 1) return false;
  if (leader === self || !isShown) return true;
  if (replication === 'quorum') return false;
  if (isr.includes(self) || (elr.includes(self) && stage === 'failed')) return true;
  return outage.term !== null && leaderTerm <= outage.term;
}

export function nextRetryAt({ record, state }: Situation): number {
  const mayBeAwaited = record.replication === 'quorum' && record.leader === null && record.replicas.length > 1;
  return mayBeAwaited ? Math.min(state.retryAt, state.triedAt + LEADERLESS_RETRY_MS) : state.retryAt;
}

export function recoveryStep(situation: Situation, { cause, since }: Outage): RecoveryStep {
  const { self, image, record, now } = situation;
  const isQuorum = record.replication === 'quorum';
  // A reopened log may lack its unsynced tail, so it must neither lead nor be counted in the old term. Voters need no controller for that.
  if (!isQuorum && needsReport(situation)) return { action: 'wait' };
  const hasLeader = record.leader !== null && record.leader !== self;
  switch (cause) {
    case 'environment':
      return { action: 'reopen', advice: ADVICE.blocked };
    case 'unmade':
      return { action: 'reopen' };
    case 'stepped-aside':
      return { action: 'reopen', notBefore: hasLeader ? since : since + STEP_ASIDE_MS_MAX };
    case 'conflict':
      return { action: 'wait', advice: ADVICE.conflict };
    case 'behind-tier':
      return { action: 'reopen' };
    case 'log-failed': {
      if (record.replicas.length === 1) return { action: 'wait', advice: ADVICE.alone };
      if (isQuorum) {
        const hasSource = now >= since + LEADER_WAIT_MS && availableVoters(image, record).some((node) => node !== self);
        return hasLeader || hasSource ? { action: 'rebuild' } : { action: 'reopen', advice: ADVICE.noQuorumLeader };
      }
      if (isUncheckedIsr(image, record.isr)) return { action: 'reopen', advice: ADVICE.uncheckedLeader };
      return hasLeader ? { action: 'rebuild' } : { action: 'reopen', advice: ADVICE.noLeader };
    }
  }
}
