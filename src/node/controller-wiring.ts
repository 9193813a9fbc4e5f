/** Connects the controller and broker registration to the node's configuration and peer transport. */
import { millis, present } from '../../raft/index.ts';
import type { Incarnation, Millis, NodeId } from '../../raft/index.ts';
import type { Store } from '../../storage/index.ts';
import { reportedSettings, retentionInForce } from '../config/index.ts';
import type { NodeConfig } from '../config/index.ts';
import type { BrokerLife, ContactOf, Controller, RegisterBroker } from '../cluster/controller/index.ts';
import type { PeerTransport } from '../replication/peer/index.ts';
import { THIS_SOFTWARE } from '../platform/feature-level/index.ts';
import { DEFAULT_LISTENER, sharedGuards } from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import { isRegistered } from '../cluster/serving/index.ts';

const PARTITIONS_PER_COMMAND_MAX = 100_000;
const WAITING_COMMANDS_MAX = 1000;

export function controllerSettings(config: NodeConfig): ConstructorParameters<typeof Controller>[1] {
  const { topics, timing } = config;
  return {
    sessionTimeout: timing.brokerSession,
    diskStallTimeout: timing.diskStall,
    leaderBalanceInterval: millis(10_000),
    lossyWait: millis(30_000),
    compareWait: timing.compareWait,
    waitingMax: WAITING_COMMANDS_MAX,
    autopilot: config.autopilot,
    defaults: {
      partitions: topics.partitions,
      replicationFactor: topics.replicationFactor,
      voters: config.voters.length,
      partitionsPerCommandMax: PARTITIONS_PER_COMMAND_MAX,
      flush: config.flush,
      clusterId: config.clusterId,
      autopilot: config.autopilot.initialMode,
      retention: (image, unit) =>
        retentionInForce(image, `log.retention.${unit}`, unit === 'ms' ? topics.retentionMs : topics.retentionBytes),
    },
  };
}

export function registration(
  config: NodeConfig,
  store: Store,
  incarnation: Incarnation,
  stateBytes: number | undefined,
): Omit<RegisterBroker, 'kind' | 'found'> {
  const listeners = config.listeners.map(({ name, advertised }) => ({ name, ...advertised }));
  return {
    node: config.node,
    incarnation,
    directory: store.identity.directory,
    kafka: present(config.listeners[0], 'a listener').advertised,
    ...(listeners.some(({ name }) => name !== DEFAULT_LISTENER) && { listeners }),
    peer: config.peer.advertised,
    admin: config.admin.advertised,
    rack: config.rack,
    settings: { ...reportedSettings(config), ...(stateBytes !== undefined && { stateBytes }) },
    levels: THIS_SOFTWARE,
    ...(config.machine !== config.node && { machine: config.machine }),
    knownIncarnations: [store.standing.registered, ...store.standing.attempted].filter((known) => known !== null),
  };
}

/** Each node checks its own clients. A secured cluster relies on that only once it has accepted the node's settings. */
export function mayForward(image: MetadataImage, { node, incarnation }: BrokerLife): boolean {
  return isRegistered(image, node, incarnation) || sharedGuards(image).length === 0;
}

/** The last sign of a broker's life that this node has, for the controller's sessions. Of itself it has one now. */
export function contactOf(
  transport: PeerTransport,
  node: NodeId,
  self: BrokerLife,
  now: Millis,
): ReturnType<ContactOf> {
  if (node === self.node) return { incarnation: self.incarnation, lastFrameAt: now };
  const status = transport.status(node);
  if (status === null || status.identity === null || status.lastFrameAt === null) return null;
  return { incarnation: status.identity.incarnation, lastFrameAt: status.lastFrameAt };
}

/** The life of `node` that probably ended: its connections broke and nobody listens there. */
export function suspectOf(transport: PeerTransport, node: NodeId): Incarnation | null {
  const status = transport.status(node);
  return status?.suspected === true ? (status.identity?.incarnation ?? null) : null;
}
