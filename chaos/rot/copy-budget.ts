/**
 * The fault budget of the `rot` profile: one good copy of each batch. That copy must be synced, confirmed by its log,
 * and on a replica that stays whether a move under way completes or is cancelled. No node can notice damage between its
 * last check and the removal of another copy. A recorded upload is such a copy, because this profile leaves the store alone.
 */
import { DiskLog } from '../../storage/log/disk-log.ts';
import { segmentBaseOf } from '../../storage/segment/segment-name.ts';
import { copiesInLog, recordsInStore } from '../checkers/index.ts';
import type { LedgerBatch, PartitionLedger, RecordLedger, StoredCopy } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { Budget } from '../nemesis/index.ts';
import type { BudgetOptions } from '../nemesis/index.ts';
import type { SimDisk } from '../sim/index.ts';

export type ByteRange = Pick<StoredCopy, 'path' | 'from' | 'to'>;

function isSynced(disk: SimDisk, { path, from, to }: ByteRange): boolean {
  const file = disk.find(path);
  const { directory, name } = disk.parent(path);
  if (file?.kind !== 'file' || directory.durable.get(name) !== file) return false;
  return file.durable.view().subarray(from, to).equals(file.cache.view().subarray(from, to));
}

/** The batches of these copies, and those that compaction has removed between two adjacent ones. That knowledge is a copy too. */
function provenBy(partition: PartitionLedger, found: readonly StoredCopy[]): ReadonlySet<LedgerBatch> {
  // An emptied batch with a damaged offset looks like another emptied batch. Only its neighbours give it away.
  const copies = found.filter(
    ({ batch, records }, at) =>
      records.length > 0 ||
      ((found[at - 1]?.batch.end ?? 0) <= batch.base && batch.end <= (found[at + 1]?.batch.base ?? Infinity)),
  );
  const proven = new Set(copies.map(({ batch }) => batch));
  for (const [index, { batch, path, from }] of partition.isCompacted ? copies.entries() : []) {
    const previous = copies[index - 1];
    const afterPrevious = previous?.path === path && previous.to === from ? previous.batch.end : null;
    const gapFrom = from === 0 ? segmentBaseOf(path.slice(path.lastIndexOf('/') + 1)) : afterPrevious;
    if (gapFrom === null || gapFrom === batch.base) continue;
    for (const gone of partition.committed) if (gone.base >= gapFrom && gone.end <= batch.base) proven.add(gone);
  }
  return proven;
}

export class CopyBudget extends Budget {
  readonly ledger: RecordLedger;
  readonly #cluster: SimCluster;
  readonly #options: BudgetOptions;
  readonly #sparedFiles = new Set<object | null>();
  readonly #misplaced = new Map<object | null, readonly ByteRange[]>();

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

  /** Until the file is replaced. */
  spare(node: number, path: string): void {
    this.#sparedFiles.add(this.#cluster.machine(node).disk.find(path));
  }

  isSpared(node: number, path: string): boolean {
    return this.#sparedFiles.has(this.#cluster.machine(node).disk.find(path));
  }

  /** Until the file is replaced, a compacted log's batches in this range are no copies. */
  noteMisplaced(node: number, range: ByteRange): void {
    const file = this.#cluster.machine(node).disk.find(range.path);
    this.#misplaced.set(file, [...(this.#misplaced.get(file) ?? []), range]);
  }

  /**
   * Misdirected writes can bring back an earlier version of a compacted segment, which its list contradicts.
   * Files that the cleaner has merged into another are about to be deleted.
   */
  #genuine(node: number, { id, isCompacted }: PartitionLedger, copies: readonly StoredCopy[]): readonly StoredCopy[] {
    const { disk } = this.#cluster.machine(node);
    const isMisplaced = ({ path, from, to }: ByteRange): boolean =>
      this.#misplaced.get(disk.find(path))?.some((range) => range.from < to && from < range.to) === true;
    const log = this.#cluster.replica(node, id.topic, id.index)?.replica.log;
    const recorded = log instanceof DiskLog ? log.record : null;
    const merging = recorded?.segments.filter(({ base }) => recorded.moving.includes(base)) ?? [];
    const isMerged = ({ path }: ByteRange): boolean => {
      const own = segmentBaseOf(path.slice(path.lastIndexOf('/') + 1)) ?? 0;
      return merging.some(({ base, end }) => base < own && own < end);
    };
    return isCompacted ? copies.filter((copy) => !isMisplaced(copy) && !isMerged(copy)) : copies;
  }

  mayDamage(node: number, partition: PartitionLedger, range: ByteRange): boolean {
    if (this.isSpared(node, range.path)) return false;
    if (!this.isDetectable(node, partition, range)) return false;
    const others = this.stayingReplicas(partition).filter((other) => other !== node);
    const stored = copiesInLog(this.#cluster.machine(node).disk, partition);
    const spared = stored.filter(({ path, from, to }) => path !== range.path || to <= range.from || range.to <= from);
    if (others.length === 0 || spared.length === stored.length) return false;
    const kept = others.map((other) => {
      const { disk } = this.#cluster.machine(other);
      return provenBy(
        partition,
        this.#genuine(other, partition, this.#recoverable(other, partition)).filter(
          (copy) => isSynced(disk, copy) && !copy.batch.pending.has(other),
        ),
      );
    });
    kept.push(provenBy(partition, this.#genuine(node, partition, spared)));
    kept.push(new Set([...recordsInStore(this.#cluster, this.ledger.image, partition)].map(({ batch }) => batch)));
    return [...provenBy(partition, stored)].every(
      (batch) => kept.some((each) => each.has(batch)) || (batch.state === 'appended' && batch.nodes.size === 1),
    );
  }

  /** Without `flush=always`, damage after the last checkpoint looks like a write that never happened. */
  isDetectable(node: number, partition: PartitionLedger, range: ByteRange): boolean {
    return this.#options.flush === 'always' || this.isCheckpointed(node, partition, range);
  }

  /** Then the segment's list has these batches, and recovery does not list them again. False while the node is down. */
  isCheckpointed(node: number, { id }: PartitionLedger, { path, to }: ByteRange): boolean {
    const log = this.#cluster.replica(node, id.topic, id.index)?.replica.log;
    if (!(log instanceof DiskLog)) return false;
    const segment = log.set.segments.find((each) => each.path === path);
    return log.record.segments.some(({ base, bytes }) => base === segment?.base && to <= bytes);
  }

  /** Without `flush=always`, a power loss can tear a write and keep later ones. Recovery then drops those. */
  #recoverable(node: number, partition: PartitionLedger): readonly StoredCopy[] {
    const { topic, index } = partition.id;
    const copies = copiesInLog(this.#cluster.machine(node).disk, partition);
    if (this.#options.flush === 'always' || this.#cluster.replica(node, topic, index) != null) return copies;
    const torn = copies.findIndex(
      ({ batch, from }, at) => at > 0 && from !== copies[at - 1]?.to && batch.base !== copies[at - 1]?.batch.end,
    );
    return torn < 0 ? copies : copies.slice(0, torn);
  }

  stayingReplicas({ id }: PartitionLedger): readonly number[] {
    const record = this.ledger.image?.topicsById.get(id.topicId)?.partitions[id.index];
    if (record?.reassignment === undefined) return record?.replicas ?? [];
    const { original, target } = record.reassignment;
    return original.filter((node) => target.includes(node));
  }
}
