/**
 * Reads one page of a topic's records, newest or oldest first, over several partitions.
 *
 * Each round reads a window of every partition that may still contribute, four times as wide as the last. The page takes a
 * contiguous run from each partition, merged by timestamp, so a cursor of one offset per partition skips and repeats nothing.
 */
import { Buffer } from 'node:buffer';
import type { LogRecord } from '../../../../storage/batch/index.ts';
import { eachRow, inSlicesIfLong, Scheduler } from '../../../../storage/index.ts';
import type { Steps } from '../../../../storage/index.ts';
import { Consumer } from '../../../client/index.ts';
import type { KafkaClient } from '../../../client/index.ts';
import type { Isolation, OffsetRange } from '../../../operations/index.ts';

export interface PageRequest {
  readonly newestFirst: boolean;
  readonly limit: number;
  /** Bytes that the key, the value or a header must contain; empty matches all. */
  readonly contains: Buffer;
  /** The exact key; null matches all. */
  readonly key: Buffer | null;
  readonly isolation: Isolation;
}

export interface RecordPage {
  readonly records: readonly { readonly partition: number; readonly record: LogRecord }[];
  /** What is left to read. */
  readonly rest: readonly OffsetRange[];
  readonly scanned: number;
  /** Partitions whose first window could not be read. */
  readonly unread: readonly number[];
}

interface Scan {
  /** Not yet read. */
  range: OffsetRange;
  /** In the order of the page. */
  readonly matches: LogRecord[];
  /** Rank of the last record that was read; lower ranks come first in the page. */
  reached: number;
  started: boolean;
}

const SCAN_MS_MAX = 2500;
const SCAN_BYTES_MAX = 64 << 20;
const PAGE_BYTES_MAX = 8 << 20;
const WINDOW_MAX = 20_000;
export const READ_LIMITS = { bytesMax: 1 << 20, partitionBytesMax: 128 << 10, batchBytesMax: 32 << 20 };

function partsOf({ key, value, headers }: LogRecord): readonly Uint8Array[] {
  return [key, value, ...headers.map((header) => header.value)].filter((part) => part !== null);
}

function sizeOf(record: LogRecord): number {
  const headerNames = record.headers.reduce((sum, { key }) => sum + key.length + 64, 0);
  return partsOf(record).reduce((sum, part) => sum + part.length, 200 + headerNames);
}

class PageReader {
  readonly #kafka: KafkaClient;
  readonly #request: PageRequest;
  readonly #scans: readonly Scan[];
  readonly #deadline: number;
  #bytes = 0;
  #scanned = 0;

  constructor(kafka: KafkaClient, ranges: readonly OffsetRange[], request: PageRequest) {
    this.#kafka = kafka;
    this.#request = request;
    this.#scans = ranges.map((range) => ({ range, matches: [], reached: -Infinity, started: false }));
    this.#deadline = kafka.ports.clock.now() + SCAN_MS_MAX;
  }

  async read(): Promise<RecordPage> {
    let width = Math.min(8, Math.ceil(this.#request.limit / this.#scans.length));
    for (let open = this.#open(); open.length > 0 && this.#hasBudget(); open = this.#open()) {
      await this.#readWindows(open, width);
      width = Math.min(WINDOW_MAX, width * 4);
    }
    const records = this.#merge();
    const rest = this.#scans.map(({ range, matches: [next] }) => {
      if (next === undefined) return range;
      return this.#request.newestFirst ? { ...range, end: next.offset + 1 } : { ...range, start: next.offset };
    });
    const unread = this.#scans.filter(({ started }) => !started).map(({ range }) => range.partition);
    return { records, rest: rest.filter(({ start, end }) => start < end), scanned: this.#scanned, unread };
  }

  #rank({ timestamp }: LogRecord): number {
    return this.#request.newestFirst ? -timestamp : timestamp;
  }

