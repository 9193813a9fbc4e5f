/** Maps a long list in slices that are much shorter than those of `WorkBudget`, for work that no client's latency should show. */
import type { Clock } from '../../../storage/index.ts';

/** A write needs several turns of the event loop, and waits for a slice in each. */
const SLICE_MS = 0.5;
/** While other work makes the turns long, as a checkpoint does, a slice grows to half of its wait. Otherwise a list would starve. */
const SLICE_MAX_MS = 4;
const ITEMS_PER_CHECK = 16;

export async function mapInTurns<Item, Result>(
  clock: Clock,
  items: Iterable<Item>,
  map: (item: Item, index: number) => Result,
): Promise<Result[]> {
  const results: Result[] = [];
  let sliceEnd = clock.now() + SLICE_MS;
  for (const item of items) {
    if (results.push(map(item, results.length)) % ITEMS_PER_CHECK !== 0 || clock.now() < sliceEnd) continue;
    const pausedAt = clock.now();
    await new Promise<void>((resolve) => clock.defer(resolve));
    sliceEnd = clock.now() + Math.min(SLICE_MAX_MS, Math.max(SLICE_MS, (clock.now() - pausedAt) / 2));
  }
  return results;
}
