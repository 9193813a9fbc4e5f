/** What a rescue knows of one stopped node. It holds no records and no secrets, so it can be copied between machines. */
import type { DirectoryId, Incarnation, NodeId, Voter } from '../../../raft/index.ts';
import { majorityOf, minInsyncReplicas, partitionTier, partitionVoters } from '../../cluster/metadata/index.ts';
import type { ForcedQuorum, MetadataImage, OffsetSpan, Replication } from '../../cluster/metadata/index.ts';
import { resetTerm } from '../../partition/index.ts';
import type { Endpoint } from '../../platform/ports/index.ts';
import type { History } from './history.ts';

export interface RescueReport {
  readonly kind: 'report';
  readonly version: 1;
  /** A checksum of the rest. */
  readonly id: string;
  readonly directories: readonly DirectoryReport[];
}

export interface DirectoryReport {
  readonly node: NodeId;
  readonly directory: string;
  /** Why it must be salvaged. Null: it starts. */
  readonly damage: string | null;
  /** Null if it is damaged. */
  readonly directoryId: DirectoryId | null;
  readonly incarnations: readonly Incarnation[];
  /** Changes with the directory's contents. */
  readonly digest: string;
  readonly freeBytes: number;
  readonly metadata: MetadataReport;
  readonly logs: readonly LogCopy[];
}

export interface LogCopy {
  /** As in the name of its directory. */
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly history: History;
  readonly logStart: number;
  readonly logEnd: number;
  /** The highest term that it has seen. */
  readonly term: number;
  /** It has all that was committed before this term. */
  readonly matchedTerm: number;
  /** Null: its log names none. */
  readonly voters: readonly Voter[] | null;
  readonly holes: readonly OffsetSpan[];
  /** It is known to end where it ended when the node stopped. */
  readonly isComplete: boolean;
  readonly bytes: number;
}

export interface MetadataReport {
  readonly history: History;
  /** The highest term that it has seen. */
  readonly term: number;
  readonly forcedQuorum: ForcedQuorum | null;
  readonly missing: readonly OffsetSpan[];
  /** The nodes whose logs were searched for the missing offsets. */
  readonly mergedWith: readonly NodeId[];
  readonly clusterId: string | null;
  readonly featureLevel: number;
  /** The number of the last rescue, or 0. */
  readonly rescues: number;
  /** The nodes that it counted as lost. */
  readonly lostInRescue?: readonly NodeId[];
  readonly voters: readonly Voter[];
  readonly assignedVoters: readonly NodeId[];
  readonly brokers: readonly BrokerReport[];
  readonly topics: readonly TopicReport[];
  /** Only of damaged metadata. */
  readonly removedTopicIds: readonly string[];
}

export interface BrokerReport extends Voter {
  readonly machine: NodeId;
  readonly incarnation: Incarnation;
  readonly registeredAt: number;
  readonly peer: Endpoint;
}

export interface TopicReport {
  readonly topic: string;
  readonly topicId: string;
  readonly partitions: readonly PartitionReport[];
}

export interface PartitionReport {
  readonly replication: Replication;
  readonly replicas: readonly NodeId[];
  /** The ISR and the ELR, without failed replicas. */
  readonly eligible: readonly NodeId[];
  readonly leaderTerm: number;
  /** How many replicas have each acknowledged record. */
  readonly copiesMin: number;
  readonly voters: readonly Voter[];
  /** No quorum replica below this position can be elected. */
  readonly floor: { readonly end: number; readonly term: number };
  /** Only of a tiered partition. */
  readonly tieredEnd?: number;
}

export function summarize(
  image: MetadataImage,
): Omit<MetadataReport, 'history' | 'term' | 'forcedQuorum' | 'missing' | 'mergedWith' | 'removedTopicIds'> {
  const { clusterId, featureLevel, voters, assignedVoters } = image;
  const brokers = [...image.brokers.values()].map(
    ({ node, directory, machine = node, incarnation, registeredAt, peer }): BrokerReport => ({
      ...{ node, directory, machine, incarnation, registeredAt, peer },
    }),
  );
  const topics = [...image.topicsById.values()].map((topic) => ({
    topic: topic.name,
    topicId: topic.id,
    partitions: topic.partitions.map((partition): PartitionReport => {
      const { replication, replicas, isr, elr, lossy, leaderTerm, reportedVoters } = partition;
      const isQuorum = replication === 'quorum';
      const tier = partitionTier(image, topic.id, partition.index);
      return {
        ...{ replication, replicas, leaderTerm },
        ...(tier !== null && { tieredEnd: tier.tieredEnd }),
        eligible: [...isr, ...elr].filter((node) => !lossy.some((each) => each.node === node && each.failed)),
        copiesMin: isQuorum ? majorityOf(replicas) : minInsyncReplicas(image, topic, partition),
        voters: partitionVoters(partition),
        floor: reportedVoters?.position ?? { end: 0, term: resetTerm(partition) ?? 0 },
      };
    }),
  }));
  const rescues = { rescues: image.rescue?.number ?? 0, ...(image.rescue && { lostInRescue: image.rescue.lost }) };
  return { clusterId, featureLevel, ...rescues, voters, assignedVoters, brokers, topics };
}
