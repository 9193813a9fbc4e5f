/**
 * One node: everything between its ports, put together.
 *
 * ```
 *  Kafka clients ─▶ KafkaServer ─▶ handlers ─▶ Hosting ─▶ Partition ─▶ Replica ─▶ ReplicaLog (Store)
 *  peers ─▶ PeerTransport ─▶ Replicas ─▶ Replica …                       │
 *                    └─▶ controller.* ─▶ Controller ─▶ MetadataGroup ────┘─▶ image ─▶ Hosting, coordinators, lifecycle
 * ```
 *
 * The constructor builds the parts in order, most of them through the `*-wiring.ts` files. `start-sequence.ts` and `stop-sequence.ts`
 * start and stop them. Nothing here touches the outside but through `ports`; the same code runs in the simulator.
 */
import type { NodeId, Voter } from '../../raft/index.ts';
import { Scheduler } from '../../storage/index.ts';
import { serveController } from '../cluster/controller/index.ts';
import type { BrokerLifecycle, Controller, ControllerClient, CommandPort } from '../cluster/controller/index.ts';
import { StateMemory } from '../cluster/memory/index.ts';
import { MetadataHistory } from '../cluster/metadata-log/index.ts';
import type { MetadataGroup, Bootstrap, StartupRepair } from '../cluster/metadata-log/index.ts';
import { emptyImage, HeldNames, ImageWaiters } from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import type { NodeServing } from '../cluster/serving/index.ts';
import { memoryBudget, stateBytes } from '../config/index.ts';
import type { Coordinators } from '../coordinators/index.ts';
import {
  ControllerRequests,
  FailedReplicas,
  FoundLogs,
  GapRecovery,
  GapWriter,
  LogMaintenance,
  LossAcceptance,
  nodeScrubber,
  QueueHoles,
  replicationLimits,
} from '../partition/index.ts';
import type { Hosting, NodeBackups, QuorumGroups } from '../partition/index.ts';
import { IgnoredOptions } from '../protocols/index.ts';
import type { NodeServices, ProtocolServer } from '../protocols/index.ts';
import { ProducerIds } from '../protocols/kafka/handlers/index.ts';
import { kafkaProtocol } from '../protocols/kafka/index.ts';
import type { KafkaServer } from '../protocols/kafka/server/index.ts';
import type { NodeQueueEngine } from '../queue/engine/index.ts';
import { Forwarding } from '../queue/forwarding/index.ts';
import { NodeOperations } from '../queue/operations/index.ts';
import type { NodeHalfMessages } from '../queue/rocketmq/half/index.ts';
import type { NodeRouting } from '../queue/routing/index.ts';
import type { NodeQueues } from '../queue/service/index.ts';
import { SharePartitions } from '../queue/share/index.ts';
import { createPeerTransport } from '../replication/peer/index.ts';
import type { PeerTransport } from '../replication/peer/index.ts';
import type { LogRepairs, Scrubber } from '../replication/repair/index.ts';
import { Replicas, TurnQueue, SendThrottle } from '../replication/replica/index.ts';
import type { Rpc } from '../replication/rpc/index.ts';
import type { Security } from '../security/index.ts';
import { LoadMonitor } from '../server/index.ts';
import type { ClientServer } from '../server/index.ts';
import { serveAutopilot } from './autopilot-wiring.ts';
import { makeSecurity, makeClients, makeCoordinators } from './client-wiring.ts';
import { makeController, makeControllerClient, commandPort } from './command-wiring.ts';
import { mayForward } from './controller-wiring.ts';
import { FeatureLevels } from './feature-levels.ts';
import { FloorRaise } from './floor-raise.ts';
import { makeBootstrap } from './founding.ts';
import { HealthMonitor } from './health/index.ts';
import { LazyMirrors } from './lazy-mirrors.ts';
import { lazySchemas } from './lazy-schemas.ts';
import { makeServing, makeLifecycle, onHealth } from './lifecycle-wiring.ts';
import { voterIds } from './metadata-wiring.ts';
import type { GroupOwner } from './node-groups.ts';
import type { ClusterNodeOptions } from './node-options.ts';
import type { NodeParts } from './node-parts.ts';
import { makeHosting, makeQuorums, makeBackups } from './partition-wiring.ts';
import { makeRpc, peerEvents, connectPeers } from './peer-events.ts';
import { transportOptions } from './peer-wiring.ts';
import { protocolGate } from './protocol-gate.ts';
import { makeQueueEngine, makeQueues, makeRouting, makeHalfMessages, queueContext } from './queue-wiring.ts';
import { makeRepairs, makeStartupRepair } from './repair-wiring.ts';
import { RescueWatch } from './rescue/rescue-watch.ts';
import { orderServices } from './service-order.ts';
import { Services } from './services.ts';
import { SpaceReports } from './space-reports.ts';
import { startSequence } from './start-sequence.ts';
import { stopSequence } from './stop-sequence.ts';
import { VoterDiscovery } from './voter-discovery.ts';

