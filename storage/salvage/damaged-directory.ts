/** Reads the logs of a data directory without its key-value store, and changes nothing in it. Rejects with the disk's error. */
import { present } from '../../raft/index.ts';
import type { GroupId, Offset, SnapshotMeta } from '../../raft/index.ts';
import { holeMark, isHoleMark } from '../batch/index.ts';
import { logsPath } from '../data/data-directory.ts';
import { decodeSnapshot } from '../data/snapshot-files.ts';
import type { Disk } from '../disk.ts';
import type { StoredBatch } from '../replica-log.ts';
import { readBatchHeader } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { BufferPool } from '../segment/buffer-pool.ts';
import type { ReadPorts } from '../segment/file-window.ts';
import { segmentBaseOf } from '../segment/segment-name.ts';
import { positionOf } from '../segment/segment-run.ts';
import { RELATIVE_MAX } from '../segment/segment.ts';
import { decodeTermCheckpoint, TERM_CHECKPOINT_NAME } from '../segment/term-checkpoint.ts';
import type { Span } from '../spans.ts';
import { readJournalBatches, readRemains } from './journal-batches.ts';
import type { JournaledLog } from './journal-batches.ts';
import { segmentBatches } from './segment-batches.ts';
import type { IntactBatch, SegmentListener } from './segment-batches.ts';

const BUFFER_BYTES = 1 << 20;

interface BatchOptions extends Pick<SegmentListener, 'onForeign'> {
  /** Gets each batch that neither a list nor the journal proves, with the compaction gap before it. */
  readonly onUnproven?: (range: Span) => void;
  /** Also marks what may be missing before the oldest file. Those records may have been trimmed, which only a leader can tell. */
  readonly marksPrefix?: boolean;
}

/** Holds the journal in memory, and no file open. */
export class DamagedDirectory {
  readonly #ports: ReadPorts;
  readonly #logs: string;
  readonly #journal: ReadonlyMap<GroupId, JournaledLog>;

  private constructor(ports: ReadPorts, logs: string, journal: ReadonlyMap<GroupId, JournaledLog>) {
    this.#ports = ports;
    this.#logs = logs;
    this.#journal = journal;
  }

  static async open(disk: Disk, directory: string): Promise<DamagedDirectory> {
    const ports = { disk, buffers: new BufferPool(BUFFER_BYTES, 2, BUFFER_BYTES) };
    return new DamagedDirectory(ports, logsPath(directory), await readJournalBatches(ports, directory));
  }

