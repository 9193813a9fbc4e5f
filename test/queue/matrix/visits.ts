/** Reads the counters of `instrument.ts`. */

interface Counters {
  readonly names: readonly string[];
  readonly counts: Float64Array;
  readonly total: Float64Array;
  /** Visits are counted there from now on. */
  countIn(counts: Float64Array): void;
}

export function counters(): Counters {
  return Reflect.get(globalThis, 'visitCounters');
}

export function byFunction(counts: Float64Array): Map<string, number> {
  const { names } = counters();
  const visits = new Map<string, number>();
  for (const [id, count] of counts.entries())
    if (count > 0) visits.set(names[id], (visits.get(names[id]) ?? 0) + count);
  return visits;
}

/** Lines for the functions whose visits grew most. */
export function grownFunctions(small: ReadonlyMap<string, number>, large: typeof small, count: number): string {
  return [...large]
    .map(([name, after]) => ({ name, after, before: small.get(name) ?? 0 }))
    .sort((left, right) => right.after - right.before - (left.after - left.before))
    .slice(0, count)
    .map(({ name, after, before }) => `      ${before.toFixed(0)} -> ${after.toFixed(0)}  ${name}`)
    .join('\n');
}
