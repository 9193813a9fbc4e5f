/** Reads where replicas are, how large they are, and which nodes can take more. */
import { CORDONED, OTHER_SETTINGS } from '../../cluster/metadata/index.ts';
import type { NodeAvailability } from '../../cluster/metadata/index.ts';
import { readPlacement } from '../../operations/index.ts';
import type { Placement } from '../../operations/index.ts';
import type { ClusterAccess } from '../cluster-access.ts';

export { readPlacement } from '../../operations/index.ts';
export type { PlacedPartition, Placement } from '../../operations/index.ts';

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
  return { ...placement, nodes: await Promise.all(nodes) };
}
