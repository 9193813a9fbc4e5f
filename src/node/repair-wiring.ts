/** Connects the repair of damaged logs to a node's store, metadata and partitions. */
import { METADATA_GROUP } from '../../raft/index.ts';
import type { GroupId, NodeId } from '../../raft/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import type { Hosting } from '../partition/index.ts';
import { FeatureLevel } from '../platform/feature-level/index.ts';
import type { PeerTransport } from '../replication/peer/index.ts';
import { LogRepairs } from '../replication/repair/index.ts';
import type { Rpc } from '../replication/rpc/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';

interface RepairingNode {
  readonly options: ClusterNodeOptions;
  readonly rpc: Rpc;
  readonly transport: PeerTransport;
  readonly hosting: Hosting;
  image(): MetadataImage;
}

export function makeRepairs(node: RepairingNode): LogRepairs {
  const { config, ports, store } = node.options;
  const repairs = new LogRepairs({
    streams: node.rpc.streams,
    clock: ports.clock,
    sink: ports.log,
    logOf: (group) => store.logOf(group),
    peersOf: (group) => replicasOf(node.image(), group).filter((peer) => peer !== config.node),
    mayAsk: (peer) => {
      const status = node.transport.status(peer);
      return status?.connected === true && (status.identity?.software.maxLevel ?? 0) >= FeatureLevel.V5;
    },
  });
  store.onHoles((group) => repairs.onHoles(group));
  store.onHoles((group) => ports.clock.defer(() => node.hosting.partition(...partitionOf(group))?.producers.onHoles()));
  store.onRewritten((group) => {
    const partition = node.hosting.partition(...partitionOf(group));
    if (partition?.failed === null) partition.producers.rebuild();
  });
  return repairs;
}

function partitionOf(group: GroupId): [topicId: string, index: number] {
  const [topicId = '', index] = group.split(':');
  return [topicId, Number(index)];
}

function replicasOf(image: MetadataImage, group: GroupId): readonly NodeId[] {
  if (group === METADATA_GROUP) return [...new Set([...image.voters.map(({ node }) => node), ...image.brokers.keys()])];
  const [topicId, index] = partitionOf(group);
  return image.topicsById.get(topicId)?.partitions[index]?.replicas ?? [];
}
