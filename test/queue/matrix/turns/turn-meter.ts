/** Makes each visit take time in a node's `EventLoop`, and keeps the longest turn. */
import type { WorkMeter } from '../../../../chaos/sim/index.ts';
import { counters } from '../visits.ts';

/** That of a slow core, so that small clusters fill several slices. */
export const VISITS_PER_MS = 4000;

export class TurnMeter implements WorkMeter {
  readonly unitsPerMs = VISITS_PER_MS;
  /** Since the last call of `reset`. `counts` is by function. */
  longestTurn = { visits: 0, counts: new Float64Array() };
  /** Of the running turn. */
  readonly #counts = new Float64Array(counters().counts.length);

  reset(): void {
    this.longestTurn = { visits: 0, counts: new Float64Array() };
  }

  total(): number {
    return counters().total[0];
  }

  onStepStart(): void {
    counters().countIn(this.#counts);
  }

  onStepEnd(): void {
    counters().countIn(counters().counts);
  }

  onTurnEnd(visits: number): void {
    if (visits > this.longestTurn.visits) this.longestTurn = { visits, counts: this.#counts.slice() };
    this.#counts.fill(0);
  }
}
