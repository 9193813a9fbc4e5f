/**
 * The metadata image: what the committed metadata log says, as one immutable value. The same on every node that
 * applied the same records; only `applyRecords` (apply.ts) makes a new one from an old one.
 *
 * Invariants of isr partitions: isr ∩ elr = ∅; |isr| ≥ `commitIsrSize` ⇒ elr = ∅; a fenced broker is
 * in no isr; `leader` ∈ isr; every change of a partition raises its `version`, every change of its leader (or of the
 * leader's incarnation, or to none) its `leaderTerm`. For quorum partitions, leader, term and `isr` are what the leader reported.
 */
import { offset, term } from '../../../raft/index.ts';
import type { DirectoryId, Incarnation, NodeId, Offset, Term, Voter } from '../../../raft/index.ts';
import type { Endpoint } from '../../platform/ports/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import type { AutopilotState, TopicPlacement } from './autopilot-types.ts';
import { NO_BACKUPS } from './backups.ts';
import type { Backups } from './backups.ts';
import type { ListenerEndpoint } from './broker-listeners.ts';
import type { Mirrors } from './mirrors.ts';
import type { NodeSettings } from './node-settings-types.ts';
import { PersistentMap } from './persistent-map.ts';
import type { ForcedQuorum, Rescue } from './rescue.ts';
import type { ReportedVoters } from './voter-codec.ts';
import { emptyRouting } from './routing/table.ts';
import type { RoutingTable } from './routing/table.ts';
import type { ClusterEvent } from './cluster-events.ts';
import type { Demotion } from './demotion.ts';
import type { Gap } from './gaps.ts';
import { emptySchemas } from './schemas/state.ts';
import type { SchemaState } from './schemas/state.ts';
import { emptySecurity } from './security-image.ts';
import type { SecurityImage } from './security-image.ts';
import { NO_TIERS } from './tiers.ts';
import type { Tiers, TopicTier } from './tiers.ts';
import type { ImportOwner } from './topic-import.ts';

export type { ReportedVoters };

/** A registered broker. */
export interface Broker {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  readonly directory: DirectoryId;
  readonly kafka: Endpoint;
  readonly listeners?: readonly ListenerEndpoint[];
  readonly peer: Endpoint;
  readonly admin: Endpoint;
  readonly rack: string | null;
  /** The first worker of its machine. Absent: the node itself. */
  readonly machine?: NodeId;
  readonly settings?: NodeSettings;
  /** Registered but not to be used: leads nothing, is in no ISR, is not shown to clients. */
  readonly fenced: boolean;
  /** In controlled shutdown: gets no new leaderships. */
  readonly leaving: boolean;
  /** Alive but impaired: it leads and is in an ISR only where no other replica can stand in. */
  readonly demotion?: Demotion;
  /** It has yet to check the files of idle logs, or to report damage in them. See `unchecked-leader.ts`. */
  readonly hasUncheckedLogs?: true;
  /** Offset of its registration record: the node acts in no isr group before it has applied metadata up to here. */
  readonly registeredAt: Offset;
}

/** Who decides about the partition's leader. `quorum`: its replicas, by votes; the controller only records what the leader reports. */
export type Replication = 'isr' | 'quorum';

/** What ranks an isr log (`raft/matched-term.ts`). Present once the replica has led or followed. */
export interface MatchedTerm {
  /** The last term in which it matched its leader. At least the newest term of its log. */
  readonly matchedTerm?: Term;
  /** The log has since lost records from before that term. */
  readonly isShortened?: true;
}

