/** The body of a message that several temporary queues hold. It counts once for the node, and once for each owner's user. */
import { keptCopy } from '../../../../storage/batch/index.ts';
import type { TemporaryTotals } from './temporary-totals.ts';

export class SharedBody {
  readonly value: Uint8Array;
  readonly #totals: TemporaryTotals;
  readonly #holders = new Map<string | null, number>();

  constructor(value: Uint8Array, totals: TemporaryTotals) {
    // A view would keep the whole network buffer in memory.
    this.value = keptCopy(value);
    this.#totals = totals;
  }

  /** What the node has been charged for it. */
  get chargedBytes(): number {
    return this.#holders.size === 0 ? 0 : this.value.length;
  }

  /** A queue of this user takes or drops it. */
  count(change: 1 | -1, user: string | null): void {
    const [before, charged] = [this.#holders.get(user) ?? 0, this.chargedBytes];
    if (before + change === 0) this.#holders.delete(user);
    else this.#holders.set(user, before + change);
    if (before === 0 || before + change === 0) this.#totals.users.add(user, change * this.value.length);
    this.#totals.bytes += this.chargedBytes - charged;
  }
}
