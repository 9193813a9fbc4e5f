/**
 * Everything that can be asked of the controller, and what it answers.
 *
 * ```
 *  broker ──BrokerCommand──▶ ┐
 *  client ──any node──AdminCommand──▶ controller: decide → log → apply ──▶ AnswerOf<command>
 *  timers ──InternalCommand─▶ ┘
 * ```
 *
 * Broker commands carry the sender's node and incarnation; an old life's commands are refused. Commands hold plain
 * JSON values only (no Map, no Uint8Array), and the answer's items stand in the order of the command's items.
 */
import type { DirectoryId, Incarnation, Member, NodeId, Offset, Term } from '../../../../raft/index.ts';
import type { Endpoint } from '../../../platform/ports/index.ts';
import type { LevelRange } from '../../../platform/feature-level/index.ts';
import type { Gap, Acl, ImportOwner, ReportedVoters } from '../../metadata/index.ts';
import type { Demotion, MatchedTerm, Rescue } from '../../metadata/index.ts';
import type { DemotionChange, Link } from '../membership/impairments.ts';
import type { ItemResult } from './refusal.ts';
import type { ListenerEndpoint, ReportedSettings } from '../../metadata/index.ts';
import type { FinishImport, TopicImport } from '../topics/decide-import.ts';
import type { ChangeAutopilot } from '../autopilot/decide-autopilot.ts';
import type { VoterChange } from '../autopilot/voter-choice.ts';
import type { ChangeBackup } from '../backup/backup-command.ts';
import type { RestoreAnswer, RestoreMetadata } from '../backup/restore-command.ts';
import type { ChangeSchemas, SchemaAnswer } from '../topics/decide-schemas.ts';
import type { ChangeSubscription, SubscriptionAnswer } from '../topics/decide-subscription.ts';
import type { ChangeMirror } from '../topics/mirror-command.ts';
import type { ChangeRouting, RoutingAnswer } from '../routing/routing-command.ts';
import type { ChangeAccounts, SecurityCommand } from '../security/security-command.ts';

/** One life of a broker. */
export interface BrokerLife {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
}

/** What a broker found on its disk of one isr replica. */
export interface FoundReplica extends LogReport {
  readonly topicId: string;
  readonly partition: number;
}

export interface LogReport extends MatchedTerm {
  /** The newest term of the log, with or without a batch. 0 when empty. */
  readonly lastTerm: Term;
  readonly end: Offset;
  /** Acknowledged records may have been lost since it was last open (docs/internals/controller.md). */
  readonly lossy: boolean;
  /** It cannot be used. Unless it is lossy too, it is only blocked. */
  readonly failed: boolean;
  /** A rebuild has shortened it, and it does not know that it has caught up. Below feature level 5, `lossy` means only that. */
  readonly rebuilding?: true;
}

export interface RegisterBroker extends BrokerLife {
  readonly kind: 'register-broker';
  readonly directory: DirectoryId;
  readonly kafka: Endpoint;
  readonly listeners?: readonly ListenerEndpoint[];
  readonly peer: Endpoint;
  readonly admin: Endpoint;
  readonly rack: string | null;
  /** The first worker of its machine. Absent: the node itself. Needs feature level 3. */
  readonly machine?: NodeId;
  /** Absent from nodes of 0.6.0 and earlier. */
  readonly settings?: ReportedSettings;
  /** Must include the cluster's feature level. */
  readonly levels: LevelRange;
  /**
   * Incarnations that the directory holds (registered and attempted before this one). The controller's last one must
   * be among them, else everything in the directory is lossy.
   */
  readonly knownIncarnations: readonly Incarnation[];
  /** Every isr replica on disk, lossy or not: what is needed if the whole directory turns out to be foreign. */
  readonly found: readonly FoundReplica[];
}

/** A heartbeat of the broker's life; at least one per a quarter of the session timeout. */
export interface BrokerHeartbeat extends BrokerLife {
  readonly kind: 'broker-heartbeat';
  /** One past the last metadata record that this broker has applied. */
  readonly appliedEnd: Offset;
  /** It wants to serve (unfenced as soon as it has applied its own registration). */
  readonly wantsUnfence: boolean;
  /** It wants to stop: leaderships are moved away first. */
  readonly wantsShutdown: boolean;
  /** It refuses writes for lack of disk space: leaderships are moved to nodes that have some. */
  readonly lowOnSpace?: boolean;
  /** It cannot even record deliveries, so a node that is only low on space is a better leader. */
  readonly diskFull?: boolean;
  /** It refuses the decisions of queues too. */
  readonly diskAtFloor?: boolean;
  /** See `Broker.hasUncheckedLogs`. */
  readonly hasUncheckedLogs?: boolean;
  /** Sent from feature level 7, while its registration lacks them. */
  readonly settings?: ReportedSettings;
}

