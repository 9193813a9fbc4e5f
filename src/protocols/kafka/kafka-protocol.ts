/** Builds the Kafka listener, with its handlers and limits, from the services of a node. */
import type { NodeId } from '../../../raft/index.ts';
import { integerOf, setBrokerConfig } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { memoryBudget } from '../../config/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import type { NodeServices } from '../index.ts';
import { logDirectory, quorumSource } from './described-node.ts';
import { FetchSessions } from './handlers/index.ts';
import type { ProducerIds } from './handlers/index.ts';
import { serverHandlers } from './server-handlers.ts';
import type { ServedBy } from './server-handlers.ts';
import { KafkaServer } from './server/index.ts';
import { networkFor } from '../../platform/ports/index.ts';

export function kafkaProtocol(node: NodeServices, producerIds: ProducerIds): KafkaServer {
  const { config, ports } = node.options;
  return kafkaServer(config, ports, {
    broker: {
      self: config.node,
      clock: ports.clock,
      image: () => node.image(),
      partition: (topicId, index) => node.hosting.partition(topicId, index),
    },
    commands: node.commands(),
    coordinators: node.coordinators,
    queues: node.queues,
    fencedError: () => node.fencedError,
    messages: node.messages,
    security: node.security,
    config,
    sessions: new FetchSessions(config.limits.fetchSessionsMax, ports.random.fork('fetch sessions')),
    shares: node.shares,
    rpc: node.rpc,
    producerIds,
    directory: logDirectory(node),
    quorum: quorumSource(node),
    controller: () => usableController(node.image(), node.metadataLeader, config.node),
    controllerLevels: () => (node.metadataLeader === null ? null : node.versions.softwareOf(node.metadataLeader)),
    untilApplied: (applied, timeoutMs) => node.untilApplied(applied, timeoutMs),
    isRegistered: (image) => image.brokers.get(config.node)?.incarnation === node.options.incarnation,
  });
}

/** The Kafka listener with its handlers and limits. */
function kafkaServer(config: NodeConfig, ports: Ports, by: ServedBy): KafkaServer {
  const { limits } = config;
  const memory = memoryBudget(config, ports.host);
  const setOr = (key: string, own: number): number => {
    const set = setBrokerConfig(by.broker.image(), config.node, key);
    return set === null ? own : integerOf(set);
  };
  const server: KafkaServer = new KafkaServer({
    clock: ports.clock,
    sink: ports.log,
    security: by.security,
    listeners: config.listeners.map((listener) => ({ ...listener, network: networkFor(ports, listener.tls) })),
    handlers: serverHandlers(by, ports.log, () => server.memory.left),
    limits: {
      requestBytesMax: limits.requestBytesMax,
      connectionsMax: () => setOr('max.connections', limits.connectionsMax),
      connectionsPerAddressMax: () => setOr('max.connections.per.ip', limits.connectionsPerAddressMax),
      responseBytesMax: memory.responses,
      queuedRequestBytesMax: memory.requests,
      pendingRequestsMax: 64,
      pendingBytesMax: config.thresholds?.connectionRequests ?? 32 << 20,
      unsentBytesMax: config.thresholds?.connectionResponses ?? 4 << 20,
      requestMs: 30_000,
      idleMs: limits.connectionIdleMs,
    },
  });
  return server;
}

/** The controller as clients are told: the real one when it serves, else this node, since admin requests reach it from everywhere. */
function usableController(image: MetadataImage, controller: NodeId | null, self: NodeId): NodeId {
  const broker = controller === null ? undefined : image.brokers.get(controller);
  return controller === null || broker === undefined || broker.fenced ? self : controller;
}
