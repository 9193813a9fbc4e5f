/** Runs disk work for many logs with bounded concurrency. */

/**
 * Logs that a start recovers or syncs at once. Enough to keep Node's four I/O threads busy. Each holds at most two descriptors and
 * one read buffer.
 */
export const RECOVERY_CONCURRENCY = 8;

/** Starts `action` for the items in order, at most `limit` at once. After a failure it starts no more, and rejects when the rest end. */
export async function forEachConcurrently<Item>(
  items: Iterable<Item>,
  limit: number,
  action: (item: Item) => Promise<void> | undefined,
): Promise<void> {
  const queue = [...items];
  let next = 0;
  const work = async (): Promise<void> => {
    try {
      while (next < queue.length) await action(queue[next++] as Item);
    } finally {
      next = queue.length;
    }
  };
  const workers = Array.from({ length: limit }, work);
  await Promise.allSettled(workers);
  await Promise.all(workers);
}

/** Runs work that arrives over time in order, at most `limit` at once. */
export class ConcurrencyLimit {
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(limit: number) {
    this.#free = limit;
  }

  /** `work` must not wait for other work of the same limit. */
  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free += 1;
      else next();
    }
  }
}
