/**
 * The pages of one partition's index: a cache, and the changes since the last checkpoint.
 *
 * A page's version is the number of the checkpoint that writes it. Whoever points to a page also stores its version, so
 * a lost or outdated page is detected like a corrupt one. A page stays in memory until its checkpoint is written.
 */
import { crc32c } from '../../../../storage/batch/index.ts';
import { allocateCells, releaseCells, SPARE_ARRAYS_MAX } from './cells.ts';
import { Decoder, Encoder } from './encoding.ts';

/** The index cannot be trusted. Its owner rebuilds it from the log. */
export class IndexDamaged extends Error {
  override readonly name = 'IndexDamaged';
}

/** Runs `action`, or `onDamage` if the index turns out to be damaged. */
export function unlessDamaged<T>(action: () => T, onDamage: (error: IndexDamaged) => T): T {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof IndexDamaged)) throw error;
    return onDamage(error);
  }
}

export interface Page {
  readonly id: number;
  readonly leaf: boolean;
  /** Numbers per row. */
  readonly width: number;
  version: number;
  /** The rows, one after another, up to `length`. A page that is evicted or freed loses them. */
  cells: Float64Array;
  length: number;
  /** The contents of a page that has no rows. They are replaced, never changed in place. */
  blob: Uint8Array | null;
  /** Used since the last eviction pass. */
  used: boolean;
  /** Set while a checkpoint needs these contents, and has not encoded them. */
  write: PageWrite | null;
}

interface PageWrite {
  readonly page: Page;
  bytes: Uint8Array | null;
}

/** Changed pages by id; null deletes. They are encoded during the one iteration, so that the writer can spread the work. */
export type PageWrites = Iterable<readonly [id: number, bytes: Uint8Array | null]>;

/** What a checkpoint stores about the pager itself. */
export interface PagerPosition {
  readonly version: number;
  readonly nextId: number;
}

/** The changed pages of all pagers of a node. */
export interface DirtyAccount {
  pages: number;
  /** So many more than any limit may be changed, by whichever pagers need them. */
  readonly extra?: number;
}

export function withChecksum(bytes: Uint8Array): Uint8Array {
  const sealed = Buffer.allocUnsafe(bytes.length + 4);
  sealed.writeUInt32BE(crc32c(bytes));
  sealed.set(bytes, 4);
  return sealed;
}

/** Null if the checksum does not match. */
export function checked(sealed: Uint8Array | null): Uint8Array | null {
  if (sealed === null || sealed.length < 4) return null;
  const bytes = sealed.subarray(4);
  return new DataView(sealed.buffer, sealed.byteOffset).getUint32(0) === crc32c(bytes) ? bytes : null;
}

const NO_CELLS = new Float64Array(0);
const pageEncoder = new Encoder();

function encodePage({ id, version, leaf, width, cells, length, blob }: Page): Uint8Array {
  pageEncoder.reset();
  pageEncoder.numbers([id, version, Number(leaf), width, length]);
  pageEncoder.cells(cells, length, width);
  if (blob !== null) pageEncoder.bytes(blob);
  return withChecksum(pageEncoder.finish());
}

/** Lets the page change without changing its checkpoint. */
function detachWrite(page: Page): void {
  if (page.write !== null) page.write.bytes = encodePage(page);
  page.write = null;
}

function* encodePages(freed: readonly number[], writes: PageWrite[]): PageWrites {
  for (const id of freed) yield [id, null];
  for (let write = writes.pop(); write !== undefined; write = writes.pop()) {
    if (write.bytes === null) detachWrite(write.page);
    yield [write.page.id, write.bytes];
  }
}

function newPage(id: number, version: number, leaf: boolean, width: number, length: number): Page {
  return { id, version, leaf, width, cells: allocateCells(length), length, blob: null, used: true, write: null };
}

function decodePage(bytes: Uint8Array): Page {
  const decoder = new Decoder(bytes);
  const [id = 0, version = 0, leaf = 0, width = 0, length = 0] = decoder.numbers();
  // As integers, they keep V8 from computing every position in a page with floating point.
  const page = newPage(id, version, leaf === 1, width | 0, length | 0);
  decoder.cells(page.cells, page.length, page.width);
  if (!decoder.done) page.blob = decoder.bytes();
  return page;
}

export class Pager {
  /** A page is split when it has more numbers than this. */
  readonly pageCells: number;
  /** Grows with every change of a page. */
  changes = 0;
  /** Pages that it has read into the cache. */
  loads = 0;
  /** The roots of the trees that nobody uses any more, and that have yet to be freed. */
  discarded: (readonly [id: number, version: number])[] = [];
  #account: DirtyAccount = { pages: 0 };
  readonly #read: (id: number) => Uint8Array | null;
  readonly #pages = new Map<number, Page>();
  #dirty = new Set<Page>();
  #freed: number[] = [];
  #version: number;
  #nextId: number;
  /** Pages from this id on have never been in a checkpoint. */
  #firstNewId: number;
  #writtenVersion: number;
  #cachedMax = Infinity;
  /** While changes keep coming, the pages of the last checkpoint stay cached until new ones need their memory. */
  #borrowed = 0;
  #evictAt = Infinity;
  #caches = true;

  /** Without arguments, the pages live only in memory. */
  constructor(
    read: (id: number) => Uint8Array | null = () => null,
    position: PagerPosition = { version: 0, nextId: 1 },
    pageCells = 768,
  ) {
    this.#read = read;
    this.#writtenVersion = position.version;
    this.#version = position.version + 1;
    this.#nextId = position.nextId;
    this.#firstNewId = position.nextId;
    this.pageCells = pageCells;
  }

