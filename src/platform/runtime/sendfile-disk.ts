/**
 * The real `Disk` with zero-copy reads of segments.
 *
 * That a page is cached does not show that it is the one we wrote: it may have been changed, or evicted and read back from a bad disk.
 * Another process must open the file for that, which inotify reports. Our own disk reads show in the process's I/O counter.
 *
 * A send runs on the event loop, right after the check that its pages are cached. It can still wait for the file system's
 * journal, or for a page that was evicted just after the check.
 */
import { closeSync, constants, fstatSync, readSync } from 'node:fs';
import type { BigIntStats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { DiskError } from '../../../storage/index.ts';
import type { DiskFile, FilePages, OpenMode, Pending, SocketSink } from '../../../storage/index.ts';
import { NodeDisk, NodeDiskFile } from '../../../storage/node-disk.ts';
import type { Clock, LogSink } from '../ports/index.ts';
import { blocksRead, detachPage, isOnSupportedFileSystem, LinuxPageCache, readAheadBytes } from './linux-page-cache.ts';
import { pageEviction } from './page-eviction.ts';

export const HAS_SENDFILE = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch);

/** A file is watched once it was given so many bytes. Small partitions cost no watch, and an idle node does not load ffi-rs. */
const WATCH_AFTER_BYTES = 1 << 20;
/** After a pause this long, the last page may have been written back and evicted. An append then reads it. */
const PAUSE_MS = 1000;
/** The unit in which bytes become suspect. */
const CHUNK_BYTES = 1 << 20;
/** Asking the page cache costs more than a small read, so one answer holds for a region of this size, and for this long. */
const REGION_BYTES = 16 << 20;
const REGION_CHECK_MS = 1000;
/** Access to the page cache can fail for a while, as with EMFILE. Reads try again after this long. */
const CACHE_RETRY_MS = 10_000;

type FileArguments = ConstructorParameters<typeof NodeDiskFile>;

interface Shared {
  readonly clock: Clock;
  readonly log: LogSink;
  /** By the path with which they were opened. */
  readonly watched: Map<string, SegmentFile>;
  cache: LinuxPageCache | null;
  retryAt: number;
  hasReported: boolean;
}

function pageCacheOf(shared: Shared, probe: number): LinuxPageCache | Error {
  try {
    return (shared.cache ??= new LinuxPageCache(probe));
  } catch (error) {
    shared.retryAt = shared.clock.now() + CACHE_RETRY_MS;
    return error as Error;
  }
}

export class SendfileDisk extends NodeDisk {
  readonly #shared: Shared;

  constructor(clock: Clock, log: LogSink) {
    super(clock, pageEviction(log));
    this.#shared = { clock, log, watched: new Map(), cache: null, retryAt: -Infinity, hasReported: false };
  }

  override open(path: string, mode: OpenMode): Promise<DiskFile> {
    const writer = mode === 'read' ? this.#shared.watched.get(path) : undefined;
    if (writer === undefined) return super.open(path, mode);
    return stat(path, { bigint: true }).then(
      (named) => writer.openReader(named) ?? super.open(path, mode),
      () => super.open(path, mode),
    );
  }

  protected override fileOf(...file: FileArguments): DiskFile {
    return file[0].endsWith('.log') ? new SegmentFile(this.#shared, file) : super.fileOf(...file);
  }
}

interface Watch {
  readonly cache: LinuxPageCache;
  readonly id: number;
}

/** A second handle of a watched segment, such as the scrub's. All its reads are direct, so the cached pages stay as they were written. */
class DirectReader extends NodeDiskFile {
  readonly #watch: Watch;
  readonly #descriptor: number;

  constructor(watch: Watch, file: FileArguments) {
    super(...file);
    this.#watch = watch;
    this.#descriptor = file[1];
  }

