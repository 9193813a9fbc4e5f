/** Measures how late the event loop runs timers, for the `event-loop` check of `flotilla doctor`. */
import { millis } from '../../raft/index.ts';
import type { Clock, Timer } from '../platform/ports/index.ts';

const SAMPLE_INTERVAL = millis(200);
/** Five minutes. */
const SAMPLES = 1500;

export class EventLoopProbe {
  readonly #clock: Clock;
  readonly #delays = new Float32Array(SAMPLES);
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The longest recent delay of a timer. */
  get lagMs(): number {
    return Math.round(Math.max(...this.#delays));
  }

  start(): void {
    if (this.#timer === null && !this.#isStopped) this.#schedule(0);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(slot: number): void {
    const due = this.#clock.now() + SAMPLE_INTERVAL;
    const sample = (): void => {
      this.#delays[slot] = Math.max(0, this.#clock.now() - due);
      this.#schedule((slot + 1) % SAMPLES);
    };
    this.#timer = this.#clock.setTimer(SAMPLE_INTERVAL, sample, 'aligned');
  }
}
