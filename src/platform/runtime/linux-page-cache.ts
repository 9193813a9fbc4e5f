/** The system calls behind zero-copy reads. Numbers and layouts are those of Linux on x64 and arm64. */
import { accessSync, closeSync, constants } from 'node:fs';
import { open, readFile, stat, statfs } from 'node:fs/promises';
import { release } from 'node:os';
import type { SocketSink } from '../../../storage/index.ts';
import { alignedMemory, descriptorPath, DIRECT_BLOCK_BYTES, DIRECT_FILE_SYSTEMS } from '../../../storage/node-disk.ts';
import { loadLibc } from './libc.ts';
import type { CallResult } from './libc.ts';

const SYS_CACHESTAT = 451;
const F_DUPFD_CLOEXEC = 1030;
const SHUT_RDWR = 2;
const SEEK_END = 2;
const EAGAIN = 11;
const IN_NONBLOCK_CLOEXEC = 0x8_0800;
const IN_CLOSE_WRITE = 0x8;
const OWN_EVENTS = { close: 0x10, open: 0x20 } as const;
const WATCHED_EVENTS = IN_CLOSE_WRITE | OWN_EVENTS.close | OWN_EVENTS.open;
const AT_EMPTY_PATH = 0x1000;
const STATX_DIOALIGN = 0x2000;
/** Of `stx_dio_offset_align` in `struct statx`. */
const DIO_ALIGN_AT = 0x9c;
/** An event of a watched file has no name. */
const EVENT_BYTES = 16;
const QUEUE_OVERFLOW = -1;
/** Assumed where /sys does not show the device. */
const READ_AHEAD_BYTES_MAX = 32 << 20;

/** `detachPage` needs direct writes. */
export async function isOnSupportedFileSystem(path: string): Promise<boolean> {
  return DIRECT_FILE_SYSTEMS.includes((await statfs(path)).type);
}

/** The read-ahead window of the file's device. A partition has that of its parent. */
export async function readAheadBytes(path: string): Promise<number> {
  const { dev } = await stat(path);
  const device = `/sys/dev/block/${(dev >>> 8) & 0xfff}:${(dev & 0xff) | ((dev >>> 12) & 0xf_ff00)}`;
  const reads = [device, `${device}/..`].map((each) => readFile(`${each}/queue/read_ahead_kb`, 'utf8'));
  const found = (await Promise.allSettled(reads)).find((read) => read.status === 'fulfilled');
  return found === undefined ? READ_AHEAD_BYTES_MAX : Number(found.value) * 1024;
}

/** Rises whenever any thread of this process makes a disk read, also by read-ahead. */
export function blocksRead(): number {
  return process.resourceUsage().fsRead;
}

/**
 * Takes the page at `position` out of the cache, by writing its block again directly.
 *
 * A socket refers to the pages that it was sent until they are delivered, even after its process has died. A truncation zeroes the rest
 * of the page that it cuts, which may be megabytes large, and appends then fill it.
 */
export async function detachPage(descriptor: number, position: number): Promise<void> {
  const block = new Uint8Array(alignedMemory(DIRECT_BLOCK_BYTES), 0, DIRECT_BLOCK_BYTES);
  const start = position - (position % DIRECT_BLOCK_BYTES);
  const file = await open(descriptorPath(descriptor), constants.O_RDWR | constants.O_DIRECT);
  try {
    const { bytesRead } = await file.read(block, 0, DIRECT_BLOCK_BYTES, start);
    if (start + bytesRead > position) await file.write(block, 0, DIRECT_BLOCK_BYTES, start);
  } finally {
    await file.close();
  }
}

/** The error number cannot tell the causes apart: a seccomp filter may answer ENOSYS, like an old kernel. */
export function cachestatFailure(kernel: string): string {
  const [major = 0, minor = 0] = kernel.split('.').map((part) => Number.parseInt(part, 10));
  return major > 6 || (major === 6 && minor >= 5)
    ? `cachestat failed on Linux ${kernel}; allow it in the seccomp profile, or enable CONFIG_CACHESTAT_SYSCALL`
    : `cachestat failed on Linux ${kernel}; it needs Linux 6.5`;
}

function bytesSent({ value, errnoCode }: CallResult): number | null {
  if (value > 0) return value;
  return value < 0 && errnoCode === EAGAIN ? 0 : null;
}

export class LinuxPageCache {
  readonly #libc = loadLibc();
  readonly #pageBytes = this.#libc.call('getpagesize');
  readonly #range = Buffer.alloc(16);
  readonly #result = Buffer.alloc(4096);
  readonly #inotify: number;
  /** The watches that have seen no event. */
  readonly #quiet = new Set<number>();
  /** The kernel writes to these, so they must not be collected. */
  readonly #offsets = new Set<Buffer>();