export interface IsrProposal {
  readonly topicId: string;
  readonly partition: number;
  readonly leaderTerm: Term;
  /** The partition version that the proposal changes; any other is refused. */
  readonly version: number;
  /** The new ISR with the incarnations that the leader saw. */
  readonly isr: readonly Member[];
  /** Members left out because their log was seen to end below the high watermark: these do not get into the ELR. */
  readonly expelled: readonly NodeId[];
}

export interface AlterPartition extends BrokerLife {
  readonly kind: 'alter-partition';
  readonly proposals: readonly IsrProposal[];
}

export interface ReportQuorumLeader extends BrokerLife {
  readonly kind: 'report-quorum-leader';
  readonly reports: readonly { readonly topicId: string; readonly partition: number; readonly term: Term }[];
}

/**
 * Replicas of the sender that went offline while it runs, or came back. One that is offline leaves the ISR and the partition gets a
 * new term, so that nothing that its log has acknowledged counts for anybody any more.
 */
export interface ReportFailedReplicas extends BrokerLife {
  readonly kind: 'report-failed-replicas';
  readonly replicas: readonly {
    readonly topicId: string;
    readonly partition: number;
    /** The partition version that the sender has applied; a report that was overtaken (a late copy, too) is refused. */
    readonly version: number;
    /** Absent: failed and lossy. */
    readonly log?: LogReport;
  }[];
}

/**
 * An operator goes on with what is left of the sender's replica, whose log had failed: it may have lost records, and leads
 * all the same, unless another replica that may lead holds more.
 */
export interface AcceptLoss extends BrokerLife {
  readonly kind: 'accept-loss';
  readonly topicId: string;
  readonly partition: number;
  /** The partition version that the sender has applied. */
  readonly version: number;
  /** What is left. */
  readonly lastTerm: Term;
  readonly end: Offset;
}

/** From the partition's leader. Feature level 5. */
export interface ChangeGaps {
  readonly kind: 'change-gaps';
  readonly topicId: string;
  readonly partition: number;
  readonly leaderTerm: number;
  /** Gaps below it are forgotten. */
  readonly logStart: number;
  /** Ascending. */
  readonly added: readonly Gap[];
}

export interface AllocateProducerIds extends BrokerLife {
  readonly kind: 'allocate-producer-ids';
}

/** The sender leads these quorum partitions, and their voters have changed. */
export interface ReportQuorumVoters extends BrokerLife {
  readonly kind: 'report-quorum-voters';
  readonly reports: readonly {
    readonly topicId: string;
    readonly partition: number;
    /** The partition version that the sender has applied. Any other is refused. */
    readonly version: number;
    readonly reported: ReportedVoters;
  }[];
}

export type BrokerCommand =
  | ReportQuorumVoters
  | RegisterBroker
  | BrokerHeartbeat
  | AlterPartition
  | ReportQuorumLeader
  | ReportFailedReplicas
  | AcceptLoss
  | ChangeGaps
  | AllocateProducerIds;

export interface NewTopic {
  readonly name: string;
  /** Null: the default (-1 on the wire), or given by `assignments`. */
  readonly partitions: number | null;
  readonly replicationFactor: number | null;
  /** Replicas of partition 0, 1, …, in order of preference; null: placed by the controller. */
  readonly assignments: readonly (readonly NodeId[])[] | null;
  readonly configs: readonly { readonly key: string; readonly value: string }[];
  readonly internal: boolean;
  readonly importing?: TopicImport;
  /** Starts the topic's id, so that a sender that has to repeat its request can recognize the topic. Older controllers ignore it. */
  readonly idPrefix?: string;
}

export interface CreateTopics {
  readonly kind: 'create-topics';
  readonly topics: readonly NewTopic[];
  readonly validateOnly: boolean;
}

export type TopicRef = { readonly kind: 'name'; readonly name: string } | { readonly kind: 'id'; readonly id: string };

export interface DeleteTopics {
  readonly kind: 'delete-topics';
  readonly topics: readonly TopicRef[];
}

export interface CreatePartitions {
  readonly kind: 'create-partitions';
  readonly topics: readonly {
    readonly name: string;
    /** The new total. */
    readonly count: number;
    /** Replicas of each added partition; null: placed by the controller. */
    readonly assignments: readonly (readonly NodeId[])[] | null;
    /** Only its owner may add partitions to an importing topic. */
    readonly importOwner?: ImportOwner;
  }[];
  readonly validateOnly: boolean;
}

/** A config resource as Kafka names it. A broker resource with node null is the cluster-wide default. */
export type ConfigResource =
  | { readonly kind: 'topic'; readonly name: string }
  | { readonly kind: 'broker'; readonly node: NodeId | null }
  | { readonly kind: 'group'; readonly groupId: string };

