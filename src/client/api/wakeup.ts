/** A condition variable: loops wait on it, with a timeout if they like, and look at their state again when woken. */
import { millis } from '../../../raft/index.ts';
import type { Clock } from '../../platform/ports/index.ts';

export class Wakeup {
  readonly #clock: Clock;
  readonly #waiters = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  wait(timeoutMs?: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer?.cancel();
        this.#waiters.delete(wake);
        resolve();
      };
      const timer = timeoutMs === undefined ? null : this.#clock.setTimer(millis(timeoutMs), wake);
      this.#waiters.add(wake);
    });
  }

  /** Resolves to false on timeout. */
  async until(holds: () => boolean, timeoutMs: number): Promise<boolean> {
    const deadline = this.#clock.now() + timeoutMs;
    for (let leftMs = timeoutMs; !holds() && leftMs > 0; leftMs = deadline - this.#clock.now()) await this.wait(leftMs);
    return holds();
  }

  notify(): void {
    for (const wake of this.#waiters) wake();
  }
}
