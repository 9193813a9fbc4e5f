/**
 * One node: everything between its ports, put together.
 *
 * ```
 *  Kafka clients ─▶ KafkaServer ─▶ handlers ─▶ Hosting ─▶ Partition ─▶ Replica ─▶ ReplicaLog (Store)
 *  peers ─▶ PeerTransport ─▶ Replicas ─▶ Replica …                       │
 *                    └─▶ controller.* ─▶ Controller ─▶ MetadataGroup ────┘─▶ image ─▶ Hosting, coordinators, lifecycle
 * ```
 *
 * The order of a start: store (lock, recovery) → peer listener → metadata group → Kafka listener → registration →
 * (unfenced) ready. Nothing here touches the outside but through `ports`; the same code runs in the simulator.
 */
import { METADATA_GROUP, millis, present } from '../../raft/index.ts';
import type { Millis, NodeId, Term, Voter } from '../../raft/index.ts';
import { describeFailure, SMALL_WRITE_BYTES, Scheduler } from '../../storage/index.ts';
import type { LogFailure } from '../../storage/index.ts';
import {
  BrokerLifecycle,
  Controller,
  ControllerClient,
  serveController,
  tellLeaderless,
} from '../cluster/controller/index.ts';
import type { BrokerLife, CommandPort, LifecycleState } from '../cluster/controller/index.ts';
import { MetadataGroup, MetadataHistory } from '../cluster/metadata-log/index.ts';
import type { Bootstrap, StartupRepair } from '../cluster/metadata-log/index.ts';
import {
  checkingNodes,
  emptyImage,
  hasAbsentReplica,
  HeldNames,
  ImageWaiters,
  integerOf,
  setBrokerConfig,
} from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import { NodeServing } from '../cluster/serving/index.ts';
import { memoryBudget } from '../config/index.ts';
import { Coordinators } from '../coordinators/index.ts';
import {
  CLIENT_SETTINGS,
  ControllerRequests,
  FailedReplicas,
  FoundLogs,
  GapRecovery,
  GapWriter,
  Hosting,
  dependsOn,
  isLowOnSpace,
  LogMaintenance,
  LossAcceptance,
  NodeBackups,
  nodeScrubber,
  partitionSettings,
  ProducerExchange,
  QueueHoles,
  QuorumGroups,
  REQUEST_TIMEOUT,
  replicationLimits,
} from '../partition/index.ts';
import type { ReplicaSpec } from '../partition/index.ts';
import { FeatureLevel } from '../platform/feature-level/index.ts';
import { longNow } from '../platform/ports/index.ts';
import { IgnoredOptions } from '../protocols/index.ts';
import type { NodeServices, ProtocolServer } from '../protocols/index.ts';
import { ProducerIds } from '../protocols/kafka/handlers/index.ts';
import { kafkaProtocol } from '../protocols/kafka/index.ts';
import type { KafkaServer } from '../protocols/kafka/server/index.ts';
import { NodeQueueEngine } from '../queue/engine/index.ts';
import { Forwarding, salvageEntries } from '../queue/forwarding/index.ts';
import { NodeOperations } from '../queue/operations/index.ts';
import type { OperationContext } from '../queue/operations/index.ts';
import { NodeHalfMessages } from '../queue/rocketmq/half/index.ts';
import { NodeRouting } from '../queue/routing/index.ts';
import { NodeQueues } from '../queue/service/index.ts';
import { SharePartitions } from '../queue/share/index.ts';
import { createPeerTransport } from '../replication/peer/index.ts';
import type { PeerEvents, PeerTransport } from '../replication/peer/index.ts';
import { Replica, Replicas, TurnQueue, SendThrottle } from '../replication/replica/index.ts';
import { linkAllowance, Rpc } from '../replication/rpc/index.ts';
import { serveAutopilot } from './autopilot-wiring.ts';
import { commitFallback } from './commit-fallback.ts';
import { clockPeers } from './clock-wiring.ts';
import { contactOf, controllerSettings, mayForward, registration, suspectOf } from './controller-wiring.ts';
import { makeBootstrap } from './founding.ts';
import { HealthMonitor } from './health/index.ts';
import { LazyMirrors } from './lazy-mirrors.ts';
import { groupConfig, metadataLogSettings } from './node-groups.ts';
import type { GroupOwner } from './node-groups.ts';
import type { ClusterNodeOptions } from './node-options.ts';
import { peerAddresses, transportOptions } from './peer-wiring.ts';
import { protocolGate } from './protocol-gate.ts';
import { lazySchemas } from './lazy-schemas.ts';
import { loadProtocol } from './protocol-servers.ts';
import { FeatureLevels } from './feature-levels.ts';
import { describeVoters, DISCOVER_VOTERS, VoterDiscovery } from './voter-discovery.ts';
import { Security } from '../security/index.ts';
import { ClientServer, LoadMonitor } from '../server/index.ts';
import type { LogRepairs, Scrubber } from '../replication/repair/index.ts';
import { makeRepairs, makeStartupRepair } from './repair-wiring.ts';
import { directoryEvents } from './replaced-directories.ts';
import { RescueWatch } from './rescue/rescue-watch.ts';
import { orderServices } from './service-order.ts';
import { Services } from './services.ts';
import { SpaceReports } from './space-reports.ts';