/** What is left of the log of a replica that was in ISR or ELR and may have lost records since (docs/internals/controller.md). */
export interface LossyReplica extends MatchedTerm {
  readonly node: NodeId;
  /** The newest term of its log, which may be one that it opened as a leader and never wrote in. 0 when empty. */
  readonly lastTerm: Term;
  readonly end: Offset;
  /** It is blocked, failed or rebuilding: it never leads, whatever an operator allows. Only a blocked one can be in the ELR. */
  readonly failed: boolean;
  /** It was in the ISR or the ELR until it restarted or failed, and nothing has committed since. */
  readonly wasEligible?: true;
  /** The node runs on another data directory than this one, which was in the ISR or the ELR. Nothing has committed since. Level 9. */
  readonly eligibleDirectory?: Pick<Broker, 'directory' | 'incarnation'>;
}

/** While it lasts, `Partition.replicas` holds the old and the new replicas. */
export interface Reassignment {
  readonly original: readonly NodeId[];
  /** Equals `original` after a cancellation. */
  readonly target: readonly NodeId[];
  /** Why Autopilot started it. Absent: an operator did. */
  readonly goal?: string;
}

export interface Partition {
  readonly topicId: string;
  readonly index: number;
  /** In order of preference. */
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  readonly elr: readonly NodeId[];
  /**
   * Log positions of the replicas that have restarted or failed since they were last in the ISR. Any of them may lack committed
   * records, even a member of the ELR.
   */
  readonly lossy: readonly LossyReplica[];
  readonly leader: NodeId | null;
  /** The leader's incarnation when it was appointed. */
  readonly leaderIncarnation: Incarnation | null;
  readonly leaderTerm: Term;
  readonly version: number;
  /** The last election accepted possible loss. */
  readonly unclean: boolean;
  /** The term of the last one that did; null: none has. */
  readonly uncleanTerm: Term | null;
  /** The last terms in which the log may have become shorter, oldest first. */
  readonly lossTerms?: readonly Term[];
  /** The last term whose leader had restarted and was elected without comparing logs. */
  readonly uncomparedTerm?: Term;
  readonly replication: Replication;
  /** quorum: its first voters, the replicas with the directories that they had when it was created. isr: empty. */
  readonly voters: readonly Voter[];
  /** quorum: absent until the voters first change. */
  readonly reportedVoters?: ReportedVoters;
  /** quorum: the last term of its restore, during which it was an ISR partition. */
  readonly importedTerm?: Term;
  readonly reassignment?: Reassignment;
  /** Metadata offset of the last record that removed a replica. */
  readonly removedAt?: Offset;
}

/** With `on-attach`, a share group chooses the offset when its first member attaches. */
export type SubscriptionStart = 'earliest' | 'latest' | 'on-attach';

export interface TopicSubscription {
  /** The version that created it. Tells it from an earlier subscription of the same group. */
  readonly generation: number;
  /** `start` applies to this many partitions. Later ones are covered from their first offset. */
  readonly partitions: number;
  readonly start: SubscriptionStart;
  /** Overrides the configs of the group and of the topic. */
  readonly configs: ReadonlyMap<string, string>;
}

export interface TopicSubscriptions {
  /** The number of `subscription-set` records of this topic so far. */
  readonly version: number;
  readonly byGroup: ReadonlyMap<string, TopicSubscription>;
}

/** The declared value under each override. Null if there is none, or if the routing table has the declaration. */
export type Overridden = ReadonlyMap<string, string | null>;

export interface Topic {
  readonly id: string;
  readonly name: string;
  readonly partitions: readonly Partition[];
  /** Only what was set for this topic; defaults come from `topic-config.ts`. */
  readonly configs: ReadonlyMap<string, string>;
  readonly internal: boolean;
  /** Absent if empty. */
  readonly overridden?: Overridden;
  /** Absent if empty. */
  readonly gaps?: readonly Gap[];
  /** Absent until the first subscription is registered. */
  readonly subscriptions?: TopicSubscriptions;
  /** Present while the topic is read-only for everyone but this mirror or restore. */
  readonly importing?: ImportOwner;
  /** Absent until it is first set. */
  readonly placement?: TopicPlacement;
  /** Present while it has `remote.storage.enable=true`. Its partitions' state is in `MetadataImage.tiers`. */
  readonly tier?: TopicTier;
  /** Its cleanup policy has stopped including `compact`, since feature level 9. */
  readonly wasCompacted?: true;
}

