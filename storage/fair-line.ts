/** A line that serves the lowest key first, and equal keys in the order of arrival. */

export class FairLine<Item> {
  /** Sorted so that the next item is last. */
  readonly #entries: { key: number; readonly item: Item }[] = [];

  get length(): number {
    return this.#entries.length;
  }

  /** Infinity if the line is empty. */
  get lowestKey(): number {
    return this.#entries.at(-1)?.key ?? Infinity;
  }

  /** -Infinity if the line is empty. */
  get highestKey(): number {
    return this.#entries[0]?.key ?? -Infinity;
  }

  get next(): Item | undefined {
    return this.#entries.at(-1)?.item;
  }

  add(key: number, item: Item): void {
    let [low, high] = [0, this.#entries.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#entries[middle]?.key ?? 0) > key) low = middle + 1;
      else high = middle;
    }
    this.#entries.splice(low, 0, { key, item });
  }

  /** Lowers the keys above `limit` to it, and returns their items. The order stays. */
  limitKeys(limit: number): Item[] {
    const lowered: Item[] = [];
    for (const entry of this.#entries) {
      if (entry.key <= limit) break;
      entry.key = limit;
      lowered.push(entry.item);
    }
    return lowered;
  }

  /** False if it is not in the line. */
  delete(item: Item): boolean {
    const at = this.#entries.findIndex((entry) => entry.item === item);
    if (at >= 0) this.#entries.splice(at, 1);
    return at >= 0;
  }

  take(): Item | undefined {
    return this.#entries.pop()?.item;
  }
}
