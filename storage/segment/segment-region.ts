/**
 * Batches that can be sent without being read: their CRC was checked before they were written, and they have not left the page cache.
 *
 * A slow consumer takes long over a region, so that is checked again before and after every use of the file.
 */
import { byteCount } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import type { DiskFile } from '../disk.ts';
import type { ReadLimit } from '../replica-log.ts';
import type { FilePages, FileRegion, RegionLoss, SocketSink } from '../zero-copy.ts';
import type { Boundary } from './batch-boundaries.ts';
import type { FileCache, OpenFile } from './file-cache.ts';
import { segmentFor } from './segment-read.ts';
import type { ReadHint } from './segment-run.ts';
import type { SegmentSet } from './segment-set.ts';

/** A checked read of exactly `limit.bytesMax` bytes. */
export type LoadRegion = (start: ReadHint, limit: ReadLimit) => Promise<Uint8Array | RegionLoss>;

/** Null: the batches must be read. A reader that is at no known boundary has a `hint` after its first read. */
export function findRegion(
  set: SegmentSet,
  from: Offset,
  limit: ReadLimit,
  hint: ReadHint | null,
  load: LoadRegion,
): FileRegion | null {
  // With gaps, offsets tell neither where a batch begins nor the number of records.
  const segment = set.hasGaps ? undefined : segmentFor(set.segments, from);
  const open = segment === undefined ? null : set.ports.files.tryUse(segment.path);
  if (segment === undefined || open === null) return null;
  open.release();
  const { pages } = open.file;
  const start = hint?.segment === segment ? hint : open.boundaries?.floor(from);
  if (pages === undefined || start?.offset !== from) return null;
  const { position } = start;
  // `load` is one read.
  const end = open.boundaries?.floor(limit.end, position + Math.min(limit.bytesMax, set.ports.buffers.largeBytes));
  if (end === undefined || end.position - position < pages.sendBytesMin) return null;
  if (!pages.areIntact(position, end.position - position)) return null;
  return new SegmentRegion(set.ports.files, open, pages, { segment, offset: from, position }, end, load);
}

class SegmentRegion implements FileRegion {
  readonly length: number;
  readonly records: number;
  readonly #files: FileCache;
  /** The handle that wrote the bytes. Its path may name another file by now. */
  readonly #open: OpenFile;
  readonly #pages: FilePages;
  readonly #start: ReadHint;
  readonly #end: Offset;
  readonly #load: LoadRegion;

  constructor(files: FileCache, open: OpenFile, pages: FilePages, start: ReadHint, end: Boundary, load: LoadRegion) {
    this.length = end.position - start.position;
    this.records = end.offset - start.offset;
    this.#files = files;
    this.#open = open;
    this.#pages = pages;
    this.#start = start;
    this.#end = end.offset;
    this.#load = load;
  }

  async send(sink: SocketSink, from: number, to: number): ReturnType<FileRegion['send']> {
    const position = this.#start.position + from;
    const sent = this.#isIntact(from, to) ? await this.#use(() => this.#pages.send(sink, position, to - from)) : null;
    return { sent: sent ?? 0, isIntact: sent !== null && this.#isIntact(from, to) };
  }

  async copy(from: number, to: number): Promise<Uint8Array | null> {
    if (!this.#isIntact(from, to)) return null;
    const bytes = Buffer.allocUnsafe(to - from);
    // After an error, `load` repeats the read and reports it.
    const [read] = await Promise.allSettled([this.#use((file) => file.read(bytes, this.#start.position + from))]);
    return read.status === 'fulfilled' && read.value === bytes.length && this.#isIntact(from, to) ? bytes : null;
  }

  load(): Promise<Uint8Array | RegionLoss> {
    return this.#load(this.#start, { end: this.#end, bytesMax: byteCount(this.length), atLeastOne: false });
  }

  #isIntact(from: number, to: number): boolean {
    return this.#files.has(this.#open) && this.#pages.areIntact(this.#start.position + from, to - from);
  }

  async #use<T>(work: (file: DiskFile) => Promise<T>): Promise<T> {
    this.#open.users += 1;
    try {
      return await work(this.#open.file);
    } finally {
      this.#open.release();
    }
  }
}
