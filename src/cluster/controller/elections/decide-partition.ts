/**
 * Decisions about single partitions: ISR changes by compare-and-set, elections on demand, quorum leaders as reported.
 *
 * An ISR change comes from the partition's leader and names everything it was based on: leader term, partition version,
 * and each member's incarnation. Whatever moved meanwhile refuses it, so a late copy can do no harm (M37, KIP-903).
 */
import { present } from '../../../../raft/index.ts';
import type { Member, NodeId, Term } from '../../../../raft/index.ts';
import { checkingNodes, isLive, preferredRacks, preferredReplicas } from '../../metadata/index.ts';
import type { MetadataImage, Partition, Topic, MetadataRecord, PartitionChanged } from '../../metadata/index.ts';
import { betterSuccessor, preferring } from '../../serving/index.ts';
import { lifeFields } from '../commands/broker-reports.ts';
import type { BrokerLife, IsrProposal } from '../commands/broker-reports.ts';
import { livingBroker } from '../membership/decide-broker.ts';
import { dropsSoundFollowers } from '../membership/decide-demotion.ts';
import { decideReports, reportedPartition } from '../commands/decide-reports.ts';
import type { Decision, DecisionContext } from '../commands/decision.ts';
import type { AdminEntry, BrokerEntry, InternalEntry, ProtobufEntry } from '../commands/entry.ts';
import { BALANCE_MOVES_MAX, factsOf, partitionChange, topicFlush, unchanged } from './partition-change.ts';
import type { Facts } from './partition-change.ts';
import { quorumIsr } from './quorum-isr.ts';
import { resetQuorum } from './quorum-reset.ts';
import { done, refusal } from '../commands/refusal.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import { workerHandover } from '../reassignment/worker-move.ts';
import { hasPreferredLeader, preferredSuccessor, requestedSuccessor } from './preferred-successor.ts';

export interface AlterPartition extends BrokerLife {
  readonly kind: 'alter-partition';
  readonly proposals: readonly IsrProposal[];
}

/** Per proposal: the partition's new version. */
type AlterPartitionAnswer = readonly ItemResult<{ readonly version: number }>[];

export const ALTER_PARTITION: ProtobufEntry<AlterPartition, AlterPartitionAnswer> = {
  sender: 'broker',
  fields: 'protobuf',
  decide: decideAlterPartition,
};

export function decideAlterPartition(
  image: MetadataImage,
  command: AlterPartition,
  context: DecisionContext,
): Decision<AlterPartitionAnswer> {
  const found = livingBroker(image, command);
  if (found.kind === 'refused') return { records: [], answer: command.proposals.map(() => found) };
  const records: PartitionChanged[] = [];
  const facts = factsOf(image, context);
  const changed = new Set<string>();
  const answer = command.proposals.map((proposal): ItemResult<{ readonly version: number }> => {
    const key = `${proposal.topicId}/${proposal.partition}`;
    const result = changed.has(key)
      ? refusal('stale-version', 'duplicate partition in the request')
      : alter(facts, command, proposal, context);
    if (!('kind' in result)) return { kind: 'refused', refusal: result };
    changed.add(key);
    records.push(result);
    return done({ version: result.version });
  });
  return { records, answer };
}

function alter(
  facts: Facts,
  life: BrokerLife,
  proposal: IsrProposal,
  context: DecisionContext,
): PartitionChanged | Refusal {
  const place = reportedPartition(facts.image, proposal);
  if ('reason' in place) return place;
  const { topic, partition } = place;
  const refused = staleProposal(life, proposal, partition) ?? senselessProposal(proposal, partition);
  if (refused !== null) return refused;
  for (const member of proposal.isr) {
    const ineligible = ineligibleMember(facts.image, member, partition);
    if (ineligible !== null) return refusal('ineligible-replica', ineligible);
  }
  const isr = proposal.isr.map((member) => member.node);
  if (partition.replication === 'quorum')
    return { ...unchanged(partition), isr: quorumIsr(facts.image, partition, isr) };
  // A leader that leaves the ISR wants to be replaced.
  const successors = isr.includes(life.node) ? isr : isr.filter((node) => isLive(facts.image.brokers.get(node)));
  if (successors.length === 0) return refusal('ineligible-replica', 'no ISR member can take over from the leader');
  if (dropsSoundFollowers(facts.image, partition, proposal) && context.awaitsDiagnosis?.(life.node) === true)
    return refusal(
      'ineligible-replica',
      'the followers stay in the ISR until it is known whether the leader is at fault',
    );
  const handover = workerHandover(facts, topic, partition, isr, proposal.expelled, context.moves);
  if (handover !== null) return handover;
  const change = partitionChange(facts, topic, partition, { isr, lost: proposal.expelled, always: true });
  return present(change, 'a record for an accepted proposal');
}

