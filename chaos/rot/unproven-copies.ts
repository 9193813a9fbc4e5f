/** When a good copy may wait for an operator: no replica serves its offsets, and no intact list names it. */
import { DiskLog } from '../../storage/log/disk-log.ts';
import { CRC_AT } from '../../storage/segment/batch-header.ts';
import { copiesInLog } from '../checkers/index.ts';
import type { PartitionLedger } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';

/** A replica with such a copy, once several repairs have failed. */
export function holderOfUnproven(
  cluster: SimCluster,
  partition: PartitionLedger,
  replicas: readonly number[],
): number | undefined {
  const logs = replicas.flatMap((node) => {
    const { group, log } = cluster.replica(node, partition.id.topic, partition.id.index)?.replica ?? {};
    if (group === undefined || !(log instanceof DiskLog)) return [];
    return {
      node,
      log,
      disk: cluster.machine(node).disk,
      lasting: cluster.node(node)?.node.repairs.lasting(group).holes ?? [],
    };
  });
  const isUnserved = (at: number): boolean =>
    logs.every(
      ({ log, lasting }) =>
        at < log.logStart || at >= log.logEnd || lasting.some(({ base, end }) => base <= at && at < end),
    );
  const isListed = (at: number, crc: Buffer): boolean =>
    logs.some(({ log, disk }) =>
      log.set.segments.some(
        ({ base, end, list }) =>
          Math.max(base, log.logStart) <= at &&
          at < end &&
          list?.isDamaged === false &&
          Buffer.from(disk.cachedBytes(list.path) ?? []).includes(crc),
      ),
    );
  return logs.find(
    ({ log, disk, lasting }) =>
      lasting.length > 0 &&
      log.integrity.hasUnproven &&
      copiesInLog(disk, partition).some(({ batch, path, from }, index, all) => {
        // Two adjacent batches are also a copy of the compaction gap between them.
        const previous = all[index - 1];
        const gapFrom =
          from === 0
            ? log.set.segments.find((each) => each.path === path)?.base
            : previous?.to === from
              ? previous.batch.end
              : undefined;
        for (let at = Math.max(log.logStart, gapFrom ?? batch.base); at < batch.base; at += 1)
          if (isUnserved(at)) return true;
        const crc = Buffer.from(disk.cachedBytes(path)?.subarray(from + CRC_AT, from + CRC_AT + 4) ?? []);
        return batch.end > log.logStart && isUnserved(batch.end - 1) && !isListed(batch.end - 1, crc);
      }),
  )?.node;
}
