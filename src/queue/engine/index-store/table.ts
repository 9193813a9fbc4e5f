/**
 * A sorted table of fixed-width rows of non-negative integers: a B+ tree on a {@link Pager}.
 *
 * The key is the first two to four columns. A row of an inner page is (key, child id, child version), where the key is a lower
 * bound of the child; that of the first row is never compared. Pages are not merged, only freed when they are empty.
 */
import { allocateCells, releaseCells } from './cells.ts';
import type { Page, Pager } from './pager.ts';

export type Row = readonly number[];
/** Page id and version; id 0 is an empty table. */
export type TableRoot = readonly [id: number, version: number];

/** The columns of an inner row after its key. */
const POINTER_WIDTH = 2;

function isRestBelow(cells: Page['cells'], at: number, c: number, d: number): boolean {
  const third = cells[at + 2] ?? 0;
  return third < c || (d > 0 && third === c && (cells[at + 3] ?? 0) < d);
}

/** The position of the first row from `from` whose key is at least (a, b, c, d). Columns that the key lacks are 0. */
function lowerBound({ cells, length, width }: Page, a: number, b: number, c = 0, d = 0, from = 0): number {
  let low = from;
  let high = (length / width) | 0;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const at = middle * width;
    const major = cells[at] ?? 0;
    const minor = cells[at + 1] ?? 0;
    if (major < a || (major === a && (minor < b || (c + d > 0 && minor === b && isRestBelow(cells, at, c, d)))))
      low = middle + 1;
    else high = middle;
  }
  return low * width;
}

/** The position of the inner row whose child covers (a, b, c, d). */
function childPosition(page: Page, a: number, b: number, c = 0, d = 0): number {
  const keyWidth = page.width - POINTER_WIDTH;
  if (keyWidth === 2) return lowerBound(page, a, b + 1, 0, 0, 1) - page.width;
  return (keyWidth === 3 ? lowerBound(page, a, b, c + 1, 0, 1) : lowerBound(page, a, b, c, d + 1, 1)) - page.width;
}

/** Whether (a, b) lies between the first and the last key of a leaf. */
function covers({ cells, length, width }: Page, a: number, b: number): boolean {
  if (length === 0) return false;
  const first = cells[0] ?? 0;
  const last = cells[length - width] ?? 0;
  if (a < first || a > last) return false;
  return (a > first || b >= (cells[1] ?? 0)) && (a < last || b <= (cells[length - width + 1] ?? 0));
}

function rowAt({ cells, width }: Page, at: number): Row {
  if (width === 2) return [cells[at] ?? 0, cells[at + 1] ?? 0];
  const row = new Array<number>(width);
  for (let column = 0; column < width; column += 1) row[column] = cells[at + column] ?? 0;
  return row;
}

function setRow({ cells, width }: Page, at: number, row: Row): void {
  for (let column = 0; column < width; column += 1) cells[at + column] = row[column] ?? 0;
}

function insertRow(page: Page, at: number, row: Row): void {
  const { cells, length, width } = page;
  if (length + width > cells.length) {
    page.cells = allocateCells(length + width);
    page.cells.set(cells);
    releaseCells(cells);
  }
  if (at < length) page.cells.copyWithin(at + width, at, length);
  page.length += width;
  setRow(page, at, row);
}

function removeRow(page: Page, at: number): void {
  const { cells, length, width } = page;
  if (at + width < length) cells.copyWithin(at, at + width, length);
  page.length -= width;
}

export class Table {
  readonly #pager: Pager;
  readonly #width: number;
  readonly #keyWidth: 2 | 3 | 4;
  #rootId: number;
  #rootVersion: number;
  /** The leaf of the last operation. The next one is often for the same row, or a neighbour. */
  #recent: Page | null = null;

  constructor(pager: Pager, width: number, [id, version]: TableRoot = [0, 0], keyWidth: 2 | 3 | 4 = 2) {
    this.#pager = pager;
    this.#width = width;
    this.#keyWidth = keyWidth;
    this.#rootId = id;
    this.#rootVersion = version;
  }

