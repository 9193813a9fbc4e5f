/** Reads where replicas are, how large they are, and which nodes can take more. */
import { CORDONED, listOf, OTHER_SETTINGS, PREFERRED_RACKS } from '../../cluster/metadata/index.ts';
import type { NodeAvailability } from '../../cluster/metadata/index.ts';
import { API_TABLE } from '../../kafka-wire/index.ts';
import { readPlacement } from '../../operations/index.ts';
import type { Placement } from '../../operations/index.ts';
import type { ClusterAccess } from '../cluster-access.ts';

export { readPlacement } from '../../operations/index.ts';
export type { PlacedPartition, Placement } from '../../operations/index.ts';

const TOPIC_RESOURCE = 2;
const TOPICS_PER_REQUEST = 1000;

export interface PartitionName {
  readonly topic: string;
  readonly partition: number;
}

interface LayoutNode {
  readonly node: number;
  readonly machine: number;
  readonly rack: string | null;
  readonly availability: NodeAvailability;
  readonly isLastResort: boolean;
}

export interface Layout extends Placement {
  readonly nodes: readonly LayoutNode[];
  /** The preferred racks of each topic. */
  readonly leaderRacks?: ReadonlyMap<string, readonly string[]>;
}

export function nameOf({ topic, partition }: PartitionName): string {
  return `${topic}-${partition}`;
}

/** A node that is not registered counts as a machine of its own. */
export function machineIn({ nodes }: Layout, node: number): number {
  return nodes.find((each) => each.node === node)?.machine ?? node;
}

export async function readLayout(access: ClusterAccess): Promise<Layout> {
  const placement = await readPlacement(access);
  const { brokers } = await access.admin.describeCluster({ fenced: true });
  const stateOf = async (node: number): Promise<Pick<LayoutNode, 'availability' | 'isLastResort'>> => {
    if (!placement.disks.get(node)) return { availability: 'down', isLastResort: false };
    const configs = await access.admin.describeConfigs({ kind: 'broker', node }, { keys: [CORDONED, OTHER_SETTINGS] });
    return {
      availability: configs.some(({ key, value }) => key === CORDONED && value === '*') ? 'cordoned' : 'available',
      isLastResort: configs.some(({ key }) => key === OTHER_SETTINGS),
    };
  };
  const nodes = brokers
    .toSorted((a, b) => a.node - b.node)
    .map(async ({ node, machine = node, rack }) => ({ node, machine, rack, ...(await stateOf(node)) }));
  const hasRacks = brokers.some(({ rack }) => rack !== null);
  const layout = { ...placement, nodes: await Promise.all(nodes) };
  return hasRacks ? { ...layout, leaderRacks: await readLeaderRacks(access, placement) } : layout;
}

/** A topic whose configs this user may not describe is taken to follow the cluster. */
async function readLeaderRacks(
  { kafka, admin }: ClusterAccess,
  { partitions }: Placement,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const keys = [PREFERRED_RACKS];
  const [ofCluster] = await admin.describeConfigs({ kind: 'broker', node: null }, { keys });
  const topics = [...new Set(Array.from(partitions.values(), ({ topic }) => topic))];
  const racks = new Map<string, readonly string[]>();
  for (let from = 0; from < topics.length; from += TOPICS_PER_REQUEST) {
    const resources = topics
      .slice(from, from + TOPICS_PER_REQUEST)
      .map((resourceName) => ({ resourceType: TOPIC_RESOURCE, resourceName, configurationKeys: keys }));
    const request = { resources, includeDocumentation: false, includeSynonyms: false };
    for (const { resourceName, configs } of (await kafka.any(API_TABLE.describeConfigs.schema, request)).results)
      racks.set(resourceName, listOf(configs[0]?.value ?? ofCluster?.value ?? ''));
  }
  return racks;
}
