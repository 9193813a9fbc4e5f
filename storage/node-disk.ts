/**
 * The real `Disk`: files of the operating system.
 *
 *   small writes (≤ 128 KiB)  on this thread, done when the call returns: 0.6 µs instead of 60 through the pool
 *   large writes, all else    in libuv's thread pool, so that a slow disk never stops the event loop
 *
 * Files are made readable by their owner only. Errors become {@link DiskError} with the cause kept.
 */
import {
  close,
  closeSync,
  constants,
  fdatasync,
  fstat,
  fstatSync,
  fsync,
  ftruncate,
  open,
  read,
  statSync,
  writev,
  writeSync,
  writevSync,
} from 'node:fs';
import { access, mkdir, readdir, readFile, rename, rm, stat, statfs, unlink } from 'node:fs/promises';
import { DiskError } from './disk.ts';
import type { DirectoryEntry, Disk, DiskErrorKind, DiskFile, OpenMode, Pending } from './disk.ts';
import { DIRECT_BLOCK_BYTES, DIRECT_BYTES_MIN, DirectIo } from './node-disk-direct.ts';
import type { EvictPages } from './node-disk-direct.ts';
import * as windows from './node-disk-windows.ts';
import { remainingBuffers } from './remaining-buffers.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import type { Clock } from './clock.ts';

export { alignedMemory, descriptorPath, DIRECT_BLOCK_BYTES, DIRECT_FILE_SYSTEMS } from './node-disk-direct.ts';
export type { EvictPages } from './node-disk-direct.ts';

/** Largest write made on this thread, in bytes; above it the loop would stall on a cold page cache. */
const WRITE_NOW_MAX = 128 * 1024;
const READ_FILE_MAX = 64 * 1024 * 1024;
const { IS_WINDOWS } = windows;
const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;

const flags: Readonly<Record<OpenMode, number>> = {
  read: constants.O_RDONLY,
  write: constants.O_RDWR,
  create: constants.O_RDWR | constants.O_CREAT,
  exclusive: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
};

const kinds: ReadonlyMap<string, DiskErrorKind> = new Map([
  ['ENOENT', 'missing'],
  ['EEXIST', 'exists'],
  ['ENOTEMPTY', 'exists'],
  ['ENOSPC', 'full'],
  ['EDQUOT', 'full'],
  ['EFBIG', 'full'],
  ['EMFILE', 'handles'],
  ['ENFILE', 'handles'],
  ['EACCES', 'denied'],
  ['EPERM', 'denied'],
  ['EROFS', 'denied'],
]);

function diskError(cause: unknown, path: string): DiskError {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
  const message = cause instanceof Error ? cause.message : String(cause);
  return new DiskError(kinds.get(code) ?? 'io', path, message, { cause });
}

/** Awaits a call of `node:fs/promises`, giving its errors our form. */
async function refined<T>(path: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw diskError(error, path);
  }
}

/** Runs a callback function of `node:fs` that answers nothing. */
function called(path: string, start: (done: (error: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    start((error) => {
      if (error === null) resolve();
      else reject(diskError(error, path));
    });
  });
}

function openDescriptor(path: string, mode: number): Promise<number> {
  const attempt = (): Promise<number> =>
    new Promise((resolve, reject) => {
      open(path, mode, FILE_MODE, (error, descriptor) => (error === null ? resolve(descriptor) : reject(error)));
    });
  return refined(path, IS_WINDOWS ? windows.retryWhileInUse(attempt, ['EBUSY']) : attempt());
}

interface SyncTiming {
  readonly clock: Clock;
  readonly latency: LatencyHistogram;
}

/** Owns its descriptor. */
export class NodeDiskFile implements DiskFile {
  readonly path: string;
  readonly #descriptor: number;
  readonly #timing: SyncTiming | null;
  readonly #direct: DirectIo;

  constructor(path: string, descriptor: number, timing: SyncTiming | null, direct: DirectIo) {
    this.#direct = direct;
    this.path = path;
    this.#timing = timing;
    this.#descriptor = descriptor;
  }

