/** Builds what hosts the partitions: their replicas, the quorum groups and the holds of backups. */
import type { NodeId } from '../../raft/index.ts';
import { Scheduler } from '../../storage/index.ts';
import type { BrokerLife } from '../cluster/controller/index.ts';
import { hasAbsentReplica } from '../cluster/metadata/index.ts';
import {
  AbortMemory,
  Hosting,
  dependsOn,
  exchangeVoterEnds,
  isLowOnSpace,
  NodeBackups,
  partitionSettings,
  ProducerExchange,
  ProducerMemory,
  QuorumGroups,
} from '../partition/index.ts';
import type { ReplicaSpec } from '../partition/index.ts';
import { limitedLog, longNow } from '../platform/ports/index.ts';
import { Replica } from '../replication/replica/index.ts';
import type { Needs } from './builder-context.ts';
import { groupConfig } from './node-groups.ts';
import type { NodeParts } from './node-parts.ts';

export function makeHosting(
  parts: Needs<'rpc' | 'replicas' | 'serving' | 'client' | 'requests' | 'found' | 'memory'>,
): Hosting {
  const { config, ports, store, incarnation } = parts.options;
  const producers = new ProducerExchange({
    store,
    self: config.node,
    clock: ports.clock,
    rpc: parts.rpc,
    image: () => parts.image(),
    partition: (topicId, index) => parts.later.hosting.partition(topicId, index),
  });
  const producerMemory = new ProducerMemory(parts.memory.limit('producers'), limitedLog(ports.log, ports.clock));
  parts.memory.report('producers', producerMemory);
  const abortMemory = new AbortMemory(parts.memory.limit('aborts'), ports.clock, () =>
    parts.later.hosting
      .all()
      .map(({ id, producers }) => ({ topic: id.topic, size: producers.state.aborted.entries.length })),
  );
  parts.memory.report('aborts', abortMemory);
  return new Hosting({
    self: config.node,
    incarnation,
    store,
    budget: Scheduler.of(ports.clock).replication,
    oldSpaceBytes: ports.host.oldSpaceBytes?.(),
    deferral: { clock: ports.clock, sliceReplicas: config.thresholds?.assignmentSlice },
    sink: ports.log,
    hooks: {
      wallNow: () => ports.clock.wallNow(),
      pendingStepMs: () => ports.clock.pendingStepMs,
      now: () => ports.clock.now(),
      longNow: () => longNow(ports.clock),
      sink: ports.log,
      mayTakeMore: () => !parts.replicas.isBacklogged(),
      runSteps: (steps) => Scheduler.of(ports.clock).current.run(steps),
      inSession: () => parts.serving.hasSession,
      onLeadership: (partition) => parts.later.coordinators.onLeadership(partition),
      onProposeIsr: (partition, proposal) => {
        const { topicId, index } = partition.id;
        const { term, version, isr, expelled } = proposal;
        const nodes = expelled.join(',');
        if (nodes !== '') ports.log.log('error', 'replicas have lost committed records', { topicId, index, nodes });
        void parts.client.proposeIsr({ topicId, partition: index, leaderTerm: term, version, isr, expelled });
      },
      onViolation: (partition, reason) => parts.later.failed.onViolation(partition, reason),
      onQueuePartition: (partition) => parts.later.queueEngine.host(partition),
      onPinned: (partition) => parts.later.forwarding.onPinned(partition),
      producerPeers: (id) => producers.peersOf(id),
      producerMemory,
      abortMemory,
      isHeld: (id) => parts.later.backups.holds.covers(id),
      dependsOnLowNodes: (id) => dependsOnNodes(parts.later, id, parts.later.withoutSpace.latest.sends),
      hasAbsentReplica: ({ topicId, index }) => hasAbsentReplica(parts.image(), topicId, index),
      askVotersEnd: exchangeVoterEnds(parts.rpc, (topicId, index) => parts.later.hosting.partition(topicId, index)),
      onQuorumLeader: (partition) => parts.requests.reportQuorumLeader(partition),
    },
    openLog: (group, directory, settings) => parts.found.open(group, directory, settings),
    forgetLog: (group) => parts.found.forget(group),
    settingsOf: (topic, image, index) =>
      partitionSettings(image, topic, { flush: config.flush, ...config.topics }, config.node, index),
    startReplica: (spec) => startReplica(parts.later, spec),
    metadataTruncated: () => parts.metadata?.replica.hasQuarantined === true || parts.later.rescue.keepsUnknownLogs,
    onOrphansGone: () => parts.later.rescue.onOrphansGone(),
    stopReplica: (group) => parts.replicas.remove(group),
    onRecovering: () => parts.later.failed.onChange(),
  });
}

function startReplica(parts: NodeParts, spec: ReplicaSpec): Replica {
  const { config, ports } = parts.options;
  // No spreads: V8 would give each replica's options a hidden class of its own, and every access to them would miss its cache.
  const started = new Replica({
    config: groupConfig(config, spec.policy, parts.owner, spec.group),
    group: spec.group,
    log: spec.log,
    recovered: spec.recovered,
    clock: ports.clock,
    transport: parts.transport,
    turns: parts.turns,
    throttle: parts.throttle,
    sink: ports.log,
    snapshots: null,
    maySkip: (hole, from, followerStart) => parts.repairs.maySkip(spec.group, hole, from, followerStart),
    lacksReplicas: (use) => dependsOnNodes(parts, spec.id, parts.withoutSpace.latest[use]),
    // After two heartbeat intervals.
    hasLeaderStopped: (use) =>
      dependsOnNodes(
        parts,
        spec.id,
        parts.withoutSpace.namedSince(use, ports.clock.now() - config.timing.brokerSession / 2),
      ),
    isNeeded: () => dependsOnNodes(parts, spec.id, [config.node]),
    notify: spec.notify,
    onDue: (due, replica) => parts.replicas.noteDue(due, replica),
  });
  parts.replicas.add(started);
  const hasHoles = spec.log.integrity.holes.length > 0;
  if (hasHoles) parts.repairs.onHoles(spec.group);
  parts.scrub.onOpening(spec.group, hasHoles);
  return started;
}

function dependsOnNodes(
  parts: NodeParts,
  { topicId, index }: ReplicaSpec['id'],
  nodes: readonly NodeId[] | undefined,
): boolean {
  return nodes !== undefined && nodes.length > 0 && dependsOn(parts.image(), topicId, index, nodes);
}

export function makeQuorums(
  parts: Needs<'hosting' | 'rpc' | 'transport' | 'client' | 'waiters'>,
  self: BrokerLife,
): QuorumGroups {
  const { hosting, rpc, transport } = parts;
  const { clock, log: sink } = parts.options.ports;
  return new QuorumGroups({
    ...{ self, hosting, rpc, transport, clock, sink },
    directory: parts.options.store.identity.directory,
    client: parts.client,
    waiters: parts.waiters,
    image: () => parts.image(),
    metadata: () => parts.metadata?.replica ?? null,
  });
}

export function makeBackups(parts: Needs<'rpc' | 'hosting' | 'replicas'>): NodeBackups {
  const { config, ports, store, incarnation } = parts.options;
  return new NodeBackups({
    self: config.node,
    incarnation,
    ports,
    rpc: parts.rpc,
    hosting: parts.hosting,
    replicas: parts.replicas,
    commands: parts.commands(),
    image: () => parts.image(),
    untilApplied: (applied, timeoutMs) => parts.untilApplied(applied, timeoutMs),
    isLowOnSpace: () => isLowOnSpace(store, parts.hosting),
  });
}