/** Between heartbeats while something is being waited for: what a start or a shutdown costs. */
const EAGER_INTERVAL = millis(5);
/** A start ends if the metadata log is unreadable again after each of so many repairs. */
const REPAIR_ROUNDS = 5;

export class ClusterNode implements NodeServices {
  readonly options: ClusterNodeOptions;
  readonly controller: Controller;
  readonly transport: PeerTransport;
  readonly rpc: Rpc;
  readonly versions: FeatureLevels;
  readonly replicas: Replicas;
  readonly history: MetadataHistory;
  readonly hosting: Hosting;
  readonly failed: FailedReplicas;
  readonly repairs: LogRepairs;
  readonly startupRepair: StartupRepair;
  /** Null unless the start found the metadata log damaged. Resolves when the node runs, has ended or stops. */
  repairing: Promise<void> | null = null;
  #hasHeardLeader = false;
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
  readonly #forwarding: Forwarding;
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
  readonly #owner: GroupOwner;
  readonly #client: ControllerClient;
  readonly maintenance: LogMaintenance;
  readonly #turns: TurnQueue;
  readonly #throttle: SendThrottle;
  readonly #bootstrap: Bootstrap;
  readonly #discovery: VoterDiscovery;
  readonly #found: FoundLogs;
  readonly #waiters: ImageWaiters;
  readonly #requests: ControllerRequests;
  readonly #quorums: QuorumGroups;
  readonly protocols: Record<string, ProtocolServer>;
  readonly #updateGate: () => void;
  readonly #services: Services;
  /** The bound port of each protocol. */
  readonly #boundPorts = new Map<string, number>();
  #metadata: MetadataGroup | null = null;
  #metadataLeader: { readonly leader: NodeId | null; readonly term: Term | null } = { leader: null, term: null };
  lowOnSpace: readonly NodeId[] = [];
  readonly #withoutSpace = new SpaceReports();
  #stopped = false;

