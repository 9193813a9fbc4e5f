/**
 * The fault budget of the `rot` profile: one good copy of each batch. That copy must be synced, and on a replica that stays whether a
 * move under way completes or is cancelled. No node can notice damage between its last check and the removal of another copy.
 */
import { DiskLog } from '../../storage/log/disk-log.ts';
import { copiesInFile, copiesInLog } from '../checkers/index.ts';
import type { PartitionLedger, RecordLedger, StoredCopy } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { Budget } from '../nemesis/index.ts';
import type { BudgetOptions } from '../nemesis/index.ts';
import type { SimDisk } from '../sim/index.ts';

export type ByteRange = Pick<StoredCopy, 'path' | 'from' | 'to'>;

function isSynced(disk: SimDisk, { path, from, to }: ByteRange): boolean {
  const [durable, cached] = [disk.durableBytes(path), disk.cachedBytes(path)].map((all) => all?.subarray(from, to));
  return durable !== undefined && cached !== undefined && Buffer.compare(durable, cached) === 0;
}

export class CopyBudget extends Budget {
  readonly ledger: RecordLedger;
  readonly #cluster: SimCluster;
  readonly #options: BudgetOptions;

  constructor(cluster: SimCluster, ledger: RecordLedger, options: BudgetOptions) {
    super(cluster, options);
    this.ledger = ledger;
    this.#cluster = cluster;
    this.#options = options;
  }

  /** Fragile topics are left to their unclean elections. */
  targets(): readonly PartitionLedger[] {
    return this.ledger.partitions().filter(({ id }) => !this.#options.fragile.has(id.topic));
  }

  /** Any disk may hold a last copy. */
  override mayWipe(): boolean {
    return false;
  }

  mayDamage(node: number, partition: PartitionLedger, range: ByteRange): boolean {
    if (!this.isDetectable(node, partition, range)) return false;
    const others = this.#stayingReplicas(partition).filter((other) => other !== node);
    const keepers = others.map((other) => {
      const { disk } = this.#cluster.machine(other);
      return { disk, copies: new Map(copiesInLog(disk, partition).map((copy) => [copy.batch, copy])) };
    });
    const stored = copiesInFile(this.#cluster.machine(node).disk, partition, range.path);
    const hit = stored.filter(({ from, to }) => from < range.to && range.from < to);
    const isKept = ({ batch }: StoredCopy): boolean =>
      keepers.some(({ disk, copies }) => {
        const copy = copies.get(batch);
        return copy !== undefined && isSynced(disk, copy);
      });
    const isUnreplicated = ({ batch }: StoredCopy): boolean => batch.state === 'appended' && batch.nodes.size === 1;
    return others.length > 0 && hit.length > 0 && hit.every((copy) => isKept(copy) || isUnreplicated(copy));
  }

  /** Without `flush=always`, damage after the last checkpoint looks like a write that never happened. */
  isDetectable(node: number, { id }: PartitionLedger, { path, to }: ByteRange): boolean {
    if (this.#options.flush === 'always') return true;
    const log = this.#cluster.replica(node, id.topic, id.index)?.replica.log;
    if (!(log instanceof DiskLog)) return false;
    const segment = log.set.segments.find((each) => each.path === path);
    return log.record.segments.some(({ base, bytes }) => base === segment?.base && to <= bytes);
  }

  #stayingReplicas({ id }: PartitionLedger): readonly number[] {
    const record = this.ledger.image?.topicsById.get(id.topicId)?.partitions[id.index];
    if (record?.reassignment === undefined) return record?.replicas ?? [];
    const { original, target } = record.reassignment;
    return original.filter((node) => target.includes(node));
  }
}
