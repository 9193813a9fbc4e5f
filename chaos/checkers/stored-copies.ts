/** Finds the good copies of a partition's batches on a simulated disk. It searches the bytes, and trusts no index and no node. */
import { BATCH_MAGIC, intactHeader, nextBatch } from '../../storage/batch/index.ts';
import { segmentBaseOf } from '../../storage/segment/segment-name.ts';
import type { SimDisk } from '../sim/index.ts';
import type { LedgerBatch, LedgerRecord, PartitionLedger } from './record-ledger.ts';

export const LOGS = '/data/logs';
const MAGIC_AT = 16;

export interface StoredCopy {
  readonly batch: LedgerBatch;
  readonly records: readonly LedgerRecord[];
  readonly path: string;
  /** Byte range in the file. */
  readonly from: number;
  readonly to: number;
}

export function copiesInFile(disk: SimDisk, ledger: PartitionLedger, path: string): readonly StoredCopy[] {
  const file = disk.find(path);
  if (file?.kind !== 'file') return [];
  const bytes = file.cache.view();
  const copies: StoredCopy[] = [];
  for (let magic = MAGIC_AT; magic >= 0; magic = bytes.indexOf(BATCH_MAGIC, magic + 1)) {
    const from = magic - MAGIC_AT;
    const next = nextBatch(bytes, from);
    if (next.kind !== 'batch' || file.isUnreadable(from, next.size)) continue;
    const batch = bytes.subarray(from, from + next.size);
    const header = intactHeader(batch);
    if (typeof header === 'string') continue;
    const known = ledger.identify(header, batch);
    // Another log's batch stays intact if a repair overwrites its last bytes with the same values, so a copy may begin inside it.
    if (known === null) continue;
    copies.push({ ...known, path, from, to: from + next.size });
    magic += next.size - 1;
  }
  return copies;
}

/** Ascending. */
export function segmentsOf(disk: SimDisk, { directory }: PartitionLedger): readonly { path: string; base: number }[] {
  const found = disk.find(`${LOGS}/${directory}`);
  const names = found?.kind === 'directory' ? [...found.entries.keys()].sort() : [];
  return names.flatMap((name) => {
    const base = segmentBaseOf(name);
    return base === null ? [] : [{ path: `${LOGS}/${directory}/${name}`, base }];
  });
}

/** The copies in the replica's segments, except those that a misdirected write has put into the wrong one. */
export function copiesInLog(disk: SimDisk, ledger: PartitionLedger): readonly StoredCopy[] {
  return segmentsOf(disk, ledger).flatMap(({ path, base }, index, all) =>
    copiesInFile(disk, ledger, path).filter(
      ({ batch }) => batch.base >= base && batch.base < (all[index + 1]?.base ?? Infinity),
    ),
  );
}

/** The copies in any file of the partition: also in the quarantine, a rescued journal or an unfinished replacement. */
export function copiesOnDisk(disk: SimDisk, ledger: PartitionLedger): readonly StoredCopy[] {
  const paths = disk.paths().filter((path) => path.includes(ledger.directory) && !path.endsWith('index'));
  return paths.flatMap((path) => copiesInFile(disk, ledger, path));
}

export function recordsOf(copies: readonly StoredCopy[]): ReadonlySet<LedgerRecord> {
  return new Set(copies.flatMap(({ records }) => records));
}
