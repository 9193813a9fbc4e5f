/**
 * One change of one isr partition: from what is wanted of the ISR to the record that keeps every invariant.
 *
 * ```
 *  isr wanted, who is lost ─▶ ELR (KIP-966) ─▶ election ─▶ term, version ─▶ partition-changed
 * ```
 *
 * ELR: while |ISR| < min.insync.replicas the high watermark stands still, so whoever was in the ISR then still holds
 * every committed record and may lead, unless it is known to have lost some; from min on it is empty. An unclean leader
 * begins alone: ISR = {it}, ELR = lossy = ∅. Every change of leader or of the leader's life raises the term.
 * An ISR that may consist of an unchecked log keeps its ELR whatever the minimum (`commitIsrSize`).
 */
import { present, term } from '../../../../raft/index.ts';
import type { NodeId } from '../../../../raft/index.ts';
import {
  awaitsRescueElection,
  isQuorumTopic,
  isUncheckedIsr,
  minInsyncReplicas,
  preferredRacks,
  topicConfigFlag,
  topicConfig,
  withoutSiblings,
} from '../../metadata/index.ts';
import type {
  LossyReplica,
  MetadataImage,
  Partition,
  Topic,
  Leadership,
  PartitionChanged,
} from '../../metadata/index.ts';
import type { FlushPolicy } from '../../../../storage/index.ts';
import { preferring } from '../../serving/index.ts';
import type { SuccessorFacts } from '../../serving/index.ts';
import type { DecisionContext } from '../commands/decision.ts';
import { electLeader } from './election.ts';
import type { ElectionRules, Elected } from './election.ts';
import { eligibleDirectoryOf, withEligibility, withoutEligibility } from './last-eligible.ts';

/** Most leaderships that move in one pass of the balancer: each is a short pause for its producers. */
export const BALANCE_MOVES_MAX = 1000;

/** What is wanted; what is left out stays. */
export interface PartitionTarget {
  readonly isr?: readonly NodeId[];
  /** Gone from ISR and ELR for good: they may lack committed records. */
  readonly lost?: readonly NodeId[];
  /** It holds every committed record after all: it may lead again. */
  readonly regained?: NodeId;
  /** Log positions of replicas that have restarted or failed. */
  readonly lossy?: readonly LossyReplica[];
  /** The logs in `lossy` are in another data directory than the one that the metadata knew. */
  readonly isReplaced?: boolean;
  /** With `isReplaced`: the former directory, if that was in the ISR or the ELR. */
  readonly eligibleDirectory?: LossyReplica['eligibleDirectory'];
  readonly rules?: Partial<ElectionRules>;
  /** Write a record even if nothing changes, so that the version moves. */
  readonly always?: boolean;
  /** Raise the term even if the leader stays: its progress for some replica must begin afresh. */
  readonly newTerm?: boolean;
}

/** What a change depends on: the image, already showing brokers and configs as they are to be, and the flush of topics that set none. */
export interface Facts extends SuccessorFacts {
  readonly image: MetadataImage;
  readonly flush: FlushPolicy;
}

export function factsOf(image: MetadataImage, { defaults, lowOnSpace }: DecisionContext): Facts {
  return { image, flush: defaults.flush, lowOnSpace: lowOnSpace('lowOnSpace'), diskFull: lowOnSpace('diskFull') };
}

/** The record, or null when nothing changes. */
export function partitionChange(
  facts: Facts,
  topic: Topic,
  partition: Partition,
  target: PartitionTarget,
): PartitionChanged | null {
  const { image } = facts;
  const min = minInsyncReplicas(image, topic, partition);
  const wanted = target.isr ?? partition.isr;
  const lost = target.lost ?? [];
  const regained = target.regained === undefined ? [] : [target.regained];
  const eligible = inOrder(partition, [...partition.elr, ...partition.isr, ...regained]).filter(
    (node) => !wanted.includes(node) && !lost.includes(node),
  );
  // Only those that are eligible already: the leader may commit without a replica that leaves its ISR now.
  const kept = isUncheckedIsr(image, wanted) ? eligible.filter((node) => partition.elr.includes(node)) : [];
  const before = {
    replicas: partition.replicas,
    leader: partition.leader,
    leaderIncarnation: partition.leaderIncarnation,
    leaderTerm: partition.leaderTerm,
    uncleanTerm: partition.uncleanTerm,
    isr: wanted,
    elr: wanted.length >= min ? kept : eligible,
    lossy: lossyAfter(partition, target),
  };
  const rules = defaultRules(facts, topic);
  const ranking = preferring(facts, preferredRacks(image, topic));
  // Only an operator may elect before the survivor with the best copy is back.
  const isHeld =
    partition.leader === null &&
    target.rules?.unclean !== true &&
    awaitsRescueElection(image, topic.id, partition.index);
  const elected = isHeld
    ? null
    : electLeader(before, ranking, target.rules === undefined ? rules : { ...rules, ...target.rules });
  const sets = afterElection(image, before, elected, min);
  const after = partition.reassignment === undefined ? sets : withoutSiblings(image, sets, elected?.leader ?? null);
  const leadership = leadershipAfter(image, partition, elected, target.newTerm === true);
  const change: PartitionChanged = {
    kind: 'partition-changed',
    topicId: topic.id,
    partition: partition.index,
    version: partition.version + 1,
    replicas: null,
    isr: sameNodes(after.isr, partition.isr) ? null : after.isr,
    elr: sameNodes(after.elr, partition.elr) ? null : after.elr,
    lossy: sameLossy(after.lossy, partition.lossy) ? null : after.lossy,
    leadership,
  };
  const changes = change.isr !== null || change.elr !== null || change.lossy !== null || leadership !== null;
  return changes || target.always === true ? change : null;
}

