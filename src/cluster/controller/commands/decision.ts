/**
 * What a decision is: records to append, and the answer to give once they are committed.
 *
 * Deciding is pure: the same image, command and context give the same decision. It never changes the image. No
 * records and an answer is a complete decision: a refusal, or nothing to do.
 */
import type { Incarnation, LogPosition, NodeId, Random } from '../../../../raft/index.ts';
import type { FlushPolicy } from '../../../../storage/index.ts';
import type { AutopilotMode, Broker, MetadataImage, MetadataRecord } from '../../metadata/index.ts';
import type { Software } from '../../../platform/feature-level/index.ts';
import type { MoveGate } from '../reassignment/move-verifications.ts';
import type { TopicTotals } from '../topics/topic-totals.ts';

export interface Decision<Answer> {
  readonly records: readonly MetadataRecord[];
  readonly answer: Answer;
}

/** Defaults that only the controller's configuration knows. */
export interface ControllerDefaults {
  /** Partitions of a topic that names none. */
  readonly partitions: number;
  /** Replicas of a topic that names none; null: 3, or as many as there are nodes. */
  readonly replicationFactor: number | null;
  /** Nodes that elect the controller, by the configuration: whether they have registered or not. */
  readonly voters: number;
  /** Most partitions that one command may create. */
  readonly partitionsPerCommandMax: number;
  /** The nodes' `flush` setting: that of topics that set none. */
  readonly flush: FlushPolicy;
  /** The id of a cluster that this controller founds. Default: a random one. */
  readonly clusterId?: string | null;
  /** The mode of a cluster that this controller founds. Default: off. */
  readonly autopilot?: AutopilotMode;
  /** The nodes' retention, for topics that set none. Default: the built-in one. */
  readonly retention?: (image: MetadataImage, unit: 'ms' | 'bytes') => number;
}

export interface MemberVersion {
  readonly node: NodeId;
  /** Null while the node is not connected. */
  readonly software: Software | null;
  /** What its handshake names as unset, although a cluster needs it. */
  readonly missingSettings?: readonly string[] | undefined;
}

/** The feature levels that nodes advertise in their handshakes. */
export interface NodeVersions {
  /** The level of a new cluster: the newest that all its voters support, unless the configuration asks for a lower one. */
  foundingLevel(): number;
  /** Every voter and registered broker. */
  members(image: MetadataImage): readonly MemberVersion[];
}

export interface DecisionContext {
  readonly versions: NodeVersions;
  readonly random: Random;
  /** A cache; it does not affect the decision. */
  readonly totals: TopicTotals;
  readonly defaults: ControllerDefaults;
  readonly moves: MoveGate;
  /** True while frames of this very life of the node still come in (within the session timeout). */
  readonly sessionAlive: (node: NodeId, incarnation: Incarnation) => boolean;
  /** True when every other serving broker has applied the metadata that took the leaderships away from `node`. */
  readonly othersCaughtUp: (node: NodeId) => boolean;
  /** How much metadata the registered incarnation of `node` has applied. 0 if unknown. */
  readonly appliedEnd: (node: NodeId) => number;
  /** True while this broker answers, but applies no metadata. */
  readonly isStuck: (broker: Broker) => boolean;
  /** True for a while after this leader first asked for an ISR without followers. */
  readonly awaitsDiagnosis?: (node: NodeId) => boolean;
  /** As `topic/index`, the quorum partitions whose leaders were asked to hand over for this command. */
  readonly transferred?: ReadonlySet<string> | undefined;
  /** What the replicas of lost quorum partitions reported for this command. */
  readonly positions?: ReadonlyMap<string, LogPosition> | undefined;
  /** The nodes that have reported a lack of disk space. */
  readonly lowOnSpace: (level: 'lowOnSpace' | 'diskFull' | 'diskAtFloor') => readonly NodeId[];
}
