/**
 * Everything that a node shows of itself and of the cluster, as plain JSON: the contract between nodes and tools.
 *
 * ```
 *  node ──AdminView──▶ admin server ──JSON──▶ CLI, scripts, dashboards
 * ```
 *
 * The contract is stable: members are added, never renamed or given another meaning. Ranges are half-open, "none" is
 * null, times are milliseconds, sizes are bytes, addresses are `host:port`. A view is a moment: the node builds it when
 * asked, from what it has in memory, and never waits for anybody. Lists that could be long are cut to {@link LIST_MAX}
 * and say how many there are.
 */
import type { QuarantineEntry, Steps, WorkBudget } from '../../../storage/index.ts';
import type { WaitingMove } from '../../cluster/controller/index.ts';
import type { Health, Verdict } from '../../cluster/health/index.ts';
import type { LossOptions, LossOutcome, NamedRange } from '../../partition/index.ts';
import type { Software } from '../../platform/feature-level/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import type { TierProblemKind } from '../../tier/index.ts';
import type { VoterContact } from '../index.ts';
import type { Route } from './route.ts';

/** Items of a bounded list. */
export const LIST_MAX = 200;

/** The first {@link LIST_MAX} of `count` things. */
export interface BoundedList<Item> {
  readonly count: number;
  readonly first: readonly Item[];
}

/** Cuts a list. */
export function boundedList<Item>(items: readonly Item[]): BoundedList<Item> {
  return { count: items.length, first: items.slice(0, LIST_MAX) };
}

export interface BrokerStatus {
  readonly node: number;
  /** `broker` when registered, `voter` or `observer` of the metadata group, `controller` when it leads that. */
  readonly roles: readonly ('broker' | 'voter' | 'observer' | 'controller')[];
  /** Registered but not used: silent or just started. */
  readonly fenced: boolean;
  /** In controlled shutdown. */
  readonly leaving: boolean;
  /** Present while it serves and has yet to check the files of its idle logs. */
  readonly checkingLogs?: true;
  /** Present while the controller keeps work away from it. `peers` are the other ends of its broken links. */
  readonly demotion?: {
    readonly reason: 'link-broken' | 'disk-slow' | 'node-pausing';
    readonly peers: readonly number[];
  };
  readonly kafka: string;
  readonly peer: string;
  /** `host:port` of the admin server. */
  readonly admin: string;
  readonly rack: string | null;
  /** The node id of the first worker of its machine. */
  readonly machine: number;
  /** Version and supported feature levels at its last handshake with the answering node; null if there was none. */
  readonly software: Software | null;
  /** Identity of the life of its process, as text. */
  readonly incarnation: string;
  /** Records of the metadata log that it has not acknowledged to the answering node; null unless that is the controller. */
  readonly metadataLag: number | null;
  /** Its machine's clock minus the cluster time; null if unknown. */
  readonly clockSkewMs: number | null;
  /** Partitions that it leads, and replicas that it holds, by assignment. */
  readonly leaders: number;
  readonly replicas: number;
}

/** A partition by name. */
export interface PartitionName {
  readonly topic: string;
  readonly partition: number;
}

export interface MembershipView {
  /** Further machine failures, in the worst case, after which there is a controller and every partition accepts acks=all. */
  readonly toleratedFailures: number;
  /** A partition that sets this limit. Null: the metadata quorum does. */
  readonly limitedBy: PartitionName | null;
  /** Nodes that should vote in the metadata quorum and do not yet. */
  readonly pendingVoters: readonly number[];
  readonly nodes: readonly {
    readonly node: number;
    /** Id of its data directory. */
    readonly directory: string;
    /** Its replicas that are out of the ISR, or not live voters. */
    readonly replicasBehind: number;
    /** Why its data directory cannot be discarded now. Null if it can. */
    readonly irreplaceable: string | null;
    /** Present if removing its machine would shorten a retention. */
    readonly removalWarnings?: readonly string[];
  }[];
}

export interface ClusterStatusView {
  /** The node that answers. */
  readonly node: number;
  /** Null before the cluster has one. */
  readonly clusterId: string | null;
  readonly featureLevel: number;
  /** The missing settings that keep the feature level from being raised, each with its fix. An older node omits it. */
  readonly upgradeBlockers?: readonly string[];
  readonly controller: number | null;
  /** Term of the metadata group, as the answering node knows it. */
  readonly metadataTerm: number;
  /** One past the last metadata record that the answering node has applied. */
  readonly metadataEnd: number;
  readonly brokers: readonly BrokerStatus[];
  readonly topics: number;
  readonly partitions: number;
  readonly underReplicated: BoundedList<PartitionName>;
  readonly underMinIsr: BoundedList<PartitionName>;
  readonly leaderless: BoundedList<PartitionName>;
  /** Elections that accepted possible loss, over the life of the cluster. */
  readonly uncleanElections: number;
  /** Elections without a full comparison of logs. */
  readonly uncomparedElections: number;
  readonly membership: MembershipView;
  /** Present in the controller's response while moves wait for a verification or a repair. */
  readonly waitingMoves?: BoundedList<WaitingMove>;
  /** Absent in a past status, and while the node has no metadata replica. */
  readonly voterContact?: VoterContact;
  /**
   * Present while settings differ between nodes, a replaced node calls, or tiered storage has a problem. They do not
   * change the verdict, which
   * rolling restarts wait for.
   */
  readonly warnings?: readonly string[];
  readonly verdict: Verdict;
  /** Sentences; empty when healthy. */
  readonly reasons: readonly string[];
  /** The same, or `unknown` if the node's metadata may be out of date. */
  readonly health: Health;
}