export interface ConfigChange {
  readonly key: string;
  readonly operation: 'set' | 'delete' | 'append' | 'subtract';
  /** Null only with `delete`. */
  readonly value: string | null;
}

export interface AlterConfigs {
  readonly kind: 'alter-configs';
  readonly resources: readonly {
    readonly resource: ConfigResource;
    /** True: what is not named is removed (Kafka's AlterConfigs); only `set` then. */
    readonly replaceAll: boolean;
    readonly changes: readonly ConfigChange[];
  }[];
  readonly validateOnly: boolean;
}

export interface ElectLeaders {
  readonly kind: 'elect-leaders';
  readonly election: 'preferred' | 'unclean';
  /** Null: all partitions; those that need none are then left out of the answer. */
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[] | null;
}

export interface UnregisterBroker {
  readonly kind: 'unregister-broker';
  readonly node: NodeId;
}

export interface RaiseFeatureLevel {
  readonly kind: 'raise-feature-level';
  readonly level: number;
  readonly validateOnly: boolean;
}

/** Assigns or withdraws a vote in the metadata group. The change itself follows once it is safe. */
export interface ChangeVoter {
  readonly kind: 'change-voter';
  readonly change: 'add' | 'remove';
  readonly node: NodeId;
  /** Must match the node's directory id. Null matches any. */
  readonly directory: string | null;
}

export interface ReassignPartitions {
  readonly kind: 'reassign-partitions';
  readonly partitions: readonly {
    readonly topic: string;
    readonly partition: number;
    /** Unchecked node ids. Null cancels the reassignment. */
    readonly replicas: readonly number[] | null;
    /** From feature level 5: refuse it if the partition has changed. A node's own request must not undo an operator's. */
    readonly expected?: { readonly topicId: string; readonly version: number };
  }[];
  readonly allowReplicationFactorChange: boolean;
  /**
   * Absent: the replicas were chosen by hand, which pins them. `planned`: the planner chose them. `resize`: it did, and their
   * number is the topic's new replication factor.
   */
  readonly intent?: 'planned' | 'resize';
}

export type AdminCommand =
  | SecurityCommand
  | ChangeAccounts
  | ChangeRouting
  | ChangeSubscription
  | ChangeSchemas
  | RestoreMetadata
  | ChangeMirror
  | ChangeBackup
  | ReassignPartitions
  | ChangeAutopilot
  | ChangeVoter
  | RaiseFeatureLevel
  | CreateTopics
  | FinishImport
  | DeleteTopics
  | CreatePartitions
  | AlterConfigs
  | ElectLeaders
  | UnregisterBroker;

/** The controller's own: never comes from outside. */
export type InternalCommand =
  | { readonly kind: 'create-cluster' }
  | { readonly kind: 'skip-ids' }
  /** Changes nothing but the cluster's events. */
  | { readonly kind: 'record-election'; readonly node: NodeId; readonly cause: string }
  | { readonly kind: 'advance-reassignments' }
  | { readonly kind: 'begin-rescue'; readonly controller: NodeId; readonly rescue: Rescue }
  | {
      readonly kind: 'advance-rescue';
      readonly controller: NodeId;
      readonly repaired?: { readonly topicId: string; readonly partition: number };
    }
  /** The steps of Autopilot. */
  | ({ readonly kind: 'assign-voters' } & VoterChange)
  | {
      readonly kind: 'move-replicas';
      readonly controller: NodeId;
      readonly goal: string;
      readonly partitions: ReassignPartitions['partitions'];
    }
  /** `others` are fenced in the same step. */
  | ({
      readonly kind: 'fence-broker';
      readonly reason: FenceReason;
      readonly others?: readonly BrokerLife[];
    } & BrokerLife)
  /** Moves leaderships to preferred replicas that are in the ISR. */
  | { readonly kind: 'balance-leaders'; readonly excluded?: readonly NodeId[] }
  /** Moves leaderships from these nodes to ISR members with more disk space. */
  | { readonly kind: 'leave-full-disks'; readonly nodes: readonly NodeId[] }
  | ({ readonly kind: 'demote-broker' } & DemotionChange)
  /** Moves the leaderships of a demoted node, and takes it out of ISRs. `links` carry no data. */
  | {
      readonly kind: 'relieve-broker';
      readonly node: NodeId;
      readonly reason: Demotion['reason'];
      readonly links: readonly Link[];
    }
  /** Elects among restarted or lossy replicas where waiting for the others has lasted long enough. */
  | {
      readonly kind: 'elect-lossy';
      readonly partitions: readonly { readonly topicId: string; readonly partition: number }[];
    };

type FenceReason = 'node-down' | 'node-restarted' | 'session-timeout' | 'metadata-stalled' | Demotion['reason'];

export type Command = BrokerCommand | AdminCommand | InternalCommand;

