/** The heart-beats of one connection. The server agrees to whatever the client asks for, within limits. */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import { quoted, refusal, wholeNumber } from './frame.ts';
import type { Refusal } from './frame.ts';

const INTERVAL_MIN_MS = 100;
const INTERVAL_MAX_MS = 2 ** 31 - 1;
/** Silent intervals after which the client counts as dead. They are counted, not timed, so a stall of this node is not held against it. */
const SILENT_INTERVALS_MAX = 2;
/** Some clients allow no delay at all. */
const SEND_EARLY = 0.8;

/** 0: none in that direction. */
export interface Intervals {
  readonly sendMs: number;
  readonly expectMs: number;
}

export function negotiateIntervals(header = '0,0'): Intervals | Refusal {
  const [offered, wanted, ...rest] = header.split(',').map((part) => wholeNumber(part, INTERVAL_MAX_MS));
  if (offered == null || wanted == null || rest.length > 0)
    return refusal(`heart-beat: ${quoted(header)} is not two numbers of milliseconds, such as 10000,10000`);
  const limited = (interval: number): number => (interval === 0 ? 0 : Math.max(interval, INTERVAL_MIN_MS));
  return { sendMs: limited(wanted), expectMs: limited(offered) };
}

export interface HeartBeatPeer {
  sendBeat(): void;
  /** Whether the server itself has stopped reading. */
  isPaused(): boolean;
  onSilence(reason: string): void;
}

export class HeartBeats {
  readonly #clock: Clock;
  readonly #timers: Timer[] = [];
  #ticksSinceData = 0;

  constructor(clock: Clock, { sendMs, expectMs }: Intervals, peer: HeartBeatPeer) {
    this.#clock = clock;
    if (sendMs > 0) this.#repeat(this.#timers.length, sendMs * SEND_EARLY, () => peer.sendBeat());
    if (expectMs > 0)
      this.#repeat(this.#timers.length, expectMs, () => {
        this.#ticksSinceData = peer.isPaused() ? 0 : this.#ticksSinceData + 1;
        if (this.#ticksSinceData > SILENT_INTERVALS_MAX)
          peer.onSilence(`no frame or heart-beat for ${SILENT_INTERVALS_MAX * expectMs} ms`);
      });
  }

  onData(): void {
    this.#ticksSinceData = 0;
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel();
  }

  #repeat(slot: number, intervalMs: number, tick: () => void): void {
    this.#timers[slot] = this.#clock.setTimer(millis(intervalMs), () => {
      this.#repeat(slot, intervalMs, tick);
      tick();
    });
  }
}
