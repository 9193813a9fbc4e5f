/** Reads messages from a leader's log by location, through a cache whose size is shared by all partitions of the node. */
import { byteCount, offset as toOffset, present } from '../../../../raft/index.ts';
import { isGapMark, readBatchHeader } from '../../../../storage/batch/index.ts';
import type { LogRecord } from '../../../../storage/batch/index.ts';
import { batchesOf, failureOf } from '../../../../storage/index.ts';
import type { BatchRun, OffsetRange, ReplicaLog } from '../../../../storage/index.ts';
import { spendDedupeId } from '../../../message/index.ts';
import { readQueueControl } from './control-record.ts';
import { MessageBatch } from './message-batch.ts';
import { reportKey } from './report-record.ts';
import type { Report } from './report-record.ts';

const READ_BYTES_MIN = 4096;
const READ_BYTES_MAX = 1 << 20;
/** A read this close behind the previous one counts as sequential. */
const SEQUENTIAL_GAP = 64;
/** Estimated heap bytes of a cache entry, and of a decoded record. */
const OBJECT_BYTES = 400;

export interface FoundMessage {
  readonly record: LogRecord;
  readonly batch: MessageBatch;
}

/** One batch of the log: published messages, or a control record with copies or reports. */
export class Location {
  readonly #bytes: Uint8Array;
  #published: MessageBatch | null = null;
  #copies: Map<number, FoundMessage> | null = null;
  #reports: Map<string, Uint8Array> | null = null;
  readonly #onDecoded: (bytes: number) => void;
  readonly #spendsIds: boolean;

  constructor(bytes: Uint8Array, spendsIds: boolean, onDecoded: (bytes: number) => void) {
    this.#spendsIds = spendsIds;
    this.#bytes = bytes;
    this.#onDecoded = onDecoded;
  }

  message(offset: number): FoundMessage {
    const found = this.#stored(offset);
    const { record, batch } = found;
    const headers = this.#spendsIds && record.headers.length > 0 ? spendDedupeId(record.headers) : record.headers;
    return headers === record.headers ? found : { batch, record: { ...record, headers } };
  }

