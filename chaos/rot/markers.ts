/** The rare states that a seed of the `rot` profile reports. */
import type { Partition } from '../../src/partition/index.ts';
import type { SimCluster } from '../cluster/index.ts';

export const ROT_MARKERS = {
  'hole-on-leader': 'a leader had a hole',
  'hole-on-all-replicas': 'all replicas of a partition had holes at once',
  'hole-in-uncommitted-tail': 'a hole reached beyond the high watermark',
  'hole-during-move': 'a replica had a hole while its partition moved',
  'hole-in-quorum-log': 'a quorum replica had a hole',
  'hole-in-compacted-log': 'a log with compacted segments had a hole',
  'hole-in-internal-log': 'an internal topic had a hole',
  'hole-in-queue': 'a queue had a hole',
  'loss-accepted': 'the operator accepted the loss of batches without a good copy',
} as const;

export type Reach = (marker: keyof typeof ROT_MARKERS) => void;

export function holesOf(partition: Partition | null): readonly { readonly base: number; readonly end: number }[] {
  return partition?.failed === null ? partition.replica.log.integrity.holes : [];
}

export function watchHoles(cluster: SimCluster, reach: Reach): void {
  const before = cluster.world.afterEvent;
  cluster.world.afterEvent = (machine) => {
    before?.(machine);
    const node = cluster.node(cluster.numberOn(machine))?.node;
    if (node === undefined || node.repairs.damaged().length === 0) return;
    for (const partition of node.hosting.all()) if (holesOf(partition).length > 0) noteHoles(cluster, partition, reach);
  };
}

function noteHoles(cluster: SimCluster, partition: Partition, reach: Reach): void {
  const { id, replica } = partition;
  const record = cluster.record(id.topic, id.index);
  if (record === null) return;
  if (replica.leads) reach('hole-on-leader');
  if (record.replicas.every((node) => holesOf(cluster.replica(node, id.topic, id.index)).length > 0))
    reach('hole-on-all-replicas');
  if (holesOf(partition).some(({ end }) => end > replica.highWatermark)) reach('hole-in-uncommitted-tail');
  if (record.reassignment !== undefined) reach('hole-during-move');
  if (record.replication === 'quorum') reach('hole-in-quorum-log');
  if (replica.log.compactedEnd > 0) reach('hole-in-compacted-log');
  if (id.topic.startsWith('__')) reach('hole-in-internal-log');
  if (id.topic === 'jobs') reach('hole-in-queue');
}
