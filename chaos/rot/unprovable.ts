/** The records that no repair may restore by itself, and the operator who is asked instead. */
import { ListCursor } from '../../storage/batch-list/list-cursor.ts';
import { readBatchHeader } from '../../storage/batch/index.ts';
import { DiskLog } from '../../storage/log/disk-log.ts';
import { segmentFor } from '../../storage/segment/segment-read.ts';
import { copiesInLog } from '../checkers/index.ts';
import type { LedgerBatch, LedgerRecord, PartitionLedger } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';

/** No replica serves them, one has lost their list entry, and no other entry matches a good copy. */
export async function unprovable(cluster: SimCluster, partition: PartitionLedger): Promise<readonly LedgerRecord[]> {
  const { topic, index } = partition.id;
  const replicas = cluster.record(topic, index)?.replicas ?? [];
  const logs = replicas.map((node) => cluster.replica(node, topic, index)?.replica.log);
  if (!logs.every((log) => log instanceof DiskLog)) return [];
  const copies = replicas.flatMap((node) => {
    const { disk } = cluster.machine(node);
    return copiesInLog(disk, partition).map(({ batch, path, from, to }) => ({
      batch,
      crc: readBatchHeader(Buffer.from(disk.cachedBytes(path)?.subarray(from, to) ?? [])).crc,
    }));
  });
  const isUnprovable = async (batch: LedgerBatch): Promise<boolean> => {
    const last = batch.end - 1;
    const lacks = ({ integrity, logStart, logEnd }: DiskLog): boolean =>
      last < logStart || last >= logEnd || integrity.holes.some(({ base, end }) => base <= last && last < end);
    if (!logs.every(lacks)) return false;
    let hasLostEntry = false;
    for (const log of logs.filter(({ logStart, logEnd }) => logStart <= last && last < logEnd)) {
      const list = segmentFor(log.set.segments, last)?.list;
      const entry = list == null ? undefined : await new ListCursor(list).seek(last);
      if (entry === undefined) continue;
      if (entry.term < 0) hasLostEntry = true;
      else if (copies.some((copy) => copy.batch === batch && copy.crc === entry.crc)) return false;
    }
    return hasLostEntry;
  };
  const find = async (): Promise<readonly LedgerRecord[]> => {
    const records: LedgerRecord[] = [];
    for (const batch of [...partition.committed]) if (await isUnprovable(batch)) records.push(...batch.records);
    return records;
  };
  return cluster.wait(find());
}

/** Runs `partition recover --accept-loss` if the partition has such records. It may give up no others. False: it has none. */
export async function recoverUnprovable({ cluster, history }: Stage, partition: PartitionLedger): Promise<boolean> {
  const { topic, topicId, index } = partition.id;
  const waiting = await unprovable(cluster, partition);
  const node = cluster.node(cluster.record(topic, index)?.leader ?? 0)?.node;
  if (waiting.length === 0 || node === undefined) return false;
  const outcome = await cluster.wait(node.losses.accept(topic, index, { unasked: [] }), 120_000);
  const owed = partition.committed.flatMap(({ records }) => records).filter((each) => partition.isOwed(each));
  for (const { firstOffset, endOffset } of outcome.kind === 'accepted' ? outcome.accepted.gaps : [])
    for (const lost of owed.filter(({ offset }) => firstOffset <= offset && offset < endOffset)) {
      if (!waiting.includes(lost))
        violated('D14', `a gap of ${partition.name} includes ${lost.offset}, which had a provable copy`);
      lost.isReleased = true;
      history.fragile.add(topic);
      history.declareLoss(topic, topicId, index);
    }
  return true;
}