  /** Null for a control record. */
  published(): MessageBatch | null {
    if (this.#published === null && this.#copies === null) this.#decode();
    return this.#published;
  }

  #stored(offset: number): FoundMessage {
    const batch = this.published();
    if (batch === null) return present(this.#copies?.get(offset), 'a copied message');
    return { batch, record: batch.record(offset - batch.header.baseOffset) };
  }

  /** The data of a report of the subscription `id`. */
  report(id: number, { last, slot }: Pick<Report, 'last' | 'slot'>): Uint8Array {
    if (this.#reports === null) {
      this.#reports = new Map();
      for (const entry of readQueueControl(this.#bytes))
        for (const each of entry.kind === 'reports' ? entry.reports : [])
          this.#reports.set(`${entry.id} ${reportKey(each.last, each.slot)}`, each.data);
      this.#onDecoded(this.#reports.size * OBJECT_BYTES);
    }
    return present(this.#reports.get(`${id} ${reportKey(last, slot)}`), 'a report');
  }

  #decode(): void {
    const header = readBatchHeader(this.#bytes);
    const batches = header.control
      ? readQueueControl(this.#bytes).flatMap((entry) => (entry.kind === 'copy' ? [new MessageBatch(entry.batch)] : []))
      : [new MessageBatch(this.#bytes, header)];
    if (header.control)
      this.#copies = new Map(
        batches.flatMap((batch) => batch.records.map((record) => [record.offset, { record, batch }])),
      );
    else this.#published = batches[0] ?? null;
    const recordBytes = header.control ? OBJECT_BYTES : Uint32Array.BYTES_PER_ELEMENT;
    for (const { body, header: each } of batches)
      this.#onDecoded(each.recordCount * recordBytes + (each.compression === 'none' ? 0 : body.length));
  }
}

interface Cached {
  readonly owner: Map<number, Cached>;
  readonly base: number;
  readonly location: Location;
  bytes: number;
}

/** First in, first out. The newest entry stays whatever its size. */
export class MessageCache {
  readonly #bytesMax: number;
  readonly #entries = new Set<Cached>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(entry: Cached): void {
    if (this.#bytes > this.#bytesMax) {
      for (const oldest of this.#entries) {
        if (this.#bytes <= this.#bytesMax * 0.75) break;
        this.remove(oldest);
      }
    }
    entry.owner.set(entry.base, entry);
    this.#entries.add(entry);
    this.#bytes += entry.bytes;
  }

  grow(entry: Cached, bytes: number): void {
    entry.bytes += bytes;
    if (this.#entries.has(entry)) this.#bytes += bytes;
  }

  remove(entry: Cached): void {
    if (!this.#entries.delete(entry)) return;
    entry.owner.delete(entry.base);
    this.#bytes -= entry.bytes;
  }
}

export class MessageReader {
  readonly #log: ReplicaLog;
  readonly #cache: MessageCache;
  readonly #spendsIds: boolean;
  readonly #onGap: () => void;
  readonly #lastingHoles: () => readonly OffsetRange[];
  readonly #cached = new Map<number, Cached>();
  readonly #reading = new Map<number, Promise<Location | null>>();
  #readEnd = 0;
  #readBytes = READ_BYTES_MIN;
  #closed = false;

  /**
   * With `spendsIds`, records come without their deduplication headers, so that no copy of them is suppressed.
   * `onGap`: a batch that the index names has been given up.
   */
  constructor(
    log: ReplicaLog,
    cache: MessageCache,
    spendsIds: boolean,
    lastingHoles: () => readonly OffsetRange[],
    onGap: () => void,
  ) {
    this.#lastingHoles = lastingHoles;
    this.#onGap = onGap;
    this.#spendsIds = spendsIds;
    this.#log = log;
    this.#cache = cache;
  }

  cached(base: number): Location | null {
    return this.#cached.get(base)?.location ?? null;
  }

  get hasHoles(): boolean {
    return this.#log.integrity.holes.length > 0;
  }

  /** Whether the batch lies in a hole of the log. */
  isDamaged(base: number): boolean {
    return this.#log.integrity.holes.some((hole) => hole.base <= base && base < hole.end);
  }

  awaitsRepair(base: number): boolean {
    return this.isDamaged(base) && !this.#lastingHoles().some((hole) => hole.base <= base && base < hole.end);
  }

  /** The batch with this base offset. Null: it is damaged or below the log start, the log has failed, or the reader is closed. */
  read(base: number): Location | Promise<Location | null> | null {
    const cached = this.#cached.get(base);
    if (cached !== undefined) return cached.location;
    if (this.#closed || base < this.#log.logStart || this.isDamaged(base)) return null;
    const running = this.#reading.get(base);
    if (running !== undefined) return running;
    const gap = base - this.#readEnd;
    const sequential = gap >= 0 && gap <= SEQUENTIAL_GAP;
    this.#readBytes = sequential ? Math.min(2 * this.#readBytes, READ_BYTES_MAX) : READ_BYTES_MIN;
    const limit = { end: this.#log.logEnd, bytesMax: byteCount(this.#readBytes), atLeastOne: true, failsAtHole: true };
    const read = this.#log.read(toOffset(base), limit);
    if (!(read instanceof Promise)) return this.#keep(base, read, false);
    const reading = read.then(
      (run) => {
        this.#reading.delete(base);
        return this.#closed ? null : this.#keep(base, run, true);
      },
      (error: unknown) => {
        this.#reading.delete(base);
        // The log reports its own failure, which takes the partition offline.
        if (failureOf(error) === null && !this.#closed) throw error;
        return null;
      },
    );
    this.#reading.set(base, reading);
    return reading;
  }

  close(): void {
    this.#closed = true;
    for (const entry of this.#cached.values()) this.#cache.remove(entry);
  }

  /** `pooled`: the run's buffers go back to the log. */
  #keep(wanted: number, run: BatchRun, pooled: boolean): Location | null {
    const batches = batchesOf(pooled ? { ...run, buffers: [Buffer.concat(run.buffers)] } : run);
    let found: Location | null = null;
    for (const [index, { base, end }] of run.positions.entries()) {
      const batch = present(batches[index], 'a batch');
      if (isGapMark(readBatchHeader(batch))) {
        if (base <= wanted) this.#onGap();
        continue;
      }
      const entry = this.#cached.get(base) ?? this.#add(base, batch);
      if (base === wanted) found = entry.location;
      this.#readEnd = end;
    }
    if (pooled) run.release();
    return found;
  }

  #add(base: number, bytes: Uint8Array): Cached {
    const location = new Location(bytes, this.#spendsIds, (decoded) => this.#cache.grow(entry, decoded));
    const entry: Cached = { owner: this.#cached, base, location, bytes: bytes.length + OBJECT_BYTES };
    this.#cache.add(entry);
    return entry;
  }
}
