/**
 * The batches that were written to a segment, recorded apart from their bytes in `<base>.checksums`.
 *
 * An entry proves that an intact batch belongs here, and rules out all others at its offsets. Entries may be missing, repeat or
 * outlive their batch.
 */
import type { Offset } from '../../raft/index.ts';
import { datasyncFailed } from '../disk.ts';
import type { Disk } from '../disk.ts';
import { CHECKSUMS_FORMAT } from '../formats.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import type { ReadPorts } from '../segment/file-window.ts';
import { ChecksumCursor } from './checksum-cursor.ts';
import type { CheckedSegment } from './checksum-cursor.ts';
import { ANY_TERM, checkOf, ChecksumBlocks, ENTRY_BYTES, entryAt, FIELD_BYTES, FIELDS } from './checksum-entries.ts';
import type { ChecksumEntry, Fields } from './checksum-entries.ts';
import { orDamage } from '../segment/damage.ts';
import { segmentFileName } from '../segment/segment-name.ts';

const PAGE_BYTES = 4096;

export function checksumsPath(directory: string, base: Offset): string {
  return `${directory}/${segmentFileName(base, 'checksums')}`;
}

/** One per segment. The entries since the last save are in memory. */
export class BatchChecksums {
  readonly path: string;
  readonly #base: Offset;
  readonly #salt: number;
  #unsaved: number[] = [];
  /** A file of this name is left from another segment. */
  #isNew: boolean;
  #blocks: ChecksumBlocks | null = null;

  constructor(directory: string, base: Offset, salt: number, isNew: boolean) {
    this.path = checksumsPath(directory, base);
    this.#base = base;
    this.#salt = salt;
    this.#isNew = isNew;
  }

  get hasUnsaved(): boolean {
    return this.#unsaved.length > 0;
  }

  add(previousEnd: number, end: number, crc: number, term: number): void {
    const from = previousEnd - this.#base;
    const to = end - this.#base;
    this.#unsaved.push(from, to, crc, checkOf(this.#salt, from, to, crc, term));
  }

  /** Takes over an entry of the segment that this one replaces. */
  keep({ previousEnd, end, crc, check }: ChecksumEntry, old: BatchChecksums): void {
    this.#unsaved.push(previousEnd - this.#base, end - this.#base, crc, (check ^ old.#salt ^ this.#salt) >>> 0);
  }

  /** Whether the entry is this batch's. An entry can rot too, so one bit of its CRC and of its check may differ. */
  isEntryOf({ end, crc, term }: BatchHeader, entry: ChecksumEntry): boolean {
    const [from, to] = [entry.previousEnd - this.#base, end - this.#base];
    const isCheckOf = (each: number): boolean => isWithinOneBit(entry.check, checkOf(this.#salt, from, to, crc, each));
    return entry.end === end && isWithinOneBit(entry.crc, crc) && (isCheckOf(term) || isCheckOf(ANY_TERM));
  }

  /** The next cursor reads the file again. */
  dropCache(): void {
    this.#blocks = null;
  }

  /**
   * Appends the new entries to the file, whose name gets `suffix`, and syncs it. An earlier format drops them instead.
   * Resolves to whether the file is new. Calls must not overlap.
   */
  async save(disk: Disk, formatVersion: number, suffix = ''): Promise<boolean> {
    if (formatVersion < CHECKSUMS_FORMAT) this.#unsaved = [];
    if (!this.hasUnsaved) return false;
    const path = `${this.path}${suffix}`;
    // The error may pass. Otherwise the last page is bad, which an append reads: that would fail the log after every reopening.
    for (const unit of [ENTRY_BYTES, ENTRY_BYTES, PAGE_BYTES]) {
      const result = await this.#append(disk, path, unit);
      if (typeof result === 'boolean') return result;
    }
    await disk.removeFile(path);
    const last = await this.#append(disk, path, ENTRY_BYTES);
    if (typeof last === 'boolean') return last;
    throw last;
  }

  /** Writes from the last multiple of `unit` on. Resolves to whether the file is new, or to the I/O error of the write. */
  async #append(disk: Disk, path: string, unit: number): Promise<boolean | Error> {
    const bytes = this.#encodeUnsaved();
    const file = await disk.open(path, 'create');
    try {
      if (this.#isNew) await file.truncate(0);
      const size = await file.size();
      const position = size - (size % unit);
      if (unit === PAGE_BYTES) await file.truncate(position);
      const error = await orDamage(Promise.resolve(file.write([bytes], position)));
      if (error instanceof Error) return error;
      await file.datasync().then(undefined, datasyncFailed);
      this.#unsaved = this.#unsaved.slice(bytes.length / FIELD_BYTES);
      this.#isNew = false;
      this.dropCache();
      return size === 0;
    } finally {
      await file.close();
    }
  }

  /** The entries that can be read, in chunks and in no order. */
  async *read(ports: ReadPorts): AsyncGenerator<readonly ChecksumEntry[]> {
    // Both at once, because a save may move entries to the file meanwhile.
    const file = this.#file();
    yield this.#decode(this.#unsaved);
    for (let index = 0; file !== null && index < (await file.count(ports)); index += 1)
      yield this.#decode(await file.fields(ports, index));
  }

  cursor(ports: ReadPorts, segment: CheckedSegment): ChecksumCursor {
    return new ChecksumCursor(ports, segment, this.#salt, this.#file(), this.#unsaved);
  }

  #file(): ChecksumBlocks | null {
    return this.#isNew ? null : (this.#blocks ??= new ChecksumBlocks(this.path));
  }

  #encodeUnsaved(): Buffer {
    const bytes = Buffer.alloc(this.#unsaved.length * FIELD_BYTES);
    for (const [index, field] of this.#unsaved.entries()) bytes.writeUInt32BE(field, index * FIELD_BYTES);
    return bytes;
  }

  #decode(fields: Fields): readonly ChecksumEntry[] {
    return Array.from({ length: fields.length / FIELDS }, (_, index) => {
      const { previousEnd, end, crc, check } = entryAt(fields, index * FIELDS);
      return { previousEnd: this.#base + previousEnd, end: this.#base + end, crc, check };
    });
  }
}

function isWithinOneBit(left: number, right: number): boolean {
  const difference = left ^ right;
  return (difference & (difference - 1)) === 0;
}