  /** Throws if a call is unavailable. `probe` is any file that is open for writing. */
  constructor(probe: number) {
    // Without it, `blocksRead` is always 0.
    accessSync('/proc/self/io');
    if (this.#cachedPages(probe, 0, 1) < 0) throw new Error(cachestatFailure(release()));
    this.#inotify = this.#libc.call('inotify_init1', IN_NONBLOCK_CLOEXEC);
    if (this.#inotify < 0) throw new Error('inotify_init1 failed; see fs.inotify.max_user_instances');
  }

  isCached(descriptor: number, position: number, length: number): boolean {
    const pages = Math.ceil((position + length) / this.#pageBytes) - Math.floor(position / this.#pageBytes);
    return this.#cachedPages(descriptor, position, length) === pages;
  }

  /** With `data=journal` or software encryption, ext4 accepts `O_DIRECT` and uses the cache anyway. It then reports no alignment. */
  hasDirectIo(descriptor: number): boolean {
    const stats = this.#result;
    if (this.#libc.call('statx', descriptor, Buffer.from('\0'), AT_EMPTY_PATH, STATX_DIOALIGN, stats) < 0) return false;
    const alignment = (stats.readUInt32LE(0) & STATX_DIOALIGN) === 0 ? 0 : stats.readUInt32LE(DIO_ALIGN_AT);
    return alignment > 0 && alignment <= DIRECT_BLOCK_BYTES;
  }

  /** Not `fstat`, after which the next write must store a new timestamp. */
  sizeOf(descriptor: number): number {
    return this.#libc.call('lseek', descriptor, 0, SEEK_END);
  }

  watch(descriptor: number): number {
    // Ends the watch of an earlier handle, whose number the kernel would return again.
    this.#readEvents();
    const watch = this.#libc.call(
      'inotify_add_watch',
      this.#inotify,
      Buffer.from(`${descriptorPath(descriptor)}\0`),
      WATCHED_EVENTS,
    );
    if (watch < 0) throw new Error('inotify_add_watch failed; see fs.inotify.max_user_watches');
    this.#quiet.add(watch);
    return watch;
  }

  /** Whether nobody has opened or closed the file since `watch`. */
  isQuiet(watch: number): boolean {
    if (this.#quiet.has(watch)) this.#readEvents();
    return this.#quiet.has(watch);
  }

  /** Runs `action`, which opens or closes the file once, read-only. The watch stays quiet if it reports nothing else. */
  ignoringOwn<T>(watch: number, event: keyof typeof OWN_EVENTS, action: () => T): T {
    this.#readEvents();
    const result = action();
    this.#readEvents({ watch, mask: OWN_EVENTS[event] });
    return result;
  }

  unwatch(watch: number): void {
    if (this.#quiet.delete(watch)) this.#libc.call('inotify_rm_watch', this.#inotify, watch);
  }

  #readEvents(own?: { readonly watch: number; readonly mask: number }): void {
    const events = this.#result;
    for (let expected = own; ;) {
      const bytes = this.#libc.call('read', this.#inotify, events, events.length);
      if (bytes <= 0) return;
      for (let at = 0; at < bytes; at += EVENT_BYTES) {
        const watch = events.readInt32LE(at);
        if (watch === expected?.watch && events.readUInt32LE(at + 4) === expected.mask) expected = undefined;
        else for (const each of watch === QUEUE_OVERFLOW ? this.#quiet : [watch]) this.unwatch(each);
      }
    }
  }

  send(sink: SocketSink, descriptor: number, position: number, length: number): number | null {
    this.#range.writeUIntLE(position, 0, 6);
    return bytesSent(this.#libc.callWithErrno('sendfile', sink.descriptor(), descriptor, this.#range, length));
  }

  async sendInPool(sink: SocketSink, descriptor: number, position: number, length: number): Promise<number | null> {
    // Node may close its descriptor, and give the number to another client, before the thread runs.
    const socket = this.#libc.call('fcntl', sink.descriptor(), F_DUPFD_CLOEXEC, 0);
    if (socket < 0) return null;
    // The duplicate must not keep the connection open while a stalled disk holds the pool.
    sink.onClose = () => void this.#libc.call('shutdown', socket, SHUT_RDWR);
    const offset = Buffer.allocUnsafe(8);
    offset.writeBigInt64LE(BigInt(position));
    this.#offsets.add(offset);
    const result = await this.#libc.callInPool('sendfile', socket, descriptor, offset, length);
    this.#offsets.delete(offset);
    sink.onClose = null;
    closeSync(socket);
    return bytesSent(result);
  }

  #cachedPages(descriptor: number, position: number, length: number): number {
    this.#range.writeUIntLE(position, 0, 6);
    this.#range.writeUIntLE(length, 8, 6);
    const status = this.#libc.call('syscall', SYS_CACHESTAT, descriptor, this.#range, this.#result, 0);
    return status < 0 ? status : this.#result.readUInt32LE(0);
  }
}
