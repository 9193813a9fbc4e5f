/**
 * How long a queue has been unused. Each leader notes the sum so far, and the next one counts on.
 * Time without a leader does not count, because no client could have used the queue.
 */
import { longNow } from '../../../platform/ports/index.ts';
import type { Subscription } from '../../engine/index.ts';
import type { RoutingContext } from '../context.ts';

/** Milliseconds, as text. Absent while the queue is in use. */
export const IDLE_NOTE = 'routing/idle';
/** What a new leader has left of the period at least. */
const RECONNECT_MS = 60_000;

/** Time between two notes, which is the most that a leader change loses. */
export function noteIntervalMs(periodMs: number): number {
  return Math.min(3_600_000, Math.max(1000, periodMs / 16));
}

export class IdleTime {
  readonly #context: RoutingContext;
  readonly #subscription: Subscription;
  #since: number;

  constructor(context: RoutingContext, subscription: Subscription) {
    this.#context = context;
    this.#subscription = subscription;
    this.#since = longNow(context.ports.clock) - this.#notedMs();
  }

  get ms(): number {
    return longNow(this.#context.ports.clock) - this.#since;
  }

  reset(): void {
    this.#since = longNow(this.#context.ports.clock);
    if (this.#subscription.notes.has(IDLE_NOTE)) this.#put(null);
  }

  /** Call it at least every {@link noteIntervalMs}. */
  note(periodMs: number): void {
    const idleMs = Math.floor(Math.min(this.ms, periodMs - Math.min(RECONNECT_MS, periodMs / 4)));
    if (idleMs - this.#notedMs() >= 0.9 * noteIntervalMs(periodMs)) this.#put(Buffer.from(String(idleMs)));
  }

  #notedMs(): number {
    return Number(Buffer.from(this.#subscription.notes.get(IDLE_NOTE) ?? []).toString());
  }

  #put(value: Uint8Array | null): void {
    if (this.#subscription.closed) return;
    this.#subscription.putNote(IDLE_NOTE, value);
    void this.#subscription.commit();
  }
}
