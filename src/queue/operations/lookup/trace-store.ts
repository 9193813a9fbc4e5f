/**
 * A bounded, disposable store for the lookup keys and traces of a node. It opens on first use.
 *
 * Entries are written into the newest of a few generations. When that is full, the oldest is deleted. Nothing is synced: a trace is
 * for diagnosis, and must never slow down or stop the queue that it describes.
 */
import { millis } from '../../../../raft/index.ts';
import { KeyValueError, orDiskError } from '../../../../storage/index.ts';
import type { KeyValueChange, OpenedKeyValue } from '../../../../storage/index.ts';
import type { Clock, Disk, KeyValueOpener, LogSink, Timer } from '../../../platform/ports/index.ts';

export interface TraceStoreOptions {
  readonly clock: Clock;
  readonly log: LogSink;
  readonly disk: Disk;
  readonly keyValues: KeyValueOpener;
  readonly path: string;
  /** Of keys and values, before LevelDB's compression. */
  readonly bytesMax: number;
}

export type Entry = readonly [key: string, value: string];

const GENERATIONS = 8;
const PENDING_BYTES_MAX = 8 << 20;
const FLUSH_DELAY = millis(100);
const PAGE = 1000;
const REOPEN_AFTER_MS = 10_000;
/** Sorts after every generation. */
const POSITION_KEY = 'position';

interface OpenStore {
  readonly store: OpenedKeyValue;
  generation: number;
  bytes: number;
}

const prefixOf = (generation: number): string => `${generation.toString(16).padStart(8, '0')}/`;
const oldestOf = ({ generation }: OpenStore): number => Math.max(0, generation - GENERATIONS + 1);
const put = (key: string, text: string): KeyValueChange => ({ kind: 'put', key, value: Buffer.from(text) });

export class TraceStore {
  readonly #options: TraceStoreOptions;
  #pending: Entry[] = [];
  #pendingBytes = 0;
  #dropped = 0;
  #timer: Timer | null = null;
  #open: OpenStore | null = null;
  #opensAt = 0;
  #damaged = false;
  /** Operations run one after the other. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(options: TraceStoreOptions) {
    this.#options = options;
  }

  get sizeBytes(): number {
    return this.#open?.store.sizeBytes ?? 0;
  }

  /** Only an open store gives back the space of deleted generations. */
  async openIfPresent(): Promise<void> {
    const { disk, path } = this.#options;
    if ((await orDiskError(disk.exists(path))) === true) await this.#use((open) => this.#flush(open));
  }

  /** Keys are ASCII. */
  add(key: string, value: string): void {
    if (this.#pendingBytes > PENDING_BYTES_MAX) {
      this.#dropped += 1;
    } else {
      this.#pending.push([key, value]);
      this.#pendingBytes += key.length + value.length;
    }
    this.#timer ??= this.#options.clock.setTimer(FLUSH_DELAY, () => {
      this.#timer = null;
      void this.#use((open) => this.#flush(open));
    });
  }

  /** Folds the entries whose keys start with `prefix`, oldest generation first. Null if the store is unavailable. */
  read<Result>(prefix: string, result: Result, visit: (result: Result, entry: Entry) => void): Promise<Result | null> {
    return this.#use(async (open) => {
      await this.#flush(open);
      for (let generation = oldestOf(open); generation <= open.generation; generation += 1) {
        const start = prefixOf(generation) + prefix;
        for (let from: string | null = start; from !== null;) {
          const page = await open.store.range({ from, to: `${start}\u007F`, limit: PAGE });
          for (const [key, value] of page) visit(result, [key.slice(start.length), Buffer.from(value).toString()]);
          from = page.length < PAGE ? null : `${page.at(-1)?.[0]}\0`;
        }
      }
      return result;
    });
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    if (this.#pending.length > 0) await this.#use((open) => this.#flush(open));
    await this.#last;
    this.#opensAt = Infinity;
    await this.#release();
  }

  #use<Result>(work: (open: OpenStore) => Promise<Result>): Promise<Result | null> {
    const { clock, log } = this.#options;
    const result = this.#last
      .then(async () => {
        if (this.#open?.store.needsReopen === true) await this.#release();
        return this.#open === null && clock.now() < this.#opensAt
          ? null
          : work(this.#open ?? (await this.#openStore()));
      })
      .catch(async (error: unknown) => {
        log.log('warn', 'the message trace store failed; traces will have gaps', { reason: String(error) });
        this.#damaged ||= error instanceof SyntaxError || (error instanceof KeyValueError && error.kind === 'damaged');
        this.#opensAt = clock.now() + REOPEN_AFTER_MS;
        await this.#release();
        return null;
      });
    this.#last = result;
    return result;
  }

  async #release(): Promise<void> {
    const closing = this.#open?.store.close();
    this.#open = null;
    // A store that has failed may fail to close too. The first failure was logged.
    await Promise.allSettled([closing]);
  }

  async #openStore(): Promise<OpenStore> {
    const { disk, keyValues, path } = this.#options;
    if (this.#damaged) await disk.removeTree(path);
    this.#damaged = false;
    const open = { store: await keyValues.openKeyValue(path, { large: true }), generation: 0, bytes: 0 };
    this.#open = open;
    const saved = Buffer.from((await open.store.get(POSITION_KEY)) ?? []).toString();
    const [, generation = 0, bytes = 0] = /^(\d{1,9}) (\d{1,15})$/.exec(saved) ?? [];
    return Object.assign(open, { generation: Number(generation), bytes: Number(bytes) });
  }

  async #flush(open: OpenStore): Promise<void> {
    if (this.#pending.length === 0) return;
    const isFull = open.bytes >= this.#options.bytesMax / GENERATIONS;
    open.generation += isFull ? 1 : 0;
    open.bytes = (isFull ? 0 : open.bytes) + this.#pendingBytes;
    const changes = this.#pending.map(([key, value]) => put(prefixOf(open.generation) + key, value));
    this.#pending = [];
    this.#pendingBytes = 0;
    await open.store.apply([...changes, put(POSITION_KEY, `${open.generation} ${open.bytes}`)], { sync: false });
    if (isFull) await open.store.clear({ from: prefixOf(0), to: prefixOf(oldestOf(open)) });
    if (this.#dropped > 0)
      this.#options.log.log('warn', 'the message trace store fell behind', { dropped: this.#dropped });
    this.#dropped = 0;
  }
}
