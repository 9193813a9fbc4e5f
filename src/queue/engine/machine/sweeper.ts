/** Handles due, expired and surplus messages, as far as the host's budget allows. */
import type { Pager } from '../index-store/index.ts';
import type { Run } from './run.ts';

/** A sweep becomes one record, which every replica applies in one step. In a large backlog, each run is on a page of its own. */
const RECORD = { runs: 2000, loads: 96 };
const RUNS_PER_CHECK = 16;

export class Sweeper {
  /** A sweep has been cut short. The caller resets this. */
  isUnfinished = false;
  readonly #pager: Pick<Pager, 'loads'>;
  readonly #mustPause: () => boolean;

  constructor(pager: Pick<Pager, 'loads'>, mustPause = (): boolean => false) {
    this.#pager = pager;
    this.#mustPause = mustPause;
  }

  /** Handles runs until there is none, or until the record is full or the slice ends. */
  sweep(next: () => Run | null, handle: (run: Run) => void): void {
    const loadsMax = this.#pager.loads + RECORD.loads;
    let { loads } = this.#pager;
    for (let run = next(), count = 1; run !== null; run = next(), count += 1) {
      handle(run);
      if (count % RUNS_PER_CHECK !== 0 && this.#pager.loads === loads) continue;
      ({ loads } = this.#pager);
      if (count >= RECORD.runs || loads >= loadsMax || this.#mustPause()) return void (this.isUnfinished = true);
    }
  }
}
