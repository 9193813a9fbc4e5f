/**
 * Loads the producer state of idle replicas, a few at a time. With thousands at once, clients' reads would queue behind them, and they
 * would empty the store's buffer pool. They wait for nothing else, because these reads also find damage.
 *
 * A request loads its partition's state at once. Until that is done, fetches report no last stable offset.
 */
import { RECOVERY_CONCURRENCY } from '../../../storage/index.ts';
import type { ProducerTracker } from './producer-tracker.ts';

export class BackgroundLoads {
  readonly #waiting = new Set<ProducerTracker>();
  #running = 0;

  add(producers: ProducerTracker): void {
    this.#waiting.add(producers);
    if (this.#running < RECOVERY_CONCURRENCY) void this.#run();
  }

  async #run(): Promise<void> {
    this.#running += 1;
    for (const producers of this.#waiting) {
      this.#waiting.delete(producers);
      producers.load();
      await new Promise<void>((resolve) => producers.whenSettled(resolve));
    }
    this.#running -= 1;
  }
}
