/** Sorted, disjoint parts of the ready line. They only grow, until a search finds no ready message in one. */
import { positionOf, precedes } from './ready-line.ts';
import type { Position } from './ready-line.ts';
import type { Run } from './run.ts';

type Range = readonly [from: Position, end: Position];

export interface ReadyRuns {
  /** The first run of the ready line, without its messages before `from`. */
  ready(from: Position): Run | null;
}

export class PositionRanges {
  readonly #ranges: Range[] = [];

  get size(): number {
    return this.#ranges.length;
  }

  add(from: Position, end: Position): void {
    const ranges = this.#ranges;
    const first = this.#firstEndingAfter(from);
    let after = first;
    while (after < ranges.length && precedes(ranges[after]?.[0] ?? end, end)) after += 1;
    const [head = from, tail = end] = after > first ? [ranges[first]?.[0], ranges[after - 1]?.[1]] : [];
    ranges.splice(first, after - first, [precedes(head, from) ? head : from, precedes(end, tail) ? tail : end]);
  }

  addAll(other: PositionRanges): void {
    for (const [from, end] of other.#ranges) this.add(from, end);
  }

  /** Becomes one range that also covers those of `other`. */
  cover(other: PositionRanges): void {
    this.addAll(other);
    this.#mergeFrom(0);
  }

  /** Merges the later half into one range. */
  halve(): void {
    this.#mergeFrom((this.size - 1) >> 1);
  }

  /** The first ready run that starts in a range, at or after `from`. */
  firstReady(from: Position, line: ReadyRuns): Run | null {
    if (this.#ranges.length === 0) return null;
    let at = this.#firstEndingAfter(from);
    for (let range = this.#ranges[at]; range !== undefined; range = this.#ranges[at]) {
      const isWhole = !precedes(range[0], from);
      const run = line.ready(isWhole ? range[0] : from);
      if (run !== null && precedes(positionOf(run), range[1])) return run;
      const next = run === null ? this.size : this.#firstEndingAfter(positionOf(run));
      if (!isWhole) at += 1;
      this.#ranges.splice(at, next - at);
    }
    return null;
  }

  #mergeFrom(index: number): void {
    const [first, last] = [this.#ranges[index], this.#ranges.at(-1)];
    if (first !== undefined && last !== undefined) this.add(first[0], last[1]);
  }

  #firstEndingAfter(position: Position): number {
    let [low, high] = [0, this.#ranges.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (precedes(position, this.#ranges[middle]?.[1] ?? position)) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