function staleProposal(life: BrokerLife, proposal: IsrProposal, partition: Partition): Refusal | null {
  if (proposal.leaderTerm !== partition.leaderTerm)
    return refusal('stale-term', `the partition is in term ${partition.leaderTerm}, not ${proposal.leaderTerm}`);
  if (partition.leader !== life.node || partition.leaderIncarnation !== life.incarnation)
    return refusal('not-leader', `node ${life.node} does not lead the partition`);
  if (proposal.version !== partition.version)
    return refusal('stale-version', `the partition has version ${partition.version}, not ${proposal.version}`);
  return null;
}

function senselessProposal(proposal: IsrProposal, partition: Partition): Refusal | null {
  const nodes = proposal.isr.map((member) => member.node);
  if (new Set(nodes).size !== nodes.length) return refusal('invalid-request', 'duplicate member in the ISR');
  const foreign = nodes.find((node) => !partition.replicas.includes(node));
  if (foreign !== undefined) return refusal('invalid-request', `node ${foreign} is not a replica of the partition`);
  if (proposal.expelled.some((node) => nodes.includes(node)))
    return refusal('invalid-request', 'the ISR contains an expelled member');
  return null;
}

/** A member must be the life that the leader saw, and serve; one that is leaving may stay but not join. */
function ineligibleMember(image: MetadataImage, member: Member, partition: Partition): string | null {
  const broker = image.brokers.get(member.node);
  if (broker === undefined) return `broker ${member.node} is not registered`;
  if (broker.incarnation !== member.incarnation)
    return `broker ${member.node} has incarnation ${broker.incarnation}, not ${member.incarnation}`;
  if (broker.fenced) return `broker ${member.node} is fenced`;
  if (broker.leaving && !partition.isr.includes(member.node)) return `broker ${member.node} is shutting down`;
  return null;
}

export interface ElectLeaders {
  readonly kind: 'elect-leaders';
  readonly election: 'preferred' | 'unclean';
  /** Null: all partitions; those that need none are then left out of the answer. */
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[] | null;
}

export interface ElectionResult {
  readonly topic: string;
  readonly partition: number;
  readonly result: ItemResult;
}

export const ELECT_LEADERS: AdminEntry<ElectLeaders, readonly ElectionResult[]> = {
  sender: 'admin',
  fields: () => ({
    election: is.oneOf('preferred', 'unclean'),
    partitions: is.nullable(is.list(is.object({ topic: is.text, partition: is.whole }))),
  }),
  decide: decideElectLeaders,
};

/** An operator asks for elections. */
export function decideElectLeaders(
  image: MetadataImage,
  command: ElectLeaders,
  context: DecisionContext,
): Decision<readonly ElectionResult[]> {
  const facts = factsOf(image, context);
  const all = command.partitions === null;
  const wanted = command.partitions ?? everyPartition(image);
  const records: MetadataRecord[] = [];
  const changed = new Set<string>();
  const answer: ElectionResult[] = [];
  for (const { topic: name, partition: index } of wanted) {
    if (context.transferred?.has(`${name}/${index}`) === true) {
      answer.push({ topic: name, partition: index, result: transferResult(facts, name, index) });
      continue;
    }
    const result = electOne(facts, name, index, command, context);
    if (!('reason' in result) && !changed.has(`${name}/${index}`)) {
      changed.add(`${name}/${index}`);
      records.push(...result);
    }
    if ('reason' in result && all && result.reason === 'election-not-needed') continue;
    answer.push({
      topic: name,
      partition: index,
      result: 'reason' in result ? { kind: 'refused', refusal: result } : done(null),
    });
  }
  return { records, answer };
}