  /** The entries of `logs/`, or of one directory in it. */
  async names(below?: string): Promise<readonly string[]> {
    const [{ disk }, path] = [this.#ports, below === undefined ? this.#logs : `${this.#logs}/${below}`];
    return (await disk.exists(path)) ? (await disk.list(path)).map(({ name }) => name) : [];
  }

  /** The log start, if the journal has its last change. Otherwise 0. */
  journaledStart(group: GroupId): number {
    return this.#journal.get(group)?.start ?? 0;
  }

  /** The newest intact snapshot of a log. */
  async snapshot(log: string): Promise<{ readonly meta: SnapshotMeta; readonly state: Buffer } | null> {
    for (const name of (await this.names(log)).filter((each) => each.endsWith('.snapshot')).reverse()) {
      const bytes = await readRemains(this.#ports, `${this.#logs}/${log}/${name}`);
      const meta = decodeSnapshot(bytes);
      if (typeof meta !== 'string') return { meta, state: bytes.subarray(0, meta.bytes) };
    }
    return null;
  }

  /** The batches of the segments and the journal, ascending, with hole marks for the offsets that are known to be missing. */
  async *batches(
    group: GroupId,
    log: string,
    onSkipped: (bytes: number) => void,
    { onUnproven, onForeign, marksPrefix = false }: BatchOptions = {},
  ): AsyncGenerator<StoredBatch> {
    const bases = await this.#bases(log);
    const path = `${this.#logs}/${log}`;
    const journal = this.#journal.get(group);
    const lostEnds = new Map<number, number>();
    const read = (listener: SegmentListener): AsyncIterable<IntactBatch> =>
      segmentBatches(this.#ports, path, bases, listener);
    const stored = read({ onSkipped, onForeign, onLost: (lost) => lostEnds.set(lost.term, lost.end) });
    const storedTerm = (): Promise<number> => lastTerm(read({ onSkipped: () => undefined }));
    let end: number | undefined = bases[0];
    let [term, timestamp, isPrefixDue] = [0, -1, marksPrefix];
    for await (const { header, bytes, from, isProven } of withJournal(stored, journal?.batches ?? [], storedTerm)) {
      end ??= header.base;
      if (header.base < end || header.term < term) continue;
      if (isPrefixDue) yield* await this.#lostPrefix(group, log, end, header);
      [term, isPrefixDue] = [header.term, false];
      // Only a gap that compaction left is too wide for a batch.
      if (from > end && header.base - end <= RELATIVE_MAX) yield hole(end, header.base, term, header.maxTimestamp);
      if (!isProven && !isHoleMark(bytes)) onUnproven?.({ base: Math.max(from, end), end: header.end });
      yield { position: positionOf(header), bytes };
      [end, timestamp] = [header.end, header.maxTimestamp];
    }
    if (end === undefined || end === journal?.truncatedEnd) return;
    for (const [lostTerm, lostEnd] of lostEnds) {
      if (lostEnd <= end || lostTerm < term) continue;
      yield hole(Math.max(end, lostEnd - RELATIVE_MAX), lostEnd, lostTerm, timestamp);
      [end, term] = [lostEnd, lostTerm];
    }
  }

  /**
   * Hole marks from the log start that the term checkpoint shows up to `end`, where the oldest file begins. Without them the copy
   * would pass for a trimmed one, and as the leader it would have the other replicas delete those records too.
   */
  async #lostPrefix(group: GroupId, log: string, end: number, next: BatchHeader): Promise<readonly StoredBatch[]> {
    if (!(await this.names(log)).includes(TERM_CHECKPOINT_NAME)) return [];
    const terms = decodeTermCheckpoint(await readRemains(this.#ports, `${this.#logs}/${log}/${TERM_CHECKPOINT_NAME}`));
    if (typeof terms === 'string') return [];
    const marks: StoredBatch[] = [];
    let [markEnd, newest] = [end, next.term];
    // The file has no checksum, so an entry that is out of order ends the walk.
    for (const { term, start } of terms.filter((each) => each.start < end).reverse()) {
      const base = Math.max(start, this.journaledStart(group));
      if (base >= markEnd || term > newest || markEnd - base > RELATIVE_MAX) break;
      marks.unshift(hole(base, markEnd, term, next.maxTimestamp));
      [markEnd, newest] = [base, term];
    }
    return marks;
  }

  /** A node deletes a segment's list first. So a list without its segment shows a loss, which must not pass for the log start. */
  async #bases(log: string): Promise<readonly Offset[]> {
    const names = (await this.names(log)).map((name) => name.replace(/\.(checksums|batches)$/, '.log'));
    return [...new Set(names)].flatMap((name) => segmentBaseOf(name) ?? []);
  }
}

function hole(base: number, end: number, term: number, timestamp: number): StoredBatch {
  const bytes = holeMark({ base, end }, term, timestamp);
  return { position: positionOf(readBatchHeader(bytes, 0)), bytes };
}

async function lastTerm(batches: AsyncIterable<IntactBatch>): Promise<number> {
  let term = 0;
  for await (const { header } of batches) term = header.term;
  return term;
}

/**
 * The journal fills what the segments lack, but not what compaction removed. Where they conflict, the one that ends in the later term
 * wins, as in an election: a truncation may replace a batch with one of an earlier term.
 */
async function* withJournal(
  stored: AsyncIterable<IntactBatch>,
  journal: readonly Buffer[],
  storedTerm: () => Promise<number>,
): AsyncGenerator<IntactBatch> {
  const journaled = (bytes: Buffer): IntactBatch => {
    const header = readBatchHeader(bytes, 0);
    return { header, bytes, from: header.base, isProven: true };
  };
  let isNewer: boolean | undefined;
  const journalWins = async (): Promise<boolean> =>
    (isNewer ??= journaled(present(journal.at(-1), 'a batch')).header.term >= (await storedTerm()));
  let [at, storedEnd, isAfterMisplaced] = [0, 0, false];
  for await (const found of stored) {
    const isUnproven = found.isProven !== true;
    // The distance to a misplaced batch is no compaction gap.
    const batch: IntactBatch = isAfterMisplaced && isUnproven ? { ...found, from: found.header.base } : found;
    let [isJournaled, isOverruled] = [false, false];
    for (let bytes = journal[at]; bytes !== undefined; bytes = journal[(at += 1)]) {
      const other = journaled(bytes);
      if (other.header.base > batch.header.base) break;
      isJournaled ||= bytes.equals(batch.bytes);
      const { end, term } = other.header;
      const conflicts = end > batch.header.base ? term !== batch.header.term : term > batch.header.term;
      isOverruled ||= isUnproven && contradicts(other.header, batch.header);
      if (end <= batch.from || isOverruled || (conflicts && (await journalWins()))) yield other;
    }
    isAfterMisplaced = isOverruled || (isUnproven && batch.header.end <= storedEnd);
    if (!isAfterMisplaced) storedEnd = batch.header.end;
    if (!isOverruled) yield isJournaled ? { ...batch, isProven: true } : batch;
  }
  for (const bytes of journal.slice(at)) yield journaled(bytes);
}

/** No CRC covers the offset, and a torn write can zero it. Within one term, only compaction changes the batch at an offset. */
function contradicts(journaled: BatchHeader, header: BatchHeader): boolean {
  if (header.term !== journaled.term || header.base >= journaled.end) return false;
  const isCompacted = header.base === journaled.base && header.end >= journaled.end && header.count < journaled.count;
  return header.crc !== journaled.crc && !isCompacted;
}
