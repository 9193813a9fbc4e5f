/** Spaces the requests to a failing store. The requests that fail together count as one failure. */
import { RetryDelay, sleep } from '../../../platform/ports/index.ts';
import type { Ports } from '../../../platform/ports/index.ts';

const FIRST_MS = 50;
const MAX_MS = 5000;

export class Backoff {
  readonly #ports: Pick<Ports, 'clock' | 'random'>;
  readonly #delay = new RetryDelay(FIRST_MS, MAX_MS);
  readonly #sleepers = new Set<() => void>();
  #retryAt = Number.NEGATIVE_INFINITY;

  constructor(ports: Pick<Ports, 'clock' | 'random'>) {
    this.#ports = ports;
  }

  /** Ends early when the signal aborts, or when another request succeeds. */
  async wait(signal: AbortSignal): Promise<void> {
    const leftMs = this.#retryAt - this.#ports.clock.now();
    if (leftMs <= 0 || signal.aborted) return;
    const wakers = new Set<() => void>();
    const wake = (): void => wakers.forEach((each) => each());
    this.#sleepers.add(wake);
    signal.addEventListener('abort', wake);
    await sleep(this.#ports.clock, leftMs, wakers);
    signal.removeEventListener('abort', wake);
    this.#sleepers.delete(wake);
  }

  failed(): void {
    const { clock, random } = this.#ports;
    if (clock.now() >= this.#retryAt)
      this.#retryAt = clock.now() + this.#delay.nextMs() * (0.5 + random.fraction() / 2);
  }

  succeeded(): void {
    this.#delay.reset();
    this.#retryAt = Number.NEGATIVE_INFINITY;
    for (const wake of this.#sleepers) wake();
  }
}
