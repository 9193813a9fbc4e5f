/** Turns counters into rates per second between two samples. Its owner samples only when asked, so an unwatched node does no work. */

export class RateSampler<Key, Counters extends Readonly<Record<string, number>>> {
  sampledAt = -Infinity;
  /** All are 0 after the first sample. */
  rates: ReadonlyMap<Key, Counters> = new Map();
  #counters: ReadonlyMap<Key, Counters> = new Map();

  sample(now: number, counters: ReadonlyMap<Key, Counters>): void {
    const rates = new Map<Key, Counters>();
    for (const [key, current] of counters) {
      const perSecond = Object.entries(current).map(([name, count]) => {
        const gained = Math.max(0, count - (this.#counters.get(key)?.[name] ?? 0));
        return [name, Math.round((gained * 1e5) / (now - this.sampledAt)) / 100];
      });
      rates.set(key, Object.fromEntries(perSecond) as Counters);
    }
    [this.sampledAt, this.#counters, this.rates] = [now, counters, rates];
  }
}
