/** Machines: the workers of one machine are one failure domain. See docs/internals/placement.md. */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage, Partition } from './image.ts';

type Brokers = Pick<MetadataImage, 'brokers'>;

/** A machine's id is the node id of its first worker. A node that is not registered counts as a machine of its own. */
export function machineOf({ brokers }: Brokers, node: NodeId): NodeId {
  return brokers.get(node)?.machine ?? node;
}

export function countMachines(image: Brokers, nodes: Iterable<NodeId> = image.brokers.keys()): number {
  return new Set(Array.from(nodes, (node) => machineOf(image, node))).size;
}

/** Another worker of the machine of `node` among `nodes`. */
export function siblingIn(image: Brokers, nodes: readonly NodeId[], node: NodeId): NodeId | undefined {
  const machine = machineOf(image, node);
  return nodes.find((other) => other !== node && machineOf(image, other) === machine);
}

/** Names two of `nodes` that share a machine. Null if none do. */
export function sharedMachine<Id extends number>(
  nodes: readonly Id[],
  machineOfNode: (node: Id) => number,
): string | null {
  const seen = new Map<number, Id>();
  for (const node of nodes) {
    const machine = machineOfNode(node);
    const other = seen.get(machine) ?? node;
    if (other !== node) return `nodes ${other} and ${node} are both workers of machine ${machine}`;
    seen.set(machine, node);
  }
  return null;
}

/**
 * Keeps one worker of each machine in the ISR and ELR together: the leader, or else the ISR member. Only a partition that is
 * moving can have two.
 */
export function withoutSiblings<Sets extends Pick<Partition, 'isr' | 'elr'>>(
  image: Brokers,
  sets: Sets,
  leader: NodeId | null,
): Sets {
  const isr = sets.isr.filter((node) => leader === null || siblingIn(image, [leader], node) === undefined);
  return { ...sets, isr, elr: sets.elr.filter((node) => siblingIn(image, isr, node) === undefined) };
}
