/**
 * Lets V8's slow optimizer, TurboFan, start few compilations at a time, and only while the event loop is busy.
 *
 * Maglev compiles a hot function in a fraction of the time, and gives most of the gain. Such a function asks for TurboFan again after
 * every few hundred calls. TurboFan is on for a short window in each busy second, so the hottest functions get it first.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../ports/index.ts';

const PERIOD = millis(1000);
/** Below this utilization, faster code would save less time than the compiler's threads take from the event loop. */
const BUSY = 0.4;
/** The window doubles with every so many busy seconds, because fewer functions are left. */
const WINDOW = { firstMs: 2, doublingSeconds: 8 };

export class TurbofanPacing {
  readonly #clock: Clock;
  readonly #setEnabled: (isEnabled: boolean) => void;
  #isEnabled = true;
  #busySeconds = 0;
  #timers: readonly Timer[] = [];

  constructor(clock: Clock, setEnabled: (isEnabled: boolean) => void) {
    this.#clock = clock;
    this.#setEnabled = setEnabled;
  }

  start(): void {
    this.#open(0);
  }

  /** Leaves TurboFan on. */
  stop(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#enable(true);
  }

  readonly #onPeriod = (): void => {
    if ((this.#clock.utilization?.() ?? 1) < BUSY) return this.#open(0);
    this.#busySeconds += 1;
    this.#open(WINDOW.firstMs * 2 ** (this.#busySeconds / WINDOW.doublingSeconds));
  };

  #open(windowMs: number): void {
    const next = this.#clock.setTimer(PERIOD, this.#onPeriod, 'aligned');
    const mustClose = windowMs > 0 && windowMs < PERIOD;
    for (const timer of this.#timers) timer.cancel();
    this.#timers = mustClose ? [next, this.#clock.setTimer(millis(windowMs), () => this.#enable(false))] : [next];
    this.#enable(windowMs > 0);
  }

  #enable(isEnabled: boolean): void {
    if (isEnabled !== this.#isEnabled) this.#setEnabled(isEnabled);
    this.#isEnabled = isEnabled;
  }
}
