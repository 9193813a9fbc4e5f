/** `queue.concurrency.per.key`: counts the acquired messages of each key. A new leader counts them again from the index. */
import { KeyTurns } from './key-turns.ts';
import type { Run } from './run.ts';
import type { SubscriptionState } from './subscription-state.ts';
import type { MessageState } from './types.ts';

export class KeyLimit {
  max = Infinity;
  readonly #state: SubscriptionState;
  readonly #onRoom: (next: Run) => void;
  readonly #turns: KeyTurns;
  /** By key. It has at most `queue.max.in.flight` entries. */
  readonly #acquired = new Map<number, number>();

  /** @param onRoom gets the next message of a key that has fallen below the limit */
  constructor(state: SubscriptionState, onRoom: (next: Run) => void) {
    this.#state = state;
    this.#onRoom = onRoom;
    this.#turns = new KeyTurns(state);
    for (let run = state.first('acquired'); run !== null; run = state.after(run))
      if (run.key !== 0) this.onChange(run, null, 'acquired');
  }

  /** Whether one more message of this run may be acquired. */
  admits({ key, first }: Run): boolean {
    const { outdated } = this.#state;
    if (outdated?.lacksKeys === true) {
      if (this.#state.isOutdated(first)) return false;
      // An acquired message whose key has yet to be read may have this one.
      if (key !== 0 && (this.#state.first('acquired', 0, outdated.from)?.first ?? Infinity) < outdated.end)
        return false;
    }
    return key === 0 || (this.#acquired.get(key) ?? 0) < this.max;
  }

  /** The message of the key whose turn it is, if `oldest` is the first that a consumer may get. */
  inTurn(oldest: Run, isDeliverable: (run: Run) => boolean): Run {
    if (this.#state.outdated !== null) return oldest;
    return this.#turns.next(oldest, (key) => (this.#acquired.get(key) ?? 0) >= this.max, isDeliverable);
  }

  /** Call it for every new or changed message with a key. */
  onChange(run: Run, from: MessageState | null, to: MessageState | 'done'): void {
    const step = Number(to === 'acquired') - Number(from === 'acquired');
    if (step === 0) return;
    if (step > 0) this.#turns.onAcquired(run);
    const { key } = run;
    const count = (this.#acquired.get(key) ?? 0) + step;
    if (count === 0) this.#acquired.delete(key);
    else this.#acquired.set(key, count);
    const next = step < 0 && count === this.max - 1 ? this.#state.readyOfKey(key) : null;
    if (next !== null) this.#onRoom(next);
  }
}
