/**
 * The node's queue indexes, in one LevelDB store. It is disposable: whatever is missing or corrupt is rebuilt from the logs.
 *
 * ```
 *  h/<partition>                       checksum, generation, the partition's checkpoint
 *  p/<partition>/<generation>/<page>   checksum, page
 * ```
 * A rebuild starts a new generation. Writes are not synced: a power loss only takes the index back to an earlier checkpoint.
 */
import { DiskError, KeyValueError } from '../../../../storage/index.ts';
import type { Disk, KeyValueChange, KeyValueOpener, OpenedKeyValue, WorkBudget } from '../../../../storage/index.ts';
import { Decoder, Encoder } from './encoding.ts';
import { checked, IndexDamaged, withChecksum } from './pager.ts';
import type { PageWrites } from './pager.ts';

export interface IndexStoreOptions {
  readonly path: string;
  readonly disk: Disk;
  readonly keyValues: KeyValueOpener;
  readonly budget: WorkBudget;
  /** Called once. Nothing is written afterwards. */
  readonly onFailure: (error: KeyValueError | DiskError) => void;
}

/** One generation of one partition's index. */
export interface IndexFile {
  readonly partition: string;
  readonly generation: number;
  readonly pagePrefix: string;
}

/** A read while the store is being reopened. The state in memory may be half changed, but the last checkpoint is intact. */
export class IndexUnavailable extends IndexDamaged {}

const PAGES_PER_STEP = 16;
/** Pages are rewritten often. Snappy would save a third of their space, and take a fifth of a large index's CPU time. */
const STORE_OPTIONS = { large: true, compression: false };

const sortable = (value: number): string => value.toString(36).padStart(9, '0');
const pagesOf = (partition: string): string => `p/${partition}/`;
const pageKey = (file: IndexFile, id: number): string => file.pagePrefix + sortable(id);

function fileOf(partition: string, generation: number): IndexFile {
  return { partition, generation, pagePrefix: `${pagesOf(partition)}${sortable(generation)}/` };
}

export class IndexStore {
  readonly #options: IndexStoreOptions;
  readonly #generations = new Map<string, number>();
  #store: OpenedKeyValue | null = null;
  #failed = false;
  #isReopening = false;
  #work: Promise<unknown> = Promise.resolve();

  constructor(options: IndexStoreOptions) {
    this.#options = options;
  }

  /** The partitions that have an index. */
  get partitions(): readonly string[] {
    return [...this.#generations.keys()];
  }

  get sizeBytes(): number {
    return this.#store?.sizeBytes ?? 0;
  }

  /** Never rejects: a store that cannot be opened is empty and has failed. `wipe` deletes it first. */
  async open(wipe: boolean): Promise<void> {
    const { disk, keyValues, path } = this.#options;
    await this.#enqueue(async () => {
      if (wipe) await disk.removeTree(path);
      this.#store = await keyValues.openKeyValue(path, STORE_OPTIONS);
      for (const [key] of await this.#store.range({ from: 'h/', to: 'h0' })) this.#generations.set(key.slice(2), 0);
    });
  }

  /** Resolves when all earlier writes are done. */
  async settled(): Promise<void> {
    await this.#work;
  }

  async close(): Promise<void> {
    this.#failed = true;
    await this.#work;
    await this.#store?.close().then(undefined, (error: unknown) => this.#fail(error));
    this.#store = null;
  }

  /** The partition's last checkpoint; null if there is none. Throws {@link IndexDamaged}. */
  load(partition: string): { readonly file: IndexFile; readonly checkpoint: Uint8Array } | null {
    const stored = this.#get(`h/${partition}`);
    if (stored === null) return null;
    const bytes = checked(stored);
    if (bytes === null) throw new IndexDamaged('the index checkpoint is corrupt');
    const decoder = new Decoder(bytes);
    const generation = decoder.number();
    this.#generations.set(partition, generation);
    return { file: fileOf(partition, generation), checkpoint: decoder.bytes() };
  }

  /** Deletes the partition's index and starts an empty one. */
  create(partition: string, wallNow: number): IndexFile {
    const generation = Math.max((this.#generations.get(partition) ?? 0) + 1, Math.ceil(wallNow));
    this.drop(partition);
    this.#generations.set(partition, generation);
    return fileOf(partition, generation);
  }

  drop(partition: string): void {
    if (!this.#generations.delete(partition)) return;
    void this.#enqueue(async () => {
      await this.#store?.clear({ from: pagesOf(partition), to: `${pagesOf(partition)}~` });
      await this.#store?.apply([{ kind: 'delete', key: `h/${partition}` }], { sync: false });
    });
  }

  /** Throws {@link IndexDamaged}. */
  readPage(file: IndexFile, id: number): Uint8Array | null {
    return this.#get(pageKey(file, id));
  }

  /** Writes a checkpoint and its pages atomically. Resolves to false if the store has failed. */
  write(file: IndexFile, checkpoint: Uint8Array, pages: PageWrites): Promise<boolean> {
    const head = new Encoder(checkpoint.length + 32);
    head.number(file.generation);
    head.bytes(checkpoint);
    const changes: KeyValueChange[] = [{ kind: 'put', key: `h/${file.partition}`, value: withChecksum(head.finish()) }];
    const { budget } = this.#options;
    return this.#enqueue(async () => {
      for (const [id, value] of pages) {
        const key = pageKey(file, id);
        changes.push(value === null ? { kind: 'delete', key } : { kind: 'put', key, value });
        if (changes.length % PAGES_PER_STEP === 0 && budget.exhausted()) await budget.nextSlice();
      }
      await this.#store?.apply(changes, { sync: false });
      if (this.#store?.needsReopen === true) await this.#reopen(this.#store);
    });
  }

  async #reopen(store: OpenedKeyValue): Promise<void> {
    const { keyValues, path } = this.#options;
    this.#store = null;
    this.#isReopening = true;
    try {
      await store.close();
      this.#store = await keyValues.openKeyValue(path, STORE_OPTIONS);
    } finally {
      this.#isReopening = false;
    }
  }

  #get(key: string): Uint8Array | null {
    if (this.#isReopening) throw new IndexUnavailable('the index store is being reopened');
    try {
      return this.#store?.getSync(key) ?? null;
    } catch (error) {
      this.#fail(error);
      throw new IndexDamaged(String(error), { cause: error });
    }
  }

  #enqueue(work: () => Promise<void>): Promise<boolean> {
    const done = this.#work
      .then(() => (this.#failed ? undefined : work()))
      .then(undefined, (error: unknown) => this.#fail(error))
      .then(() => !this.#failed);
    this.#work = done;
    return done;
  }

  #fail(error: unknown): void {
    if (!(error instanceof KeyValueError || error instanceof DiskError)) throw error;
    if (this.#failed) return;
    this.#failed = true;
    this.#options.onFailure(error);
  }
}
