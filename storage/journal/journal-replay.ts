/**
 * What the journal files say after a crash.
 *
 * ```
 *  file A  [7][8][9][10]|rest of an older generation        file B  [11][12][13 torn]…
 *           └────────────── contiguous from the checkpoint's sequence on ──┘ ▲ the end of the replay
 * ```
 * - A file is read from its beginning; the first record tells its generation, a record of another one ends it.
 * - Records continue the checkpoint's sequence without a hole. A file that was given up halfway (disk full) may repeat
 *   the last sequences in the next one, with the same content; what is missing in the one counts in the other.
 * - Behind the first bad byte of a file, good records count as well. The checkpoint may cover what is bad: then nothing is missing.
 * - Behind the end, a good record may lie in the torn last round. But if any record says that a sequence beyond the end
 *   *was synced*, the hole is damage, and the directory is refused: what was acknowledged must not silently shrink.
 *
 * The journal can be much larger than the heap, so only one file is in memory at a time, and the result says where the records are.
 */
import { DamageError } from '../segment/damage.ts';
import { JOURNAL_HEADER_BYTES } from './journal-file.ts';
import { decodeRecord, RECORD_MAGIC } from './journal-record.ts';
import type { Generation, JournalRecord } from './journal-record.ts';

export interface JournalFileBytes {
  readonly path: string;
  readonly bytes: Buffer;
}

/** A record and where it lies. */
export interface PlacedRecord {
  readonly record: JournalRecord;
  readonly path: string;
  readonly position: number;
}

const MAGIC = Buffer.alloc(4);
MAGIC.writeUInt32BE(RECORD_MAGIC);

/** The records of one file, from its beginning to the first byte that does not continue it. */
export function readJournalFile(
  file: JournalFileBytes,
  salt: number,
): { readonly records: readonly PlacedRecord[]; readonly validBytes: number } {
  const records = [...leadingRecords(file, salt)];
  const last = records.at(-1);
  return { records, validBytes: last === undefined ? JOURNAL_HEADER_BYTES : last.position + last.record.length };
}

/** The records of {@link readJournalFile}, decoded lazily. */
export function* leadingRecords(file: JournalFileBytes, salt: number): Generator<PlacedRecord> {
  let at = JOURNAL_HEADER_BYTES;
  let generation: Generation | null = null;
  while (at < file.bytes.length) {
    const record = decodeRecord(file.bytes, at, salt);
    if (record === null) break;
    generation ??= record.generation;
    if (compareGenerations(record.generation, generation) !== 0) break;
    yield { record, path: file.path, position: at };
    at += record.length;
  }
}

/** Adjacent records of one file with consecutive sequences. */
export interface JournalRange {
  readonly path: string;
  readonly generation: Generation;
  /** Byte positions, half-open. */
  readonly from: number;
  to: number;
  /** Sequences, inclusive. Records in the range that precede `first` are not replayed. */
  readonly first: number;
  last: number;
}

/** Where the records to replay are. */
export interface Replay {
  /** In sequence order. */
  readonly ranges: readonly JournalRange[];
  /** Numbers of the logs that have records in the ranges. */
  readonly logs: ReadonlySet<number>;
}

export const EMPTY_REPLAY: Replay = { ranges: [], logs: new Set() };

/** A range is read and decoded in one piece. It ends with the record that reaches this size. */
export const RANGE_BYTES = 2 * 1024 * 1024;

/** Locates the records after sequence `after` that incarnation `life` of the node wrote, or reports damage. */
export async function replayJournal(
  files: AsyncIterable<JournalFileBytes> | Iterable<JournalFileBytes>,
  after: number,
  life: number,
  salt: number,
): Promise<Replay | DamageError> {
  const found = new RangeIndex(after);
  const validBytes = new Map<string, number>();
  let synced: PlacedRecord | null = null;
  for await (const file of files) {
    for (const placed of allRecords(file, salt, validBytes)) {
      if (placed.record.generation.life !== life) continue;
      found.push(placed);
      if (synced === null || placed.record.synced > synced.record.synced) synced = placed;
    }
  }
  const replayed = found.contiguous();
  const end = replayed.ranges.at(-1);
  const last = end?.last ?? after;
  if (synced === null || synced.record.synced <= last) return replayed;
  return new DamageError(
    end?.path ?? synced.path,
    end?.to ?? validBytes.get(synced.path) ?? 0,
    `journal record ${last + 1} is missing or damaged, but record ${synced.record.sequence} says that it was durable`,
  );
}

/** Merges records into ranges without keeping them. */
class RangeIndex {
  readonly #after: number;
  readonly #ranges: JournalRange[] = [];
  readonly #firstSequenceByLog = new Map<number, number>();

  constructor(after: number) {
    this.#after = after;
  }

  push({ record: { sequence, generation, length, log }, path, position }: PlacedRecord): void {
    if (sequence <= this.#after) return;
    if (sequence < (this.#firstSequenceByLog.get(log) ?? Infinity)) this.#firstSequenceByLog.set(log, sequence);
    const range = this.#ranges.at(-1);
    const adjacent = range?.path === path && range.to === position && range.last + 1 === sequence;
    if (adjacent && range.to - range.from < RANGE_BYTES && compareGenerations(range.generation, generation) === 0) {
      range.to += length;
      range.last = sequence;
    } else
      this.#ranges.push({ path, generation, from: position, to: position + length, first: sequence, last: sequence });
  }

  /** The ranges that continue the checkpoint without a hole. */
  contiguous(): Replay {
    this.#ranges.sort(
      (left, right) => compareGenerations(left.generation, right.generation) || left.first - right.first,
    );
    const ranges: JournalRange[] = [];
    let last = this.#after;
    for (const range of this.#ranges) {
      if (range.last <= last) continue;
      // Behind a hole in one file: the next one may repeat from there.
      if (range.first > last + 1) continue;
      ranges.push({ ...range, first: last + 1 });
      last = range.last;
    }
    const logs = [...this.#firstSequenceByLog].filter(([, first]) => first <= last).map(([log]) => log);
    return { ranges, logs: new Set(logs) };
  }
}

export function compareGenerations(left: Generation, right: Generation): number {
  return left.life - right.life || left.file - right.file;
}

/** Every valid record, including those after the first bad byte, whose position is stored in `validBytes`. */
export function* allRecords(
  file: JournalFileBytes,
  salt: number,
  validBytes: Map<string, number>,
): Generator<PlacedRecord> {
  let end = JOURNAL_HEADER_BYTES;
  for (const placed of leadingRecords(file, salt)) {
    end += placed.record.length;
    yield placed;
  }
  validBytes.set(file.path, end);
  let at = file.bytes.indexOf(MAGIC, end);
  while (at !== -1) {
    const record = decodeRecord(file.bytes, at, salt);
    if (record !== null) yield { record, path: file.path, position: at };
    at = file.bytes.indexOf(MAGIC, at + (record?.length ?? 1));
  }
}
