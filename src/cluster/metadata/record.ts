/**
 * The records of the metadata log: every fact that the cluster agrees on, each a change of the image.
 *
 * ```
 *  decide (controller) ─▶ records ─▶ one batch of the metadata group ─▶ committed ─▶ applyRecords ─▶ image
 * ```
 *
 * One command's records are one batch and become true together. A record is self-contained and carries the result of
 * a decision, never its inputs: applying needs no clock, no randomness and no defaults, or replicas would differ.
 * On disk: one protobuf `MetadataRecord` (proto/metadata.proto) as the value of one Kafka record; see record-codec.ts.
 *
 * To add a kind, follow `rescue-set`:
 * 1. Add it to `MetadataRecord` here and in proto/metadata.proto, and run `npm run proto`.
 * 2. Write and read it in record-codec.ts, and give it the unreleased feature level in record-level.ts.
 * 3. Apply it in apply.ts. New state also goes into image.ts, and into the snapshot: snapshot.ts and its message in the proto file.
 * 4. Add one to test/cluster/metadata/records.ts.
 */
import type { DirectoryId, Incarnation, NodeId, Term } from '../../../raft/index.ts';
import type { ClusterEvent } from './cluster-events.ts';
import type { Demotion } from './demotion.ts';
import type { Endpoint } from '../../platform/ports/index.ts';
import type { LossyReplica, Replication, ReportedVoters, Reassignment } from './image.ts';
import type { AutopilotRecord } from './autopilot-types.ts';
import type { BackupsSet } from './backups.ts';
import type { ListenerEndpoint } from './broker-listeners.ts';
import type { NodeSettings } from './node-settings-types.ts';
import type { MirrorRecord } from './mirrors.ts';
import type { RescueSet } from './rescue.ts';
import type { RoutingChange } from './routing/types.ts';
import type { SchemaRecord } from './schemas/state.ts';
import type { SecurityRecord } from './security-image.ts';
import type { GapsSet } from './gaps.ts';
import type { OverridesSet } from './overrides.ts';
import type { SubscriptionSet } from './subscriptions.ts';
import type { TierRecord } from './tiers.ts';
import type { ImportOwner } from './topic-import.ts';

/** Who leads from now on; the four always change together. */
export interface Leadership {
  /** Null: nobody can lead. */
  readonly leader: NodeId | null;
  readonly leaderIncarnation: Incarnation | null;
  readonly leaderTerm: Term;
  /** The election accepted possible loss; counted in the image. */
  readonly unclean: boolean;
  /** Sets `Partition.uncomparedTerm`; absent: unchanged. */
  readonly uncomparedTerm?: Term;
}

/** Why and when a partition changed. Never part of the image; absent in records written by older versions. */
export interface ChangeCause {
  /** Listed in `src/operations/reasons.ts`; newer versions may add more. */
  readonly reason: string;
  /** The nodes that the reason is about. */
  readonly nodes: readonly NodeId[];
  /** Milliseconds since 1970 on the controller's clock. */
  readonly time: number;
}

/** What a config belongs to. Topics by id, so that a topic of the same name created later inherits nothing. */
export type ConfigScope =
  | { readonly kind: 'cluster' }
  | { readonly kind: 'broker'; readonly node: NodeId }
  | { readonly kind: 'topic'; readonly topicId: string }
  /** A consumer group, whether it exists or not (as in Kafka). */
  | { readonly kind: 'group'; readonly groupId: string };

