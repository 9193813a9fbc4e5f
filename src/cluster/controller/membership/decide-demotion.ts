/**
 * Takes work away from a demoted node, as far as that costs no partition its leader or its `min.insync.replicas`.
 *
 * ```
 *  demoted ─▶ its leaderships move ─▶ it leaves the ISRs ─▶ fenced, for as long as no partition needs it
 * ```
 * A successor comes from the ISR or the ELR, as in a failover, so it has every committed record.
 */
import type { NodeId } from '../../../../raft/index.ts';
import { isLive, isSound, minInsyncReplicas, preferredRacks } from '../../metadata/index.ts';
import type { Demotion, MetadataImage, MetadataRecord, Partition, Topic } from '../../metadata/index.ts';
import { betterSuccessor, preferring } from '../../serving/index.ts';
import type { IsrProposal } from '../commands/broker-reports.ts';
import type { Decision, DecisionContext } from '../commands/decision.ts';
import type { InternalEntry } from '../commands/entry.ts';
import { peersOf } from './impairments.ts';
import type { DemotionChange, Link } from './impairments.ts';
import { hasRestarted } from '../elections/log-comparison.ts';
import { BALANCE_MOVES_MAX, factsOf, partitionChange } from '../elections/partition-change.ts';
import type { Facts, PartitionTarget } from '../elections/partition-change.ts';

export interface DemoteBroker extends DemotionChange {
  readonly kind: 'demote-broker';
}

export const DEMOTE_BROKER: InternalEntry<DemoteBroker> = {
  sender: 'controller',
  decide: decideDemoteBroker,
};

/** The record and its event are a batch by themselves, which is small enough for a link that drops large packets. */
export function decideDemoteBroker(image: MetadataImage, { node, demotion }: DemotionChange): Decision<null> {
  const broker = image.brokers.get(node);
  if (broker === undefined) return { records: [], answer: null };
  const { incarnation } = broker;
  return { records: [{ kind: 'broker-demoted', node, incarnation, ...(demotion && { demotion }) }], answer: null };
}

/** Moves the leaderships of a demoted node, and takes it out of ISRs. `links` carry no data. */
export interface RelieveBroker {
  readonly kind: 'relieve-broker';
  readonly node: NodeId;
  readonly reason: Demotion['reason'];
  readonly links: readonly Link[];
}

export const RELIEVE_BROKER: InternalEntry<RelieveBroker> = {
  sender: 'controller',
  decide: (image, command, context) => decideRelieveBroker(image, command, BALANCE_MOVES_MAX, context),
};

export function decideRelieveBroker(
  image: MetadataImage,
  command: RelieveBroker,
  movesMax: number,
  context: DecisionContext,
): Decision<null> {
  const facts = factsOf(image, context);
  const records: MetadataRecord[] = [];
  for (const topic of image.topicsById.values()) {
    for (const partition of topic.partitions) {
      if (records.length >= movesMax || partition.replication !== 'isr' || !partition.isr.includes(command.node))
        continue;
      const target = relief(facts, topic, partition, command);
      const change = target && partitionChange(facts, topic, partition, target);
      if (change !== null) records.push(change);
    }
  }
  return { records, answer: null };
}

function relief(
  facts: Facts,
  topic: Topic,
  partition: Partition,
  { node, links }: RelieveBroker,
): PartitionTarget | null {
  const { image } = facts;
  const others = partition.isr.filter((member) => member !== node);
  const maySpare = others.length >= minInsyncReplicas(image, topic, partition);
  if (partition.leader !== node) return maySpare ? { isr: others } : null;
  const reachesAnother = (from: NodeId): boolean =>
    partition.replicas.some((to) => to !== from && isLive(image.brokers.get(to)) && !peersOf(links, from).includes(to));
  const complete = others.length > 0 ? others : partition.elr.filter((member) => !hasRestarted(partition, member));
  const ranking = preferring(facts, preferredRacks(image, topic));
  const successor = betterSuccessor({ ...ranking, isReachable: reachesAnother }, node, complete);
  if (successor === undefined) return null;
  // An ELR member is promoted as if the leader had failed.
  if (others.length === 0) return { isr: [successor], rules: { successor } };
  return { isr: maySpare ? others : partition.isr, rules: { successor } };
}

/** Whether some partition would lack a leader, or the replicas to commit, while this node is fenced. */
export function isNeeded(image: MetadataImage, node: NodeId): boolean {
  const needs = (topic: Topic, partition: Partition): boolean => {
    const { replicas, replication, isr, leader } = partition;
    if (leader === node || !replicas.includes(node)) return leader === node;
    if (replication === 'isr') return isr.includes(node) || isr.length < minInsyncReplicas(image, topic, partition);
    const sound = partition.isr.filter((other) => isSound(image.brokers.get(other)));
    return 2 * sound.length <= replicas.length;
  };
  return [...image.topicsById.values()].some((topic) => topic.partitions.some((partition) => needs(topic, partition)));
}

/** The leader asks to go on alone, although two of its followers could go on without it. */
export function dropsSoundFollowers(image: MetadataImage, partition: Partition, proposal: IsrProposal): boolean {
  const { leader, isr, replicas } = partition;
  if (isr.length < 2 || proposal.expelled.length > 0) return false;
  if (proposal.isr.some(({ node }) => node !== leader)) return false;
  return replicas.filter((node) => node !== leader && isSound(image.brokers.get(node))).length >= 2;
}
