/** Chooses the nodes that should vote in the metadata group. No choice has fewer voters than before. */
import type { NodeId } from '../../../../raft/index.ts';
import {
  hasOtherSettings,
  hasVote,
  isCordoned,
  isSound,
  machineOf,
  siblingIn,
  wantedVoters,
} from '../../metadata/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import { lowest } from '../placement/loads.ts';

export interface VoterChange {
  readonly reason: 'voter-dead' | 'voters-missing' | 'voters-share-rack';
  readonly nodes: readonly NodeId[];
}

/** A machine without a rack is a rack of its own. */
export function rackOf(image: MetadataImage, node: NodeId): string | NodeId {
  return image.brokers.get(node)?.rack ?? machineOf(image, node);
}

export function inSameRack(image: MetadataImage, node: NodeId, others: readonly NodeId[]): number {
  return others.filter((other) => rackOf(image, other) === rackOf(image, node)).length;
}

/** The nodes that serve and are not drained. */
export function openNodes(image: MetadataImage): readonly NodeId[] {
  return [...image.brokers.values()]
    .filter((broker) => isSound(broker) && !isCordoned(image, broker.node))
    .map(({ node }) => node);
}

/** The best of `candidates` to vote beside `kept`. After a recovery, a node may vote without being assigned. */
export function bestVoter(
  image: MetadataImage,
  kept: readonly NodeId[],
  candidates: readonly NodeId[],
): NodeId | undefined {
  return lowest(
    candidates.filter((node) => !kept.includes(node) && siblingIn(image, kept, node) === undefined),
    (node) => [
      Number(!hasVote(image, image.voters, node)),
      Number(hasOtherSettings(image, node)),
      inSameRack(image, node, kept),
      node,
    ],
  );
}

/** `nodes` with one of `candidates` in place of a node in a more crowded rack. Null if that cannot improve the spread. */
export function spreadOverRacks(
  image: MetadataImage,
  nodes: readonly NodeId[],
  candidates: readonly NodeId[],
  kept?: NodeId,
): readonly NodeId[] | null {
  const from = lowest(nodes, (node) => [-inSameRack(image, node, nodes), Number(node === kept), -nodes.indexOf(node)]);
  if (from === undefined || inSameRack(image, from, nodes) === 1) return null;
  const rest = nodes.filter((node) => node !== from);
  const better = candidates.filter((node) => inSameRack(image, node, rest) < inSameRack(image, from, rest));
  const to = bestVoter(image, rest, better);
  return to === undefined ? null : [...rest, to];
}

/** The next assignment. Null if none is needed, or `candidates` allow none. The controller keeps its vote if it can. */
export function nextVoterChange(
  image: MetadataImage,
  candidates: readonly NodeId[],
  dead: readonly NodeId[] = [],
  controller?: NodeId,
): VoterChange | null {
  const assigned = image.assignedVoters;
  for (const node of assigned.filter((each) => dead.includes(each))) {
    const rest = assigned.filter((each) => each !== node);
    const successor = bestVoter(image, rest, candidates);
    if (successor !== undefined) return { reason: 'voter-dead', nodes: [...rest, successor] };
  }
  if (!areVotersSettled(image)) return null;
  const [grown, wanted] = [[...assigned], wantedVoters(image)];
  while (grown.length < wanted) {
    const next = bestVoter(image, grown, candidates);
    if (next === undefined) break;
    grown.push(next);
  }
  // An even number survives no more failures than the odd number below it, and has one more node that can fail.
  if (grown.length < wanted && grown.length % 2 === 0) grown.pop();
  if (grown.length > assigned.length) return { reason: 'voters-missing', nodes: grown };
  if (!assigned.every((node) => isSound(image.brokers.get(node)))) return null;
  // As the controller, a node with other settings would apply its own defaults to new topics.
  const agreeing = candidates.filter((node) => !hasOtherSettings(image, node));
  const nodes = spreadOverRacks(image, assigned, agreeing, controller);
  return nodes === null ? null : { reason: 'voters-share-rack', nodes };
}

export function areVotersSettled(image: MetadataImage): boolean {
  const { assignedVoters, voters } = image;
  return voters.length === assignedVoters.length && assignedVoters.every((node) => hasVote(image, voters, node));
}