  constructor(options: ClusterNodeOptions) {
    this.options = options;
    const { config, ports, store, incarnation } = options;
    const self: Voter = { node: config.node, directory: store.identity.directory };
    this.#owner = { self, incarnation, random: ports.random };
    this.history = new MetadataHistory(
      ports.disk,
      config.dataDirectory,
      ports.log,
      Scheduler.of(ports.clock).background,
    );
    this.ignoredOptions = new IgnoredOptions(ports);
    this.#found = new FoundLogs(store, ports.log);
    this.#waiters = new ImageWaiters(ports.clock, () => this.image());
    const { writeBacklog } = memoryBudget(options.config, ports.host);
    this.#turns = new TurnQueue(ports.clock, (send) => this.transport.together(send), writeBacklog);
    this.#turns.mayGather = true;
    this.replicas = new Replicas(ports.clock, this.#turns, () => store.status().waitingBytes > writeBacklog);
    this.transport = createPeerTransport(transportOptions(config, ports, store, incarnation), this.#peerEvents());
    this.transport.onRoom(() => this.replicas.onRoom());
    const life = { node: config.node, incarnation };
    this.serving = this.#makeServing(life);
    this.rpc = this.#makeRpc(life);
    this.#discovery = new VoterDiscovery(options, this.transport, this.rpc, () => this.#connectPeers());
    this.#bootstrap = makeBootstrap(this, self);
    this.versions = new FeatureLevels(options, this.transport, () => this.#voterIds());
    this.controller = this.#makeController();
    serveController(this.rpc, this.controller, (sender) => mayForward(this.image(), sender));
    this.#client = this.#makeControllerClient(life);
    this.#requests = new ControllerRequests(life, this.#client, ports.log);
    this.hosting = this.#makeHosting();
    serveAutopilot(this);
    this.repairs = makeRepairs(this);
    this.startupRepair = makeStartupRepair(this, this.repairs, () => this.#connectPeers());
    this.backups = this.#makeBackups();
    const image = (): MetadataImage => this.image();
    this.queueEngine = this.#makeQueueEngine();
    const { clock, log: sink } = ports;
    const around = { self: life, client: this.#client, clock, sink, hosting: this.hosting, image };
    this.#throttle = new SendThrottle(clock, replicationLimits(config.node, image), () => this.#turns.onRoom());
    this.failed = new FailedReplicas({ ...around, fatal: (reason) => ports.host.exit(74, reason) });
    this.#gaps = new GapWriter({ ...around, beforeWrite: (partition) => this.coordinators.beforeGap(partition) });
    const recovery = new GapRecovery({ ...around, store, rpc: this.rpc, repairs: this.repairs, gaps: this.#gaps });
    this.losses = new LossAcceptance({ ...around, store, recovery, waiters: this.#waiters });
    this.queueHoles = new QueueHoles({ ...around, recovery, rpc: this.rpc });
    this.rescue = new RescueWatch(this, recovery);
    this.#quorums = this.#makeQuorums(life);
    const producerIds = new ProducerIds({ self: config.node, incarnation, commands: this.commands() });
    this.coordinators = this.#makeCoordinators(producerIds);
    const coordinatorOf = (groupId: string): NodeId | null => this.coordinators.groups.topic.leaderOf(groupId);
    this.shares = new SharePartitions({ clock, sink, image, rpc: this.rpc, coordinatorOf, engine: this.queueEngine });
    this.lifecycle = this.#makeLifecycle();
    this.security = this.#makeSecurity();
    this.queues = this.#makeQueues(producerIds);
    const context = { ...this.#queueContext(), security: this.security };
    this.operations = new NodeOperations({ ...context, serving: this.serving });
    this.halfMessages = this.#makeHalfMessages();
    this.routing = this.#makeRouting();
    this.#forwarding = new Forwarding({ ...context, exchanges: this.routing.router }, this.rpc.allowanceMs);
    this.schemas = lazySchemas(this);
    this.clients = this.#makeClients();
    // Without the API there is no list of connections, so nothing else names the clients either.
    this.load = new LoadMonitor(ports, this.clients.connections, config.adminApi !== 'off');
    this.server = kafkaProtocol(this, producerIds);
    this.protocols = { kafka: this.server };
    this.#updateGate = protocolGate(this.serving, this.protocols, sink, (isOpen) => this.onAvailability?.(isOpen));
    this.health = new HealthMonitor(this, () => this.#onHealth());
    this.scrub = nodeScrubber(this);
    this.maintenance = new LogMaintenance(options, image, this);
    this.#services = this.#makeServices();
  }

  #makeServices(): Services {
    const own = {
      controllerClient: this.#client,
      peers: { onImage: () => (this.#metadata === null ? undefined : this.#connectPeers()) },
      gaps: this.#gaps,
      quorums: this.#quorums,
      requests: this.#requests,
      waiters: this.#waiters,
    };
    return new Services(orderServices(this, own));
  }

  #makeCoordinators(producerIds: ProducerIds): Coordinators {
    const { config, ports } = this.options;
    return new Coordinators({
      config,
      ports,
      image: () => this.image(),
      rpc: this.rpc,
      hosting: this.hosting,
      producerIds,
      isStale: () => this.serving.staleness !== null,
      ensureTopic: (name, settings) => this.#requests.ensureTopic(name, settings),
    });
  }

  #makeServing(self: BrokerLife): NodeServing {
    const { config, ports } = this.options;
    const onChange = (): void => {
      this.#updateGate();
      if (this.serving.hasStarted && !this.#stopped) this.options.onReady();
    };
    return new NodeServing(this, { self, clock: ports.clock, sessionMs: config.timing.brokerSession, onChange });
  }

  #makeRpc(self: BrokerLife): Rpc {
    const mayFragment = (): boolean => this.image().featureLevel >= FeatureLevel.V3;
    const { ports, config } = this.options;
    const rpc = new Rpc({
      self,
      ports,
      transport: this.transport,
      mayFragment,
      allowanceMs: linkAllowance(config.timing),
      largeItemBytes: config.thresholds?.relayedItem,
    });
    rpc.serve(DISCOVER_VOTERS, () => describeVoters(this.image()));
    return rpc;
  }

  #makeControllerClient(self: BrokerLife): ControllerClient {
    const { rpc, controller } = this;
    const knownController = (): NodeId | null => this.metadataLeader;
    return new ControllerClient(
      { self, clock: this.options.ports.clock, rpc, controller, knownController },
      { ...CLIENT_SETTINGS, requestTimeout: millis(REQUEST_TIMEOUT + rpc.allowanceMs) },
    );
  }

  #makeQuorums(self: BrokerLife): QuorumGroups {
    const { hosting, rpc, transport } = this;
    const { clock, log: sink } = this.options.ports;
    return new QuorumGroups({
      ...{ self, hosting, rpc, transport, clock, sink },
      directory: this.options.store.identity.directory,
      client: this.#client,
      waiters: this.#waiters,
      image: () => this.image(),
      metadata: () => this.#metadata?.replica ?? null,
    });
  }

  #makeController(): Controller {
    const { config, ports, incarnation } = this.options;
    return new Controller(
      {
        self: config.node,
        log: {
          append: (term, records) => this.#group().append(term, records),
          hearsMajority: () => this.#group().hearsMajority(),
          confirm: (term) => this.#group().confirm(term),
        },
        clock: ports.clock,
        random: ports.random.fork('controller'),
        sink: ports.log,
        rpc: this.rpc,
        contactOf: (node) => contactOf(this.transport, node, { node: config.node, incarnation }, ports.clock.now()),
        versions: this.versions,
        suspectOf: (node) => suspectOf(this.transport, node),
        knownController: () => this.metadataLeader,
        plannedRescue: () => this.rescue.planned(),
      },
      controllerSettings(config),
      emptyImage(),
    );
  }

  #makeSecurity(): Security {
    const { config, ports } = this.options;
    return new Security(config.security, {
      ports,
      commands: this.commands(),
      image: () => this.image(),
      isCurrent: this.serving.isRegistered,
      untilApplied: (applied, timeoutMs) => this.untilApplied(applied, timeoutMs),
    });
  }

  #makeClients(): ClientServer {
    const { config, ports } = this.options;
    const { connectionsMax, connectionsPerAddressMax } = config.limits;
    const defaults = { 'max.connections': connectionsMax, 'max.connections.per.ip': connectionsPerAddressMax };
    return new ClientServer({
      ports,
      security: this.security,
      memory: memoryBudget(config, ports.host),
      limit: (key) => integerOf(setBrokerConfig(this.image(), config.node, key) ?? `${defaults[key]}`),
    });
  }

  #makeQueueEngine(): NodeQueueEngine {
    const { config, ports } = this.options;
    return new NodeQueueEngine({
      config,
      ports,
      turns: this.#turns,
      commands: this.commands(),
      image: () => this.image(),
      untilApplied: (applied, timeoutMs) => this.untilApplied(applied, timeoutMs),
      responses: () => this.clients.responses,
      space: this.options.store.space,
      lastingDamage: ({ replica }) => this.repairs.lasting(replica.group),
      salvage: salvageEntries,
    });
  }

  #makeQueues(producerIds: ProducerIds): NodeQueues {
    const { config, ports, incarnation } = this.options;
    const queues: NodeQueues = new NodeQueues({
      self: config.node,
      incarnation,
      ports,
      streams: this.rpc.streams,
      hosting: this.hosting,
      security: this.security,
      commands: this.commands(),
      batchBytesDefault: config.topics.batchBytesMax,
      bufferBytes: memoryBudget(config, ports.host).publishes,
      isOverrun: () => this.clients.responses.isOverrun,
      engine: () => this.queueEngine,
      image: () => this.image(),
      transactions: () => pool,
      producerId: () => producerIds.next(),
      untilApplied: (applied, timeoutMs) => this.untilApplied(applied, timeoutMs),
    });
    const pool = this.coordinators.serveQueues(queues.leaders, incarnation);
    return queues;
  }

  #makeRouting(): NodeRouting {
    const { config, ports, incarnation } = this.options;
    return new NodeRouting({
      self: config.node,
      incarnation,
      ports,
      security: this.security,
      hosting: this.hosting,
      engine: this.queueEngine,
      rpc: this.rpc,
      streams: this.rpc.streams,
      queues: this.queues,
      operations: this.operations,
      commands: this.commands(),
      image: () => this.image(),
      untilApplied: (applied, timeoutMs) => this.untilApplied(applied, timeoutMs),
      onIgnored: (ignored) => this.ignoredOptions.report(ignored),
      lacksCoordinator: commitFallback(config, ports.log, () => this.image()),
      serving: this.serving,
      sessionMs: config.timing.brokerSession,
      heardAt: () => this.lifecycle.heardAt,
      leasedAt: () => this.lifecycle.leasedAt,
    });
  }

  #makeHalfMessages(): NodeHalfMessages {
    const context = { ...this.#queueContext(), operations: this.operations.internal };
    return new NodeHalfMessages(context, this.security.authorizer);
  }

  #queueContext(): OperationContext {
    const { clock, log, cron, disk, keyValues, random } = this.options.ports;
    return {
      ...{ clock, log, cron, disk, keyValues, random },
      dataDirectory: this.options.config.dataDirectory,
      traceBytesMax: this.options.config.thresholds?.trace,
      engine: this.queueEngine,
      holes: this.queueHoles,
      queues: this.queues,
      commands: this.commands(),
      image: () => this.image(),
      untilApplied: (applied, timeoutMs) => this.untilApplied(applied, timeoutMs),
    };
  }

  #makeHosting(): Hosting {
    const { config, ports, store, incarnation } = this.options;
    const producers = new ProducerExchange({
      store,
      self: config.node,
      clock: ports.clock,
      rpc: this.rpc,
      image: () => this.image(),
      partition: (topicId, index) => this.hosting.partition(topicId, index),
    });
    return new Hosting({
      self: config.node,
      incarnation,
      store,
      budget: Scheduler.of(ports.clock).replication,
      deferral: { clock: ports.clock, sliceReplicas: config.thresholds?.assignmentSlice },
      sink: ports.log,
      hooks: {
        wallNow: () => ports.clock.wallNow(),
        pendingStepMs: () => ports.clock.pendingStepMs,
        now: () => ports.clock.now(),
        longNow: () => longNow(ports.clock),
        sink: ports.log,
        mayTakeMore: () => !this.replicas.isBacklogged(),
        inSession: () => this.serving.hasSession,
        onLeadership: (partition) => this.coordinators.onLeadership(partition),
        onProposeIsr: (partition, proposal) => {
          const { topicId, index } = partition.id;
          const { term, version, isr, expelled } = proposal;
          const nodes = expelled.join(',');
          if (nodes !== '') ports.log.log('error', 'replicas have lost committed records', { topicId, index, nodes });
          void this.#client.proposeIsr({ topicId, partition: index, leaderTerm: term, version, isr, expelled });
        },
        onViolation: (partition, reason) => this.failed.onViolation(partition, reason),
        onQueuePartition: (partition) => this.queueEngine.host(partition),
        onPinned: (partition) => this.#forwarding.onPinned(partition),
        featureLevel: () => this.image().featureLevel,
        producerPeers: (id) => producers.peersOf(id),
        isHeld: (id) => this.backups.holds.covers(id),
        dependsOnLowNodes: (id) => this.#dependsOn(id, this.#withoutSpace.latest.sends),
        hasAbsentReplica: ({ topicId, index }) => hasAbsentReplica(this.image(), topicId, index),
        onQuorumLeader: (partition) => this.#requests.reportQuorumLeader(partition),
      },
      openLog: (group, directory, settings) => this.#found.open(group, directory, settings),
      forgetLog: (group) => this.#found.forget(group),
      settingsOf: (topic, image, index) =>
        partitionSettings(image, topic, { flush: config.flush, ...config.topics }, config.node, index),
      startReplica: (spec) => this.#startReplica(spec),
      metadataTruncated: () => this.#metadata?.replica.hasQuarantined === true || this.rescue.keepsUnknownLogs,
      onOrphansGone: () => this.rescue.onOrphansGone(),
      stopReplica: (group) => this.replicas.remove(group),
      onRecovering: () => this.failed.onChange(),
    });
  }

