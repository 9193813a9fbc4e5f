/**
 * An id row says that a message uses a deduplication id for a span of time. Rows lie one after another in a list of numbers.
 * The same rows are sent as claims, logged and kept in the index, so no object is made for an id.
 */
import type { Decoder, Encoder } from '../index-store/index.ts';

/** Columns. The first three are 30 bits each of the id's hash, whose last bit is set for a debounced message. */
export const HASH_A = 0;
export const HASH_B = 1;
export const HASH_C = 2;
/** The message's append time, and the length of its window or debounce time. */
export const TIME = 3;
export const SPAN = 4;
export const PARTITION = 5;
export const OFFSET = 6;
export const ROW_WIDTH = 7;

export type IdRows = readonly number[];

export const cell = (rows: IdRows, row: number, column: number): number => rows[row + column] ?? 0;
export const endOf = (rows: IdRows, row: number): number => cell(rows, row, TIME) + cell(rows, row, SPAN);
export const isDebounced = (rows: IdRows, row: number): boolean => (cell(rows, row, HASH_C) & 1) === 1;

export function copyRow(from: IdRows, row: number, to: number[]): void {
  for (let column = 0; column < ROW_WIDTH; column += 1) to.push(cell(from, row, column));
}

/** The last row of `rows` that has the same id as `row` of `other`; -1 if there is none. */
export function findId(rows: IdRows, other: IdRows, row: number): number {
  const first = cell(other, row, HASH_A);
  for (let at = rows.length - ROW_WIDTH; at >= 0; at -= ROW_WIDTH)
    if (rows[at] === first && rows[at + HASH_B] === other[row + HASH_B] && rows[at + HASH_C] === other[row + HASH_C])
      return at;
  return -1;
}

/** Each number is stored as its difference to the one above it. */
export function writeRows(encoder: Encoder, rows: IdRows): void {
  encoder.number(rows.length);
  for (let at = 0; at < rows.length; at += 1)
    encoder.number((rows[at] ?? 0) - (at < ROW_WIDTH ? 0 : (rows[at - ROW_WIDTH] ?? 0)));
}

export function readRows(decoder: Decoder): IdRows {
  const rows: number[] = [];
  for (let at = 0, length = decoder.number(); at < length; at += 1)
    rows.push(decoder.number() + (at < ROW_WIDTH ? 0 : (rows[at - ROW_WIDTH] ?? 0)));
  return rows;
}
