/**
 * D12: a node never removes the last good copy of a record that the cluster owes (`record-ledger.ts`). This holds beyond the fault
 * budget too.
 *
 * Before a node deletes, renames, truncates or overwrites a file, this notes the records in it. After the event, each must still be on
 * some disk or in the store. Recovery truncates segments and replays the journal, so a copy in a journal counts until
 * its node has had time for that.
 * So does the batch from which an unfinished rewrite had restored a header.
 */
import { UNCOVERED_BYTES } from '../../storage/segment/batch-header.ts';
import { CLEANED_SUFFIX } from '../../storage/segment/segment-name.ts';
import { checked } from '../activity.ts';
import type { SimCluster } from '../cluster/index.ts';
import type { DiskOperation, SimDisk } from '../sim/index.ts';
import { violated } from '../workload/history.ts';
import { RecordLedger } from './record-ledger.ts';
import type { LedgerRecord, PartitionLedger } from './record-ledger.ts';
import { recordsInStore } from './store-copies.ts';
import { copiesInFile, copiesOnDisk, LOGS, recordsOf } from './stored-copies.ts';

const POLL_MS = 50;
/** For a running node with a working disk to bring a record back from its journal. */
const REPLAY_MS = 15_000;

interface Removal {
  readonly node: number;
  readonly path: string;
  readonly cause: string;
  readonly ledger: PartitionLedger;
  records: readonly LedgerRecord[];
}

/** A removal that left only copies that a node has yet to restore. */
interface Suspect extends Removal {
  readonly holders: readonly { readonly node: number; readonly wipes: number }[];
  deadline: number;
}

function isInJournal(disk: SimDisk, { batch }: LedgerRecord): boolean {
  return [...disk.durableFiles('/data/journal').values()].some((image) => image.view().includes(batch.bytes));
}

/** Whether `path` was to replace a segment that still has all of the batch that its list cannot restore. */
function isInReplaced(disk: SimDisk, path: string, { batch }: LedgerRecord): boolean {
  const replaced = path.endsWith(CLEANED_SUFFIX) ? disk.find(path.slice(0, -CLEANED_SUFFIX.length)) : null;
  return replaced?.kind === 'file' && replaced.cache.view().includes(batch.bytes.subarray(UNCOVERED_BYTES));
}

function report({ node, cause, ledger, records }: Removal): never {
  const what = `${ledger.name}@${records[0]?.offset} (${records.length} committed records in all)`;
  violated('D12', `node ${node} removed the last good copy of ${what}: ${cause}`);
}

export class LastCopies {
  readonly ledger: RecordLedger;
  readonly #cluster: SimCluster;
  readonly #removals: Removal[] = [];
  #suspects: Suspect[] = [];
  #pollAt = 0;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.ledger = new RecordLedger(cluster);
  }

  /** Call it before the nodes start. */
  watch(): this {
    const { world } = this.#cluster;
    for (const node of this.#cluster.numbers())
      this.#disk(node).beforeDestroy = (operation, path) => this.#note(node, operation, path);
    this.ledger.watch();
    const before = world.afterEvent;
    world.afterEvent = (machine) => {
      before?.(machine);
      if (this.#removals.length > 0) for (const removal of this.#removals.splice(0)) this.#judge(removal);
      if (this.#suspects.length === 0 || world.now() < this.#pollAt) return;
      this.#pollAt = world.now() + POLL_MS;
      this.#suspects = this.#suspects.filter((suspect) => this.#isOpen(suspect));
    };
    return this;
  }

  /** Those of the records that are owed and have no good copy outside the journals. */
  withoutCopy(ledger: PartitionLedger, records: readonly LedgerRecord[]): readonly LedgerRecord[] {
    let missing = this.ledger.partitions().includes(ledger) ? records.filter((record) => ledger.isOwed(record)) : [];
    for (const node of this.#cluster.numbers()) {
      if (missing.length === 0) break;
      const stored = recordsOf(copiesOnDisk(this.#disk(node), ledger));
      missing = missing.filter((record) => !stored.has(record));
    }
    if (missing.length === 0) return missing;
    const uploaded = recordsInStore(this.#cluster, this.ledger.image, ledger);
    return missing.filter((record) => !uploaded.has(record));
  }

  #note(node: number, operation: DiskOperation, target: string): void {
    if (!target.startsWith(LOGS) || target.endsWith('index') || this.#cannotKnow(node)) return;
    const disk = this.#disk(node);
    const isDirectory = disk.find(target)?.kind === 'directory';
    for (const path of isDirectory ? disk.paths().filter((each) => each.startsWith(`${target}/`)) : [target]) {
      const ledger = this.ledger.partitions().find(({ directory }) => path.includes(directory));
      if (ledger === undefined) continue;
      const cause = `${operation} of ${target} at ${this.#cluster.world.now().toFixed(1)} ms`;
      this.#removals.push({ node, path, cause, ledger, records: [...recordsOf(copiesInFile(disk, ledger, path))] });
    }
  }

  /**
   * After a sync that lied or a disk that was rolled back, committed records look uncommitted. Without `flush=always`, recovery cannot
   * tell the intact batches behind a torn write from garbage.
   */
  #cannotKnow(node: number): boolean {
    const cluster = this.#cluster;
    if (cluster.numbers().some((each) => this.#disk(each).lies + this.#disk(each).restores > 0)) return true;
    return cluster.node(node) === null && this.#disk(node).losses > 0 && cluster.config(node).flush !== 'always';
  }

  #judge(removal: Removal): void {
    checked('D12', removal.records.length);
    const records = this.withoutCopy(removal.ledger, removal.records);
    if (records.length === 0) return;
    const canRestore = (node: number, record: LedgerRecord): boolean =>
      isInJournal(this.#disk(node), record) ||
      (node === removal.node && isInReplaced(this.#disk(node), removal.path, record));
    const nodes = this.#cluster.numbers().filter((node) => records.some((each) => canRestore(node, each)));
    const gone = records.filter((record) => !nodes.some((node) => canRestore(node, record)));
    if (gone.length > 0) report({ ...removal, records: gone });
    const holders = nodes.map((node) => ({ node, wipes: this.#disk(node).wipes }));
    this.#suspects.push({ ...removal, records, holders, deadline: this.#cluster.world.now() + REPLAY_MS });
  }

  #isOpen(suspect: Suspect): boolean {
    const { holders, ledger } = suspect;
    const now = this.#cluster.world.now();
    suspect.records = this.withoutCopy(ledger, suspect.records);
    const isExcused = holders.some(({ node, wipes }) => this.#disk(node).wipes > wipes || this.#cannotKnow(node));
    if (suspect.records.length === 0 || isExcused) return false;
    if (holders.some(({ node }) => !this.#cluster.isReady(node) || !this.#disk(node).isHealed))
      suspect.deadline = now + REPLAY_MS;
    if (now > suspect.deadline) report(suspect);
    return true;
  }

  #disk(node: number): SimDisk {
    return this.#cluster.machine(node).disk;
  }
}
