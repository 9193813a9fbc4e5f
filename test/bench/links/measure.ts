/** Timing sends in virtual time, and printing the results. */
import type { World } from '../../../chaos/sim/index.ts';

export const MODES = ['isr', 'quorum'] as const;
export type Mode = (typeof MODES)[number];

/** Calls `send` at an interval, without waiting for the last call. The result stops that, and resolves to the sorted durations. */
export function probe(world: World, everyMs: number, send: () => Promise<unknown>): () => Promise<readonly number[]> {
  const calls: Promise<number>[] = [];
  let isRunning = true;
  const tick = (): void => {
    if (!isRunning) return;
    const since = world.now();
    // A send that fails never completes, as far as its sender is concerned.
    calls.push(
      send().then(
        () => world.now() - since,
        () => Infinity,
      ),
    );
    world.after(everyMs, tick);
  };
  tick();
  return async () => {
    isRunning = false;
    return (await Promise.all(calls)).toSorted((left, right) => left - right);
  };
}

export function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? Number.NaN;
}

export function printRow(cells: readonly (string | number)[]): void {
  console.log(`| ${cells.join(' | ')} |`);
}

export function printHeader(cells: readonly string[]): void {
  printRow(cells);
  console.log(`|${'---|'.repeat(cells.length)}`);
}
