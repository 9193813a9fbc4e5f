/** Turns counters into rates per second between two samples. Its owner samples only when asked, so an unwatched node does no work. */
import { eachRow } from '../../../../storage/index.ts';
import type { Steps } from '../../../../storage/index.ts';

export class RateSampler<Key, Counters extends Readonly<Record<string, number>>> {
  sampledAt = -Infinity;
  /** All are 0 after the first sample. */
  rates: ReadonlyMap<Key, Counters> = new Map();
  /** False until the second sample. */
  hasRates = false;
  #counters: ReadonlyMap<Key, Counters> = new Map();

  /** Of two samples that overlap, the later one stays. */
  *sample(now: number, counters: ReadonlyMap<Key, Counters>): Steps<ReadonlyMap<Key, Counters>> {
    const [since, before] = [this.sampledAt, this.#counters];
    const rates = new Map<Key, Counters>();
    yield* eachRow(counters, ([key, current]) => {
      const perSecond = Object.entries(current).map(([name, count]) => {
        const gained = Math.max(0, count - (before.get(key)?.[name] ?? 0));
        return [name, Math.round((gained * 1e5) / (now - since)) / 100];
      });
      rates.set(key, Object.fromEntries(perSecond) as Counters);
    });
    if (now >= this.sampledAt) [this.sampledAt, this.#counters, this.rates] = [now, counters, rates];
    this.hasRates ||= since > -Infinity;
    return this.rates;
  }
}