/** A data directory that a recovery has gone on without, and that has not registered since. */
export interface LostDirectory extends Voter {
  /** Another directory has registered with its node id. */
  readonly isReplaced: boolean;
}

export interface MetadataImage {
  /** One past the last applied record, and its term. */
  readonly end: Offset;
  readonly term: Term;
  /** Null before the first committed record. */
  readonly clusterId: string | null;
  /** Gates new formats; see `FeatureLevel`. Never decreases. */
  readonly featureLevel: number;
  /** The committed voters of the metadata group. */
  readonly voters: readonly Voter[];
  /** The nodes that should vote. The controller changes `voters` until they match. */
  readonly assignedVoters: readonly NodeId[];
  readonly brokers: ReadonlyMap<NodeId, Broker>;
  /** Absent if empty. */
  readonly lostDirectories?: readonly LostDirectory[] | undefined;
  /** Both are persistent maps: `topicChanges` compares two images without scanning them. */
  readonly topicsByName: ReadonlyMap<string, Topic>;
  readonly topicsById: ReadonlyMap<string, Topic>;
  /** Cluster-wide dynamic configs (resource "default broker") and per-broker ones, as set. */
  readonly clusterConfigs: ReadonlyMap<string, string>;
  readonly brokerConfigs: ReadonlyMap<NodeId, ReadonlyMap<string, string>>;
  /** Configs of groups by group id, as set; a group whose last one was removed is not here. */
  readonly groupConfigs: ReadonlyMap<string, ReadonlyMap<string, string>>;
  /** First producer id that no block was given out of. */
  readonly nextProducerId: number;
  /** Elections that accepted possible loss, over the cluster's life. */
  readonly uncleanElections: number;
  /** Elections of a controller or partition leader without a full comparison of logs, since feature level 4. */
  readonly uncomparedElections: number;
  /** The term has jumped and no record has followed yet (`id-margins.ts`). No snapshot is taken of such an image. */
  readonly mustSkipIds?: true;
  readonly security: SecurityImage;
  readonly routing: RoutingTable;
  readonly schemas: SchemaState;
  /** Holds the credentials of their sources. */
  readonly mirrors: Mirrors;
  readonly backups: Backups;
  readonly tiers: Tiers;
  /** Oldest first. */
  readonly events: readonly ClusterEvent[];
  /** By queue number, where the job ids of a new queue start. See `queue-number.ts`. */
  readonly idBases: ReadonlyMap<string, number>;
  /** Wall time of the upgrade to feature level 5; 0 if there was none. */
  readonly upgradedAt: number;
  /** Absent until it is first set. */
  readonly autopilot?: AutopilotState;
  /** The last rescue, and the last forced quorum. */
  readonly rescue?: Rescue;
  readonly forcedQuorum?: ForcedQuorum;
}

/** The image before the first record. */
export function emptyImage(): MetadataImage {
  return {
    end: offset(0),
    term: term(0),
    clusterId: null,
    featureLevel: FeatureLevel.Base,
    voters: [],
    assignedVoters: [],
    brokers: new Map(),
    topicsByName: PersistentMap.from(),
    topicsById: PersistentMap.from(),
    clusterConfigs: new Map(),
    brokerConfigs: new Map(),
    groupConfigs: new Map(),
    nextProducerId: 0,
    uncleanElections: 0,
    uncomparedElections: 0,
    security: emptySecurity(),
    routing: emptyRouting(),
    schemas: emptySchemas(),
    mirrors: new Map(),
    backups: NO_BACKUPS,
    tiers: NO_TIERS,
    events: [],
    idBases: PersistentMap.from(),
    upgradedAt: 0,
  };
}
