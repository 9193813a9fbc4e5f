/**
 * Reads a segment file that may be missing, short or partly unreadable.
 *
 * It opens the path itself: a cached handle would hide that the file was removed or replaced.
 */
import type { Disk, DiskFile } from '../disk.ts';
import { BATCH_HEADER_BYTES } from './batch-header.ts';
import type { BatchHeader } from './batch-header.ts';
import { scanBatch } from './batch-scan.ts';
import type { BufferPool } from './buffer-pool.ts';
import { isDamage, orDamage } from './damage.ts';

const SECTOR_BYTES = 512;
const COPY_BYTES = 4 * 1024 * 1024;

export interface ReadPorts {
  readonly disk: Disk;
  readonly buffers: BufferPool;
}

/** Methods return a string, the reason, for bytes that cannot be read. A returned view is valid until the next call. */
export class FileWindow {
  size = 0;
  /** The reader expects to stop at this byte, so a read that begins before it reads no further ahead. */
  readAheadUntil = Infinity;
  readonly #buffers: BufferPool;
  readonly #isUncached: boolean;
  #file: DiskFile | null = null;
  #isBorrowed = false;
  #whyShort = 'the file is truncated';
  #buffer: Buffer = Buffer.alloc(0);
  #from = 0;
  #length = 0;
  /** A large read fails as a whole, so below this byte nothing is read ahead. */
  #carefulUntil = 0;

  private constructor(buffers: BufferPool, isUncached: boolean) {
    this.#buffers = buffers;
    this.#isUncached = isUncached;
  }

  static async open({ disk, buffers }: ReadPorts, path: string, isUncached = false): Promise<FileWindow> {
    const window = new FileWindow(buffers, isUncached);
    try {
      window.#file = await disk.open(path, 'read');
      window.size = await window.#file.size();
    } catch (error) {
      await window.close();
      if (!isDamage(error)) throw error;
      window.#whyShort = 'kind' in error && error.kind === 'missing' ? 'the file is missing' : error.message;
    }
    return window;
  }

  /** Reads through a handle that stays the caller's. */
  static over({ buffers }: ReadPorts, file: DiskFile, size: number): FileWindow {
    const window = new FileWindow(buffers, false);
    window.#file = file;
    window.#isBorrowed = true;
    window.size = size;
    return window;
  }

  /** Runs `work`, and closes the file. */
  async use<T>(work: (window: FileWindow) => Promise<T>): Promise<T> {
    try {
      return await work(this);
    } finally {
      await this.close();
    }
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    this.#buffers.give(this.#buffer);
    this.#buffer = Buffer.alloc(0);
    if (!this.#isBorrowed) await file?.close();
  }

  async read(position: number, length: number): Promise<Buffer | string> {
    if (position >= this.#from && position + length <= this.#from + this.#length) return this.view(position, length);
    if (this.#file === null || position + length > this.size) return this.#whyShort;
    const kept = this.#moveTo(position, length);
    const limit = position < this.readAheadUntil ? Math.min(this.size, this.readAheadUntil) : this.size;
    const ahead = position < this.#carefulUntil ? 0 : Math.min(this.#buffer.length, limit - position);
    const wanted = Math.max(length, ahead);
    const got = await orDamage(this.#file.read(this.#buffer.subarray(kept, wanted), position + kept, this.#isUncached));
    if (typeof got === 'number') {
      this.#length = kept + got;
      return this.#length < length ? this.#whyShort : this.view(position, length);
    }
    if (wanted === length) return got.message;
    this.#carefulUntil = position + wanted;
    return this.read(position, length);
  }

  /** Makes the buffer begin at `position` and hold `length` bytes. Returns how many of them have been read already. */
  #moveTo(position: number, length: number): number {
    const old = this.#buffer;
    const at = position - this.#from;
    if (length > old.length) this.#buffer = this.#buffers.take(length, this.size);
    this.#length = at >= 0 && at < this.#length ? old.copy(this.#buffer, 0, at, this.#length) : 0;
    this.#from = position;
    if (old !== this.#buffer) this.#buffers.give(old);
    return this.#length;
  }

  /** Bytes that the last call has read. */
  view(position: number, length: number): Buffer {
    return this.#buffer.subarray(position - this.#from, position - this.#from + length);
  }

  /** The batch at `position`, with its CRC checked. It must end by byte `limit`. Returns at once if it has been read ahead. */
  batchAt(position: number, limit: number): BatchHeader | string | Promise<BatchHeader | string> {
    const at = position - this.#from;
    const step = at < 0 ? null : scanBatch(this.#buffer, at, Math.min(this.#length, limit - this.#from));
    if (step?.kind === 'batch') return step.header;
    if (step?.kind === 'bad') return step.reason;
    const needed = step?.bytes ?? BATCH_HEADER_BYTES;
    if (position + needed > limit) return 'the last batch is incomplete';
    return this.read(position, needed).then((got) => (typeof got === 'string' ? got : this.batchAt(position, limit)));
  }

  /** A copy of what the file has of these bytes, with zeros for unreadable sectors. */
  async salvage(from: number, to: number): Promise<Buffer> {
    const end = Math.min(to, this.size);
    if (end <= from) return Buffer.alloc(0);
    const bytes = await this.read(from, end - from);
    if (typeof bytes !== 'string') return Buffer.from(bytes);
    const sectors = Math.ceil(end / SECTOR_BYTES) + Math.floor(from / SECTOR_BYTES);
    const middle = Math.floor(sectors / 2) * SECTOR_BYTES;
    if (middle <= from) return Buffer.alloc(end - from);
    return Buffer.concat([await this.salvage(from, middle), await this.salvage(middle, end)]);
  }
}

/** Copies what can be read of a range into the new file `target`. It syncs in steps, because a large sync would delay the journal's. */
export async function salvageInto(
  ports: ReadPorts,
  path: string,
  { from, to }: { readonly from: number; readonly to: number },
  target: string,
): Promise<void> {
  const file = await ports.disk.open(target, 'exclusive');
  try {
    for (let at = from; at < to; at += COPY_BYTES) {
      const source = await FileWindow.open(ports, path);
      const chunk = await source.use(() => source.salvage(at, Math.min(to, at + COPY_BYTES)));
      if (chunk.length === 0) return;
      await file.write([chunk], at - from);
      await file.datasync();
    }
  } finally {
    await file.close();
  }
}
