/**
 * The real `Clock`: the process's monotonic clock, its wall clock and its event loop.
 *
 * Node's timers may fire a little early against `performance.now` and carry at most 2^31 ms: a timer that
 * comes early is set again for what is left.
 */
import { millis } from '../../../raft/index.ts';
import type { Millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../ports/index.ts';

const TIMEOUT_MAX = 0x7fff_ffff;
/** From this delay on, one more millisecond is cheaper than waking up early and sleeping again. */
const PADDED_FROM_MS = 50;

class NodeTimer implements Timer {
  readonly #deadline: number;
  readonly #callback: () => void;
  #timeout: NodeJS.Timeout | null = null;

  constructor(delay: number, callback: () => void) {
    this.#deadline = performance.now() + delay;
    this.#callback = callback;
    this.#set(delay);
  }

  cancel(): void {
    if (this.#timeout !== null) clearTimeout(this.#timeout);
    this.#timeout = null;
  }

  #set(delay: number): void {
    const padding = delay >= PADDED_FROM_MS ? 1 : 0;
    this.#timeout = setTimeout(() => this.#fire(), Math.min(Math.ceil(delay) + padding, TIMEOUT_MAX));
    this.#timeout.unref();
  }

  #fire(): void {
    const left = this.#deadline - performance.now();
    if (left > 0) return this.#set(left);
    this.#timeout = null;
    this.#callback();
  }
}

/** The least time over which the utilization is averaged. */
const UTILIZATION_MS = 100;

export class NodeClock implements Clock {
  #deferred: (() => void)[] = [];
  /** What the first pass of this turn has deferred. */
  #second: (() => void)[] = [];
  #isScheduled = false;
  /** The aligned timers that are due at each instant. */
  readonly #aligned = new Map<number, Set<() => void>>();
  /** The machine's monotonic time when `now` was 0. Processes on one machine align to the same instants. */
  readonly #origin = Number(process.hrtime.bigint()) / 1e6 - performance.now();
  #sample = { at: 0, idleMs: 0, utilization: 0 };

  now(): Millis {
    return millis(performance.now());
  }

  wallNow(): number {
    return Date.now();
  }

  setTimer(delay: Millis, callback: () => void, timing?: 'aligned' | 'long' | 'aligned-long'): Timer {
    const isAligned = timing === 'aligned' || timing === 'aligned-long';
    return isAligned && delay >= 1 ? this.#setAligned(delay, callback) : new NodeTimer(delay, callback);
  }

  defer(callback: () => void): void {
    this.#deferred.push(callback);
    this.#schedule();
  }

  utilization(): number {
    const at = performance.now();
    const last = this.#sample;
    if (at - last.at < UTILIZATION_MS) return last.utilization;
    const idleMs = performance.eventLoopUtilization().idle;
    this.#sample = { at, idleMs, utilization: 1 - (idleMs - last.idleMs) / (at - last.at) };
    return this.#sample.utilization;
  }

  #setAligned(period: number, callback: () => void): Timer {
    const now = this.#origin + performance.now();
    const at = (Math.floor(now / period) + 1) * period;
    const due = this.#aligned.get(at) ?? this.#wakeAt(at, at - now);
    const call = (): void => callback();
    due.add(call);
    return { cancel: () => void due.delete(call) };
  }

  #wakeAt(at: number, delay: number): Set<() => void> {
    const due = new Set<() => void>();
    this.#aligned.set(at, due);
    this.setTimer(millis(delay), () => {
      this.#aligned.delete(at);
      for (const call of due) call();
    });
    return due;
  }

  /**
   * A turn ends with two passes: what was deferred, and what that deferred. No input comes between them, so a batch and its frame
   * leave in one turn. Promise jobs do, because each pass is an immediate: a queue's acquisition is appended in one, and must be
   * sent with its message. What promise jobs and the second pass defer waits for the next turn.
   */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(this.#runFirst);
    setImmediate(this.#runSecond);
  }

  readonly #runFirst = (): void => {
    const first = this.#deferred;
    this.#deferred = [];
    try {
      this.#run(first);
    } finally {
      this.#second = this.#deferred;
      this.#deferred = [];
    }
  };

  readonly #runSecond = (): void => {
    const second = this.#second;
    this.#second = [];
    try {
      this.#run(second);
    } finally {
      this.#isScheduled = false;
      if (this.#deferred.length > 0) this.#schedule();
    }
  };

  #run(callbacks: readonly (() => void)[]): void {
    let done = 0;
    try {
      while (done < callbacks.length) callbacks[done++]?.();
    } finally {
      // One that threw does not take the others with it.
      if (done < callbacks.length) this.#deferred = [...callbacks.slice(done), ...this.#deferred];
    }
  }
}
