/** Repeats the reads of one log that a full disk has refused. See `ReadLimit.waitsForSpace`. */
import { millis } from '../../../raft/index.ts';
import type { Clock } from '../../clock.ts';
import type { BatchRun } from '../../replica-log.ts';
import { failureOf } from '../log-failed.ts';

/** A timer, because a read may succeed while writes still find no space. */
const RETRY_MS = millis(1000);

/** One per log, which calls `wake` when it stops. */
export class SpaceWaits {
  readonly #clock: Clock;
  readonly #unusable: () => Error | null;
  readonly #wakers = new Set<() => void>();

  constructor(clock: Clock, unusable: () => Error | null) {
    this.#clock = clock;
    this.#unusable = unusable;
  }

  /** Settles like the first attempt that does not lack space. Rejects once the log is closed or offline. */
  async retry(first: Promise<BatchRun>, read: () => BatchRun | Promise<BatchRun>): Promise<BatchRun> {
    for (let attempt: BatchRun | Promise<BatchRun> = first; ; attempt = read()) {
      try {
        return await attempt;
      } catch (error) {
        if (failureOf(error)?.kind !== 'full') throw error;
      }
      if (this.#unusable() === null) await this.#pause();
      const failed = this.#unusable();
      if (failed !== null) throw failed;
    }
  }

  wake(): void {
    for (const wake of this.#wakers) wake();
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#wakers.delete(wake);
        resolve();
      };
      const timer = this.#clock.setTimer(RETRY_MS, wake);
      this.#wakers.add(wake);
    });
  }
}
