/** Connects the peer transport to the node's configuration, identity and metadata. */
import { byteCount, millis } from '../../raft/index.ts';
import type { Incarnation, NodeId } from '../../raft/index.ts';
import type { Store } from '../../storage/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import type { NodeConfig } from '../config/index.ts';
import type { Ports } from '../platform/ports/index.ts';
import type { PeerEndpoint, PeerTransport, PeerTransportOptions, Registration } from '../replication/peer/index.ts';
import { DEFAULT_PEER_LIMITS, DEFAULT_PEER_TIMINGS } from '../replication/peer/index.ts';
import { linkAllowance } from '../replication/rpc/index.ts';
import { THIS_SOFTWARE } from '../platform/feature-level/index.ts';
import { networkFor } from '../platform/ports/index.ts';
import { longestDialPause } from './founding.ts';

export function transportOptions(
  config: NodeConfig,
  ports: Ports,
  store: Store,
  incarnation: Incarnation,
): PeerTransportOptions {
  const { timing } = config;
  const { directory, clusterId } = store.identity;
  return {
    self: {
      node: config.node,
      incarnation,
      directory,
      software: THIS_SOFTWARE,
      clusterId,
      empty: store.empty,
      missingSettings: config.missingSettings,
    },
    listen: config.peer,
    advertised: config.peer.advertised,
    ports: { ...ports, network: networkFor(ports, config.peer.tls) },
    limits: {
      // More than a jumbo frame.
      paddingBytes: 10_000,
      frameBytesTarget: byteCount(config.thresholds?.peerFrame ?? DEFAULT_PEER_LIMITS.frameBytesTarget),
      dataQueueBytesMax: byteCount(config.thresholds?.peerQueue ?? DEFAULT_PEER_LIMITS.dataQueueBytesMax),
    },
    timings: {
      // An idle lane can be silent for two keep-alive intervals.
      keepAlive: millis(Math.min(timing.heartbeat, timing.brokerSession / 4)),
      handshake: millis(DEFAULT_PEER_TIMINGS.handshake + linkAllowance(timing)),
      silence: timing.brokerSession,
      // While the session timeout is being raised, peers still judge this lane by the old one.
      dataKeepAlive: millis(Math.min(timing.brokerSession, 2000)),
      dataSilence: millis(4 * timing.brokerSession),
      retryMax: longestDialPause(config),
      hintMax: timing.brokerSession,
    },
  };
}

/** The first metadata that names the cluster: the node is of that one from now on. */
export function joinCluster({ clusterId }: MetadataImage, store: Store, transport: PeerTransport): void {
  if (clusterId === null || store.identity.clusterId !== null) return;
  void store.setClusterId(clusterId);
  transport.updateIdentity({ clusterId, empty: false });
}

/** Whom to connect to: the brokers that metadata knows, and the voters of the configuration. */
export function peerAddresses(
  brokers: ReadonlyMap<NodeId, Registration>,
  config: NodeConfig,
  discovered: ReadonlyMap<NodeId, PeerEndpoint>,
): ReadonlyMap<NodeId, PeerEndpoint> {
  const addresses = new Map<NodeId, PeerEndpoint>();
  for (const [node, { peer }] of brokers) addresses.set(node, peer);
  for (const [node, peer] of discovered) addresses.set(node, peer);
  // A voter that moved finds this node by itself, unless this node is not at its configured address either.
  const own = config.voters.find(({ node }) => node === config.node)?.peer;
  const searches = own?.host !== config.peer.advertised.host || own.port !== config.peer.advertised.port;
  for (const { node, peer } of config.voters)
    addresses.set(node, { ...peer, registered: searches ? addresses.get(node) : undefined, fixed: config.votersFixed });
  return addresses;
}
