/** The scrub of a broker: its partitions and the metadata log. Looking a replica up here does not wake it. */
import { METADATA_GROUP } from '../../../raft/index.ts';
import type { GroupId, NodeId } from '../../../raft/index.ts';
import type { Store } from '../../../storage/index.ts';
import { METADATA_DIRECTORY } from '../../cluster/metadata-log/index.ts';
import type { MetadataGroup } from '../../cluster/metadata-log/index.ts';
import type { MetadataImage, Partition as PartitionRecord, Topic } from '../../cluster/metadata/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import { SCRUB_DEFAULTS, Scrubber } from '../../replication/repair/index.ts';
import type { LogRepairs } from '../../replication/repair/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import { partitionGroup, partitionOf } from '../hosting/hosting.ts';
import type { Hosting } from '../hosting/hosting.ts';

interface ScrubbedNode {
  readonly options: { readonly config: NodeConfig; readonly ports: Ports; readonly store: Store };
  readonly rpc: Rpc;
  readonly repairs: LogRepairs;
  readonly hosting: Pick<Hosting, 'partition'>;
  readonly metadata: MetadataGroup | null;
  image(): MetadataImage;
}

export interface GroupName {
  readonly topic: string;
  readonly partition: number;
}

function placeOf(image: MetadataImage, group: GroupId): { topic: Topic; record: PartitionRecord } | null {
  const [topicId, index] = partitionOf(group);
  const topic = image.topicsById.get(topicId);
  const record = topic?.partitions[index];
  return topic === undefined || record === undefined ? null : { topic, record };
}

/** The metadata log is `@metadata`, which no topic can be called. Null: the topic is gone. */
export function groupName(image: MetadataImage, group: GroupId): GroupName | null {
  if (group === METADATA_GROUP) return { topic: METADATA_DIRECTORY, partition: 0 };
  const place = placeOf(image, group);
  return place && { topic: place.topic.name, partition: place.record.index };
}

export function groupNodes(image: MetadataImage, group: GroupId): readonly NodeId[] {
  return group === METADATA_GROUP ? [...image.brokers.keys()] : (placeOf(image, group)?.record.replicas ?? []);
}

export function topicGroups({ id, partitions }: Topic): readonly GroupId[] {
  return partitions.map(({ index }) => partitionGroup(id, index));
}

export function allGroups(image: MetadataImage): readonly GroupId[] {
  return [METADATA_GROUP, ...[...image.topicsById.values()].flatMap(topicGroups)];
}

export function nodeScrubber(node: ScrubbedNode): Scrubber {
  const { config, ports, store } = node.options;
  const snapshots = { store: store.metadataSnapshots, rewrite: async () => node.metadata?.replaceFiles() };
  const scrubber = new Scrubber({
    self: config.node,
    clock: ports.clock,
    disk: ports.disk,
    sink: ports.log,
    rpc: node.rpc,
    repairs: node.repairs,
    path: `${config.dataDirectory}/logs/@scrub`,
    isNew: store.standing.kind === 'new',
    settings: config.scrub ?? SCRUB_DEFAULTS,
    groups: () => allGroups(node.image()).filter((group) => groupNodes(node.image(), group).includes(config.node)),
    nodes: (group) => groupNodes(node.image(), group),
    snapshots: (group) => (group === METADATA_GROUP ? snapshots : null),
    store: (group) => (group === METADATA_GROUP ? store : null),
    replica(group) {
      if (group === METADATA_GROUP) return node.metadata?.replica ?? 'the node is starting';
      const partition = node.hosting.partition(...partitionOf(group));
      return partition === null ? 'the replica is not open' : (partition.failed ?? partition.replica);
    },
  });
  store.onHoles((group) => scrubber.onHoles(group));
  return scrubber;
}
