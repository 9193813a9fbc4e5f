/** A growing list of safe integers outside the heap. Each takes 1 to 8 bytes, depending on how far they are from the first. */

const WIDTHS = [Int8Array, Int16Array, Int32Array, Float64Array] as const;
const GROWTH = 1.25;
const CAPACITY_MIN = 8;

export class NumberColumn {
  #values: Int8Array | Int16Array | Int32Array | Float64Array = new Int8Array(CAPACITY_MIN);
  #base = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  get(index: number): number {
    return this.#base + (this.#values[index] ?? Number.NaN);
  }

  push(value: number): void {
    if (this.#length === 0) this.#base = value;
    const delta = value - this.#base;
    const { length: capacity, BYTES_PER_ELEMENT: width } = this.#values;
    const isFull = this.#length === capacity;
    if (isFull || !fits(delta, width)) {
      const Values = WIDTHS.find(({ BYTES_PER_ELEMENT: each }) => each >= width && fits(delta, each)) ?? Float64Array;
      const values = new Values(isFull ? Math.ceil(capacity * GROWTH) : capacity);
      values.set(this.#values);
      this.#values = values;
    }
    this.#values[this.#length++] = delta;
  }
}

function fits(value: number, bytes: number): boolean {
  return Math.abs(value) < 2 ** (8 * bytes - 1);
}
