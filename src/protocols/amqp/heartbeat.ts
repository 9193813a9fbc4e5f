/** Sends a heartbeat after half an interval without a write, and gives up on a client after two intervals of silence. */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import type { Output } from './output.ts';

const SILENT_TICKS_MAX = 4;

export class Heartbeat {
  /** Set it for every chunk that arrives. */
  hasRead = true;
  #silentTicks = 0;
  #timer: Timer | null = null;

  /** @param isStalled the server itself has stopped reading */
  start(clock: Clock, output: Output, seconds: number, isStalled: () => boolean, onSilence: () => void): void {
    const tick = (): void => {
      this.#silentTicks = this.hasRead || isStalled() ? 0 : this.#silentTicks + 1;
      if (this.#silentTicks >= SILENT_TICKS_MAX) return onSilence();
      if (!output.hasWritten) {
        output.heartbeat();
        output.flush();
      }
      this.hasRead = output.hasWritten = false;
      this.#timer = clock.setTimer(millis(seconds * 500), tick);
    };
    this.#timer = clock.setTimer(millis(seconds * 500), tick);
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
