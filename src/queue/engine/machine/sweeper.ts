/**
 * Handles due, expired and surplus messages in slices. Each record that a slice appends starts another turn of the partition at once,
 * so the next full slice waits behind the node's other work.
 */
import type { Pager } from '../index-store/index.ts';
import type { Run } from './run.ts';

/** In a large backlog, each run is on a page of its own, and every replica loads them in one turn. */
const FULL_SLICE = { runs: 2000, loads: 96 };
const SHORT_SLICE = { runs: 16, loads: 1 };

/** Calls back after the node's other work. */
export type Later = (callback: () => void) => void;

export class Sweeper {
  /** A sweep has been cut short. The caller resets this. */
  isUnfinished = false;
  readonly #pager: Pick<Pager, 'loads'>;
  readonly #later: Later;
  #slice = FULL_SLICE;

  constructor(pager: Pick<Pager, 'loads'>, later: Later = (callback): void => callback()) {
    this.#pager = pager;
    this.#later = later;
  }

  /** Handles runs until there is none, or until the slice ends. */
  sweep(next: () => Run | null, handle: (run: Run) => void): void {
    const loadsMax = this.#pager.loads + this.#slice.loads;
    let left = this.#slice.runs;
    for (let run = next(); run !== null; run = next()) {
      handle(run);
      left -= 1;
      if (left === 0 || this.#pager.loads >= loadsMax) return this.#pause();
    }
  }

  #pause(): void {
    this.isUnfinished = true;
    if (this.#slice === SHORT_SLICE) return;
    this.#slice = SHORT_SLICE;
    this.#later(() => (this.#slice = FULL_SLICE));
  }
}
