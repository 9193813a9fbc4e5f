/**
 * When the latest commit of each offset reached this node, in one term of a coordinator partition.
 *
 * A commit can wait behind a stuck request on its connection while its client commits again on another. It then counts as having come
 * first, and is not stored. What arrived before the term, or before the oldest time that is remembered, cannot be put in order.
 */

/** Twice as many are kept at most. */
const OFFSETS_MAX = 10_000;

export function arrivalKey(group: string, topic: string, partition: number): string {
  return `${partition}/${topic}/${group}`;
}

export class CommitArrivals {
  #newer = new Map<string, number>();
  #older = new Map<string, number>();
  #knownFrom: number;

  constructor(termBeganAt: number) {
    this.#knownFrom = termBeganAt;
  }

  canOrder(receivedAt: number): boolean {
    return receivedAt >= this.#knownFrom;
  }

  isSuperseded(key: string, receivedAt: number): boolean {
    return (this.#newer.get(key) ?? this.#older.get(key) ?? -Infinity) > receivedAt;
  }

  note(key: string, receivedAt: number): void {
    if (this.#newer.set(key, receivedAt).size < OFFSETS_MAX) return;
    for (const time of this.#older.values()) this.#knownFrom = Math.max(this.#knownFrom, time);
    [this.#older, this.#newer] = [this.#newer, new Map()];
  }
}
