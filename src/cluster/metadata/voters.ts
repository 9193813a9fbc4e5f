/** Who votes, and who should, according to the metadata image. */
import { directoryId, includesVoter } from '../../../raft/index.ts';
import type { Control, NodeId, Term, Voter } from '../../../raft/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import { autopilotState } from './autopilot.ts';
import { isLive } from './broker-fitness.ts';
import { TERM_JUMP } from './id-margins.ts';
import type { MetadataImage, Partition, Topic } from './image.ts';
import { lostDirectoriesAfter } from './lost-directories.ts';
import { siblingIn } from './machines.ts';

/** Stands in for a node that is not registered. No peer has this directory. */
const NO_DIRECTORY = directoryId('unregistered');

/** Whether a control batch of the metadata log, written `inTerm`, forces a quorum. Below level 9, only its term tells. */
export function forcesQuorum(image: MetadataImage, control: Control | null, inTerm: Term): boolean {
  if (control?.kind === 'voters' && control.isForced === true) return true;
  return image.featureLevel < FeatureLevel.V9 && inTerm - image.term >= TERM_JUMP;
}

/** Applies a voters entry of the metadata log. The first one also assigns its nodes. */
export function withVoters(image: MetadataImage, voters: readonly Voter[], isForced = false): MetadataImage {
  const assignedVoters = image.assignedVoters.length > 0 ? image.assignedVoters : voters.map(({ node }) => node);
  const { lostDirectories: earlier, ...rest } = image;
  const lostDirectories = isForced ? lostDirectoriesAfter(image, voters) : earlier;
  return {
    ...rest,
    voters,
    assignedVoters,
    ...(lostDirectories && { lostDirectories }),
    ...recoveredAssignment(image, voters),
  };
}

/**
 * Only a forced quorum gives another machine a vote without keeping a majority of the voters. Each such survivor is assigned in place
 * of a lost voter. The other lost voters stay assigned, so that their empty replacements vote again.
 */
function recoveredAssignment(
  image: MetadataImage,
  voters: readonly Voter[],
): Pick<MetadataImage, 'assignedVoters' | 'autopilot'> | null {
  const before = image.voters;
  if (image.featureLevel < FeatureLevel.V6 || before.length === 0) return null;
  if (before.filter((voter) => includesVoter(voters, voter)).length >= majorityOf(before)) return null;
  const lost = image.assignedVoters.filter((node) => voters.every((voter) => voter.node !== node));
  const added: NodeId[] = [];
  for (const { node } of voters) {
    const known = [...before.map((voter) => voter.node), ...image.assignedVoters, ...added];
    if (added.length < lost.length && !known.includes(node) && siblingIn(image, known, node) === undefined)
      added.push(node);
  }
  if (added.length === 0) return null;
  const replaced = lost.slice(0, added.length);
  const swapped = (nodes: readonly NodeId[]): NodeId[] => [
    ...nodes.filter((node) => !replaced.includes(node)),
    ...added,
  ];
  const state = autopilotState(image);
  return { assignedVoters: swapped(image.assignedVoters), autopilot: { ...state, promoted: swapped(state.promoted) } };
}

/** The committed voters of a quorum partition, as far as its leader has reported. */
export function partitionVoters(partition: Partition): readonly Voter[] {
  return partition.reportedVoters?.voters ?? partition.voters;
}

/** `nodes` with their registered directories. A node that is not registered keeps its entry in `current`. */
export function targetVoters(
  image: MetadataImage,
  nodes: readonly NodeId[],
  current: readonly Voter[],
): readonly Voter[] {
  return nodes.map((node) => ({
    node,
    directory: (image.brokers.get(node) ?? current.find((voter) => voter.node === node))?.directory ?? NO_DIRECTORY,
  }));
}

/** False for a node that has registered with another directory than the one that votes. */
export function hasVote(image: MetadataImage, voters: readonly Voter[], node: NodeId): boolean {
  const voter = voters.find((each) => each.node === node);
  return voter !== undefined && (image.brokers.get(node) ?? voter).directory === voter.directory;
}

/** The nodes among `voters` that are serving and still have their vote. */
export function liveVoters(image: MetadataImage, voters: readonly Voter[]): readonly NodeId[] {
  return voters.flatMap(({ node, directory }) => {
    const broker = image.brokers.get(node);
    return isLive(broker) && broker.directory === directory ? [node] : [];
  });
}

export function majorityOf(voters: readonly unknown[]): number {
  return Math.floor(voters.length / 2) + 1;
}

/** Also while it is being restored, when its partitions still use an ISR. */
export function isQuorumTopic({ configs }: Pick<Topic, 'configs'>): boolean {
  return configs.get('replication') === 'quorum';
}
