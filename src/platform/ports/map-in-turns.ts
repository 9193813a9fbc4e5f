/** Maps a long list in slices that are much shorter than those of `WorkBudget`, for work that no client's latency should show. */
import type { Clock } from '../../../storage/index.ts';

/** A write needs several turns of the event loop, and waits for a slice in each. */
const SLICE_MS = 0.5;
const ITEMS_PER_CHECK = 16;

export async function mapInTurns<Item, Result>(
  clock: Clock,
  items: Iterable<Item>,
  map: (item: Item) => Result,
): Promise<Result[]> {
  const results: Result[] = [];
  let sliceStart = clock.now();
  for (const item of items) {
    if (results.push(map(item)) % ITEMS_PER_CHECK !== 0 || clock.now() - sliceStart < SLICE_MS) continue;
    await new Promise<void>((resolve) => clock.defer(resolve));
    sliceStart = clock.now();
  }
  return results;
}