export class ClusterNode implements NodeParts {
  readonly options: ClusterNodeOptions;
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
  repairing: Promise<void> | null = null;
  hasHeardLeader = false;
  readonly losses: LossAcceptance;
  readonly queueHoles: QueueHoles;
  readonly rescue: RescueWatch;
  readonly scrub: Scrubber;
  readonly #gaps: GapWriter;
  readonly backups: NodeBackups;
  readonly coordinators: Coordinators;
  readonly shares: SharePartitions;
  readonly security: Security;
  readonly queueEngine: NodeQueueEngine;
  readonly queues: NodeQueues;
  readonly routing: NodeRouting;
  readonly operations: NodeOperations;
  readonly halfMessages: NodeHalfMessages;
  readonly forwarding: Forwarding;
  readonly schemas: NodeServices['schemas'];
  readonly mirrors = new LazyMirrors(this);
  readonly ignoredOptions: IgnoredOptions;
  readonly heldNames = new HeldNames(() => this.options.ports.clock.now());
  readonly lifecycle: BrokerLifecycle;
  readonly clients: ClientServer;
  readonly load: LoadMonitor;
  readonly health: HealthMonitor;
  readonly serving: NodeServing;
  /** Called when the node starts or stops sending its queue clients away. */
  onAvailability: ((isAvailable: boolean) => void) | null = null;
  /** Called when the node becomes the controller. */
  onElected: ((term: number) => void) | null = null;
  readonly server: KafkaServer;
  readonly owner: GroupOwner;
  readonly client: ControllerClient;
  readonly maintenance: LogMaintenance;
  readonly turns: TurnQueue;
  readonly throttle: SendThrottle;
  readonly bootstrap: Bootstrap;
  readonly discovery: VoterDiscovery;
  readonly found: FoundLogs;
  readonly waiters: ImageWaiters;
  readonly requests: ControllerRequests;
  readonly quorums: QuorumGroups;
  readonly protocols: Record<string, ProtocolServer>;
  readonly updateGate: () => void;
  readonly services: Services;
  readonly boundPorts = new Map<string, number>();
  metadata: MetadataGroup | null = null;
  metadataLeader: NodeId | null = null;
  lowOnSpace: readonly NodeId[] = [];
  readonly withoutSpace = new SpaceReports();
  stopped = false;