  get root(): TableRoot {
    return [this.#rootId, this.#rootVersion];
  }

  /** A copy of the first row whose key is at least (a, b, c). */
  seek(a = 0, b = 0, c = 0): Row | null {
    return this.#rootId === 0 ? null : this.#seek(this.#recentLeaf(a, b) ?? this.#rootPage(), a, b, c);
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
    if (this.#rootId === 0) return this.#setRoot(this.#pager.create(true, this.#width, row));
    const leaf = this.#recentLeaf(row[0] ?? 0, row[1] ?? 0);
    // The parents of a changed page have its version already.
    if (leaf !== null && this.#pager.isDirty(leaf) && leaf.length + leaf.width <= this.#pager.pageCells)
      return void this.#put(leaf, row);
    const root = this.#rootPage();
    const sibling = this.#put(root, row);
    if (sibling === null) return this.#setRoot(root);
    const cells = [...this.#pointerTo(root), ...this.#pointerTo(sibling)];
    this.#setRoot(this.#pager.create(false, this.#keyWidth + POINTER_WIDTH, cells));
  }

  /** Whether the leaf for this key is in memory, and with `mustBeDirty` also changed since the last checkpoint. Reads nothing. */
  isAtHand(a: number, b: number, mustBeDirty: boolean): boolean {
    if (this.#rootId === 0) return true;
    let page = this.#pager.cached(this.#rootId);
    while (page?.leaf === false) page = this.#pager.cached(page.cells[childPosition(page, a, b) + this.#keyWidth] ?? 0);
    return page !== undefined && (!mustBeDirty || this.#pager.isDirty(page));
  }

  /** Returns whether the row existed. */
  delete(a: number, b: number, c = 0, d = 0): boolean {
    if (this.#rootId === 0) return false;
    const leaf = this.#recentLeaf(a, b);
    if (leaf !== null && this.#pager.isDirty(leaf) && leaf.length > leaf.width) return this.#delete(leaf, a, b, c, d);
    let root = this.#rootPage();
    if (!this.#delete(root, a, b, c, d)) return false;
    while (!root.leaf && root.length === root.width) {
      const child = this.#child(root, 0);
      this.#pager.free(root);
      root = child;
    }
    if (root.length > 0) this.#setRoot(root);
    else {
      this.#pager.free(root);
      this.#rootId = 0;
    }
    return true;
  }

  /** Leaves the pages to {@link Pager.freeDiscarded}. */
  clear(): void {
    if (this.#rootId !== 0) this.#pager.discarded.push(this.root);
    this.#rootId = 0;
    this.#recent = null;
  }

  #recentLeaf(a: number, b: number): Page | null {
    const leaf = this.#recent;
    if (leaf === null || this.#keyWidth > 2 || !covers(leaf, a, b)) return null;
    // One that was read without caching may be outdated.
    return this.#pager.isDirty(leaf) || this.#pager.cached(leaf.id) === leaf ? leaf : null;
  }

  #rootPage(): Page {
    this.#pager.trim();
    return this.#pager.get(this.#rootId, this.#rootVersion);
  }

  #setRoot({ id, version }: Page): void {
    this.#rootId = id;
    this.#rootVersion = version;
  }

  #child({ cells }: Page, at: number): Page {
    return this.#pager.get(cells[at + this.#keyWidth] ?? 0, cells[at + this.#keyWidth + 1] ?? 0);
  }

  #pointerTo({ cells, id, version }: Page): number[] {
    return [...cells.slice(0, this.#keyWidth), id, version];
  }

  #hasKey({ cells, length }: Page, at: number, a: number, b: number, c: number, d: number): boolean {
    if (at >= length || cells[at] !== a || cells[at + 1] !== b) return false;
    return this.#keyWidth === 2 || (cells[at + 2] === c && (this.#keyWidth === 3 || cells[at + 3] === d));
  }

  #cells(page: Page): readonly number[] {
    const cells = Array.from(page.cells.subarray(0, page.length));
    if (page.leaf) return cells;
    return cells.flatMap((_cell, at) => (at % page.width === 0 ? this.#cells(this.#child(page, at)) : []));
  }

  #seek(page: Page, a: number, b: number, c: number): Row | null {
    if (page.leaf) {
      const at = lowerBound(page, a, b, c);
      this.#recent = page;
      return at < page.length ? rowAt(page, at) : null;
    }
    for (let at = childPosition(page, a, b, c); at < page.length; at += page.width) {
      const row = this.#seek(this.#child(page, at), a, b, c);
      if (row !== null) return row;
    }
    return null;
  }

  #seekBefore(page: Page, a: number, b: number): Row | null {
    if (page.leaf) {
      const at = lowerBound(page, a, b);
      return at > 0 ? rowAt(page, at - page.width) : null;
    }
    for (let at = childPosition(page, a, b); at >= 0; at -= page.width) {
      const row = this.#seekBefore(this.#child(page, at), a, b);
      if (row !== null) return row;
    }
    return null;
  }

  /** Returns the new right sibling if the page was split. */
  #put(page: Page, row: Row): Page | null {
    const a = row[0] ?? 0;
    const b = row[1] ?? 0;
    const c = this.#keyWidth === 2 ? 0 : (row[2] ?? 0);
    const d = this.#keyWidth === 4 ? (row[3] ?? 0) : 0;
    const { cells } = page;
    this.#pager.touch(page);
    if (page.leaf) {
      const at = lowerBound(page, a, b, c, d);
      this.#recent = page;
      if (!this.#hasKey(page, at, a, b, c, d)) return this.#insert(page, at, row);
      setRow(page, at, row);
      return null;
    }
    const at = childPosition(page, a, b, c, d);
    const child = this.#child(page, at);
    const sibling = this.#put(child, row);
    cells[at + this.#keyWidth + 1] = child.version;
    return sibling === null ? null : this.#insert(page, at + page.width, this.#pointerTo(sibling));
  }

  #insert(page: Page, at: number, row: Row): Page | null {
    const appends = at === page.length;
    insertRow(page, at, row);
    const { cells, length, width, leaf } = page;
    const rows = length / width;
    if (length <= this.#pager.pageCells || rows < 4) return null;
    // Ascending inserts leave full pages behind.
    page.length = appends ? length - width : (rows >>> 1) * width;
    return this.#pager.create(leaf, width, cells.subarray(page.length, length));
  }

  /** Returns whether the row existed. */
  #delete(page: Page, a: number, b: number, c: number, d: number): boolean {
    const at = page.leaf ? lowerBound(page, a, b, c, d) : childPosition(page, a, b, c, d);
    const child = page.leaf ? null : this.#child(page, at);
    if (child === null ? !this.#hasKey(page, at, a, b, c, d) : !this.#delete(child, a, b, c, d)) return false;
    this.#pager.touch(page);
    if (child === null) this.#recent = page;
    else if (child.length === 0) this.#pager.free(child);
    if (child === null || child.length === 0) removeRow(page, at);
    else page.cells[at + this.#keyWidth + 1] = child.version;
    return true;
  }
}