export type { ItemResult };

export interface CreatedTopic {
  readonly topicId: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  /** Those that were asked for, as they are kept. */
  readonly configs: NewTopic['configs'];
}

/** What was decided; each command kind's answer. */
export interface Answers {
  /** Committed. The broker acts in no isr group before its own image shows its incarnation. */
  readonly 'register-broker': ItemResult;
  /** Refused with `stale-incarnation` (another life is registered: stop) or `unknown-broker` (register again). */
  readonly 'broker-heartbeat': ItemResult<{
    readonly fenced: boolean;
    readonly mayStop: boolean;
    readonly demoted?: boolean;
    /** The end of the committed metadata, if the sender has applied less. From feature level 5. */
    readonly metadataEnd?: number;
    /** The nodes that have as little disk space as the sender, or less; absent if no node is low on space. */
    readonly lowOnSpace?: readonly NodeId[];
    readonly diskFull?: readonly NodeId[];
    readonly diskAtFloor?: readonly NodeId[];
  }>;
  /** Per proposal: the partition's new version. */
  readonly 'alter-partition': readonly ItemResult<{ readonly version: number }>[];
  readonly 'report-quorum-leader': readonly ItemResult[];
  /** Per replica. Refused with `stale-version`: look at newer metadata, and report again if it is still needed. */
  readonly 'report-failed-replicas': readonly ItemResult[];
  /** Done: somebody leads, and the loss is counted. */
  readonly 'accept-loss': ItemResult;
  readonly 'change-gaps': ItemResult;
  readonly 'allocate-producer-ids': ItemResult<{ readonly first: number; readonly count: number }>;
  readonly 'create-topics': readonly ItemResult<CreatedTopic>[];
  /** Per topic: its id and name. */
  readonly 'delete-topics': readonly ItemResult<{ readonly topicId: string; readonly name: string }>[];
  readonly 'finish-import': ItemResult<readonly string[]>;
  readonly 'create-partitions': readonly ItemResult[];
  readonly 'alter-configs': readonly ItemResult[];
  readonly 'elect-leaders': readonly {
    readonly topic: string;
    readonly partition: number;
    readonly result: ItemResult;
  }[];
  readonly 'unregister-broker': ItemResult;
  readonly 'change-voter': ItemResult;
  readonly 'report-quorum-voters': readonly ItemResult[];
  readonly 'raise-feature-level': ItemResult;
  /** Per partition: the version that shows the change. */
  readonly 'reassign-partitions': readonly ItemResult<{ readonly version: number }>[];
  readonly 'advance-reassignments': null;
  readonly 'change-autopilot': ItemResult<number>;
  readonly 'assign-voters': null;
  readonly 'move-replicas': Answers['reassign-partitions'];
  readonly 'create-acls': readonly ItemResult[];
  /** Per filter: the ACLs that it deleted. */
  readonly 'delete-acls': readonly ItemResult<readonly Acl[]>[];
  readonly 'alter-users': readonly ItemResult[];
  /** Whether each user or permission existed before. Changes beyond the end of the list did not fit, and must be sent again. */
  readonly 'change-accounts': readonly ItemResult<boolean>[];
  readonly 'alter-quotas': readonly ItemResult[];
  readonly 'change-routing': RoutingAnswer;
  readonly 'change-subscription': SubscriptionAnswer;
  readonly 'change-schemas': SchemaAnswer;
  /** The metadata shows the change once it has reached `end`. */
  readonly 'change-mirror': ItemResult<{ readonly end: number }>;
  /** An image that reaches `end` has this change and all that were committed before it. */
  readonly 'change-backup': ItemResult<{ readonly end: number }>;
  readonly 'restore-metadata': RestoreAnswer;
  readonly 'create-cluster': null;
  readonly 'skip-ids': null;
  readonly 'record-election': null;
  readonly 'fence-broker': null;
  readonly 'balance-leaders': null;
  readonly 'leave-full-disks': null;
  readonly 'demote-broker': null;
  readonly 'relieve-broker': null;
  readonly 'elect-lossy': null;
  readonly 'begin-rescue': null;
  readonly 'advance-rescue': null;
}

export type AnswerOf<C extends Command> = Answers[C['kind']];

/** What comes back for a command: its answer, or why there is none. */
export type Outcome<C extends Command> =
  | { readonly kind: 'answer'; readonly answer: AnswerOf<C> }
  /** This node is not the controller, or not yet; `controller` as it knows it. Nothing was changed. */
  | { readonly kind: 'not-controller'; readonly controller: NodeId | null }
  /** Leadership was lost before the commit, or the connection broke: it may or may not have been carried out. */
  | { readonly kind: 'unknown'; readonly reason: string };

export function done<Value>(value: Value): ItemResult<Value> {
  return { kind: 'done', value };
}
