/** Runs a task for each item of a list, a few at a time, and stops at the first failure. */

/** Rejects with the first failure, but only after the running tasks have ended. They can poll `hasFailed` to end early. */
export async function forEachLimited<Item>(
  items: readonly Item[],
  limit: number,
  task: (item: Item, hasFailed: () => boolean) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  const hasFailed = (): boolean => failures.length > 0;
  const pending = items.values();
  const work = async (): Promise<void> => {
    for (const item of pending) if (!hasFailed()) await task(item, hasFailed);
  };
  await Promise.all(Array.from({ length: limit }, () => work().catch((error: unknown) => failures.push(error))));
  if (hasFailed()) throw failures[0];
}

/** For work that is awaited later. Until then, its failure must not count as an unhandled rejection. */
export function inBackground<T>(work: Promise<T>): Promise<T> {
  void Promise.allSettled([work]);
  return work;
}
