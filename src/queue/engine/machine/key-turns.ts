/**
 * Lets the keys under `queue.concurrency.per.key` take turns, so that no number of backlogs starves another key.
 *
 * The keys go round in the order of their hashes, which the index has. So the leader keeps only a position for each
 * priority, whatever their number.
 * The oldest message goes first if it has no key or is the only one of its key, so keys without a backlog keep their order.
 */
import type { Run } from './run.ts';
import type { SubscriptionState } from './subscription-state.ts';

/** Keys that one search passes over. It then gives the oldest message, and the next search goes on from there. */
const SKIPS_MAX = 64;
/** Beyond this, the priority that has been idle longest starts a new round. */
const ROUNDS_MAX = 1024;

interface Round {
  /** The keys below this one have had their turn. */
  from: number;
}

export class KeyTurns {
  readonly #state: SubscriptionState;
  /** By priority, in the order of their last use. */
  readonly #rounds = new Map<number, Round>();
  #latest: Round | null = null;

  constructor(state: SubscriptionState) {
    this.#state = state;
  }

  /**
   * The message to deliver in the place of `oldest`, with the same priority.
   * @param isAtLimit a cheap test, before the key's message is read
   */
  next(oldest: Run, isAtLimit: (key: number) => boolean, isDeliverable: (run: Run) => boolean): Run {
    const state = this.#state;
    if (oldest.key === 0 || !state.sharesKey(oldest)) return oldest;
    const round = this.#roundOf(oldest.priority);
    for (let skips = 0; skips < SKIPS_MAX; skips += 1) {
      const key = state.nextKey(round.from, oldest.key) ?? state.nextKey(0, oldest.key) ?? oldest.key;
      round.from = key;
      if (key === oldest.key) return oldest;
      const run = isAtLimit(key) ? null : state.readyOfKey(key);
      if (run?.priority === oldest.priority && isDeliverable(run)) return run;
      round.from = key + 1;
    }
    return oldest;
  }

  onAcquired({ key, priority }: Run): void {
    const round = this.#rounds.get(priority);
    if (key === round?.from) round.from += 1;
  }

  #roundOf(priority: number): Round {
    const rounds = this.#rounds;
    const round = rounds.get(priority) ?? { from: 0 };
    if (round === this.#latest) return round;
    rounds.delete(priority);
    rounds.set(priority, (this.#latest = round));
    if (rounds.size > ROUNDS_MAX) rounds.delete(rounds.keys().next().value ?? priority);
    return round;
  }
}