export interface QuorumMember {
  readonly node: number;
  readonly kind: 'voter' | 'observer';
  /** `follower`, `observer`, `prospective`, `candidate`, `leader`, `idle`; null when the answering node cannot know. */
  readonly role: string | null;
  /** Durable end that the leader knows; the own end of the answering node; null when unknown. */
  readonly endOffset: number | null;
  /** Leader's end minus `endOffset`; null when unknown. */
  readonly lag: number | null;
  /** Since the leader last heard of it; 0 for the leader itself; null when unknown. */
  readonly lastContactMs: number | null;
  readonly connected: boolean | null;
}

/** What one node knows about damage in its replicas. The metadata log is the topic `@metadata`. */
export interface IntegrityView {
  readonly damaged: BoundedList<NamedRange>;
  /** Its copy and that of `peer` are both valid, and differ. */
  readonly mismatches: BoundedList<NamedRange & { readonly peer: number }>;
  /** Both as sentences, for the reasons of a verdict. */
  readonly problems: readonly string[];
  /** Since the node started. */
  readonly repairedRanges: number;
  /** Time since its last complete scrub began. Null: the scrub is off. */
  readonly scrubAgeMs: number | null;
  readonly scrubIntervalMs: number;
  readonly scrubbing: boolean;
}

/** The direction from the answering node to a connected peer. The rate and `isFull` are those of the last second. */
export interface LinkView {
  readonly peer: number;
  /** With the time in queues of the network. Null until it has been measured. */
  readonly roundTripMs: number | null;
  readonly leastRoundTripMs: number | null;
  readonly sentBytesPerSecond: number;
  /** Null until the link has been full. */
  readonly capacityBytesPerSecond: number | null;
  readonly queuedBytes: number;
  readonly isFull: boolean;
}

/**
 * The metadata group as the answering node knows it; whole only from the leader. The optional fields are absent while
 * its role is `idle`.
 */
export interface QuorumView {
  readonly node: number;
  readonly role: string;
  readonly leader: number | null;
  readonly term: number;
  readonly highWatermark: number;
  readonly logStart: number;
  readonly endOffset: number;
  /** Its vote in this term. */
  readonly votedFor?: number | null;
  /** Why the answering node can write nothing, such as a full disk; null: it can. */
  readonly failure: string | null;
  /** Set while queues that the answering node leads refuse sends for lack of disk space. */
  readonly refusedSends?: string | null;
  /** The work that this node puts off for lack of disk space. */
  readonly waitingForSpace?: string | null;
  /** Data that the answering node has set aside. */
  readonly quarantine?: BoundedList<QuarantineEntry>;
  readonly integrity?: IntegrityView;
  readonly links?: readonly LinkView[];
  /** Sentences about the callers that it has lately refused, because another data directory has their node id. */
  readonly refusedPeers?: readonly string[];
  /** One for each kind of state that is near its memory limit. */
  readonly memoryWarnings?: readonly string[];
  readonly members: readonly QuorumMember[];
}

/** What the leader of a partition knows of one replica. */
export interface ReplicaStatus {
  readonly node: number;
  readonly kind: 'leader' | 'probe' | 'replicate' | 'snapshot';
  readonly connected: boolean;
  /** It holds the leader's log below this, durably; null while not verified. */
  readonly matchOffset: number | null;
  readonly nextOffset: number;
  /** Leader's end minus `matchOffset`; null while not verified. */
  readonly lag: number | null;
  /** Appends on the way. */
  readonly inflight: number;
  readonly lastContactMs: number | null;
  readonly lastCaughtUpMs: number | null;
  readonly inIsr: boolean | null;
  /**
   * Why it is not in the ISR, or about to leave it, as one word: `lagging`, `disconnected`, `below-high-watermark` …;
   * null: nothing is wrong.
   */
  readonly whyNot: string | null;
  /** quorum: it counts in majorities; isr: null. */
  readonly voter: boolean | null;
}

