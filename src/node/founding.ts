/** Connects the bootstrap to the node, so that one with a lost disk founds no second cluster (docs/internals/membership.md). */
import { millis, present } from '../../raft/index.ts';
import type { Millis, Voter } from '../../raft/index.ts';
import type { Identity } from '../../storage/index.ts';
import { Bootstrap } from '../cluster/metadata-log/index.ts';
import type { MetadataGroup } from '../cluster/metadata-log/index.ts';
import { CHOOSE_PEER_TLS, exposedClientPort, isClientPortSetting, openPeerPort } from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import { isRegistered } from '../cluster/serving/index.ts';
import { isLoopback } from '../config/index.ts';
import type { NodeConfig } from '../config/index.ts';
import { formatAddress } from '../platform/ports/index.ts';
import { DEFAULT_PEER_TIMINGS } from '../replication/peer/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';
import { linkAllowance } from '../replication/rpc/index.ts';

interface FoundingNode {
  readonly options: ClusterNodeOptions;
  readonly metadata: MetadataGroup | null;
  image(): MetadataImage;
}

const LOCAL_RETRY = millis(50);

/** On loopback, the nodes that may have joined a single node dial so often that it need not listen noticeably long. */
export function longestDialPause({ peer, voters, join, node, machine }: NodeConfig): Millis {
  const mayHaveJoined = node === machine && (join.length > 0 || voters.length === 1);
  return mayHaveJoined && isLoopback(peer.advertised.host) ? LOCAL_RETRY : DEFAULT_PEER_TIMINGS.retryMax;
}

/** A single node may leave `peer.tls` unset, because it takes no peers then. */
function foundingObstacles({ missingSettings, node, voters }: NodeConfig): readonly string[] {
  const isPeerPortOpen = voters.length > 1 && missingSettings.includes('peer.tls');
  return [
    ...(isPeerPortOpen ? [`${openPeerPort(`node ${node}`)}: ${CHOOSE_PEER_TLS}`] : []),
    ...missingSettings.filter(isClientPortSetting).map((key) => exposedClientPort(key, `node ${node}`)),
  ];
}

export function makeBootstrap(node: FoundingNode, self: Voter): Bootstrap {
  const { config, ports, store, onEnd } = node.options;
  const stop = (): void => onEnd({ kind: 'claimed', ...present(claimRefusal(store.identity, config), 'a claim') });
  return new Bootstrap({
    self,
    store,
    address: formatAddress(config.peer.advertised),
    // A salvaged directory has no metadata, but its cluster exists.
    configured:
      config.join.length > 0 || store.identity.rescue !== undefined ? [] : config.voters.map(({ node }) => node),
    clusterId: config.clusterId,
    listenMs: config.foundingWaitMs ?? 2 * longestDialPause(config) + linkAllowance(config.timing),
    clock: ports.clock,
    sink: ports.log,
    image: () => node.image(),
    isRegistered: () => isRegistered(node.image(), self.node, node.options.incarnation),
    mayFound: () => {
      const reasons = foundingObstacles(config);
      if (reasons.length === 0) return true;
      onEnd({ kind: 'insecure', message: `cannot found a cluster, because ${reasons.join('; and ')}` });
      return false;
    },
    onFound: (voters) => node.metadata?.replica.input({ kind: 'bootstrap', voters }),
    // Durable first, or an automatic restart would serve the new cluster again.
    onClaimed: (clusterId) => void store.setClaimedBy(clusterId).then(stop),
  });
}

/** Why the directory must not be used. Null if it was never claimed, or `cluster.id` says that the other cluster is not wanted. */
export function claimRefusal(
  { node, clusterId, claimedBy }: Identity,
  config: NodeConfig,
): { readonly message: string; readonly next: string } | null {
  if (claimedBy === undefined || (config.clusterId ?? claimedBy) !== claimedBy) return null;
  const keep =
    clusterId === null || clusterId === claimedBy ? '' : ` To keep both clusters, set cluster.id=${clusterId}`;
  return {
    message: `node ${node} founded a new cluster with an empty data directory, but it is a member of cluster ${claimedBy}`,
    next:
      `to rejoin it, move ${config.dataDirectory} away and start the node while its peers run. ` +
      `That directory has the only copy of what clients wrote to the new cluster.${keep}`,
  };
}
