/** Keeps a cluster of one machine from growing while its node lacks a setting that a cluster needs (docs/internals/node-settings.md). */
import { includesVoter } from '../../raft/index.ts';
import type { MetadataGroup } from '../cluster/metadata-log/index.ts';
import { CHOOSE_PEER_TLS, isClientPortSetting, missingJoin, openPeerPort } from '../cluster/metadata/index.ts';
import { formatAddress } from '../platform/ports/index.ts';
import type { Caller, PeerEvents } from '../replication/peer/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';

interface GrowingNode {
  readonly options: ClusterNodeOptions;
  readonly metadata: MetadataGroup | null;
  readonly later: { readonly repairing: Promise<void> | null };
}

/** The caller chooses its address. */
const ADDRESS_LENGTH_MAX = 300;

/** A node that replays the log with a new disk also sees a time when its id was alone. That was another directory. */
function isAlone({ config, store }: ClusterNodeOptions, { knownBrokers, image }: MetadataGroup): boolean {
  const self = { node: config.node, directory: store.identity.directory };
  if (knownBrokers.get(self.node)?.directory !== self.directory && !includesVoter(image.voters, self)) return false;
  return [...knownBrokers].every(([node, { machine = node }]) => machine === config.machine);
}

function refusalOfCaller(node: GrowingNode, { machineKey, registered, endpoint }: Caller): string | null {
  const { config, store } = node.options;
  // A caller that knows this node's registration is a member. That is no proof, so it does not replace peer.tls.
  const missing = config.missingSettings.filter(
    (key) => !isClientPortSetting(key) && (key !== 'join' || registered === undefined),
  );
  if (missing.length === 0 || (machineKey !== undefined && machineKey === config.workers?.key)) return null;
  if (store.identity.clusterId === null || store.identity.rescue !== undefined) return null;
  if (config.voters.some((voter) => voter.node !== config.machine)) return null;
  // A damaged metadata log is repaired from the peers.
  if (node.metadata === null) return node.later.repairing === null ? `node ${config.node} is still starting` : null;
  if (!isAlone(node.options, node.metadata)) return null;
  const reasons = missing.map((key) =>
    key === 'join'
      ? missingJoin(config.node, [formatAddress(endpoint).slice(0, ADDRESS_LENGTH_MAX)])
      : `${openPeerPort(`node ${config.node}`)}: ${CHOOSE_PEER_TLS}`,
  );
  return `the cluster cannot grow yet, because ${reasons.join('; and ')}`;
}

export function firstPeerEvents(node: GrowingNode): Pick<PeerEvents, 'refusalOfCaller' | 'machineKeyFor'> {
  const { workers } = node.options.config;
  return {
    refusalOfCaller: (caller) => refusalOfCaller(node, caller),
    machineKeyFor: (peer) => (workers?.nodes.includes(peer) === true ? workers.key : undefined),
  };
}