export type MetadataRecord =
  /** The first record of a cluster's life. */
  | { readonly kind: 'cluster-created'; readonly clusterId: string }
  /** Raises the cluster feature level. */
  | { readonly kind: 'feature-level-set'; readonly level: number; readonly upgradedAt?: number }
  /** A broker's new life; it begins fenced and not leaving. Replaces an older registration of that node. */
  | {
      readonly kind: 'broker-registered';
      readonly node: NodeId;
      readonly incarnation: Incarnation;
      readonly directory: DirectoryId;
      readonly kafka: Endpoint;
      readonly listeners?: readonly ListenerEndpoint[];
      readonly peer: Endpoint;
      readonly admin: Endpoint;
      readonly rack: string | null;
      readonly machine?: NodeId;
      readonly settings?: NodeSettings;
    }
  | {
      readonly kind: 'broker-settings-set';
      readonly node: NodeId;
      readonly incarnation: Incarnation;
      readonly settings: NodeSettings;
    }
  | { readonly kind: 'broker-fenced'; readonly node: NodeId; readonly incarnation: Incarnation }
  /** Repeated without `hasUncheckedLogs` when the checks are done. */
  | {
      readonly kind: 'broker-unfenced';
      readonly node: NodeId;
      readonly incarnation: Incarnation;
      readonly hasUncheckedLogs?: true;
    }
  | { readonly kind: 'broker-leaving'; readonly node: NodeId; readonly incarnation: Incarnation }
  /** Without `demotion`, it ends one. */
  | {
      readonly kind: 'broker-demoted';
      readonly node: NodeId;
      readonly incarnation: Incarnation;
      readonly demotion?: Demotion;
    }
  | { readonly kind: 'broker-unregistered'; readonly node: NodeId; readonly incarnation: Incarnation }
  /** A topic without partitions; these follow in the same batch. */
  | {
      readonly kind: 'topic-created';
      readonly topicId: string;
      readonly name: string;
      readonly internal: boolean;
      readonly importing?: ImportOwner;
    }
  /** An importing topic becomes writable. With `startsQuorum`, the ISR of each partition becomes its first voters. */
  | { readonly kind: 'import-finished'; readonly topicId: string; readonly startsQuorum?: true }
  /** With its partitions, configs and subscriptions. */
  | { readonly kind: 'topic-removed'; readonly topicId: string; readonly nextIdBase?: number }
  /** `partition` is the topic's partition count before this record. The partition's version is 0. */
  | {
      readonly kind: 'partition-created';
      readonly topicId: string;
      readonly partition: number;
      readonly replicas: readonly NodeId[];
      readonly isr: readonly NodeId[];
      readonly leadership: Leadership;
      readonly replication: Replication;
    }
  /** Null fields stay as they are. `version` is the partition's version from now on: one more than before. */
  | {
      readonly kind: 'partition-changed';
      readonly topicId: string;
      readonly partition: number;
      readonly version: number;
      readonly replicas: readonly NodeId[] | null;
      readonly isr: readonly NodeId[] | null;
      readonly elr: readonly NodeId[] | null;
      readonly lossy: readonly LossyReplica[] | null;
      readonly leadership: Leadership | null;
      /** Absent: unchanged. Null: it has ended. */
      readonly reassignment?: Reassignment | null;
      readonly cause?: ChangeCause;
    }
  /** quorum partitions: what the leader reported (null: its broker was fenced since). Raises the version, never the term. */
  | {
      readonly kind: 'quorum-leader-reported';
      readonly topicId: string;
      readonly partition: number;
      readonly leader: NodeId | null;
      readonly leaderIncarnation: Incarnation | null;
      readonly leaderTerm: Term;
      readonly cause?: ChangeCause;
    }
  /** Raises the partition's version. */
  | {
      readonly kind: 'quorum-voters-reported';
      readonly topicId: string;
      readonly partition: number;
      readonly reported: ReportedVoters;
    }
  /** The nodes that should vote in the metadata group. */
  | { readonly kind: 'voters-assigned'; readonly nodes: readonly NodeId[] }
  | { readonly kind: 'config-set'; readonly scope: ConfigScope; readonly key: string; readonly value: string }
  | { readonly kind: 'config-removed'; readonly scope: ConfigScope; readonly key: string }
  /** A block of producer ids, up to but not including `next`, belongs to this life of a broker. */
  | {
      readonly kind: 'producer-ids-allocated';
      readonly node: NodeId;
      readonly incarnation: Incarnation;
      readonly next: number;
    }
  | SecurityRecord
  | SubscriptionSet
  | GapsSet
  /** From a restore: where the job ids of the backup's deleted tubes ended. */
  | { readonly kind: 'id-base-raised'; readonly queueNumber: number; readonly base: number }
  | OverridesSet
  | SchemaRecord
  | MirrorRecord
  | BackupsSet
  | RescueSet
  | TierRecord
  | AutopilotRecord
  | { readonly kind: 'cluster-event'; readonly event: ClusterEvent }
  | { readonly kind: 'routing-changed'; readonly change: RoutingChange }
  /** Takes an offset, changes nothing else. */
  | { readonly kind: 'no-op' };

export type PartitionChanged = Extract<MetadataRecord, { readonly kind: 'partition-changed' }>;