/** One partition as the answering node's replica knows it, with what metadata says. */
export interface PartitionView {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly replication: 'isr' | 'quorum';
  /** The node that answers; `role` null: it has no replica. */
  readonly node: number;
  readonly role: string | null;
  readonly leader: number | null;
  readonly term: number;
  /** Of the metadata record; rises with every change of the partition. */
  readonly version: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly elr: readonly number[];
  readonly minInsyncReplicas: number;
  /** The last election accepted possible loss. */
  readonly unclean: boolean;
  /** Of the answering node's replica; null without one. */
  readonly local: LocalReplica | null;
  /** Of the answering node's replica. */
  readonly integrity?: Pick<IntegrityView, 'damaged' | 'mismatches'>;
  /** From the metadata. Present if the topic is tiered. */
  readonly tier?: { readonly logStart: number; readonly tieredEnd: number; readonly storeBytes: number };
  /** The leader's view of each replica; empty from others. */
  readonly progress: readonly ReplicaStatus[];
}

/** The log of a replica on the answering node. */
export interface LocalReplica {
  /** The replica's own term, which can differ from that in the metadata. */
  readonly term: number;
  /** Null while producer state is loading. */
  readonly lastStableOffset: number | null;
  readonly highWatermark: number;
  /** Of a tiered topic, the local start. */
  readonly logStart: number;
  readonly logEnd: number;
  readonly durableEnd: number;
  readonly bytes: number;
  readonly flush: string;
  /** Where each term begins in the log, oldest first; the newest {@link LIST_MAX}. */
  readonly termStarts: readonly { readonly term: number; readonly start: number }[];
  /** quorum: for whom this replica voted in this term. */
  readonly votedFor: number | null;
  /** Why it is offline; null: it works. */
  readonly failure: string | null;
  /** It cannot access its files, and returns by itself once it can. */
  readonly blocked?: true;
}

export interface TopicView {
  readonly topic: string;
  readonly topicId: string;
  readonly internal: boolean;
  readonly partitions: number;
  readonly replicationFactor: number;
  /** Nobody chose the replication factor, so it follows the size of the cluster. */
  readonly defaultReplicas: boolean;
  readonly replication: 'isr' | 'quorum';
  readonly configs: Readonly<Record<string, string>>;
}

/** One replica that the answering node holds, short. */
export interface HostedReplica extends PartitionName {
  readonly role: string;
  /** See docs/internals/replica-stages.md. */
  readonly stage: string;
  readonly term: number;
  readonly highWatermark: number;
  readonly logStart: number;
  readonly logEnd: number;
  /** On disk. */
  readonly bytes: number;
  /** Present if the topic is tiered. */
  readonly tier?: TierView;
}

/** The committed records that are not uploaded. */
export interface UploadLag {
  readonly records: number;
  /** An estimate. */
  readonly bytes: number;
  /** How long an upload has been due without progress. */
  readonly ms: number;
}

export interface UploadView {
  /** The store's copy has been read back up to here. */
  readonly verifiedEnd: number;
  readonly lag: UploadLag;
}

export interface TierView {
  /** The first offset on the answering node's disk. */
  readonly localStart: number;
  readonly tieredEnd: number;
  readonly storeBytes: number;
  /** Null unless the answering node uploads the partition. */
  readonly upload: UploadView | null;
  readonly problems: readonly TierProblemKind[];
}

export interface SettingView {
  readonly key: string;
  readonly value: string | null;
  /** Where it was written: a file, a variable, `--config`; `default`. */
  readonly place: string;
}

/** What operators can have done through the admin server. */
export interface AdminActions {
  /** History queries and self-checks. */
  readonly inspection?: { routes(): readonly Route[] };
  /** Goes on with what is left of the answering node's failed replica. */
  acceptLoss(topic: string, index: number, options: LossOptions): Promise<LossOutcome>;
}

/** What the node implements and the admin server shows. Synchronous, from memory. */
export interface AdminView {
  /** For the steps below, and for all other reports that grow with the cluster. */
  readonly budget: WorkBudget;
  /** The node is neither starting nor shutting down. */
  ready(): boolean;
  /** What keeps it from becoming ready, if the operator may have to act. */
  obstacle?(): string | null;
  /** Why a load balancer should prefer other nodes; null if it need not. */
  impairment(checksMajority: boolean): string | null;
  /** What a ready node has yet to catch up on since its start, or null. */
  catchingUp(): string | null;
  /** Null: alive; else why the node can no longer work. */
  unhealthy(): string | null;
  /** Of the metadata at the first step. */
  statusSteps(): Steps<ClusterStatusView>;
  quorum(): QuorumView;
  topics(): Steps<readonly TopicView[]>;
  /** Null: metadata knows no such partition. */
  partition(topic: string, index: number): PartitionView | null;
  /** Replicas held here, of one topic or (null) of all. */
  hosted(topic: string | null): Steps<readonly HostedReplica[]>;
  config(): readonly SettingView[];
  metricSteps(): Steps<readonly MetricSample[]>;
  /** Updates the metrics that need requests to other nodes. Called before each scrape. */
  refreshMetrics?(): Promise<void>;
}
