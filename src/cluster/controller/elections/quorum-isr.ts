/**
 * The in-sync list of a quorum partition. Commits and votes never use it.
 *
 * The leader proposes who has caught up or lags. The controller removes a replica in the batch that fences its node, marks it
 * offline or records the loss of its vote, and adds a new leader or voter, which has just proved that it is complete.
 */
import type { NodeId } from '../../../../raft/index.ts';
import { includesVoter } from '../../../../raft/index.ts';
import { applyRecords, availableVoters, partitionVoters } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord, Partition, PartitionChanged } from '../../metadata/index.ts';
import { sameNodes, unchanged } from './partition-change.ts';

const AFFECT_ALL: ReadonlySet<MetadataRecord['kind']> = new Set([
  'feature-level-set',
  'broker-registered',
  'broker-fenced',
  'broker-unfenced',
  'broker-leaving',
]);

/** The leader and those of `wanted` that may be in sync, in assignment order. */
export function quorumIsr(image: MetadataImage, partition: Partition, wanted: readonly NodeId[]): readonly NodeId[] {
  const available = availableVoters(image, partition);
  return partition.replicas.filter((node) =>
    node === partition.leader
      ? image.brokers.get(node)?.fenced === false
      : wanted.includes(node) && available.includes(node),
  );
}

/** Adds the changes of in-sync lists that follow from `records`. */
export function withQuorumIsrs(image: MetadataImage, records: readonly MetadataRecord[]): readonly MetadataRecord[] {
  const relevant = records.filter((record) => AFFECT_ALL.has(record.kind) || quorumPartitionOf(image, record));
  if (relevant.length === 0) return records;
  const after = applyRecords(image, relevant, image.end, image.term);
  const affected = relevant.some(({ kind }) => AFFECT_ALL.has(kind))
    ? quorumPartitions(image)
    : [...new Set(relevant.flatMap((record) => quorumPartitionOf(image, record) ?? []))];
  return [...records, ...affected.flatMap((before) => isrChange(after, before) ?? [])];
}

export function quorumPartitions({ topicsById }: MetadataImage): readonly Partition[] {
  return [...topicsById.values()].flatMap(({ partitions }) =>
    partitions[0]?.replication === 'quorum' ? partitions : [],
  );
}

function quorumPartitionOf(image: MetadataImage, record: MetadataRecord): Partition | null {
  const { kind } = record;
  if (kind !== 'partition-changed' && kind !== 'quorum-leader-reported' && kind !== 'quorum-voters-reported')
    return null;
  const partition = image.topicsById.get(record.topicId)?.partitions[record.partition];
  return partition?.replication === 'quorum' ? partition : null;
}

function isrChange(after: MetadataImage, before: Partition): PartitionChanged | null {
  const partition = after.topicsById.get(before.topicId)?.partitions[before.index];
  if (partition === undefined) return null;
  const added = partitionVoters(partition).filter((voter) => !includesVoter(partitionVoters(before), voter));
  const isr = quorumIsr(after, partition, [...partition.isr, ...added.map(({ node }) => node)]);
  return sameNodes(isr, partition.isr) ? null : { ...unchanged(partition), isr };
}
