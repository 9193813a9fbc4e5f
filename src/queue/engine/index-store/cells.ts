/**
 * The numbers of a page, in memory and on disk. A scattered backlog loads and writes a page for almost every message, so arrays are
 * reused, and the codec avoids floating-point division.
 *
 * A cell is stored as the zigzag varint of its difference to the cell above it, which mostly takes one byte.
 */

/** The largest holds a full page and the row that splits it. */
const CAPACITIES = [0, 80, 272, 800];
/** Of each capacity, for the whole process. */
export const SPARE_ARRAYS_MAX = 256;
export const CELL_BYTES_MAX = 8;
/** The first four bytes of a varint hold the sign and a magnitude below this. */
const LOW_UNIT = 2 ** 27;

const spares = new Map(CAPACITIES.map((capacity): [number, Float64Array[]] => [capacity, []]));

/** At least so many cells, with any contents. */
export function allocateCells(length: number): Float64Array {
  const capacity = CAPACITIES.find((each) => each >= length) ?? length;
  return spares.get(capacity)?.pop() ?? new Float64Array(capacity);
}

/** Nobody may use them afterwards. */
export function releaseCells(cells: Float64Array): void {
  const list = spares.get(cells.length);
  if (list !== undefined && list.length < SPARE_ARRAYS_MAX) list.push(cells);
}

/** Returns the position behind them. `target` must have room. */
export function writeCells(
  target: Uint8Array,
  from: number,
  cells: Float64Array,
  length: number,
  width: number,
): number {
  let position = from;
  for (let at = 0; at < length; at += 1) {
    const value = at < width ? (cells[at] as number) : (cells[at] as number) - (cells[at - width] as number);
    const small = value | 0;
    let rest = (small << 1) ^ (small >> 31);
    if (small !== value) {
      const magnitude = value < 0 ? -value - 1 : value;
      const low = (magnitude << 1) | (value < 0 ? 1 : 0);
      for (let shift = 0; shift < 28; shift += 7) target[position++] = (low >> shift) | 0x80;
      rest = (magnitude / LOW_UNIT) | 0;
    }
    for (; (rest & ~0x7f) !== 0; rest = (rest >>> 7) | 0) target[position++] = rest | 0x80;
    target[position++] = rest;
  }
  return position;
}

/** Returns the position behind them. `source` must have passed a checksum. */
export function readCells(
  source: Uint8Array,
  from: number,
  cells: Float64Array,
  length: number,
  width: number,
): number {
  let position = from;
  for (let at = 0; at < length; at += 1) {
    let byte = source[position++] as number;
    let low = byte & 0x7f;
    let high = 0;
    for (let shift = 7; byte >= 0x80; shift += 7) {
      byte = source[position++] as number;
      if (shift < 28) low |= (byte & 0x7f) << shift;
      else high |= (byte & 0x7f) << (shift - 28);
    }
    const sign = -(low & 1);
    const small = (low >> 1) ^ sign;
    const value = high === 0 ? small : small + (sign | 1) * high * LOW_UNIT;
    cells[at] = at < width ? value : value + (cells[at - width] as number);
  }
  return position;
}
