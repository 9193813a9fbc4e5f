/**
 * D13: after the faults, the segments of every replica hold a good copy of every record that is owed, although nobody reads them.
 * A trimmed record must be in the store instead. That needs an operator only for the records that no list proves.
 */
import { checked } from '../activity.ts';
import { copiesInLog, recordsInStore, recordsOf } from '../checkers/index.ts';
import type { PartitionLedger, RecordLedger } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import type { Gaps } from './gaps.ts';
import { holesOf } from './markers.ts';
import { recoverUnprovable } from './unprovable.ts';

const POLL_MS = 500;

/** @param batches how many of the committed batches to check; clients may still write more */
function findDamage(cluster: SimCluster, partition: PartitionLedger, batches: number): string | null {
  const { topic, index } = partition.id;
  const record = cluster.record(topic, index);
  if (record === null) return `no node knows ${partition.name}`;
  const uploaded = recordsInStore(cluster, cluster.image(), partition);
  const owed = partition.committed
    .slice(0, batches)
    .flatMap(({ state, records }) => (state === 'committed' ? records : []))
    .filter((each) => partition.isOwed(each) && !(each.offset < partition.localStart && uploaded.has(each)));
  for (const node of record.replicas) {
    const where = `${partition.name} on node ${node}`;
    const hosted = cluster.replica(node, topic, index);
    if (hosted?.failed !== null) return `${where} is offline: ${hosted?.failed ?? 'not opened'}`;
    const [hole] = holesOf(hosted);
    if (hole !== undefined) return `${where} has the hole [${hole.base},${hole.end})`;
    const stored = recordsOf(copiesInLog(cluster.machine(node).disk, partition));
    const missing = owed.find((each) => !stored.has(each));
    if (missing !== undefined) return `${where} has no good copy of offset ${missing.offset}`;
  }
  return null;
}

/** A line for each node: the holes that it knows, and the runs of good batches in its files. */
function describeCopies(cluster: SimCluster, partition: PartitionLedger): string {
  const lines = cluster.numbers().map((node) => {
    const holes = holesOf(cluster.replica(node, partition.id.topic, partition.id.index));
    const runs = copiesInLog(cluster.machine(node).disk, partition).map(({ batch, path, from, to }, at, all) => {
      const begins = all[at - 1]?.path !== path || all[at - 1]?.to !== from;
      const ends = all[at + 1]?.path !== path || all[at + 1]?.from !== to;
      return `${begins ? ` [${batch.base},` : ''}${ends ? `${batch.end})` : ''}`;
    });
    return `\n  node ${node}: holes${holes.map(({ base, end }) => ` [${base},${end})`).join('')}; good${runs.join('')}`;
  });
  return lines.join('');
}

export async function replicasBecomeWhole(
  stage: Stage,
  ledger: RecordLedger,
  gaps: Gaps | null,
  milliseconds: number,
): Promise<void> {
  const { cluster } = stage;
  const recovered = new Set<PartitionLedger>();
  let deadline = cluster.world.now() + milliseconds;
  const counts = new Map(ledger.partitions().map((partition) => [partition, partition.committed.length]));
  const damageOf = (partition: PartitionLedger): string | null =>
    findDamage(cluster, partition, counts.get(partition) ?? 0);
  checked('D13', ledger.partitions().length);
  for (;;) {
    const damaged = ledger.partitions().find((partition) => damageOf(partition) !== null);
    if (damaged === undefined) return;
    if (cluster.world.now() > deadline && !recovered.has(damaged) && (await recoverUnprovable(stage, damaged))) {
      recovered.add(damaged);
      deadline = cluster.world.now() + milliseconds;
    }
    if (cluster.world.now() > deadline) {
      const refusal = gaps?.refusal ? `; partition recover was refused for ${gaps.refusal}` : '';
      violated(
        'D13',
        `${milliseconds} ms after faults ended, ${damageOf(damaged)}${refusal}${describeCopies(cluster, damaged)}`,
      );
    }
    await cluster.run(POLL_MS);
    await gaps?.acceptLosses();
  }
}