function transferResult(facts: Facts, name: string, index: number): ItemResult {
  const partition = facts.image.topicsByName.get(name)?.partitions[index];
  if (partition !== undefined && hasPreferredLeader(facts, partition)) return done(null);
  const message = `the preferred replica of ${name}-${index} did not take over; retry when it has caught up`;
  return { kind: 'refused', refusal: refusal('preferred-leader-not-available', message) };
}

function everyPartition(image: MetadataImage): readonly { readonly topic: string; readonly partition: number }[] {
  return [...image.topicsById.values()].flatMap((topic) =>
    topic.partitions.map((partition) => ({ topic: topic.name, partition: partition.index })),
  );
}

function electOne(
  facts: Facts,
  name: string,
  index: number,
  { election, partitions }: ElectLeaders,
  { positions }: DecisionContext,
): readonly MetadataRecord[] | Refusal {
  const topic = facts.image.topicsByName.get(name);
  const partition = topic?.partitions[index];
  if (topic === undefined || partition === undefined)
    return refusal('unknown-topic', `partition ${name}-${index} does not exist`);
  if (partition.replication === 'quorum' && election === 'unclean')
    return resetQuorum(facts.image, partition, { topic: name, isNamed: partitions !== null, positions });
  const result = (election === 'preferred' ? electPreferred : electUnclean)(facts, topic, partition);
  return 'kind' in result ? [result] : result;
}

function electPreferred(facts: Facts, topic: Topic, partition: Partition): PartitionChanged | Refusal {
  const [preferred] = preferredReplicas(facts.image, partition);
  const change = returnTo(facts, topic, partition, requestedSuccessor(facts, partition));
  if (change !== null) return change;
  if (hasPreferredLeader(facts, partition))
    return refusal('election-not-needed', `node ${partition.leader} is already the leader`);
  return refusal(
    'preferred-leader-not-available',
    `node ${preferred} is not live or not in the ISR, or is demoted or low on disk space`,
  );
}

/** Null for a quorum partition, whose leader is asked instead (`leader-transfers.ts`). */
function returnTo(facts: Facts, topic: Topic, partition: Partition, successor?: NodeId): PartitionChanged | null {
  if (successor === undefined || partition.replication !== 'isr') return null;
  return partitionChange(facts, topic, partition, { rules: { successor } });
}

function electUnclean(facts: Facts, topic: Topic, partition: Partition): PartitionChanged | Refusal {
  if (partition.leader !== null) return refusal('election-not-needed', `node ${partition.leader} leads`);
  const change = partitionChange(facts, topic, partition, { rules: { unclean: true, lossy: 'now' } });
  if (change !== null) return change;
  const checking = checkingNodes(facts.image).find((node) => partition.replicas.includes(node));
  const why =
    checking === undefined
      ? 'no replica is live'
      : `node ${checking} is still checking its logs; retry in a few seconds`;
  return refusal('eligible-leaders-not-available', why);
}

/** Moves leaderships to preferred replicas that are in the ISR. */
export interface BalanceLeaders {
  readonly kind: 'balance-leaders';
  readonly excluded?: readonly NodeId[];
}

export const BALANCE_LEADERS: InternalEntry<BalanceLeaders> = {
  sender: 'controller',
  decide: (image, command, context) => decideBalanceLeaders(image, BALANCE_MOVES_MAX, context, command.excluded ?? []),
};

/** Leaderships return to the preferred replicas that are live and in the ISR. */
export function decideBalanceLeaders(
  image: MetadataImage,
  movesMax: number,
  context: DecisionContext,
  excluded: readonly NodeId[],
): Decision<null> {
  const facts = factsOf(image, context);
  const records: MetadataRecord[] = [];
  for (const topic of image.topicsById.values()) {
    const racks = preferredRacks(image, topic);
    for (const partition of topic.partitions) {
      if (records.length >= movesMax) continue;
      const change = returnTo(facts, topic, partition, preferredSuccessor(facts, partition, excluded, racks));
      if (change !== null) records.push(change);
    }
  }
  return { records, answer: null };
}

/** Moves leaderships from these nodes to ISR members with more disk space. */
export interface LeaveFullDisks {
  readonly kind: 'leave-full-disks';
  readonly nodes: readonly NodeId[];
}

