/**
 * Decodes a partition's committed records at its leader, a page at a time.
 *
 * A pull takes 32 messages, and a stored batch may hold thousands. What a pull leaves of a page is kept for the next one.
 */
import { byteCount, millis } from '../../../raft/index.ts';
import { nextBatch, readBatchHeader } from '../../../storage/batch/index.ts';
import type { LogRecord } from '../../../storage/batch/index.ts';
import { decompressedBytesMax } from '../../../storage/compression/index.ts';
import { openBatches } from '../../client/index.ts';
import type { AbortedFrom } from '../../client/index.ts';
import type { DivergedRead, Partition, PartitionRefusal, StoreReader } from '../../partition/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import type { QueueEngine } from '../engine/index.ts';
import { payloadBytes } from '../engine/message/index.ts';
import { LEADERSHIP_LOST } from './leader-calls.ts';
import { ok, queueError } from './result.ts';
import type { QueueError, Result } from './result.ts';

const PAGE_BYTES = 256 << 10;
/** Heap that a decoded record takes besides its bytes. */
const RECORD_OVERHEAD = 512;
const HEADER_OVERHEAD = 128;
const KEPT_MS = millis(5000);
export const VIEW = { term: null, lastFetchedTerm: null, isolation: 'committed' } as const;

export interface Page {
  readonly records: readonly LogRecord[];
  /** Where the next page starts. At the end of the log, where this one does. */
  readonly next: number;
  /** Of the whole page, also after records were taken from it. */
  readonly bytes: number;
}

function hasCompressedBatch(batches: Buffer): boolean {
  for (let at = 0, next = nextBatch(batches, 0); 'size' in next; at += next.size, next = nextBatch(batches, at))
    if (readBatchHeader(batches.subarray(at)).compression !== 'none') return true;
  return false;
}

export interface StoredPage {
  /** Empty at the end of the log. */
  readonly batches: Buffer;
  readonly aborted: readonly AbortedFrom[];
  readonly next: number;
}

/** The records are on their way from the store. The partition's watchers are called when it is time to ask again. */
export const DOWNLOADING = queueError('unavailable', 'the records are being downloaded from the store');

/** Always retriable. The log reports its own failure, and another replica takes over. */
export function errorOfRead(refusal: PartitionRefusal | DivergedRead): QueueError {
  if (refusal.kind === 'tier-unavailable' && refusal.download === 'running') return DOWNLOADING;
  return 'reason' in refusal
    ? queueError('unavailable', `the leader cannot read its log: ${refusal.reason}`)
    : LEADERSHIP_LOST;
}

/** Null if `from` is outside the log. */
export async function readStoredPage(
  partition: Partition,
  from: number,
  reader?: StoreReader,
): Promise<Result<StoredPage | null>> {
  const read = await partition.read(from, byteCount(PAGE_BYTES), true, { ...VIEW, reader });
  if (read.kind === 'offset-out-of-range') return ok(null);
  if (read.kind !== 'read') return errorOfRead(read);
  const { run, aborted } = read;
  const [batches, next] = [Buffer.concat(run?.buffers ?? []), run?.positions.at(-1)?.end ?? from];
  run?.release();
  return ok({ batches, aborted: aborted ?? [], next });
}

/**
 * Null if `from` is outside the log.
 * @param wanted records are not decoded unless the page may contain these bytes
 */
async function readPage(
  partition: Partition,
  from: number,
  reader: StoreReader,
  wanted?: Buffer,
): Promise<Result<Page | null>> {
  const stored = await readStoredPage(partition, from, reader);
  if (stored.kind === 'error') return stored;
  if (stored.value === null) return ok(null);
  const { batches: bytes, aborted, next } = stored.value;
  if (wanted !== undefined && !bytes.includes(wanted) && !hasCompressedBatch(bytes))
    return ok({ records: [], next, bytes: bytes.length });
  const batchBytesMax = decompressedBytesMax(bytes.length);
  const { records, position, unreadable } = openBatches(bytes, { from, aborted, batchBytesMax });
  if (unreadable !== null && position === from)
    return queueError('conflict', `the batch at offset ${from} cannot be read: ${unreadable}`);
  const decoded = records.reduce(
    (sum, record) => sum + RECORD_OVERHEAD + record.headers.length * HEADER_OVERHEAD + payloadBytes(record),
    0,
  );
  return ok({ records, next: position, bytes: Math.max(bytes.length, decoded) });
}

/** {@link readPage} within the node's delivery memory. It waits for the store before it takes its turn. */
export async function readPageInTurn(
  memory: QueueEngine['memory'],
  partition: Partition,
  from: number,
  reader: string,
  wanted?: Buffer,
): Promise<Result<Page | null>> {
  const refusal = from < partition.localStart ? await partition.untilDownloaded(from, reader) : null;
  if (refusal !== null) return errorOfRead(refusal);
  return memory.readLog(
    () => readPage(partition, from, { name: reader, neverWaits: true }, wanted),
    (page) => (page.kind === 'ok' ? (page.value?.bytes ?? 0) : 0),
  );
}

/** Kept pages count as the node's delivery memory. A page must not change its `bytes` while it is kept. */
export class PageRemainders<Kept extends Pick<Page, 'bytes'> = Page> {
  readonly #clock: Clock;
  readonly #memory: QueueEngine['memory'];
  /** Oldest first. */
  readonly #kept = new Map<string, Kept>();
  #expiry: Timer | null = null;

  constructor(clock: Clock, memory: QueueEngine['memory']) {
    this.#memory = memory;
    this.#clock = clock;
  }

  /** Removes and returns the page that was kept for this offset. Readers that follow each other closely need a `reader` each. */
  take(partition: Partition, from: number, reader = 0): Kept | null {
    return from < partition.firstOffset ? null : this.#remove(keyOf(partition, from, reader));
  }

  keep(partition: Partition, from: number, page: Kept, reader = 0): void {
    const key = keyOf(partition, from, reader);
    this.#remove(key);
    this.#kept.set(key, page);
    this.#memory.noteKept(page.bytes);
    for (const oldest of this.#kept.keys()) {
      // The newest stays whatever its size, or a huge batch would be decompressed again for every read.
      if (!this.#memory.keepsTooMuch || oldest === key) break;
      this.#remove(oldest);
    }
    this.#expiry ??= this.#clock.setTimer(KEPT_MS, () => this.clear());
  }

  clear(): void {
    this.#expiry?.cancel();
    this.#expiry = null;
    for (const key of this.#kept.keys()) this.#remove(key);
  }

  #remove(key: string): Kept | null {
    const page = this.#kept.get(key) ?? null;
    this.#kept.delete(key);
    if (page !== null) this.#memory.noteKept(-page.bytes);
    return page;
  }
}

/** With the term, because an unclean election can replace committed records. */
function keyOf({ id, leading }: Partition, from: number, reader: number): string {
  return `${id.topicId}/${id.index}/${leading?.term}/${from}/${reader}`;
}