  constructor(options: ClusterNodeOptions) {
    this.options = options;
    const { config, ports, store, incarnation } = options;
    const self: Voter = { node: config.node, directory: store.identity.directory };
    this.memory = new StateMemory(stateBytes(config, ports.host));
    this.owner = { self, incarnation, random: ports.random };
    this.history = new MetadataHistory(
      ports.disk,
      config.dataDirectory,
      ports.log,
      Scheduler.of(ports.clock).background,
    );
    this.ignoredOptions = new IgnoredOptions(ports);
    this.found = new FoundLogs(store, ports.log);
    this.waiters = new ImageWaiters(ports.clock, () => this.image());
    const { writeBacklog } = memoryBudget(options.config, ports.host);
    this.turns = new TurnQueue(ports.clock, (send) => this.transport.together(send), writeBacklog);
    this.turns.mayGather = true;
    this.replicas = new Replicas(ports.clock, this.turns, () => store.status().waitingBytes > writeBacklog);
    this.transport = createPeerTransport(transportOptions(config, ports, store, incarnation), peerEvents(this));
    this.transport.onRoom(() => this.replicas.onRoom());
    const life = { node: config.node, incarnation };
    this.serving = makeServing(this, life);
    this.rpc = makeRpc(this, life);
    this.discovery = new VoterDiscovery(options, this.transport, this.rpc, () => connectPeers(this));
    this.bootstrap = makeBootstrap(this, self);
    this.versions = new FeatureLevels(options, this.transport, () => voterIds(this));
    this.controller = makeController(this);
    serveController(this.rpc, this.controller, (sender) => mayForward(this.image(), sender));
    this.client = makeControllerClient(this, life);
    this.requests = new ControllerRequests(life, this.client, ports.log);
    this.hosting = makeHosting(this);
    serveAutopilot(this);
    this.repairs = makeRepairs(this);
    this.startupRepair = makeStartupRepair(this, this.repairs, () => connectPeers(this));
    this.backups = makeBackups(this);
    const image = (): MetadataImage => this.image();
    this.queueEngine = makeQueueEngine(this);
    const { clock, log: sink } = ports;
    const around = { self: life, client: this.client, clock, sink, hosting: this.hosting, image };
    this.throttle = new SendThrottle(clock, replicationLimits(config.node, image), () => this.turns.onRoom());
    this.failed = new FailedReplicas({ ...around, fatal: (reason) => ports.host.exit(74, reason) });
    this.#gaps = new GapWriter({ ...around, beforeWrite: (partition) => this.coordinators.beforeGap(partition) });
    const recovery = new GapRecovery({ ...around, store, rpc: this.rpc, repairs: this.repairs, gaps: this.#gaps });
    this.losses = new LossAcceptance({ ...around, store, recovery, waiters: this.waiters });
    this.queueHoles = new QueueHoles({ ...around, recovery, rpc: this.rpc });
    this.rescue = new RescueWatch(this, recovery);
    this.quorums = makeQuorums(this, life);
    const producerIds = new ProducerIds({ self: config.node, incarnation, commands: this.commands() });
    this.coordinators = makeCoordinators(this, producerIds);
    const coordinatorOf = (groupId: string): NodeId | null => this.coordinators.groups.topic.leaderOf(groupId);
    this.shares = new SharePartitions({ clock, sink, image, rpc: this.rpc, coordinatorOf, engine: this.queueEngine });
    this.lifecycle = makeLifecycle(this);
    this.security = makeSecurity(this);
    this.queues = makeQueues(this, producerIds);
    const context = { ...queueContext(this), security: this.security };
    this.operations = new NodeOperations({ ...context, serving: this.serving });
    this.halfMessages = makeHalfMessages(this);
    this.routing = makeRouting(this);
    this.forwarding = new Forwarding({ ...context, exchanges: this.routing.router }, this.rpc.allowanceMs);
    this.schemas = lazySchemas(this);
    this.clients = makeClients(this);
    // Without the API there is no list of connections, so nothing else names the clients either.
    this.load = new LoadMonitor(ports, this.clients.connections, config.adminApi !== 'off');
    this.server = kafkaProtocol(this, producerIds);
    this.protocols = { kafka: this.server };
    this.updateGate = protocolGate(this.serving, this.protocols, sink, (isOpen) => this.onAvailability?.(isOpen));
    this.health = new HealthMonitor(this, () => onHealth(this));
    this.scrub = nodeScrubber(this);
    this.maintenance = new LogMaintenance(options, image, this);
    this.floor = new FloorRaise(this);
    this.services = this.#makeServices();
  }

  #makeServices(): Services {
    const own = {
      controllerClient: this.client,
      peers: { onImage: () => (this.metadata === null ? undefined : connectPeers(this)) },
      gaps: this.#gaps,
      quorums: this.quorums,
      requests: this.requests,
      waiters: this.waiters,
    };
    return new Services(orderServices(this, own));
  }

  get kafkaPort(): number {
    return this.boundPorts.get('kafka') ?? 0;
  }

  image(): MetadataImage {
    return this.metadata?.image ?? emptyImage();
  }

  untilApplied(applied: (image: MetadataImage) => boolean, timeoutMs: number): Promise<boolean> {
    return this.waiters.until(applied, timeoutMs);
  }

  /** Resolves when the listeners are bound and the metadata group runs or is being repaired. Rejects with ListenError. */
  start(): Promise<void> {
    return startSequence(this);
  }

  /** Controlled shutdown: leaderships move away first, then everything closes; the store is closed by the owner. */
  stop(): Promise<void> {
    return stopSequence(this);
  }

  /** How handlers and the node itself ask the controller. */
  commands(): CommandPort {
    return commandPort(this);
  }
}
