/** How much scheduled work fits into one turn of the event loop. The `Scheduler` decides whose work that is. */

export const SLICE_MS = 10;
/** No unit of work is meant to take this long. If one does, the process has probably been paused. */
export const OVERRUN_MS = 50;

/** What light clients get in a turn without waiting, even if the slice is over. */
const LIGHT_SLICE_MS = 2;
/** What busy budgets get in a turn while quiet clients are about. Short slices cost more CPU, because batches get smaller. */
const SHORT_SLICE_MS = 1;
/** A short slice also gets this share of the last turn's other work, so that light clients and peers cannot starve the line. */
const SHORT_SHARE = 1 / 4;
/** Slices stay short for this many turns after a quiet client's request, which is enough to replicate it and to respond. */
export const SHORT_TURNS = 16;
/** A socket's close takes up to this many turns from its arrival to its callback. */
const POLL_TURNS = 4;

/** The current slice, and what the last ones leave to it. Times are in milliseconds. Only the scheduler changes it. */
export class Slices {
  /** Of the current slice, or of the last one. */
  number = 0;
  /** The end of this turn will wake the work that waits. */
  isOpen = false;
  #start: number;
  /** Of the last slices, by their number. */
  readonly #starts = new Float64Array(POLL_TURNS);
  /** What this slice has charged to light clients, against a short slice, and without the clock. */
  readonly #used = { lightMs: 0, busyMs: 0, prepaidMs: 0 };
  readonly #short = { until: -1, ms: SHORT_SLICE_MS };

  constructor(now: number) {
    this.#start = now;
  }

  get hasLightTime(): boolean {
    return this.#used.lightMs < LIGHT_SLICE_MS;
  }

  /** The start of the oldest of the last {@link POLL_TURNS} slices. */
  get polledAt(): number {
    return this.#starts[(this.number + 1) % POLL_TURNS] ?? 0;
  }

  /** Returns the time since the last slice began. */
  begin(now: number): number {
    const [used, elapsedMs] = [this.#used, now - this.#start];
    this.number += 1;
    this.isOpen = true;
    this.#start = this.#starts[this.number % POLL_TURNS] = now;
    used.lightMs = used.busyMs = used.prepaidMs = 0;
    return elapsedMs;
  }

  /** Returns the length of the turn. */
  end(now: number): number {
    const turnMs = now - this.#start;
    this.#short.ms = Math.max(SHORT_SLICE_MS, SHORT_SHARE * (turnMs - this.#used.busyMs));
    return turnMs;
  }

  isOver(now: number): boolean {
    if (this.number <= this.#short.until && this.#used.busyMs >= this.#short.ms) return true;
    return now - this.#start + this.#used.prepaidMs >= SLICE_MS;
  }

  /** Makes this slice short, and so many after it. */
  shorten(turns: number): void {
    this.#short.until = Math.max(this.#short.until, this.number + turns);
  }

  /** Light time beyond its allowance is busy time. Clients that start together are all light, and would fill a whole slice. */
  charge(ms: number, isLight: boolean, isPrepaid: boolean): void {
    const used = this.#used;
    used.busyMs += isLight ? Math.min(ms, Math.max(0, used.lightMs + ms - LIGHT_SLICE_MS)) : ms;
    if (isLight) used.lightMs += ms;
    if (isPrepaid) used.prepaidMs += ms;
  }
}
