/**
 * A table of two columns for rows that come and go in any order, such as due times.
 *
 * Once a table outgrows the cache, each such row would cost the read and the write of a page. So a row whose page is not at
 * hand goes into a buffer of bounded size: one for additions, and one for deletions. When a buffer is full, each new row applies
 * one of its rows to the main table, in key order and round and round, so that a page takes many changes for one read and write.
 */
import type { Pager } from './pager.ts';
import { Table } from './table.ts';
import type { Row, TableRoot } from './table.ts';

/** The size of each buffer, in full pages. */
const BUFFER_PAGES = 256;
/** With this much in the buffers, the table is known to be scattered, and pages that are merely cached are left clean. */
const SCATTERED_PAGES = 4;

export type SavedBuffer = readonly [id: number, version: number, rows: number];

const compare = (left: Row, right: Row): number => (left[0] ?? 0) - (right[0] ?? 0) || (left[1] ?? 0) - (right[1] ?? 0);

class RowBuffer {
  readonly table: Table;
  rows: number;
  readonly #pager: Pager;
  #taken: Row = [0, 0];

  constructor(pager: Pager, [id, version, rows]: SavedBuffer = [0, 0, 0]) {
    this.#pager = pager;
    this.table = new Table(pager, 2, [id, version]);
    this.rows = rows;
  }

  has(row: Row): boolean {
    const next = this.table.seek(row[0], row[1]);
    return next !== null && compare(next, row) === 0;
  }

  /** If it is full, it gives up the next row in turn and returns that. */
  add(row: Row): Row | null {
    if (this.has(row)) return null;
    this.table.put(row);
    this.rows += 1;
    if (2 * this.rows <= BUFFER_PAGES * this.#pager.pageCells) return null;
    this.#taken = this.table.seek(this.#taken[0], this.#taken[1]) ?? this.table.seek() ?? row;
    this.delete(this.#taken[0] ?? 0, this.#taken[1] ?? 0);
    return this.#taken;
  }

  delete(a: number, b: number): void {
    if (this.table.delete(a, b)) this.rows -= 1;
  }
}

export class BufferedLine {
  readonly #pager: Pager;
  readonly #main: Table;
  readonly #buffersDeletions: boolean;
  /** Its rows may also be in the main table. */
  #added: RowBuffer;
  /** Hides rows of both other tables, but never the first. */
  #deleted: RowBuffer;
  /** A row that is not deleted, so that a deletion behind it cannot be that of the first row. */
  #live: Row | null = null;

  /** @param buffersDeletions a `seek` from the middle then has to pass over deleted rows */
  constructor(pager: Pager, root?: TableRoot, buffersDeletions = true) {
    this.#pager = pager;
    this.#main = new Table(pager, 2, root);
    this.#buffersDeletions = buffersDeletions;
    this.#added = new RowBuffer(pager);
    this.#deleted = new RowBuffer(pager);
  }

  /** Of the main table. */
  get root(): TableRoot {
    return this.#main.root;
  }

  get savedBuffers(): readonly [added: SavedBuffer, deleted: SavedBuffer] {
    const saved = ({ table, rows }: RowBuffer): SavedBuffer => [...table.root, rows];
    return [saved(this.#added), saved(this.#deleted)];
  }

  loadBuffers(added: SavedBuffer, deleted: SavedBuffer): void {
    this.#added = new RowBuffer(this.#pager, added);
    this.#deleted = new RowBuffer(this.#pager, deleted);
  }

  seek(a = 0, b = 0): Row | null {
    let row = this.#stored(a, b);
    while (row !== null && this.#deleted.has(row)) row = this.#stored(row[0], (row[1] ?? 0) + 1);
    return row;
  }

  put(row: Row): void {
    const [a = 0, b = 0] = row;
    this.#deleted.delete(a, b);
    const direct = this.#isDirect(a, b) ? row : this.#added.add(row);
    if (direct !== null) this.#main.put(direct);
  }

  delete(a: number, b: number): void {
    const row = [a, b];
    const direct = !this.#buffersDeletions || this.#isDirect(a, b) ? row : this.#deleted.add(row);
    if (direct !== null) this.#remove(direct);
    if (this.#live === null || compare(row, this.#live) <= 0) this.#deleteFront();
  }

  clear(): void {
    for (const table of [this.#main, this.#added.table, this.#deleted.table]) table.clear();
  }

  /** All cells, in order. Only for checkers. */
  cells(): readonly number[] {
    if (this.#added.rows + this.#deleted.rows === 0) return this.#main.cells();
    const cells: number[] = [];
    for (let row = this.seek(); row !== null; row = this.seek(row[0], (row[1] ?? 0) + 1)) cells.push(...row);
    return cells;
  }

  #isDirect(a: number, b: number): boolean {
    const isScattered = 2 * (this.#added.rows + this.#deleted.rows) > SCATTERED_PAGES * this.#pager.pageCells;
    return this.#main.isAtHand(a, b, isScattered);
  }

  /** Includes deleted rows. */
  #stored(a = 0, b = 0): Row | null {
    const row = this.#main.seek(a, b);
    const added = this.#added.table.seek(a, b);
    return added !== null && (row === null || compare(added, row) < 0) ? added : row;
  }

  #remove([a = 0, b = 0]: Row): void {
    this.#main.delete(a, b);
    this.#added.delete(a, b);
  }

  /** Every turn looks at the first row, which must not mean passing over deleted ones. */
  #deleteFront(): void {
    this.#live = null;
    for (let row = this.#deleted.table.seek(); row !== null; row = this.#deleted.table.seek()) {
      const first = this.#stored();
      if (first !== null && compare(first, row) < 0) {
        this.#live = first;
        return;
      }
      this.#remove(row);
      this.#deleted.delete(row[0] ?? 0, row[1] ?? 0);
    }
  }
}
