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
import { BuilderContext } from './builder-context.ts';
import type { Completion } from './builder-context.ts';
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
  readonly #context: BuilderContext;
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
  readonly mirrors: LazyMirrors;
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
    const completion: Completion = { node: null };
    const given = <Parts extends object>(parts: Parts): BuilderContext & Parts =>
      Object.assign(new BuilderContext(this, completion), parts);
    this.#context = given({});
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
    const replicas = new Replicas(ports.clock, this.turns, () => store.status().waitingBytes > writeBacklog);
    this.replicas = replicas;
    const transport = createPeerTransport(
      transportOptions(config, ports, store, incarnation),
      peerEvents(given({ replicas })),
    );
    this.transport = transport;
    transport.onRoom(() => replicas.onRoom());
    const life = { node: config.node, incarnation };
    const serving = makeServing(this.#context, life);
    this.serving = serving;
    const rpc = makeRpc(given({ transport }), life);
    this.rpc = rpc;
    this.discovery = new VoterDiscovery(options, transport, rpc, () => connectPeers(this));
    this.bootstrap = makeBootstrap(this.#context, self);
    this.versions = new FeatureLevels(options, transport, () => voterIds(this));
    const controller = makeController(given({ rpc, transport, versions: this.versions }));
    this.controller = controller;
    serveController(rpc, controller, (sender) => mayForward(this.image(), sender));
    const client = makeControllerClient(given({ rpc, controller }), life);
    this.client = client;
    this.requests = new ControllerRequests(life, client, ports.log);
    const hosting = makeHosting(given({ rpc, replicas, serving, client, requests: this.requests, found: this.found }));
    this.hosting = hosting;
    serveAutopilot(given({ rpc, controller, hosting }));
    const repairs = makeRepairs(given({ rpc, transport, hosting }));
    this.repairs = repairs;
    this.startupRepair = makeStartupRepair(given({ rpc, transport, hosting }), repairs, () => connectPeers(this));
    this.backups = makeBackups(given({ rpc, hosting, replicas }));
    const image = (): MetadataImage => this.image();
    const queueEngine = makeQueueEngine(given({ turns: this.turns, repairs }));
    this.queueEngine = queueEngine;
    const { clock, log: sink } = ports;
    const around = { self: life, client, clock, sink, hosting, image };
    this.throttle = new SendThrottle(clock, replicationLimits(config.node, image), () => this.turns.onRoom());
    this.failed = new FailedReplicas({ ...around, fatal: (reason) => ports.host.exit(74, reason) });
    this.#gaps = new GapWriter({ ...around, beforeWrite: (partition) => this.coordinators.beforeGap(partition) });
    const recovery = new GapRecovery({ ...around, store, rpc, repairs, gaps: this.#gaps });
    this.losses = new LossAcceptance({ ...around, store, recovery, waiters: this.waiters });
    const queueHoles = new QueueHoles({ ...around, recovery, rpc });
    this.queueHoles = queueHoles;
    this.rescue = new RescueWatch(given({ controller }), recovery);
    this.quorums = makeQuorums(given({ hosting, rpc, transport, client, waiters: this.waiters }), life);
    const producerIds = new ProducerIds({ self: config.node, incarnation, commands: this.commands() });
    const coordinators = makeCoordinators(given({ rpc, hosting, serving, requests: this.requests }), producerIds);
    this.coordinators = coordinators;
    const coordinatorOf = (groupId: string): NodeId | null => coordinators.groups.topic.leaderOf(groupId);
    this.shares = new SharePartitions({ clock, sink, image, rpc, coordinatorOf, engine: queueEngine });
    this.lifecycle = makeLifecycle(
      given({
        client,
        rpc,
        found: this.found,
        hosting,
        failed: this.failed,
        quorums: this.quorums,
        memory: this.memory,
      }),
    );
    const security = makeSecurity(given({ serving }));
    this.security = security;
    const queues = makeQueues(given({ rpc, hosting, security, queueEngine, coordinators }), producerIds);
    this.queues = queues;
    const context = { ...queueContext(given({ queueEngine, queueHoles, queues })), security };
    this.operations = new NodeOperations({ ...context, serving });
    this.halfMessages = makeHalfMessages(
      given({ queueEngine, queueHoles, queues, operations: this.operations, security }),
    );
    this.routing = makeRouting(
      given({
        security,
        hosting,
        queueEngine,
        rpc,
        queues,
        operations: this.operations,
        ignoredOptions: this.ignoredOptions,
        serving,
        lifecycle: this.lifecycle,
      }),
    );
    this.forwarding = new Forwarding({ ...context, exchanges: this.routing.router }, rpc.allowanceMs);
    this.schemas = lazySchemas(given({ security }));
    const clients = makeClients(given({ security }));
    this.clients = clients;
    // Without the API there is no list of connections, so nothing else names the clients either.
    this.load = new LoadMonitor(ports, clients.connections, config.adminApi !== 'off');
    this.mirrors = new LazyMirrors(given({ rpc, hosting, coordinators }));
    this.health = new HealthMonitor(
      given({ transport, rpc, clients, serving, lifecycle: this.lifecycle, controller }),
      () => onHealth(this),
    );
    const served = given({
      ...{ transport, rpc, hosting, coordinators, security, clients, queueEngine, queues, serving },
      ...{ versions: this.versions, failed: this.failed, losses: this.losses, backups: this.backups },
      ...{ shares: this.shares, operations: this.operations, halfMessages: this.halfMessages, mirrors: this.mirrors },
      ...{ routing: this.routing, schemas: this.schemas, heldNames: this.heldNames, health: this.health },
      ...{ ignoredOptions: this.ignoredOptions, history: this.history },
    });
    this.server = kafkaProtocol(served, producerIds);
    this.protocols = { kafka: this.server };
    this.updateGate = protocolGate(serving, this.protocols, sink, (isOpen) => this.onAvailability?.(isOpen));
    this.scrub = nodeScrubber(given({ rpc, repairs, hosting }));
    this.maintenance = new LogMaintenance(options, image, { hosting, clients, replicas });
    this.floor = new FloorRaise(given({ versions: this.versions, clients, rescue: this.rescue }));
    this.services = this.#makeServices();
    completion.node = this;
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
    return commandPort(this.#context);
  }
}
