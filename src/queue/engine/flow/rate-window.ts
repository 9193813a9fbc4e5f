/** Counts the deliveries of the last period. Deliveries close in time share an entry, and leave the window with the latest of them. */
import type { Clock } from '../../../../storage/index.ts';
import type { Decoder, Encoder } from '../index-store/index.ts';
import { longNow } from '../../../platform/ports/index.ts';

const ENTRIES_PER_PERIOD = 128;

interface Entry {
  readonly openedAt: number;
  /** On the monotonic clock. */
  at: number;
  count: number;
}

export class RateWindow {
  readonly #clock: Clock;
  #entries: Entry[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(count: number, periodMs: number): void {
    if (count === 0) return;
    const at = longNow(this.#clock);
    const last = this.#entries.at(-1);
    if (last === undefined || at - last.openedAt >= periodMs / ENTRIES_PER_PERIOD)
      return void this.#entries.push({ openedAt: at, at, count });
    last.at = at;
    last.count += count;
  }

  /** Takes from the oldest entries. They leave the window no later than the right ones, so the count is never too low. */
  remove(count: number): void {
    let left = count;
    for (const entry of this.#entries) {
      const taken = Math.min(left, entry.count);
      entry.count -= taken;
      left -= taken;
    }
  }

  /** Drops the entries that are older than the period, and counts the rest. */
  count(periodMs: number): number {
    const from = longNow(this.#clock) - periodMs;
    while ((this.#entries[0]?.at ?? Infinity) <= from) this.#entries.shift();
    return this.#entries.reduce((sum, { count }) => sum + count, 0);
  }

  /** Milliseconds until the count falls; Infinity if it is 0. */
  nextExpiryMs(periodMs: number): number {
    return (this.#entries[0]?.at ?? Infinity) + periodMs - longNow(this.#clock);
  }

  /** Another node has only the wall clock in common with this one. */
  save(encoder: Encoder): void {
    const now = longNow(this.#clock);
    encoder.number(Math.ceil(this.#clock.wallNow()));
    encoder.number(this.#entries.length);
    for (const { at, count } of this.#entries) {
      encoder.number(Math.floor(now - at));
      encoder.number(count);
    }
  }

  load(decoder: Decoder): void {
    const savedAt = longNow(this.#clock) - Math.max(0, this.#clock.wallNow() - decoder.number());
    this.#entries = decoder.list(() => {
      const at = savedAt - decoder.number();
      return { openedAt: at, at, count: decoder.number() };
    });
  }
}