/** A record that only raises the version. */
export function unchanged({ topicId, index, version }: Partition): PartitionChanged {
  const fields = { replicas: null, isr: null, elr: null, lossy: null, leadership: null };
  return { kind: 'partition-changed', topicId, partition: index, version: version + 1, ...fields };
}

/** When an acknowledged record of this topic is durable. */
export function topicFlush({ image, flush }: Facts, topic: Topic): string {
  return isQuorumTopic(topic) ? 'always' : (topicConfig(image, topic, 'flush') ?? flush);
}

/** `always` topics never lose silently: without an operator's word no lossy replica of theirs leads (docs/internals/controller.md). */
function defaultRules(facts: Facts, topic: Topic): ElectionRules {
  return {
    unclean: topicConfigFlag(facts.image, topic, 'unclean.leader.election.enable'),
    lossy: topicFlush(facts, topic) === 'always' ? 'never' : 'when-all-live',
  };
}

type Sets = Pick<Partition, 'isr' | 'elr' | 'lossy'>;

function afterElection(image: MetadataImage, before: Sets, elected: Elected | null, min: number): Sets {
  if (elected !== null && (elected.from === 'lossy' || elected.from === 'unclean'))
    return {
      isr: [elected.leader],
      elr: [],
      // A replica is offline until its log was made anew and is in sync, whoever leads.
      lossy: withoutEligibility(before.lossy.filter(({ node, failed }) => failed && node !== elected.leader)),
    };
  const promoted = elected !== null && elected.from === 'elr';
  const isr = promoted ? [...before.isr, elected.leader] : before.isr;
  const elr = isr.length >= min && !isUncheckedIsr(image, isr) ? [] : before.elr.filter((node) => !isr.includes(node));
  // Also beside a full ISR: its members may have lost power too, and not be back yet.
  const lossy = before.lossy.filter(({ node }) => !isr.includes(node));
  return { isr, elr, lossy: isr.length >= min ? withoutEligibility(lossy) : lossy };
}

function leadershipAfter(
  image: MetadataImage,
  partition: Partition,
  elected: Elected | null,
  newTerm: boolean,
): Leadership | null {
  const leader = elected === null ? null : elected.leader;
  const leaderIncarnation =
    leader === null ? null : present(image.brokers.get(leader), 'the elected broker').incarnation;
  const unclean = elected !== null && (elected.from === 'lossy' || elected.from === 'unclean');
  const same = leader === partition.leader && leaderIncarnation === partition.leaderIncarnation;
  if (same && !unclean && !newTerm) return null;
  const leadership = { leader, leaderIncarnation, leaderTerm: term(partition.leaderTerm + 1), unclean };
  return elected?.uncompared === true ? { ...leadership, uncomparedTerm: leadership.leaderTerm } : leadership;
}

function lossyAfter(partition: Partition, target: PartitionTarget): readonly LossyReplica[] {
  const { lossy = [], isReplaced = false, regained } = target;
  const fresh = lossy.map((report): LossyReplica => {
    if (report.node === regained) return { ...report, wasEligible: true };
    const eligibleDirectory = target.eligibleDirectory ?? eligibleDirectoryOf(partition, report.node);
    return {
      ...(isReplaced ? report : withEligibility(partition, report)),
      ...(eligibleDirectory && { eligibleDirectory }),
    };
  });
  const kept = partition.lossy.filter(({ node }) => node !== regained && !fresh.some((other) => other.node === node));
  return [...kept, ...fresh];
}

function inOrder(partition: Partition, nodes: readonly NodeId[]): readonly NodeId[] {
  return partition.replicas.filter((node) => nodes.includes(node));
}

export function sameNodes(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((node, index) => node === b[index]);
}

function sameLossy(a: readonly LossyReplica[], b: readonly LossyReplica[]): boolean {
  const same = (one: LossyReplica, other: LossyReplica | undefined): boolean =>
    one.node === other?.node &&
    one.lastTerm === other.lastTerm &&
    one.end === other.end &&
    one.failed === other.failed &&
    one.matchedTerm === other.matchedTerm &&
    one.isShortened === other.isShortened &&
    one.wasEligible === other.wasEligible &&
    one.eligibleDirectory?.incarnation === other.eligibleDirectory?.incarnation;
  return a.length === b.length && a.every((each, index) => same(each, b[index]));
}
