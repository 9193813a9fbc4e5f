/**
 * Ticks the ISR replicas that have a deadline, with one timer. Idle ones have none and are not looked at.
 *
 * Their deadlines repeat what is unanswered, or notice a lagging follower. After a failover or a restart, thousands wait for nodes
 * that are merely busy with the same change, and punctual repeats would multiply that work. So with many deadlines, ticks are late.
 */
import { millis } from '../../../raft/index.ts';
import type { Millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';
import type { Replica } from './replica.ts';
import type { TurnQueue } from './turn-queue.ts';

/** Least time between two ticks, in milliseconds. */
export const TICK_LEAST = 5;
const PUNCTUAL_REPLICAS_MAX = 500;
const DELAY_MS_PER_REPLICA = 0.1;
const DELAY_MS_MAX = 500;

export class IsrTicks {
  readonly #clock: Clock;
  readonly #turns: TurnQueue;
  readonly #timed = new Set<Replica>();
  #timer: Timer | null = null;
  #timerDue = Number.POSITIVE_INFINITY;
  #notBefore = Number.NEGATIVE_INFINITY;
  #closed = false;

  constructor(clock: Clock, turns: TurnQueue) {
    this.#clock = clock;
    this.#turns = turns;
  }

  noteDue(due: Millis, replica: Replica): void {
    this.#timed.add(replica);
    this.#tickAt(due);
  }

  remove(replica: Replica): void {
    this.#timed.delete(replica);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#timed.clear();
  }

  #tickAt(due: number): void {
    const at = Math.max(due, this.#notBefore);
    if (this.#closed || at >= this.#timerDue) return;
    this.#timer?.cancel();
    this.#timerDue = at;
    this.#timer = this.#clock.setTimer(millis(Math.max(0, at - this.#clock.now())), () => this.#tick());
  }

  #tick(): void {
    const now = this.#clock.now();
    const delay = Math.min(DELAY_MS_MAX, Math.max(0, this.#timed.size - PUNCTUAL_REPLICAS_MAX) * DELAY_MS_PER_REPLICA);
    this.#notBefore = now + Math.max(TICK_LEAST, delay / 2);
    // Replicas announce their next deadline while they are ticked. The timer is set once, afterwards.
    this.#timerDue = Number.NEGATIVE_INFINITY;
    this.#turns.together(() => {
      for (const replica of [...this.#timed]) {
        const due = replica.nextDue();
        if (due !== null && due + delay <= now) replica.input({ kind: 'tick' });
      }
    });
    let next = Number.POSITIVE_INFINITY;
    for (const replica of this.#timed) {
      const due = replica.nextDue();
      if (due === null) this.#timed.delete(replica);
      else next = Math.min(next, due);
    }
    this.#timerDue = Number.POSITIVE_INFINITY;
    this.#tickAt(next);
  }
}
