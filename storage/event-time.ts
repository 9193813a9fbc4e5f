/** The time of the current event. One frame or timer passes many layers, and each would otherwise read the clock again. */
import type { Millis } from '../raft/index.ts';
import type { Clock, TimeSource } from './clock.ts';

/** For timestamps and deadlines. To measure the work of an event, as a slice does, read the clock itself. */
export function eventTime(clock: Clock): TimeSource {
  return clock.event ?? clock;
}

const RESOLVED = Promise.resolve();

/** Keeps the last readings of a clock until the running code and the promise jobs that already wait have ended. */
export class EventTime implements TimeSource {
  readonly #clock: TimeSource;
  #now: Millis | null = null;
  #wallNow: number | null = null;
  #isExpiring = false;

  /** `clock` reports each of its readings here, so that this time is never behind one that was already seen. */
  constructor(clock: TimeSource) {
    this.#clock = clock;
  }

  now(): Millis {
    return this.#now ?? this.#keep().now();
  }

  wallNow(): number {
    return this.#wallNow ?? this.#keep().wallNow();
  }

  onNow(now: Millis): Millis {
    if (this.#isExpiring) this.#now = now;
    return now;
  }

  onWallNow(wallNow: number): number {
    if (this.#isExpiring) this.#wallNow = wallNow;
    return wallNow;
  }

  #keep(): TimeSource {
    if (!this.#isExpiring) void RESOLVED.then(this.#expire);
    this.#isExpiring = true;
    return this.#clock;
  }

  readonly #expire = (): void => {
    this.#now = this.#wallNow = null;
    this.#isExpiring = false;
  };
}
