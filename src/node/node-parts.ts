/** A node whose parts are all built, as its wiring files see it. A builder gets only what it `Needs`. */
import type { NodeId } from '../../raft/index.ts';
import type { BrokerLifecycle, Controller, ControllerClient, CommandPort } from '../cluster/controller/index.ts';
import type { StateMemory } from '../cluster/memory/index.ts';
import type { MetadataGroup, MetadataHistory, Bootstrap, StartupRepair } from '../cluster/metadata-log/index.ts';
import type { ImageWaiters, MetadataImage, HeldNames } from '../cluster/metadata/index.ts';
import type { NodeServing } from '../cluster/serving/index.ts';
import type { Coordinators } from '../coordinators/index.ts';
import type {
  ControllerRequests,
  FailedReplicas,
  FoundLogs,
  Hosting,
  NodeBackups,
  QueueHoles,
  QuorumGroups,
  GapWriter,
  LogMaintenance,
  LossAcceptance,
} from '../partition/index.ts';
import type { IgnoredOptions, ProtocolServer } from '../protocols/index.ts';
import type { ProducerIds } from '../protocols/kafka/handlers/index.ts';
import type { KafkaServer } from '../protocols/kafka/server/index.ts';
import type { NodeQueueEngine } from '../queue/engine/index.ts';
import type { Forwarding } from '../queue/forwarding/index.ts';
import type { NodeOperations } from '../queue/operations/index.ts';
import type { NodeHalfMessages } from '../queue/rocketmq/half/index.ts';
import type { NodeRouting } from '../queue/routing/index.ts';
import type { NodeQueues } from '../queue/service/index.ts';
import type { SharePartitions } from '../queue/share/index.ts';
import type { PeerTransport } from '../replication/peer/index.ts';
import type { LogRepairs, Scrubber } from '../replication/repair/index.ts';
import type { Replicas, TurnQueue, SendThrottle } from '../replication/replica/index.ts';
import type { Rpc } from '../replication/rpc/index.ts';
import type { SchemaService } from '../schema/client/index.ts';
import type { Security } from '../security/index.ts';
import type { ClientServer, LoadMonitor } from '../server/index.ts';
import type { FeatureLevels } from './feature-levels.ts';
import type { FloorRaise } from './floor-raise.ts';
import type { HealthMonitor } from './health/index.ts';
import type { LazyMirrors } from './lazy-mirrors.ts';
import type { LazyTier } from './lazy-tier.ts';
import type { GroupOwner } from './node-groups.ts';
import type { ClusterNodeOptions } from './node-options.ts';
import type { RescueWatch } from './rescue/rescue-watch.ts';
import type { Services } from './services.ts';
import type { SpaceReports } from './space-reports.ts';
import type { VoterDiscovery } from './voter-discovery.ts';

export interface BuiltParts {
  readonly memory: StateMemory;
  readonly controller: Controller;
  readonly transport: PeerTransport;
  readonly rpc: Rpc;
  readonly versions: FeatureLevels;
  readonly floor: FloorRaise;
  readonly replicas: Replicas;
  readonly history: MetadataHistory;
  readonly hosting: Hosting;
  readonly failed: FailedReplicas;
  readonly repairs: LogRepairs;
  readonly startupRepair: StartupRepair;
  readonly queueHoles: QueueHoles;
  readonly rescue: RescueWatch;
  readonly scrub: Scrubber;
  readonly backups: NodeBackups;
  readonly coordinators: Coordinators;
  readonly security: Security;
  readonly queueEngine: NodeQueueEngine;
  readonly queues: NodeQueues;
  readonly operations: NodeOperations;
  readonly forwarding: Forwarding;
  readonly mirrors: LazyMirrors;
  readonly tier: LazyTier;
  readonly ignoredOptions: IgnoredOptions;
  readonly lifecycle: BrokerLifecycle;
  readonly clients: ClientServer;
  readonly health: HealthMonitor;
  readonly serving: NodeServing;
  readonly owner: GroupOwner;
  readonly client: ControllerClient;
  readonly turns: TurnQueue;
  readonly throttle: SendThrottle;
  readonly bootstrap: Bootstrap;
  readonly discovery: VoterDiscovery;
  readonly found: FoundLogs;
  readonly waiters: ImageWaiters;
  readonly requests: ControllerRequests;
  readonly quorums: QuorumGroups;
  readonly protocols: Record<string, ProtocolServer>;
  /** Opens or closes the queue protocols' ports as the serving state requires. */
  readonly updateGate: () => void;
  readonly services: Services;
  readonly heldNames: HeldNames;
  readonly gaps: GapWriter;
  readonly losses: LossAcceptance;
  readonly maintenance: LogMaintenance;
  readonly producerIds: ProducerIds;
  readonly shares: SharePartitions;
  readonly routing: NodeRouting;
  readonly halfMessages: NodeHalfMessages;
  readonly schemas: SchemaService;
  readonly load: LoadMonitor;
  readonly server: KafkaServer;
}

export interface NodeParts extends BuiltParts {
  readonly options: ClusterNodeOptions;
  /** Null unless the start found the metadata log damaged. Resolves when the node runs, has ended or stops. */
  repairing: Promise<void> | null;
  /** A metadata leader has sent this node an append before its own metadata group ran. */
  hasHeardLeader: boolean;
  readonly onAvailability: ((isAvailable: boolean) => void) | null;
  readonly onElected: ((term: number) => void) | null;
  /** The bound port of each protocol. */
  readonly boundPorts: Map<string, number>;
  /** Null until the metadata group runs. */
  metadata: MetadataGroup | null;
  metadataLeader: NodeId | null;
  lowOnSpace: readonly NodeId[];
  readonly withoutSpace: SpaceReports;
  stopped: boolean;
  image(): MetadataImage;
  untilApplied(applied: (image: MetadataImage) => boolean, timeoutMs: number): Promise<boolean>;
  commands(): CommandPort;
}
