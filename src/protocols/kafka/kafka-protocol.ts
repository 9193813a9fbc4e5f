/** Builds the Kafka listener, with its handlers and limits, from the services of a node. */
import type { NodeId } from '../../../raft/index.ts';
import { STATE_KINDS } from '../../cluster/memory/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { voterContact } from '../index.ts';
import type { NodeServices } from '../index.ts';
import { logDirectory, quorumSource } from './described-node.ts';
import { FetchSessions } from './handlers/index.ts';
import type { ProducerIds } from './handlers/index.ts';
import { serverHandlers } from './server-handlers.ts';
import type { ServedBy } from './server-handlers.ts';
import { KafkaServer } from './server/index.ts';

export function kafkaProtocol(node: NodeServices, producerIds: ProducerIds): KafkaServer {
  const { config, ports } = node.options;
  return kafkaServer(node, {
    broker: {
      self: config.node,
      voterContact: () => voterContact(node),
      clock: ports.clock,
      image: () => node.image(),
      serving: node.serving,
      partition: (topicId, index) => node.hosting.use(topicId, index),
    },
    commands: node.commands(),
    backups: node.backups,
    coordinators: node.coordinators,
    queues: node.queues,
    routing: node.routing,
    operations: node.operations,
    halfMessages: node.halfMessages,
    schemas: node.schemas,
    mirrors: node.mirrors,
    security: node.security,
    config,
    sessions: fetchSessions(node),
    consumerMemory: node.memory.consumers,
    sessionMemory: node.clients.sessions,
    shares: node.shares,
    rpc: node.rpc,
    producerIds,
    heldNames: node.heldNames,
    directory: logDirectory(node),
    quorum: quorumSource(node),
    controller: () => usableController(node.image(), node.metadataLeader, config.node),
    untilApplied: (applied, timeoutMs) => node.untilApplied(applied, timeoutMs),
  });
}

function fetchSessions({ memory, options: { config, ports } }: NodeServices): FetchSessions {
  const { partition } = STATE_KINDS.sessions.costs;
  const partitionsMax = (): number => (memory.isHeapShort ? 0 : memory.available('sessions') / partition);
  const sessions = new FetchSessions(
    config.limits.fetchSessionsMax,
    ports.random.fork('fetch sessions'),
    partitionsMax,
  );
  memory.report('sessions', {
    bytes: () => sessions.countPartitions(ports.clock.now()) * partition,
    describe: () => `${sessions.size} sessions`,
  });
  memory.addCache(() => sessions.clear());
  return sessions;
}

/** The Kafka listener with its handlers and limits. */
function kafkaServer({ clients, options: { config, ports } }: NodeServices, by: ServedBy): KafkaServer {
  return new KafkaServer(clients, {
    listeners: config.listeners,
    handlers: serverHandlers(by, ports.log, () => clients.responses.left),
    limits: {
      requestBytesMax: config.limits.requestBytesMax,
      pendingRequestsMax: 64,
      pendingBytesMax: config.thresholds?.connectionRequests ?? 32 << 20,
      unsentBytesMax: config.thresholds?.connectionResponses ?? 4 << 20,
      idleMs: config.limits.connectionIdleMs,
    },
  });
}

/** The controller as clients are told: the real one when it serves, else this node, since admin requests reach it from everywhere. */
function usableController(image: MetadataImage, controller: NodeId | null, self: NodeId): NodeId {
  const broker = controller === null ? undefined : image.brokers.get(controller);
  return controller === null || broker === undefined || broker.fenced ? self : controller;
}