  override read(target: Uint8Array, position: number): Promise<number> {
    return this.readDirectly(this.#descriptor, target, position);
  }

  override close(): Promise<void> {
    const { cache, id } = this.#watch;
    // The last close of a deleted file frees its blocks, which is too slow for this thread.
    if (!cache.isQuiet(id)) return super.close();
    return Promise.resolve(cache.ignoringOwn(id, 'close', () => closeSync(this.#descriptor)));
  }
}

class SegmentFile extends NodeDiskFile implements FilePages {
  readonly pages: FilePages = this;
  readonly sendBytesMin = 256 << 10;
  readonly #shared: Shared;
  readonly #descriptor: number;
  readonly #file: FileArguments;
  #state: 'small' | 'large' | 'retired' = 'small';
  #watched: Watch | null = null;
  /** This handle wrote [from, end). */
  #from = 0;
  #end = 0;
  #writtenAt = 0;
  #writesInPool = 0;
  /** Chunks that it may have read back from the disk. */
  readonly #suspect = new Set<number>();
  #readAheadBytes = 0;
  /** The ranges that reads and sends in flight can bring into the cache. */
  readonly #reads = new Set<{ readonly from: number; readonly to: number }>();
  #blocksRead = 0;
  readonly #sends = new Set<Promise<unknown>>();
  /** By their first byte. `cachedEnd` is that byte unless the whole region was cached. */
  readonly #regions = new Map<number, { readonly checkedAt: number; readonly cachedEnd: number }>();

  constructor(shared: Shared, file: FileArguments) {
    super(...file);
    this.#shared = shared;
    this.#descriptor = file[1];
    this.#file = file;
  }

  /** Null unless this is the file `named`, and is still watched. */
  openReader(named: BigIntStats): DiskFile | null {
    const watch = this.#watched;
    if (watch === null) return null;
    const [path, descriptor, timing, io] = this.#file;
    const { dev, ino } = fstatSync(descriptor, { bigint: true });
    if (dev !== named.dev || ino !== named.ino) return null;
    const direct = watch.cache.ignoringOwn(watch.id, 'open', () => io.open(descriptor, constants.O_RDONLY));
    return direct === null ? null : new DirectReader(watch, [path, direct, timing, io]);
  }

  areIntact(position: number, length: number): boolean {
    if (this.#watched === null) return false;
    if (this.#reads.size > 0) this.#noteDiskReads();
    if (chunksOf(position, position + length).some((chunk) => this.#suspect.has(chunk))) return false;
    const { cache, id } = this.#watched;
    const isOurs = position >= this.#from && position + length <= this.#end;
    if (!isOurs || this.#isShorterThan(position + length)) return false;
    return cache.isCached(this.#descriptor, position, length) && cache.isQuiet(id);
  }

  async send(sink: SocketSink, position: number, length: number): Promise<number | null> {
    const cache = this.#watched?.cache;
    if (cache === undefined) return null;
    // On XFS a send waits for the inode's lock, which a throttled write holds.
    const sending = this.#reading(position, length, () =>
      this.#writesInPool > 0
        ? cache.sendInPool(sink, this.#descriptor, position, length)
        : cache.send(sink, this.#descriptor, position, length),
    );
    this.#sends.add(sending);
    const sent = await sending;
    this.#sends.delete(sending);
    return sent;
  }

  override write(buffers: readonly Uint8Array[], position: number, isUncached = false): Pending {
    // A direct write opens the file again. A follower that becomes the leader gets a new watch.
    if (isUncached && this.#state === 'large') this.#unwatch('small');
    if (this.#isShorterThan(position)) this.#unwatch('retired');
    if (position !== this.#end) this.#from = this.#end = position;
    else if (this.#hasLostLastPage()) this.#suspect.add(Math.floor(position / CHUNK_BYTES));
    for (const buffer of buffers) this.#end += buffer.length;
    if (isUncached) this.#from = this.#end;
    if (this.#state === 'small' && this.#end - this.#from >= WATCH_AFTER_BYTES) void this.#watch();
    const pending = super.write(buffers, position, isUncached);
    if (pending === undefined) return undefined;
    this.#writesInPool += 1;
    return pending.finally(() => (this.#writesInPool -= 1));
  }

  override read(target: Uint8Array, position: number, isUncached = false): Promise<number> {
    if (this.#state !== 'large') return super.read(target, position, isUncached);
    return this.#reading(position, target.length, () => super.read(target, position, isUncached));
  }

  readIfCached(position: number, length: number): Buffer | null {
    // On XFS a read waits for the inode's lock too.
    if (this.#writesInPool > 0 || position + length > this.#cachedEnd(position)) return null;
    // Even a cached read can start a read-ahead.
    const { from, to } = this.#reachOf(position, length);
    if (this.#state === 'large') for (const chunk of chunksOf(from, Math.min(to, this.#end))) this.#suspect.add(chunk);
    const bytes = Buffer.allocUnsafe(length);
    try {
      return readSync(this.#descriptor, bytes, 0, length, position) === length ? bytes : null;
    } catch {
      // The caller's `read` meets the same fault.
      return null;
    }
  }

  #cachedEnd(position: number): number {
    const [start, now] = [position - (position % REGION_BYTES), this.#shared.clock.now()];
    const known = this.#regions.get(start);
    if (known !== undefined && now - known.checkedAt < REGION_CHECK_MS) return known.cachedEnd;
    if (this.#shared.cache === null && now < this.#shared.retryAt) return start;
    const cache = pageCacheOf(this.#shared, this.#descriptor);
    if (cache instanceof Error) return start;
    const end = Math.min(start + REGION_BYTES, cache.sizeOf(this.#descriptor));
    const cachedEnd = end > start && cache.isCached(this.#descriptor, start, end - start) ? end : start;
    this.#regions.set(start, { checkedAt: now, cachedEnd });
    return cachedEnd;
  }

  override async truncate(size: number): Promise<void> {
    if (this.#end > 0) this.#unwatch('retired');
    await Promise.all(this.#sends);
    // An earlier handle or process may have sent from this file too.
    if (size > 0 && (await this.size()) > Math.max(size, WATCH_AFTER_BYTES)) await this.#detach(size);
    return super.truncate(size);
  }

  override close(): Promise<void> {
    this.#unwatch('retired');
    return super.close();
  }

  async #watch(): Promise<void> {
    const shared = this.#shared;
    this.#state = 'large';
    try {
      if (!(await isOnSupportedFileSystem(this.path))) throw new Error('the file system is neither ext4 nor XFS');
      this.#readAheadBytes = await readAheadBytes(this.path);
      if (this.#state !== 'large') return;
      const cache = pageCacheOf(shared, this.#descriptor);
      if (cache instanceof Error) throw cache;
      if (!cache.hasDirectIo(this.#descriptor))
        throw new Error('the file has no direct I/O in 4 KiB blocks, as with data=journal or software encryption');
      this.#watched = { cache, id: cache.watch(this.#descriptor) };
      shared.watched.set(this.path, this);
      this.#from = this.#end;
    } catch (error) {
      if (shared.hasReported || this.#state !== 'large') return;
      shared.hasReported = true;
      shared.log.log('info', 'zero-copy reads are unavailable', { path: this.path, error: String(error) });
    }
  }

  #unwatch(state: 'small' | 'retired'): void {
    this.#watched?.cache.unwatch(this.#watched.id);
    this.#watched = null;
    if (this.#shared.watched.get(this.path) === this) this.#shared.watched.delete(this.path);
    this.#state = state;
  }

  async #detach(position: number): Promise<void> {
    try {
      if (await isOnSupportedFileSystem(this.path)) await detachPage(this.#descriptor, position);
    } catch (cause) {
      const { syscall, code, message } = cause as NodeJS.ErrnoException;
      if (syscall === 'write' && code === 'EIO') throw new DiskError('io', this.path, message, { cause });
      // The block is unchanged, and recovery must be able to cut off a bad sector.
      this.#shared.log.log('warn', 'cannot drop a cached page before truncation', { path: this.path, error: message });
    }
  }

  /** truncate(2) needs no open file, so inotify does not report it. */
  #isShorterThan(size: number): boolean {
    return this.#watched !== null && this.#watched.cache.sizeOf(this.#descriptor) < size;
  }

  #hasLostLastPage(): boolean {
    if (this.#watched === null) return false;
    const before = this.#writtenAt;
    this.#writtenAt = this.#shared.clock.now();
    return this.#writtenAt - before >= PAUSE_MS && !this.#watched.cache.isCached(this.#descriptor, this.#end - 1, 1);
  }

  /** The kernel reads up to two windows ahead, and widens the window to a larger request. The third allows for alignment. */
  #reachOf(position: number, length: number): { readonly from: number; readonly to: number } {
    return { from: position, to: position + length + 3 * Math.max(length, this.#readAheadBytes) };
  }

  async #reading<T>(position: number, length: number, read: () => T | Promise<T>): Promise<T> {
    const reach = this.#reachOf(position, length);
    this.#noteDiskReads();
    this.#reads.add(reach);
    try {
      return await read();
    } finally {
      this.#noteDiskReads();
      this.#reads.delete(reach);
    }
  }

  /** The counter does not say which pages were read, so all that the reads could reach are suspect. */
  #noteDiskReads(): void {
    const before = this.#blocksRead;
    this.#blocksRead = blocksRead();
    if (this.#blocksRead === before) return;
    for (const { from, to } of this.#reads)
      for (const chunk of chunksOf(from, Math.min(to, this.#end))) this.#suspect.add(chunk);
  }
}

function chunksOf(from: number, to: number): number[] {
  const chunks: number[] = [];
  for (let chunk = Math.floor(from / CHUNK_BYTES); chunk * CHUNK_BYTES < to; chunk += 1) chunks.push(chunk);
  return chunks;
}
