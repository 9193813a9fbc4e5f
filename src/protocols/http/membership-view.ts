/** The part of the cluster status that covers voters, failure tolerance and node replacement. */
import type { NodeId } from '../../../raft/index.ts';
import { eachRow } from '../../../storage/index.ts';
import type { Steps } from '../../../storage/index.ts';
import { defaultsUnmetWithout } from '../../cluster/controller/index.ts';
import { controllerTolerance, hasVote, partitionTolerance, whyIrreplaceable } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { removalWarnings } from '../../config/index.ts';
import type { MembershipView, PartitionName } from './admin-view.ts';
import { partitionsOf } from './health-facts.ts';

function pendingVoters(image: MetadataImage): readonly NodeId[] {
  return image.assignedVoters.filter((node) => !hasVote(image, image.voters, node));
}

export function* membershipView(
  image: MetadataImage,
  hasController: boolean,
  factors: Readonly<Record<string, number | null>>,
): Steps<MembershipView> {
  let toleratedFailures = hasController ? controllerTolerance(image) : 0;
  let limitedBy: PartitionName | null = null;
  const behind = new Map<NodeId, number>();
  yield* eachRow(partitionsOf(image), ([topic, partition]) => {
    const counting = partition.isr;
    for (const node of partition.replicas) if (!counting.includes(node)) behind.set(node, (behind.get(node) ?? 0) + 1);
    const tolerance = partitionTolerance(image, topic, partition);
    if (tolerance >= toleratedFailures) return;
    toleratedFailures = tolerance;
    limitedBy = { topic: topic.name, partition: partition.index };
  });
  const nodes: MembershipView['nodes'][number][] = [];
  for (const { node, directory } of image.brokers.values()) {
    // Each node may take a search of all partitions.
    yield;
    const warnings = [...removalWarnings(image, node), ...defaultsUnmetWithout(image, node, factors)];
    nodes.push({
      node,
      directory,
      replicasBehind: behind.get(node) ?? 0,
      irreplaceable: whyIrreplaceable(image, node),
      ...(warnings.length > 0 && { removalWarnings: warnings }),
    });
  }
  return { toleratedFailures, limitedBy, pendingVoters: pendingVoters(image), nodes };
}

/** Unfinished voter changes degrade the cluster. */
export function voterProblems(image: MetadataImage): readonly string[] {
  const leaving = image.voters.filter(({ node }) => !image.assignedVoters.includes(node));
  const absent = image.voters.filter(({ node }) => !image.brokers.has(node));
  return [
    ...pendingVoters(image).map((node) => `node ${node} has no vote and gets it once it has caught up`),
    ...leaving.map(({ node }) => `the removal of voter ${node} is pending`),
    ...absent.map(({ node }) => `voter ${node} is not registered`),
  ];
}
