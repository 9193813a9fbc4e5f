/** Keeps the workers of a machine one failure domain when nodes register. See docs/internals/placement.md. */
import type { NodeId } from '../../../../raft/index.ts';
import { machineOf } from '../../metadata/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import { refusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';
import type { RegisterBroker } from './broker-command.ts';

/** The nodes that vote in the metadata group, or are about to. */
export function votingNodes({ assignedVoters, voters }: MetadataImage): readonly NodeId[] {
  return [...new Set([...assignedVoters, ...voters.map(({ node }) => node)])];
}

/** A registered node never changes its machine, so replicas that were placed apart stay apart. */
export function refuseMachine(image: MetadataImage, { node, machine = node }: RegisterBroker): Refusal | null {
  if (!image.brokers.has(node)) return refuseNewNode(image, node, machine);
  const registered = machineOf(image, node);
  if (registered === machine) return null;
  const next = `choose another node.id, or run \`flotilla node decommission ${node}\` first`;
  return refusal('node-in-use', `node id ${node} belongs to machine ${registered}, not to machine ${machine}; ${next}`);
}

/** An id can have a vote or replicas before it registers: it is a configured voter, or it was unregistered. */
function refuseNewNode(image: MetadataImage, node: NodeId, machine: NodeId): Refusal | null {
  const siblingAmong = (nodes: readonly NodeId[]): NodeId | undefined =>
    nodes.includes(node) ? nodes.find((other) => other !== node && machineOf(image, other) === machine) : undefined;
  const refuse = (why: string): Refusal =>
    refusal('unsafe-change', `node ${node} cannot be a worker of machine ${machine}: ${why}`);
  const voter = siblingAmong(votingNodes(image));
  if (voter !== undefined) return refuse(`node ${voter} is a voter too; list one node of each machine in voters`);
  for (const { name, partitions } of image.topicsById.values()) {
    for (const { index, replicas, reassignment } of partitions) {
      const other = siblingAmong([...replicas, ...(reassignment?.target ?? [])]);
      if (other !== undefined)
        return refuse(`node ${other} also hosts ${name}-${index}; run \`flotilla node drain ${node}\` first`);
    }
  }
  return null;
}
