/**
 * Who leads an isr partition: a pure choice among its replicas.
 *
 * ```
 *  the present leader, if it may stay ─▶ first live replica in the ISR ─▶ first live one in the ELR that kept running
 *     ─▶ the ELR has restarted: the most complete log (`log-comparison.ts`)
 *     ─▶ every member of the last ISR ∪ ELR came back lossy: the longest log that covers one of theirs (`last-eligible.ts`)
 *     ─▶ unclean allowed: the lossy one with the greatest (last term, end), else the first live one ─▶ none
 *           never one whose log has failed; one whose disk is empty only when no other copy is live, however old
 * ```
 *
 * "First" is by `rankSuccessors`. Live: registered, unfenced and not leaving.
 * A leaving leader keeps the partition while nobody else may have it without loss.
 * Only the last two steps may lose records, and they say so.
 */
import type { NodeId } from '../../../../raft/index.ts';
import type { MetadataImage, Partition } from '../../metadata/index.ts';
import { rankSuccessors } from '../../serving/index.ts';
import type { SuccessorFacts } from '../../serving/index.ts';
import { bestLossy, mayBeStale } from './last-eligible.ts';
import { compareLogs, hasRestarted } from './log-comparison.ts';

export interface ElectionRules {
  /** Prefer this replica, if it is live and in the ISR, to all others. */
  readonly successor?: NodeId;
  /** Any live replica will do if nobody else can lead (config, or an operator's word). */
  readonly unclean: boolean;
  /** When may a lossy replica lead because nobody intact is left: never without an operator, once all lossy ones are live, or now. */
  readonly lossy: 'never' | 'when-all-live' | 'now';
  /** The wait for more logs to compare is over. */
  readonly waited?: boolean;
}

export interface Elected {
  readonly leader: NodeId;
  readonly from: 'isr' | 'elr' | 'lossy' | 'unclean';
  /** It has restarted, and no other log confirms that it is complete. */
  readonly uncompared?: boolean;
}

type Candidates = Pick<
  Partition,
  'replicas' | 'isr' | 'elr' | 'lossy' | 'leader' | 'leaderIncarnation' | 'leaderTerm' | 'uncleanTerm'
>;
type Brokers = MetadataImage['brokers'];

/** Null: nobody can lead under these rules. */
export function electLeader(partition: Candidates, facts: SuccessorFacts, rules: ElectionRules): Elected | null {
  const { brokers } = facts.image;
  const { replicas, isr, elr, leader } = partition;
  const live = rankSuccessors(facts, replicas);
  const successor = live.find((node) => node === rules.successor && isr.includes(node));
  if (successor !== undefined) return { leader: successor, from: 'isr' };
  const stays = leader !== null && isr.includes(leader) && isSameLife(partition, brokers);
  if (stays && live.includes(leader)) return { leader, from: 'isr' };
  const inSync = live.find((node) => isr.includes(node));
  if (inSync !== undefined) return { leader: inSync, from: 'isr' };
  if (stays) return { leader, from: 'isr' };
  const eligible = live.find((node) => elr.includes(node) && !hasRestarted(partition, node));
  if (eligible !== undefined) return { leader: eligible, from: 'elr' };
  const compared = compareLogs(partition, live);
  // Skipping the wait for an absent replica can lose records, so only an unclean election may do it.
  if (compared === null || (!compared.complete && rules.waited !== true)) {
    const elected = electWithLoss(partition, live, rules);
    // This ends the others' eligibility, so it waits until the chosen log is known to be usable.
    return elected !== null && brokers.get(elected.leader)?.hasUncheckedLogs === true ? null : elected;
  }
  return { leader: compared.leader, from: 'elr', uncompared: !compared.confirmed };
}

/** The leader's broker is up (leaving or not) and in the life in which it was appointed. */
function isSameLife(partition: Candidates, brokers: Brokers): boolean {
  const broker = partition.leader === null ? undefined : brokers.get(partition.leader);
  return broker !== undefined && !broker.fenced && broker.incarnation === partition.leaderIncarnation;
}

function electWithLoss(partition: Candidates, live: readonly NodeId[], rules: ElectionRules): Elected | null {
  const { isr, elr } = partition;
  const lossy = partition.lossy.filter((each) => !each.failed);
  const failed = partition.lossy.filter((each) => each.failed).map((each) => each.node);
  const present = lossy.filter((each) => live.includes(each.node));
  const best = bestLossy(partition, present);
  // Somebody in ISR or ELR is away and may be intact: only "unclean" may go on without it.
  const nobodyIntact = isr.length === 0 && elr.length === 0;
  const waited = rules.lossy === 'now' || (rules.lossy === 'when-all-live' && present.length === lossy.length);
  const older = live.find((node) => !failed.includes(node) && !lossy.some((each) => each.node === node));
  const other = best === null || best.end === 0 ? older : undefined;
  if (best !== null && nobodyIntact && waited && !mayBeStale(partition, best))
    return other === undefined ? { leader: best.node, from: 'lossy' } : { leader: other, from: 'unclean' };
  if (!rules.unclean) return null;
  const leader = other ?? best?.node;
  return leader === undefined ? null : { leader, from: 'unclean' };
}
