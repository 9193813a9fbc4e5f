/** The checks of `flotilla doctor` for `leader.preferred.racks`. */
import { brokerConfig, isInRacks, PREFERRED_RACKS, preferredRacks } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';

export interface RackProblem {
  readonly problem: string;
  /** Topics, partitions or `the cluster`. */
  readonly subjects: readonly string[];
  readonly fix: string;
}

export function rackProblems(image: MetadataImage): readonly RackProblem[] {
  const known = new Set([...image.brokers.values()].flatMap(({ rack }) => rack ?? []));
  const topics = [...image.topicsById.values()].map((topic) => ({ topic, racks: preferredRacks(image, topic) }));
  const owners = [
    { name: 'the cluster', racks: preferredRacks(image, undefined) },
    ...topics.flatMap(({ topic, racks }) => (topic.configs.has(PREFERRED_RACKS) ? { name: topic.name, racks } : [])),
  ].filter(({ racks }) => racks.length > 0);
  const unknown = [...new Set(owners.flatMap(({ racks }) => racks))].filter((rack) => !known.has(rack));
  const stranded = topics
    .filter(({ racks }) => racks.some((rack) => known.has(rack)))
    .flatMap(({ topic, racks }) =>
      topic.partitions
        .filter(({ replicas }) => !replicas.some((node) => isInRacks(image, racks, node)))
        .map(({ index }) => `${topic.name}-${index}`),
    );
  const isRebalancing = brokerConfig(image, null, 'auto.leader.rebalance.enable') === 'true';
  return [
    ...unknown.map((rack) => ({
      problem: `no node is in rack ${rack}, which is preferred by`,
      subjects: owners.filter(({ racks }) => racks.includes(rack)).map(({ name }) => name),
      fix: `correct ${PREFERRED_RACKS}, or set rack on the nodes; known racks: ${[...known].toSorted().join(', ') || 'none'}`,
    })),
    {
      problem: 'no replica is in a preferred rack',
      subjects: stranded,
      fix: 'run `flotilla partition move TOPIC PARTITION --to NODES` with a node of such a rack',
    },
    {
      problem: 'auto.leader.rebalance.enable is false, so leaders do not return to the racks preferred by',
      subjects: isRebalancing ? [] : owners.map(({ name }) => name),
      fix: 'set the cluster config to true, or run `flotilla cluster elect` after each failover',
    },
  ].filter(({ subjects }) => subjects.length > 0);
}
