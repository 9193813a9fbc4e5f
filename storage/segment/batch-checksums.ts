/**
 * The batches that were written to a segment, recorded apart from their bytes.
 *
 * ```
 *  <base>.checksums: entries of 12 bytes: base offset relative to the segment's u32 | offsets skipped before it u32 | batch CRC u32
 * ```
 * An intact batch amid damage may be a misplaced block of another log, and no peer may be able to tell. An entry proves that it
 * belongs here, and rules out unlisted batches at its offset. Entries may be missing, repeat or outlive their batch.
 */
import type { Offset } from '../../raft/index.ts';
import { datasyncFailed } from '../disk.ts';
import type { Disk } from '../disk.ts';
import type { BatchHeader } from './batch-header.ts';
import { orDamage } from './damage.ts';
import { FileWindow } from './file-window.ts';
import { segmentFileName } from './segment-name.ts';

/** The first directory format with these files. */
export const CHECKSUMS_FORMAT = 5;

const FIELD_BYTES = 4;
const ENTRY_BYTES = 3 * FIELD_BYTES;
const READ_BYTES = 16_384 * ENTRY_BYTES;

type ReadPorts = Parameters<typeof FileWindow.open>[0];

export interface WrittenBatch extends Pick<BatchHeader, 'base' | 'crc'> {
  /** The end of the batch before it in the file. */
  readonly previousEnd: number;
}

export function checksumsPath(directory: string, base: Offset): string {
  return `${directory}/${segmentFileName(base, 'checksums')}`;
}

/** One per segment. Only the entries since the last save are in memory. */
export class BatchChecksums {
  readonly path: string;
  readonly #base: Offset;
  #unsaved: number[] = [];
  /** A file of this name is left from another segment. */
  #isNew: boolean;

  constructor(directory: string, base: Offset, isNew: boolean) {
    this.path = checksumsPath(directory, base);
    this.#base = base;
    this.#isNew = isNew;
  }

  get hasUnsaved(): boolean {
    return this.#unsaved.length > 0;
  }

  add({ base, previousEnd, crc }: WrittenBatch): void {
    this.#unsaved.push(base - this.#base, base - previousEnd, crc);
  }

  /**
   * Appends the new entries to the file, whose name gets `suffix`, and syncs it. An earlier format drops them instead.
   * Resolves to whether the file is new. Calls must not overlap.
   */
  async save(disk: Disk, formatVersion: number, suffix = ''): Promise<boolean> {
    if (formatVersion < CHECKSUMS_FORMAT) this.#unsaved = [];
    if (!this.hasUnsaved) return false;
    const path = `${this.path}${suffix}`;
    const first = await this.#append(disk, path);
    if (typeof first === 'boolean') return first;
    // An append reads the file's last block. A bad sector there would fail the log again after every reopening.
    await disk.removeFile(path);
    const second = await this.#append(disk, path);
    if (typeof second === 'boolean') return second;
    throw second;
  }

  /** Resolves to whether the file is new, or to the I/O error of the write. */
  async #append(disk: Disk, path: string): Promise<boolean | Error> {
    const bytes = this.#encodeUnsaved();
    const file = await disk.open(path, 'create');
    try {
      if (this.#isNew) await file.truncate(0);
      const size = await file.size();
      const error = await orDamage(Promise.resolve(file.write([bytes], size - (size % ENTRY_BYTES))));
      if (error instanceof Error) return error;
      await file.datasync().then(undefined, datasyncFailed);
      this.#unsaved = this.#unsaved.slice(bytes.length / FIELD_BYTES);
      this.#isNew = false;
      return size === 0;
    } finally {
      await file.close();
    }
  }

  /** The entries that can be read, in chunks and in no order. */
  async *read(ports: ReadPorts): AsyncGenerator<readonly WrittenBatch[]> {
    // First, because a save may move them to the file meanwhile.
    yield this.#decode(this.#encodeUnsaved());
    const window = await FileWindow.open(ports, this.path);
    try {
      for (let at = 0; at < window.size; at += READ_BYTES)
        yield this.#decode(await window.salvage(at, at + READ_BYTES));
    } finally {
      await window.close();
    }
  }

  /**
   * Those of `headers` that were written at another offset, which their CRC does not cover. In a log with gaps, their neighbours
   * may not show that. Empty batches are too alike to tell.
   */
  async shifted(ports: ReadPorts, headers: readonly BatchHeader[]): Promise<ReadonlySet<BatchHeader>> {
    const sought = headers.filter(({ base, count }) => count > 0 && base > this.#base);
    const keys = new Set(sought.flatMap(({ base, end, crc }) => [`${crc} from ${base}`, `${crc} to ${end}`]));
    let previousCrc = -1;
    const isListed = new Map(sought.map(({ crc }) => [crc, false]));
    for await (const entries of sought.length === 0 ? [] : this.read(ports))
      for (const { base, previousEnd, crc } of entries) {
        // An entry can rot too. The next one then still has the right end.
        if (isListed.has(previousCrc)) keys.delete(`${previousCrc} to ${previousEnd}`);
        previousCrc = crc;
        if (!isListed.has(crc)) continue;
        isListed.set(crc, true);
        keys.delete(`${crc} from ${base}`);
      }
    return new Set(
      sought.filter(
        ({ base, end, crc }) =>
          isListed.get(crc) === true && keys.has(`${crc} from ${base}`) && keys.has(`${crc} to ${end}`),
      ),
    );
  }

  #encodeUnsaved(): Buffer {
    const bytes = Buffer.alloc(this.#unsaved.length * FIELD_BYTES);
    for (const [index, field] of this.#unsaved.entries()) bytes.writeUInt32BE(field, index * FIELD_BYTES);
    return bytes;
  }

  #decode(bytes: Buffer): readonly WrittenBatch[] {
    return Array.from({ length: Math.floor(bytes.length / ENTRY_BYTES) }, (_, index) => {
      const field = (at: number): number => bytes.readUInt32BE(index * ENTRY_BYTES + at * FIELD_BYTES);
      const base = this.#base + field(0);
      return { base, previousEnd: base - field(1), crc: field(2) };
    });
  }
}
