/**
 * Delivers a suspect (machine/attempts.ts) to a consumer that holds nothing else, in any partition.
 *
 * Each wait is limited, so that a consumer with long jobs or batched acknowledgements is not stopped. It then gets the suspect
 * beside its other messages, or other messages beside the suspect, but never two suspects.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import type * as engine from '../index.ts';
import type { ConsumerLane } from './consumer-lane.ts';

const WAIT_MS = millis(10_000);

/**
 * `clearing`: a suspect is next, and the consumer finishes what it holds. `alone`: it holds the suspect and gets nothing else.
 * `skipping`: it has held the suspect for long, and gets messages that are no suspects.
 */
export type IsolationPhase = 'none' | 'clearing' | 'alone' | 'skipping';

const isAtSuspect = ({ next }: ConsumerLane): boolean => next?.isSuspect === true;

export class Isolation {
  readonly #clock: Clock;
  readonly #onChange: () => void;
  #suspect: (engine.Receipt & { readonly lane: ConsumerLane }) | null = null;
  #timer: Timer | null = null;
  #hasWaited = false;

  constructor(clock: Clock, onChange: () => void) {
    this.#clock = clock;
    this.#onChange = onChange;
  }

  onSuspect(lane: ConsumerLane, { offset, token }: engine.Receipt): void {
    this.stop();
    this.#suspect = { lane, offset, token };
  }

  phase(active: readonly ConsumerLane[]): IsolationPhase {
    const suspect = this.#suspect;
    if (suspect !== null && !suspect.lane.isLocked(suspect)) this.stop();
    if (this.#suspect === null && !active.some(isAtSuspect)) {
      this.stop();
      return 'none';
    }
    this.#timer ??= this.#clock.setTimer(WAIT_MS, () => {
      this.#hasWaited = true;
      this.#onChange();
    });
    if (this.#suspect === null) return 'clearing';
    return this.#hasWaited ? 'skipping' : 'alone';
  }

  /** Asks for the suspect once the consumer holds and expects nothing, or has waited long enough. */
  request(active: readonly ConsumerLane[], isClear: boolean): void {
    if ((!isClear && !this.#hasWaited) || active.some((lane) => lane.hasCredit || lane.granted > 0)) return;
    active.find(isAtSuspect)?.take(1, true);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#hasWaited = false;
    this.#suspect = null;
  }
}
