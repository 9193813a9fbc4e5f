/**
 * Remembers what each tier looked like a while ago. Some stores acknowledge a write before they sync it, so only uploads of that
 * age are worth reading back. Followers keep this too, so that a new leader need not wait again.
 */
import type { PartitionTier, TierChange } from '../../../cluster/metadata/index.ts';

/** Changes that come within this share of the delay settle together. */
const GROUPED_SHARE = 1 / 4;

interface History {
  settled: PartitionTier | null;
  readonly recent: { readonly tier: PartitionTier; readonly firstAt: number; readonly lastAt: number }[];
}

const keyOf = ({ tierId, partition }: PartitionTier): string => `${tierId}/${partition}`;

export class SettledTiers {
  readonly #delayMs: number;
  /** Only of the partitions that have changed lately. */
  readonly #histories = new Map<string, History>();

  constructor(delayMs: number) {
    this.#delayMs = delayMs;
  }

  onChange({ before, after }: TierChange, now: number): void {
    if (after === undefined) return;
    const key = keyOf(after);
    const history = this.#histories.get(key) ?? {
      settled: before?.tierId === after.tierId ? before : null,
      recent: [],
    };
    this.#histories.set(key, history);
    const isGrouped = now - (history.recent.at(-1)?.firstAt ?? -Infinity) < this.#delayMs * GROUPED_SHARE;
    const firstAt = (isGrouped ? history.recent.pop()?.firstAt : undefined) ?? now;
    history.recent.push({ tier: after, firstAt, lastAt: now });
  }

  advance(now: number): void {
    for (const [key, history] of this.#histories) {
      while (now - (history.recent[0]?.lastAt ?? Infinity) >= this.#delayMs)
        history.settled = history.recent.shift()?.tier ?? null;
      if (history.recent.length === 0) this.#histories.delete(key);
    }
  }

  /** Null if this node has not known the tier for long enough. */
  of(current: PartitionTier): PartitionTier | null {
    const history = this.#histories.get(keyOf(current));
    return history === undefined ? current : history.settled;
  }
}
