/**
 * Holds deliveries back while work in slices may still bring up a more urgent message: while many messages become due, or while the
 * index gets the keys for a new order. A long backlog of such work must not stop the queue, so the hold is limited.
 *
 * Consumers go on waiting for the held messages, which therefore neither expire nor overflow (surplus.ts).
 */
import type { Run } from './run.ts';
import type { Selection } from './selection.ts';
import type { MachineClock, Transitions } from './transitions.ts';

/** A poll gives up after three seconds, and would then report an empty queue. */
const HOLD_MS = 2500;

export class UrgentFirst {
  readonly #state: Transitions['state'];
  readonly #selection: Selection;
  readonly #clock: MachineClock;
  #hasDue = false;
  /** Null until the pending work has held a message back. */
  #until: number | null = null;

  constructor({ state }: Transitions, selection: Selection, clock: MachineClock) {
    this.#state = state;
    this.#selection = selection;
    this.#clock = clock;
  }

  /** Until the hold ends; Infinity if there is none. */
  get leftMs(): number {
    return this.#until === null || this.#until <= this.#clock.now() ? Infinity : this.#until - this.#clock.now();
  }

  /** Call it after each slice of due messages. */
  onSlice(hasMoreDue: boolean): void {
    this.#hasDue = hasMoreDue;
    if (!this.#isPending) this.#until = null;
  }

  holds({ priority }: Pick<Run, 'priority'>): boolean {
    if (!this.#isPending || priority <= this.#pendingPriority()) return false;
    return this.#clock.now() < (this.#until ??= this.#clock.now() + HOLD_MS);
  }

  get holdsAll(): boolean {
    const first = this.#isPending ? this.#selection.ready() : null;
    return first !== null && this.holds(first);
  }

  get #isPending(): boolean {
    return this.#hasDue || this.#state.outdated?.lacksKeys === true;
  }

  #pendingPriority(): number {
    const first = this.#state.outdated?.lacksKeys === true ? this.#selection.ready() : null;
    const reshaped = first !== null && this.#selection.awaitsReshaping(first) ? first.priority : Infinity;
    return Math.min(reshaped, this.#hasDue ? this.#state.delayedPriorityMin : Infinity);
  }
}