  #hasBudget(): boolean {
    return this.#bytes < SCAN_BYTES_MAX && this.#kafka.ports.clock.now() < this.#deadline;
  }

  #open(): readonly Scan[] {
    const { limit } = this.#request;
    const ranks = this.#scans.flatMap(({ matches }) => matches.map((record) => this.#rank(record)));
    const last = ranks.sort((left, right) => left - right)[limit - 1] ?? Infinity;
    return this.#scans.filter(
      ({ range, matches, reached }) => range.start < range.end && matches.length < limit && reached < last,
    );
  }

  /** A window counts only once it has been read whole. */
  async #readWindows(scans: readonly Scan[], width: number): Promise<void> {
    const { newestFirst, isolation } = this.#request;
    const windows = new Map(
      scans.map((scan) => {
        const { start, end } = scan.range;
        const [low, high] = newestFirst ? [Math.max(start, end - width), end] : [start, Math.min(end, start + width)];
        return [scan.range.partition, { scan, low, high, records: [] as LogRecord[] }];
      }),
    );
    const assignments = [...windows.values()].map(({ scan, low, high }) => ({
      ...scan.range,
      from: { offset: low },
      until: high,
    }));
    const consumer = new Consumer(this.#kafka, { assignments, isolation, maxWaitMs: 100, ...READ_LIMITS });
    const { background } = Scheduler.of(this.#kafka.ports.clock);
    while (windows.size > 0 && this.#hasBudget()) {
      for (const { partition, records } of await consumer.poll()) {
        const window = windows.get(partition);
        const take = (record: LogRecord): void => {
          this.#bytes += sizeOf(record);
          if (window !== undefined && record.offset >= window.low && record.offset < window.high)
            window.records.push(record);
        };
        await inSlicesIfLong(background, eachRow(records, take));
      }
      for (const [partition, { scan, low, high, records }] of windows) {
        if ((consumer.position(scan.range.topic, partition) ?? low) < high) continue;
        windows.delete(partition);
        scan.range = newestFirst ? { ...scan.range, end: low } : { ...scan.range, start: high };
        await inSlicesIfLong(background, this.#accept(scan, newestFirst ? records.reverse() : records));
      }
    }
  }

  #accept(scan: Scan, records: readonly LogRecord[]): Steps<void> {
    const { contains, key } = this.#request;
    const holds = (part: Uint8Array): boolean =>
      Buffer.from(part.buffer, part.byteOffset, part.length).includes(contains);
    scan.started = true;
    this.#scanned += records.length;
    return eachRow(records, (record) => {
      const hasKey = key === null || (record.key !== null && key.equals(record.key));
      if (hasKey && (contains.length === 0 || partsOf(record).some(holds))) scan.matches.push(record);
      scan.reached = this.#rank(record);
    });
  }

  /** Takes the page's records out of the scans. */
  #merge(): RecordPage['records'] {
    const page: { readonly partition: number; readonly record: LogRecord }[] = [];
    const rankOf = ({ matches: [next] }: Scan): number => (next === undefined ? Infinity : this.#rank(next));
    for (let bytes = 0; page.length < this.#request.limit && bytes < PAGE_BYTES_MAX;) {
      const best = this.#scans.reduce((one, other) => (rankOf(other) < rankOf(one) ? other : one));
      const record = best.matches.shift();
      if (record === undefined) break;
      page.push({ partition: best.range.partition, record });
      bytes += sizeOf(record);
    }
    return page;
  }
}

/** `ranges` are of one topic. Stops at the limits of time and bytes, so a page may be short although records are left. */
export function readPage(
  kafka: KafkaClient,
  ranges: readonly OffsetRange[],
  request: PageRequest,
): Promise<RecordPage> {
  const filled = ranges.filter(({ start, end }) => start < end);
  if (filled.length === 0) return Promise.resolve({ records: [], rest: [], scanned: 0, unread: [] });
  return new PageReader(kafka, filled, request).read();
}