  get dirtyPages(): number {
    return this.#dirty.size;
  }

  /** Whether it has `limit` changed pages, or a sixteenth of that while the node has twice as many, and no extra ones are left. */
  hasDirty(limit: number): boolean {
    if (this.#account.pages < limit + (this.#account.extra ?? 0)) return false;
    return this.dirtyPages >= limit || (this.#account.pages >= 2 * limit && 16 * this.dirtyPages >= limit);
  }

  /** Counts its changed pages there from now on. Without an argument, they are no longer counted. */
  useAccount(account: DirtyAccount = { pages: 0 }): void {
    this.#account.pages -= this.#dirty.size;
    this.#account = account;
    account.pages += this.#dirty.size;
  }

  cached(id: number): Page | undefined {
    return this.#pages.get(id);
  }

  isDirty(page: Page): boolean {
    return page.version === this.#version;
  }

  /** Created since the last checkpoint. */
  get newPages(): number {
    return this.#nextId - this.#firstNewId;
  }

  get cachedPages(): number {
    return this.#pages.size;
  }

  /** Throws {@link IndexDamaged}. */
  get(id: number, version: number): Page {
    const cached = this.#pages.get(id);
    if (cached !== undefined) {
      cached.used ||= this.#caches;
      return cached;
    }
    const bytes = checked(this.#read(id));
    const page = bytes === null ? null : decodePage(bytes);
    if (page?.id !== id || page.version !== version)
      throw new IndexDamaged(`index page ${id} is ${page === null ? 'missing or corrupt' : 'outdated'}`);
    if (!this.#caches) return page;
    this.loads += 1;
    this.#pages.set(id, page);
    return page;
  }

  /** Evicts pages if the cache is full. The caller must not be using the cells of any page. */
  trim(): void {
    if (this.#pages.size > this.#evictAt) this.#evict();
  }

  /** What `read` reads leaves no trace in the cache. */
  withoutCaching<Result>(read: () => Result): Result {
    this.#caches = false;
    try {
      return read();
    } finally {
      this.#caches = true;
    }
  }

  create(leaf: boolean, width: number, cells: ArrayLike<number>): Page {
    const page = newPage(this.#nextId, 0, leaf, width, cells.length);
    page.cells.set(cells);
    this.#nextId += 1;
    this.touch(page);
    return page;
  }

  /** Call this before every change of a page. */
  touch(page: Page): void {
    this.changes += 1;
    if (page.version === this.#version) return;
    detachWrite(page);
    page.version = this.#version;
    this.#dirty.add(page);
    this.#account.pages += 1;
    this.#pages.set(page.id, page);
  }

  free(page: Page): void {
    this.#drop(page);
    if (this.#dirty.delete(page)) this.#account.pages -= 1;
    if (page.id < this.#firstNewId) this.#freed.push(page.id);
  }

  /** Frees up to `pagesMax` pages of the discarded trees. The last two cells of an inner row name its child. */
  freeDiscarded(pagesMax: number): void {
    for (let left = pagesMax; left > 0; left -= 1) {
      const root = this.discarded.pop();
      if (root === undefined) return;
      const page = this.withoutCaching(() => this.get(...root));
      const { cells, length, width, leaf } = page;
      for (let end = width; !leaf && end <= length; end += width)
        this.discarded.push([cells[end - 2] ?? 0, cells[end - 1] ?? 0]);
      this.free(page);
    }
  }

  /** Ends the current version. The caller stores the result atomically and then calls {@link written}. */
  checkpoint(): { readonly position: PagerPosition; readonly writes: PageWrites } {
    const changed = Array.from(this.#dirty, (page): PageWrite => (page.write = { page, bytes: null }));
    const writes = encodePages(this.#freed, changed);
    this.#borrowed = changed.length;
    const position = { version: this.#version, nextId: this.#nextId };
    this.#account.pages -= this.#dirty.size;
    this.#dirty = new Set();
    this.#freed = [];
    this.#firstNewId = this.#nextId;
    this.#version += 1;
    return { position, writes };
  }

  written({ version }: PagerPosition): void {
    this.#writtenVersion = version;
    // Most blobs are never read, and would push the pages of tables out of the cache.
    for (const page of this.#pages.values()) if (page.blob !== null && page.version === version) this.#drop(page);
    if (this.#dirty.size === 0) this.#borrowed = 0;
    this.#evict();
  }

  /** Limits the number of cached pages. Unwritten pages are kept in any case. */
  limitCache(pages: number): void {
    this.#cachedMax = pages;
    this.#evict();
  }

  #drop(page: Page): void {
    detachWrite(page);
    this.#pages.delete(page.id);
    releaseCells(page.cells);
    page.cells = NO_CELLS;
    page.length = 0;
  }

  /** Second-chance eviction, oldest first. */
  #evict(): void {
    const most = this.#cachedMax + Math.max(this.#borrowed, this.#dirty.size);
    for (let pass = 0; pass < 2 && this.#pages.size > most; pass += 1) {
      for (const page of this.#pages.values()) {
        if (this.#pages.size <= most) break;
        if (page.used) page.used = false;
        else if (page.version <= this.#writtenVersion) this.#drop(page);
      }
    }
    const kept = Math.max(this.#pages.size, most);
    this.#evictAt = kept + Math.min(kept / 4, SPARE_ARRAYS_MAX);
  }
}
