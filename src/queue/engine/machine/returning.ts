/**
 * The unfinished messages that have come back from their consumers most often, for `flotilla explain queue`.
 *
 * Some returns cost a message nothing and are not stored, so the leader counts in memory. After a failover, a message is listed
 * from its next return, with the deliveries that are stored.
 */
import type { Run } from './run.ts';

export type ReturnReason = 'failed' | 'requeued' | 'lock-expired' | 'consumer-gone' | 'shutdown';

export interface ReturningMessage {
  readonly offset: number;
  readonly returns: number;
  /** Of the last return. */
  readonly reason: ReturnReason;
}

const MESSAGES_MAX = 100;
const RECENT_MAX = 1000;

export class Returning {
  readonly #byOffset = new Map<number, ReturningMessage>();
  /** The latest of those that found no room, so that their next return counts as a second one. */
  readonly #recent = new Map<number, number>();
  /** No listed message has fewer returns. */
  #least = 0;

  /** Call it while the run is still acquired. */
  note({ first, last, attempts, shutdowns }: Run, reason: ReturnReason): void {
    for (let offset = first; offset <= last; offset += 1) {
      const earlier = this.#byOffset.get(offset);
      const returns = Math.max((earlier?.returns ?? this.#recent.get(offset) ?? 0) + 1, attempts + shutdowns);
      this.#recent.delete(offset);
      if (earlier !== undefined || this.#makeRoom(returns)) this.#byOffset.set(offset, { offset, returns, reason });
      else this.#remember(offset, returns);
    }
  }

  forget(first: number, last: number): void {
    if (last - first < this.#byOffset.size)
      for (let offset = first; offset <= last; offset += 1) this.#byOffset.delete(offset);
    else if (this.#byOffset.size > 0)
      for (const offset of this.#byOffset.keys()) if (first <= offset && offset <= last) this.#byOffset.delete(offset);
  }

  /** Those that have returned more than once. */
  list(): ReturningMessage[] {
    return [...this.#byOffset.values()].filter(({ returns }) => returns > 1);
  }

  #remember(offset: number, returns: number): void {
    if (this.#recent.set(offset, returns).size > RECENT_MAX)
      this.#recent.delete(this.#recent.keys().next().value ?? offset);
  }

  #makeRoom(returns: number): boolean {
    if (this.#byOffset.size < MESSAGES_MAX) {
      this.#least = 0;
      return true;
    }
    if (returns <= this.#least) return false;
    const least = [...this.#byOffset.values()].reduce((left, right) => (right.returns < left.returns ? right : left));
    this.#least = least.returns;
    return returns > least.returns && this.#byOffset.delete(least.offset);
  }
}