  #makeBackups(): NodeBackups {
    const { config, ports, store, incarnation } = this.options;
    return new NodeBackups({
      self: config.node,
      incarnation,
      ports,
      rpc: this.rpc,
      hosting: this.hosting,
      replicas: this.replicas,
      commands: this.commands(),
      image: () => this.image(),
      untilApplied: (applied, timeoutMs) => this.untilApplied(applied, timeoutMs),
      isLowOnSpace: () => isLowOnSpace(store, this.hosting),
    });
  }

  #makeLifecycle(): BrokerLifecycle {
    const { config, ports, store, incarnation } = this.options;
    return new BrokerLifecycle(
      {
        registration: registration(config, store, incarnation),
        client: this.#client,
        clock: ports.clock,
        sink: ports.log,
        found: () => this.#found.replicas(),
        persistIncarnation: (kind, life) => store.setIncarnation(kind, life),
        image: () => this.image(),
        featureLevel: () => (this.image().clusterId === null ? null : this.image().featureLevel),
        ready: () => this.hosting.opening === 0 && !ports.clock.isProvisional,
        hasUncheckedLogs: () => this.#found.hasUnchecked && (this.hosting.unchecked > 0 || this.failed.hasUnreported),
        space: {
          isLow: () => isLowOnSpace(store, this.hosting),
          isFull: () => store.status().isFull,
          isAtFloor: () => !store.space.admits('decision', SMALL_WRITE_BYTES),
          onLowNodes: (nodes, full, atFloor) => {
            // A node that is low itself knows better how much each of its queues needs.
            const sends = nodes.includes(config.node) ? [] : nodes;
            this.#withoutSpace.note({ sends, copy: full, records: full, decision: atFloor }, ports.clock.now());
            this.lowOnSpace = nodes;
            this.#quorums.handover.onLowSpace(nodes);
          },
        },
        onState: (state) => this.#onLifecycle(state),
        onInsecure: (message) => this.options.onEnd({ kind: 'insecure', message }),
      },
      {
        heartbeatInterval: millis(config.timing.brokerSession / 4),
        eagerInterval: EAGER_INTERVAL,
        requestTimeout: millis(REQUEST_TIMEOUT + this.rpc.allowanceMs),
      },
    );
  }

  get kafkaPort(): number {
    return this.#boundPorts.get('kafka') ?? 0;
  }
  get metadata(): MetadataGroup | null {
    return this.#metadata;
  }

  get metadataLeader(): NodeId | null {
    return this.#metadataLeader.leader;
  }

  image(): MetadataImage {
    return this.#metadata?.image ?? emptyImage();
  }

  untilApplied(applied: (image: MetadataImage) => boolean, timeoutMs: number): Promise<boolean> {
    return this.#waiters.until(applied, timeoutMs);
  }

  /** Resolves when the listeners are bound and the metadata group runs or is being repaired. Rejects with ListenError. */
  async start(): Promise<void> {
    await this.security.start();
    this.options.ports.clock.start(clockPeers(this));
    await this.transport.start();
    for (const each of this.options.config.protocols) {
      const server = await loadProtocol(this, each);
      if (server !== null) this.protocols[each.name] = server;
    }
    for (const [name, server] of Object.entries(this.protocols)) this.#boundPorts.set(name, await server.start());
    const opened = await this.#openMetadata();
    if ('failed' in opened) this.repairing = this.#repairAndRun(opened.failed);
    else await this.#run(opened);
  }

  async #repairAndRun(damage: LogFailure, rounds = REPAIR_ROUNDS): Promise<void> {
    this.#discovery.start(this);
    const failed = rounds > 0 && damage.transient === undefined ? await this.startupRepair.run(damage) : damage;
    if (this.#stopped) return;
    if (failed !== null) {
      const isReplaceable = failed.kind === 'damaged' && this.#hasHeardLeader;
      return this.options.onEnd({ kind: 'damaged', reason: describeFailure(failed), isReplaceable });
    }
    const opened = await this.#openMetadata();
    if ('failed' in opened) return this.#repairAndRun(opened.failed, rounds - 1);
    this.options.ports.log.log('warn', 'the metadata log is repaired');
    await this.#run(opened);
  }

  async #run(opened: MetadataGroup): Promise<void> {
    this.options.store.onLogFailure((group, failure) => this.failed.onLogFailure(group, failure));
    this.options.store.onHoles((group) => this.hosting.refreshStage(group));
    this.options.store.onHeldUp((group, reason) => this.hosting.refuseWaiting(group, reason));
    await this.#found.openAll();
    this.#metadata = opened;
    this.replicas.add(opened.replica);
    opened.start();
    this.#bootstrap.start(this.#voterIds().length > 0);
    // Others may have connected, and the voters been found, while the log was being opened.
    const { voters } = this.#bootstrap;
    if (voters !== null) opened.replica.input({ kind: 'bootstrap', voters });
    this.#connectPeers();
    this.#discovery.start(this);
    this.health.start();
    this.#services.start();
  }

  #openMetadata(): ReturnType<typeof MetadataGroup.open> {
    const { config, ports, store } = this.options;
    return MetadataGroup.open({
      config: groupConfig(config, 'quorum', this.#owner, METADATA_GROUP),
      store,
      settings: metadataLogSettings(config),
      initialVoters: this.#bootstrap.voters,
      clock: ports.clock,
      transport: this.transport,
      turns: this.#turns,
      sink: ports.log,
      history: this.history,
      snapshotEveryBytes: config.metadataSnapshotBytes,
      largeCommitRecords: config.thresholds?.largeCommit,
      onDue: (due, replica) => this.replicas.noteDue(due, replica),
      fatal: (reason) => ports.host.exit(70, reason),
      events: {
        onImage: (image) => this.#services.onImage(image),
        onLeadership: (term, termStart, cause) => {
          this.controller.onLeadership(term, termStart, cause);
          this.onElected?.(term);
        },
        onLeadershipLost: () => this.controller.onLeadershipLost(),
        onLeader: (leader, term) => {
          this.#metadataLeader = { leader, term };
          this.mirrors.onImage();
          if (leader === null) return;
          this.transport.updateIdentity({ empty: false });
          this.#client.onControllerKnown();
        },
      },
    });
  }

  /** Controlled shutdown: leaderships move away first, then everything closes; the store is closed by the owner. */
  async stop(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    this.startupRepair.stop();
    if (this.repairing !== null) await this.repairing;
    const { config, ports } = this.options;
    const served = this.lifecycle.state === 'serving';
    this.serving.leave();
    this.#bootstrap.stop();
    this.transport.stopDelaying();
    this.queueEngine.stopDelaying();
    this.health.stop();
    const commits = this.queues.committer.stop();
    if (commits !== null) await commits;
    await this.lifecycle.shutdown(config.timing.controlledShutdown);
    if (served) tellLeaderless(this.image(), config.node, ports.log);
    for (const server of Object.values(this.protocols)) await server.stop();
    await this.#services.stop();
    this.#discovery.stop();
    ports.clock.stop();
    this.rpc.close();
    await this.transport.stop();
    this.replicas.close();
    await this.queueEngine.close();
    this.#forwarding.close();
    await this.operations.close();
  }

  /** How handlers and the node itself ask the controller. */
  commands(): CommandPort {
    const direct: CommandPort = {
      submit: (command, timeout) =>
        this.#client.ask(command, timeout, command.kind === 'allocate-producer-ids' ? 'repeatable' : 'once'),
    };
    return {
      submit: (command, timeout) =>
        command.kind === 'elect-leaders' && command.election === 'unclean'
          ? this.#waitForChecks(timeout).then((left) => direct.submit(command, left))
          : this.queues.forwardingWait.submit(direct, command, timeout),
    };
  }

  /** The controller elects no unchecked log uncleanly. Resolves to what is left of `timeout`. */
  async #waitForChecks(timeout: Millis): Promise<Millis> {
    const { clock } = this.options.ports;
    const deadline = clock.now() + timeout;
    await this.untilApplied((image) => checkingNodes(image).length === 0, timeout * 0.75);
    return millis(Math.max(deadline - clock.now(), timeout / 4));
  }

  #voterIds(): readonly NodeId[] {
    return (this.#metadata?.replica.status().voters ?? []).map(({ node }) => node);
  }

  #group(): MetadataGroup {
    return present(this.#metadata, 'metadata group');
  }

  #peerEvents(): PeerEvents {
    return {
      onMessage: (from, group, message, attachment) => {
        if (this.#metadata === null && group === METADATA_GROUP) this.#hasHeardLeader ||= message.kind === 'append';
        if (this.hosting.isPremature(group, message)) return;
        this.hosting.beforeMessage(group, message.kind);
        if (message.kind === 'pre-vote') this.#quorums.offlineVoters.onPreVote(from.node, group, message);
        this.replicas.onMessage(from.node, group, message, attachment);
      },
      onPart: (from, group) => this.replicas.onPart(from.node, group),
      onQueued: (node, group, queuedAppends) => this.replicas.onQueued(node, group, queuedAppends),
      ...directoryEvents(this),
      isNew: () => this.options.store.identity.clusterId === null,
      onGreeted: (greeting) => this.#bootstrap.onGreeted(greeting),
      registrationOf: (node) => this.#metadata?.knownBrokers.get(node),
      onConnected: (peer) => {
        this.options.ports.clock.onConnected(peer.node);
        this.#bootstrap.onConnected(peer);
        this.replicas.onConnected(peer);
        this.rpc.streams.onConnected(peer.node);
        this.startupRepair.onConnected(peer.node);
        this.repairs.onConnected();
      },
      onDisconnected: (node) => {
        this.options.ports.clock.onDisconnected(node);
        this.#bootstrap.onDisconnected(node);
        this.replicas.onDisconnected(node);
        this.rpc.onDisconnected(node);
      },
      onCall: (from, item) => this.rpc.onCall(from, item),
      onPost: (from, body) => this.rpc.streams.onPost(from.node, body),
      onSuspect: (node, incarnation) => {
        this.options.ports.log.log('info', 'peer suspected down', { node, incarnation });
        this.replicas.onSuspect(node);
        this.controller.onSuspect(node, incarnation);
      },
    };
  }

  #connectPeers(): void {
    const brokers = this.#metadata?.knownBrokers ?? this.startupRepair.brokers;
    this.transport.setPeers(peerAddresses(brokers, this.options.config, this.#discovery.addresses));
  }

  #dependsOn({ topicId, index }: ReplicaSpec['id'], nodes: readonly NodeId[] | undefined): boolean {
    return nodes !== undefined && nodes.length > 0 && dependsOn(this.image(), topicId, index, nodes);
  }

  #startReplica(spec: ReplicaSpec): Replica {
    const { config, ports } = this.options;
    // No spreads: V8 would give each replica's options a hidden class of its own, and every access to them would miss its cache.
    const started = new Replica({
      config: groupConfig(config, spec.policy, this.#owner, spec.group),
      group: spec.group,
      log: spec.log,
      recovered: spec.recovered,
      clock: ports.clock,
      transport: this.transport,
      turns: this.#turns,
      throttle: this.#throttle,
      sink: ports.log,
      snapshots: null,
      maySkip: (hole, from, followerStart) =>
        this.image().featureLevel >= FeatureLevel.V5 && this.repairs.maySkip(spec.group, hole, from, followerStart),
      lacksReplicas: (use) => this.#dependsOn(spec.id, this.#withoutSpace.latest[use]),
      // After two heartbeat intervals.
      hasLeaderStopped: (use) =>
        this.#dependsOn(
          spec.id,
          this.#withoutSpace.namedSince(use, ports.clock.now() - config.timing.brokerSession / 2),
        ),
      isNeeded: () => this.#dependsOn(spec.id, [config.node]),
      notify: spec.notify,
      onDue: (due, replica) => this.replicas.noteDue(due, replica),
    });
    this.replicas.add(started);
    const hasHoles = spec.log.integrity.holes.length > 0;
    if (hasHoles) this.repairs.onHoles(spec.group);
    this.scrub.onOpening(spec.group, hasHoles);
    return started;
  }

  #onLifecycle(state: LifecycleState): void {
    this.options.ports.log.log('info', 'broker state', { state });
    this.serving.onLifecycle();
    if (state === 'serving') this.#discovery.stop();
    if (state === 'serving') this.scrub.start();
    if (state === 'serving')
      void Promise.all([this.queueEngine.openIfPresent(), this.operations.traces.openIfPresent()]);
    if (state === 'superseded') this.options.onEnd({ kind: 'superseded' });
  }

  #onHealth(): void {
    this.#updateGate();
    if (this.serving.admission.handsOver) this.#quorums.handover.giveWay();
  }
}
