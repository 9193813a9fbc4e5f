/** Repeats asynchronous work, one round at a time. */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';

/** Resolves to the delay before the next round. `isActive` turns false when the rounds are paused. */
type Round = (isActive: () => boolean) => Promise<number>;

export class Rounds {
  readonly #clock: Clock;
  readonly #round: Round;
  /** Of the round that is due or under way. Null while paused. */
  #timer: Timer | null = null;

  constructor(clock: Clock, round: Round) {
    this.#clock = clock;
    this.#round = round;
  }

  /** Does nothing while it runs. */
  start(delayMs: number): void {
    if (this.#timer !== null) return;
    const timer: Timer = this.#clock.setTimer(millis(Math.ceil(delayMs)), () => void this.#run(timer), 'long');
    this.#timer = timer;
  }

  pause(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  async #run(timer: Timer): Promise<void> {
    const isActive = (): boolean => this.#timer === timer;
    const delayMs = await this.#round(isActive);
    if (!isActive()) return;
    this.#timer = null;
    this.start(delayMs);
  }
}
