/**
 * A sorted table of fixed-width rows of non-negative integers: a B+ tree on a {@link Pager}.
 *
 * The key is the first two columns. A row of an inner page is (key, child id, child version), where the key is a lower
 * bound of the child; that of the first row is never compared. Pages are not merged, only freed when they are empty.
 */
import type { Page, Pager } from './pager.ts';

export type Row = readonly number[];
/** Page id and version; id 0 is an empty table. */
export type TableRoot = readonly [id: number, version: number];

const INNER_WIDTH = 4;

/** The position of the first row from `from` whose key is at least (a, b). */
function lowerBound({ cells, width }: Page, a: number, b: number, from = 0): number {
  let low = from;
  let high = cells.length / width;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const major = cells[middle * width] ?? 0;
    if (major < a || (major === a && (cells[middle * width + 1] ?? 0) < b)) low = middle + 1;
    else high = middle;
  }
  return low * width;
}

/** The position of the inner row whose child covers (a, b). */
function childPosition(page: Page, a: number, b: number): number {
  return lowerBound(page, a, b + 1, 1) - INNER_WIDTH;
}

function pointerTo({ cells, id, version }: Page): number[] {
  return [cells[0] ?? 0, cells[1] ?? 0, id, version];
}

export class Table {
  readonly #pager: Pager;
  readonly #width: number;
  #rootId: number;
  #rootVersion: number;

  constructor(pager: Pager, width: number, [id, version]: TableRoot = [0, 0]) {
    this.#pager = pager;
    this.#width = width;
    this.#rootId = id;
    this.#rootVersion = version;
  }

  get root(): TableRoot {
    return [this.#rootId, this.#rootVersion];
  }

  /** A copy of the first row whose key is at least (a, b). */
  seek(a = 0, b = 0): Row | null {
    return this.#rootId === 0 ? null : this.#seek(this.#rootPage(), a, b);
  }

  /** A copy of the last row whose key is below (a, b). */
  seekBefore(a: number, b: number): Row | null {
    return this.#rootId === 0 ? null : this.#seekBefore(this.#rootPage(), a, b);
  }

  /** All cells, in order. It reads the whole table, so it is only for checkers. */
  cells(): readonly number[] {
    return this.#rootId === 0 ? [] : this.#cells(this.#rootPage());
  }

  /** Inserts the row, or replaces the one with its key. */
  put(row: Row): void {
    if (this.#rootId === 0) return this.#setRoot(this.#pager.create(true, this.#width, [...row]));
    const root = this.#rootPage();
    const sibling = this.#put(root, row);
    if (sibling === null) return this.#setRoot(root);
    this.#setRoot(this.#pager.create(false, INNER_WIDTH, [...pointerTo(root), ...pointerTo(sibling)]));
  }

  delete(a: number, b: number): void {
    if (this.#rootId === 0) return;
    let root = this.#rootPage();
    if (!this.#delete(root, a, b)) return;
    while (!root.leaf && root.cells.length === INNER_WIDTH) {
      this.#pager.free(root);
      root = this.#child(root, 0);
    }
    if (root.cells.length > 0) return this.#setRoot(root);
    this.#pager.free(root);
    this.#rootId = 0;
  }

  clear(): void {
    if (this.#rootId !== 0) this.#freeTree(this.#rootPage());
    this.#rootId = 0;
  }

  #rootPage(): Page {
    return this.#pager.get(this.#rootId, this.#rootVersion);
  }

  #setRoot({ id, version }: Page): void {
    this.#rootId = id;
    this.#rootVersion = version;
  }

  #child({ cells }: Page, at: number): Page {
    return this.#pager.get(cells[at + 2] ?? 0, cells[at + 3] ?? 0);
  }

  #cells(page: Page): readonly number[] {
    if (page.leaf) return page.cells;
    return page.cells.flatMap((_cell, at) => (at % INNER_WIDTH === 0 ? this.#cells(this.#child(page, at)) : []));
  }

  #seek(page: Page, a: number, b: number): Row | null {
    if (page.leaf) {
      const at = lowerBound(page, a, b);
      return at < page.cells.length ? page.cells.slice(at, at + page.width) : null;
    }
    for (let at = childPosition(page, a, b); at < page.cells.length; at += INNER_WIDTH) {
      const row = this.#seek(this.#child(page, at), a, b);
      if (row !== null) return row;
    }
    return null;
  }

  #seekBefore(page: Page, a: number, b: number): Row | null {
    if (page.leaf) {
      const at = lowerBound(page, a, b);
      return at > 0 ? page.cells.slice(at - page.width, at) : null;
    }
    for (let at = childPosition(page, a, b); at >= 0; at -= INNER_WIDTH) {
      const row = this.#seekBefore(this.#child(page, at), a, b);
      if (row !== null) return row;
    }
    return null;
  }

  /** Returns the new right sibling if the page was split. */
  #put(page: Page, row: Row): Page | null {
    const a = row[0] ?? 0;
    const b = row[1] ?? 0;
    const { cells } = page;
    this.#pager.touch(page);
    if (page.leaf) {
      const at = lowerBound(page, a, b);
      if (at === cells.length || cells[at] !== a || cells[at + 1] !== b) return this.#insert(page, at, row);
      for (let column = 2; column < row.length; column += 1) cells[at + column] = row[column] ?? 0;
      return null;
    }
    const at = childPosition(page, a, b);
    const child = this.#child(page, at);
    const sibling = this.#put(child, row);
    cells[at + 3] = child.version;
    return sibling === null ? null : this.#insert(page, at + INNER_WIDTH, pointerTo(sibling));
  }

  #insert(page: Page, at: number, row: Row): Page | null {
    const { cells, width, leaf } = page;
    const appends = at === cells.length;
    if (appends) cells.push(...row);
    else cells.splice(at, 0, ...row);
    const rows = cells.length / width;
    if (cells.length <= this.#pager.pageCells || rows < 4) return null;
    // Ascending inserts leave full pages behind.
    const kept = appends ? rows - 1 : rows >>> 1;
    return this.#pager.create(leaf, width, cells.splice(kept * width));
  }

  /** Returns whether the row existed. */
  #delete(page: Page, a: number, b: number): boolean {
    const { cells, width } = page;
    const at = page.leaf ? lowerBound(page, a, b) : childPosition(page, a, b);
    if (page.leaf) {
      if (at === cells.length || cells[at] !== a || cells[at + 1] !== b) return false;
      cells.splice(at, width);
    } else {
      const child = this.#child(page, at);
      if (!this.#delete(child, a, b)) return false;
      cells[at + 3] = child.version;
      if (child.cells.length === 0) {
        this.#pager.free(child);
        cells.splice(at, width);
      }
    }
    this.#pager.touch(page);
    return true;
  }

  #freeTree(page: Page): void {
    if (!page.leaf) for (let at = 0; at < page.cells.length; at += INNER_WIDTH) this.#freeTree(this.#child(page, at));
    this.#pager.free(page);
  }
}
