/** Lets the pulls that wait for the same event share one long poll, so that a pull that is given up leaves nothing at the leader. */
export class SharedWaits {
  /** A key has an entry while it is polled. */
  readonly #waiting = new Map<string, Set<() => void>>();

  /**
   * Returns the function that cancels it.
   * @param poll resolves to true once the event has happened, or to false after some seconds
   */
  watch(key: string, poll: () => Promise<boolean>, wake: () => void): () => void {
    const waiting = this.#waiting.get(key) ?? new Set();
    waiting.add(wake);
    if (!this.#waiting.has(key)) void this.#poll(key, waiting, poll);
    return () => void waiting.delete(wake);
  }

  async #poll(key: string, waiting: Set<() => void>, poll: () => Promise<boolean>): Promise<void> {
    this.#waiting.set(key, waiting);
    while (waiting.size > 0) if (await poll()) break;
    this.#waiting.delete(key);
    for (const wake of waiting) wake();
  }
}