  write(buffers: readonly Uint8Array[], position: number, isUncached = false): Pending {
    let length = 0;
    for (const buffer of buffers) length += buffer.length;
    if (length === 0) return undefined;
    if (isUncached && length >= DIRECT_BYTES_MIN && this.#direct.mayWrite(this.#descriptor))
      return this.#writeDirectly(buffers, position, length);
    if (length > WRITE_NOW_MAX) return this.#writeLater(buffers, position, length);
    try {
      this.#writeNow(buffers, position, length);
      return undefined;
    } catch (error) {
      return Promise.reject(diskError(error, this.path));
    }
  }

  /** In the order of the file, so that a failure leaves a prefix. */
  async #writeDirectly(buffers: readonly Uint8Array[], position: number, length: number): Promise<void> {
    let written = (DIRECT_BLOCK_BYTES - (position % DIRECT_BLOCK_BYTES)) % DIRECT_BLOCK_BYTES;
    await this.write([Buffer.concat(buffers, written)], position);
    while (length - written >= DIRECT_BLOCK_BYTES && (position + written) % DIRECT_BLOCK_BYTES === 0) {
      const left = remainingBuffers(buffers, written);
      const more = await refined(this.path, this.#direct.write(this.#descriptor, left, position + written));
      if (more === 0) break;
      written += more;
    }
    await this.write(remainingBuffers(buffers, written), position + written);
  }

  #writeNow(buffers: readonly Uint8Array[], position: number, length: number): void {
    const only = buffers.length === 1 ? buffers[0] : undefined;
    let written =
      only === undefined
        ? writevSync(this.#descriptor, buffers, position)
        : writeSync(this.#descriptor, only, 0, only.length, position);
    while (written < length)
      written += writevSync(this.#descriptor, remainingBuffers(buffers, written), position + written);
  }

  #writeLater(buffers: readonly Uint8Array[], position: number, length: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const proceed = (written: number): void => {
        const left = written === 0 ? buffers : remainingBuffers(buffers, written);
        writev(this.#descriptor, left, position + written, (error, more) => {
          if (error !== null) reject(diskError(error, this.path));
          else if (written + more < length) proceed(written + more);
          else resolve();
        });
      };
      proceed(0);
    });
  }

  read(target: Uint8Array, position: number, isUncached = false): Promise<number> {
    if (target.length === 0) return Promise.resolve(0);
    if (!isUncached) return this.#readCached(target, position);
    const direct = this.#direct.open(this.#descriptor, constants.O_RDONLY);
    if (direct === null) return this.#readEvicted(target, position);
    return this.readDirectly(direct, target, position).finally(() => closeSync(direct));
  }

  protected readDirectly(direct: number, target: Uint8Array, position: number): Promise<number> {
    return this.#direct.read(direct, target, position).then(undefined, (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EINVAL') throw diskError(error, this.path);
      return this.#readEvicted(target, position);
    });
  }

  async #readEvicted(target: Uint8Array, position: number): Promise<number> {
    await this.#direct.evict?.(this.#descriptor, position, target.length);
    return this.#readCached(target, position);
  }

  #readCached(target: Uint8Array, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      const proceed = (done: number): void => {
        read(this.#descriptor, target, done, target.length - done, position + done, (error, more) => {
          if (error !== null) reject(diskError(error, this.path));
          else if (more > 0 && done + more < target.length) proceed(done + more);
          else resolve(done + more);
        });
      };
      proceed(0);
    });
  }

  datasync(): Promise<void> {
    const started = this.#timing?.clock.now() ?? 0;
    return called(this.path, (done) =>
      fdatasync(this.#descriptor, (error) => {
        this.#timing?.latency.record(this.#timing.clock.now() - started);
        done(error);
      }),
    );
  }

  truncate(size: number): Promise<void> {
    return called(this.path, (done) => ftruncate(this.#descriptor, size, done));
  }

  size(): Promise<number> {
    return new Promise((resolve, reject) => {
      fstat(this.#descriptor, (error, stats) => {
        if (error === null) resolve(stats.size);
        else reject(diskError(error, this.path));
      });
    });
  }

  /** The kernel keeps the name and the inode of an open file in memory, so this does not wait for a local disk. */
  isUnlinked(): boolean {
    try {
      return statSync(this.path, { bigint: true }).ino !== fstatSync(this.#descriptor, { bigint: true }).ino;
    } catch (error) {
      return diskError(error, this.path).kind === 'missing';
    }
  }

  close(): Promise<void> {
    return called(this.path, (done) => close(this.#descriptor, (error) => done(error ?? null)));
  }
}

/** The file systems of this machine. Everything rejects with {@link DiskError}. */
export class NodeDisk implements Disk {
  readonly syncLatency = new LatencyHistogram();
  readonly #direct: DirectIo;
  readonly #timing: SyncTiming | null;

  /** Syncs are timed only with a clock. */
  constructor(clock?: Clock, evict?: EvictPages) {
    this.#direct = new DirectIo(evict);
    this.#timing = clock === undefined ? null : { clock, latency: this.syncLatency };
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.fileOf(path, await openDescriptor(path, flags[mode]), this.#timing, this.#direct);
  }

  protected fileOf(...file: ConstructorParameters<typeof NodeDiskFile>): DiskFile {
    return new NodeDiskFile(...file);
  }

  async readFile(path: string): Promise<Uint8Array> {
    const file = await this.open(path, 'read');
    try {
      const size = await file.size();
      if (size > READ_FILE_MAX) throw new DiskError('io', path, `${path} is too big to read whole: ${size} bytes`);
      // Files of /proc say 0 and still have content.
      if (size === 0) return await refined(path, readFile(path));
      const content = new Uint8Array(size);
      const length = await file.read(content, 0);
      return length === size ? content : content.subarray(0, length);
    } finally {
      await file.close();
    }
  }

  async list(path: string): Promise<readonly DirectoryEntry[]> {
    const found = await refined(path, IS_WINDOWS ? windows.list(path) : readdir(path, { withFileTypes: true }));
    const entries = found.map((entry): DirectoryEntry => ({
      name: entry.name,
      kind: entry.isDirectory() ? 'directory' : 'file',
    }));
    return entries.sort((left, right) => (left.name < right.name ? -1 : 1));
  }

  async exists(path: string): Promise<boolean> {
    try {
      await refined(path, access(path));
      return true;
    } catch (error) {
      if (error instanceof DiskError && error.kind === 'missing') return false;
      throw error;
    }
  }

  async makeDirectory(path: string): Promise<void> {
    await refined(path, mkdir(path, { recursive: true, mode: DIRECTORY_MODE }));
  }

  async rename(from: string, to: string): Promise<void> {
    await refined(from, IS_WINDOWS ? windows.rename(from, to) : rename(from, to));
  }

  async removeFile(path: string): Promise<void> {
    await refined(path, IS_WINDOWS ? windows.unlink(path) : unlink(path));
  }

  async removeTree(path: string): Promise<void> {
    await refined(path, IS_WINDOWS ? windows.removeTree(path) : rm(path, { recursive: true, force: true }));
  }

  async syncDirectory(path: string): Promise<void> {
    if (IS_WINDOWS) return refined(path, windows.syncDirectory(path));
    const descriptor = await openDescriptor(path, constants.O_RDONLY | constants.O_DIRECTORY);
    try {
      await called(path, (done) => fsync(descriptor, done));
    } finally {
      await called(path, (done) => close(descriptor, (error) => done(error ?? null)));
    }
  }

  async freeBytes(path: string): Promise<number> {
    const stats = await refined(path, statfs(path));
    return stats.bavail * stats.bsize;
  }

  async totalBytes(path: string): Promise<number> {
    const stats = await refined(path, statfs(path));
    return stats.blocks * stats.bsize;
  }

  async deviceOf(path: string): Promise<number> {
    return (await refined(path, stat(path))).dev;
  }
}
