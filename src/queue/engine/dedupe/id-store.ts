/**
 * The id rows of a topic, on every replica of its partition 0. They are kept in the order of their arrival, in chunks of one
 * page each. Only the last chunk grows and only the first ones are dropped, so a page is written about once.
 */
import { Table } from '../index-store/index.ts';
import type { Pager, Row, TableRoot } from '../index-store/index.ts';
import { endOf, NO_ROWS, RowReader } from './id-rows.ts';
import type { IdRows } from './id-rows.ts';

export interface Chunk {
  readonly number: number;
  /** None of its rows is logged below this offset. */
  readonly location: number;
  /** When the last of its windows ends. */
  readonly end: number;
}

/** Number, 0, page id, page version, location, end. */
const DIRECTORY_WIDTH = 6;
/** A row takes about as much memory as this many numbers of a table's page. */
const CELLS_PER_ROW = 3;

export class IdStore {
  /** Rows in a full chunk. */
  readonly chunkRows: number;
  readonly #pager: Pager;
  readonly #directory: Table;
  /** The chunk that gets the next row, unless it is full. */
  #tail: number;

  constructor(pager: Pager, root: TableRoot, tail: number) {
    this.#pager = pager;
    this.#directory = new Table(pager, DIRECTORY_WIDTH, root);
    this.#tail = tail;
    this.chunkRows = Math.floor(pager.pageCells / CELLS_PER_ROW);
  }

  get root(): TableRoot {
    return this.#directory.root;
  }

  get tail(): number {
    return this.#tail;
  }

  /** The first chunk from this number on. */
  chunk(from = 0): Chunk | null {
    const entry = this.#directory.seek(from);
    return entry && { number: entry[0] ?? 0, location: entry[4] ?? 0, end: entry[5] ?? 0 };
  }

  /** Not a copy. */
  rows(chunk: number): IdRows {
    const entry = this.#entry(chunk);
    return entry === null ? NO_ROWS : (this.#pager.get(entry[2] ?? 0, entry[3] ?? 0).blob ?? NO_ROWS);
  }

  append(chunk: number, rows: IdRows, location: number): void {
    this.#tail = chunk;
    if (rows.length === 0) return;
    const entry = this.#entry(chunk);
    const page = entry === null ? this.#pager.create(true, 0, []) : this.#pager.get(entry[2] ?? 0, entry[3] ?? 0);
    this.#pager.touch(page);
    page.blob = Buffer.concat([page.blob ?? NO_ROWS, rows]);
    let end = entry?.[5] ?? 0;
    for (const row = new RowReader(rows); row.next();) end = Math.max(end, endOf(row));
    this.#directory.put([chunk, 0, page.id, page.version, entry?.[4] ?? location, end]);
  }

  dropBelow(chunk: number): void {
    for (let entry = this.#directory.seek(); entry !== null; entry = this.#directory.seek()) {
      const [number = 0, , id = 0, version = 0] = entry;
      if (number >= chunk) return;
      this.#pager.free(this.#pager.get(id, version));
      this.#directory.delete(number, 0);
    }
  }

  #entry(chunk: number): Row | null {
    const entry = this.#directory.seek(chunk);
    return entry?.[0] === chunk ? entry : null;
  }
}
