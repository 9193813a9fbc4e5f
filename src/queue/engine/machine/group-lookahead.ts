/**
 * Finds, for one consumer, the messages of a group that wait only behind scheduled ones or ones that its selector refuses.
 * The ready line lacks them, so it reads the index once in offset order, and returns only to what changes.
 */
import type { MessageGroups } from './message-groups.ts';
import type { Run } from './run.ts';
import type { SubscriptionState } from './subscription-state.ts';

/** The search pauses while this many groups are held back. If changes double that number, it starts again. */
const RANGES_MAX = 10_000;

/** Inclusive offsets. */
interface Range {
  from: number;
  to: number;
}

const isScheduled = ({ state, attempts, cause }: Run): boolean =>
  state === 'delayed' && attempts === 0 && cause !== 'returned';

export class GroupLookahead {
  readonly #state: SubscriptionState;
  readonly #groups: MessageGroups;
  readonly #owner: number;
  /** By key: what is still to be examined below `#cursor`. */
  readonly #ranges = new Map<number, Range>();
  /** The keys of the ranges that are not known to be held back. */
  readonly #open = new Set<number>();
  #cursor = 0;

  constructor(state: SubscriptionState, groups: MessageGroups, owner: number) {
    this.#state = state;
    this.#groups = groups;
    this.#owner = owner;
  }

  /** Has these messages of a key examined again. */
  revisit(key: number, from: number, to: number): void {
    if (from >= this.#cursor) return;
    const range = this.#ranges.get(key) ?? { from, to };
    this.#ranges.set(key, { from: Math.min(from, range.from), to: Math.min(Math.max(to, range.to), this.#cursor - 1) });
    this.#open.add(key);
    if (this.#ranges.size <= 2 * RANGES_MAX) return;
    this.#ranges.clear();
    this.#open.clear();
    this.#cursor = 0;
  }

  /** A message that is acquired or finished no longer holds its group back. */
  unblock(key: number): void {
    if (this.#ranges.has(key)) this.#open.add(key);
  }

  /** The selector has refused this message. */
  pass({ key, first }: Run): void {
    const range = this.#ranges.get(key);
    if (range?.from === first) range.from += 1;
  }

  /** Reads no further than the offset `end`, and uses up `budget`. */
  next(end: number, budget: { steps: number }): Run | null {
    for (; budget.steps > 0; budget.steps -= 1) {
      const [key] = this.#open;
      if (key === undefined) {
        const run = this.#ranges.size < RANGES_MAX ? this.#state.from(this.#cursor) : null;
        if (run === null || run.first > end) return null;
        this.#cursor = run.last + 1;
        if (run.key !== 0) this.revisit(run.key, run.first, run.first);
      }
      const found = this.#examine();
      if (found !== null) return found;
    }
    return null;
  }

  /** Looks at one message of the first open range. */
  #examine(): Run | null {
    const [key = 0] = this.#open;
    const range = this.#ranges.get(key);
    if (range === undefined) return null;
    const run = this.#groups.isOpenTo(key, this.#owner) ? this.#state.first('keys', key, range.from) : null;
    range.from = run?.key === key ? run.first : Infinity;
    if (run !== null && range.from <= range.to) {
      if (run.state === 'ready') return run;
      if (run.state === 'acquired' || isScheduled(run)) range.from += 1;
      else this.#open.delete(key);
    }
    if (range.from <= range.to) return null;
    this.#ranges.delete(key);
    this.#open.delete(key);
    return null;
  }
}
