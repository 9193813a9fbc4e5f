/** Some of the places where batches meet in a segment file. Unlike the offset index, they give a range of whole batches without a read. */
import type { Offset } from '../../raft/index.ts';

/** The batch with base `offset` begins, or will begin, at byte `position`. */
export interface Boundary {
  readonly offset: Offset;
  readonly position: number;
}

/** One per open file, ascending. */
export class BatchBoundaries {
  readonly #spacing: number;
  readonly #boundaries: Boundary[] = [];

  /** @param spacing the fewest bytes between two boundaries */
  constructor(spacing: number) {
    this.#spacing = spacing;
  }

  add(offset: Offset, position: number): void {
    if (position - (this.#boundaries.at(-1)?.position ?? 0) >= this.#spacing)
      this.#boundaries.push({ offset, position });
  }

  /** The last one that exceeds neither limit. */
  floor(offset: number, position = Infinity): Boundary | undefined {
    let low = 0;
    let high = this.#boundaries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const boundary = this.#boundaries[middle];
      if (boundary !== undefined && boundary.offset <= offset && boundary.position <= position) low = middle + 1;
      else high = middle;
    }
    return low === 0 ? undefined : this.#boundaries[low - 1];
  }
}
