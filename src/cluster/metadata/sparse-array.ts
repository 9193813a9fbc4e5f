/**
 * An immutable sparse array: a 32-way trie. A write copies one path and shares the rest, so two versions are compared in time
 * proportional to their difference.
 */
const BITS = 5;
const WIDTH = 1 << BITS;

/** Holds values at height 0, and nodes above. An empty node is undefined. */
type Node = readonly unknown[] | undefined;

export class SparseArray<T> {
  readonly #root: Node;
  readonly #height: number;

  constructor(root?: Node, height = 0) {
    this.#root = root;
    this.#height = height;
  }

  get(index: number): T | undefined {
    if (index >>> (BITS * this.#height) >= WIDTH) return undefined;
    let found: unknown = this.#root;
    for (let shift = BITS * this.#height; shift >= 0 && found !== undefined; shift -= BITS)
      found = (found as readonly unknown[])[(index >>> shift) % WIDTH];
    return found as T | undefined;
  }

  /** `index` is below 2^32. Undefined removes the element. */
  with(index: number, value: T | undefined): SparseArray<T> {
    let height = this.#height;
    while (index >>> (BITS * height) >= WIDTH) height += 1;
    return new SparseArray(written(this.#rootAt(height), height, index, value), height);
  }

  /** Visits the indexes whose elements are not identical, in ascending order. */
  compare(other: SparseArray<T>, visit: (own: T | undefined, others: T | undefined) => void): void {
    const walk = (own: unknown, others: unknown, height: number): void => {
      if (own === others) return;
      if (height < 0) return visit(own as T | undefined, others as T | undefined);
      for (let slot = 0; slot < WIDTH; slot += 1) walk((own as Node)?.[slot], (others as Node)?.[slot], height - 1);
    };
    const height = Math.max(this.#height, other.#height);
    walk(this.#rootAt(height), other.#rootAt(height), height);
  }

  #rootAt(height: number): Node {
    let root = this.#root;
    for (let at = this.#height; at < height && root !== undefined; at += 1) root = [root];
    return root;
  }
}

function written(node: Node, height: number, index: number, value: unknown): Node {
  const slot = (index >>> (BITS * height)) % WIDTH;
  const copy = node === undefined ? [] : node.slice();
  copy[slot] = height === 0 ? value : written(copy[slot] as Node, height - 1, index, value);
  return copy[slot] !== undefined || copy.some((child) => child !== undefined) ? copy : undefined;
}