export const LEAVE_FULL_DISKS: InternalEntry<LeaveFullDisks> = {
  sender: 'controller',
  decide: (image, command, context) => decideLeaveFullDisks(image, BALANCE_MOVES_MAX, context, command.nodes),
};

/** A leader without disk space can neither take records nor deliver a queue's messages. It stays if no ISR member has more. */
export function decideLeaveFullDisks(
  image: MetadataImage,
  movesMax: number,
  context: DecisionContext,
  full: readonly NodeId[],
): Decision<null> {
  const facts = { ...factsOf(image, context), lowOnSpace: full };
  const records: MetadataRecord[] = [];
  for (const topic of image.topicsById.values()) {
    for (const partition of topic.partitions) {
      const { replication, leader, isr } = partition;
      if (records.length >= movesMax || replication !== 'isr' || leader === null || !full.includes(leader)) continue;
      const successor = betterSuccessor(preferring(facts, preferredRacks(image, topic)), leader, isr);
      if (successor === undefined) continue;
      const change = partitionChange(facts, topic, partition, { rules: { successor } });
      if (change !== null) records.push(change);
    }
  }
  return { records, answer: null };
}

/** Elects among restarted or lossy replicas where waiting for the others has lasted long enough. */
export interface ElectLossy {
  readonly kind: 'elect-lossy';
  readonly partitions: readonly { readonly topicId: string; readonly partition: number }[];
}

export const ELECT_LOSSY: InternalEntry<ElectLossy> = {
  sender: 'controller',
  decide: decideElectLossy,
};

/** The wait for absent replicas is over: the most complete live one leads. Under `flush=always` that takes a live ELR member. */
export function decideElectLossy(image: MetadataImage, command: ElectLossy, context: DecisionContext): Decision<null> {
  const facts = factsOf(image, context);
  const records: MetadataRecord[] = [];
  for (const { topicId, partition: index } of command.partitions) {
    const topic = image.topicsById.get(topicId);
    const partition = topic?.partitions[index];
    if (topic === undefined || partition === undefined || partition.leader !== null) continue;
    const flush = topicFlush(facts, topic);
    const lossy = flush === 'always' ? 'never' : 'now';
    const change = partitionChange(facts, topic, partition, { rules: { lossy, waited: true } });
    if (change !== null) records.push(change);
  }
  return { records, answer: null };
}

export interface ReportQuorumLeader extends BrokerLife {
  readonly kind: 'report-quorum-leader';
  readonly reports: readonly { readonly topicId: string; readonly partition: number; readonly term: Term }[];
}

export const REPORT_QUORUM_LEADER: BrokerEntry<ReportQuorumLeader, readonly ItemResult[]> = {
  sender: 'broker',
  fields: () => ({
    ...lifeFields(),
    reports: is.list(is.object({ topicId: is.text, partition: is.natural, term: is.natural })),
  }),
  decide: decideReportQuorumLeader,
};

/** A quorum partition's leader tells the cluster who it is. Newer terms win; within a term only a forgotten leader is restored. */
export function decideReportQuorumLeader(
  image: MetadataImage,
  command: ReportQuorumLeader,
): Decision<readonly ItemResult[]> {
  return decideReports(image, command, command.reports, (after, report) => recordLeader(after, command, report));
}

function recordLeader(
  image: MetadataImage,
  life: BrokerLife,
  report: ReportQuorumLeader['reports'][number],
): MetadataRecord | Refusal | null {
  const place = reportedPartition(image, report);
  if ('reason' in place) return place;
  const { partition } = place;
  if (partition.replication !== 'quorum')
    return refusal('invalid-request', 'the controller appoints the leader of this partition');
  if (!partition.replicas.includes(life.node))
    return refusal('invalid-request', `node ${life.node} is not a replica of the partition`);
  const same = partition.leader === life.node && partition.leaderIncarnation === life.incarnation;
  if (report.term === partition.leaderTerm && same) return null;
  if (report.term < partition.leaderTerm || (report.term === partition.leaderTerm && partition.leader !== null))
    return refusal('stale-term', `the partition is in term ${partition.leaderTerm}, not ${report.term}`);
  return {
    kind: 'quorum-leader-reported',
    topicId: report.topicId,
    partition: report.partition,
    leader: life.node,
    leaderIncarnation: life.incarnation,
    leaderTerm: report.term,
  };
}
