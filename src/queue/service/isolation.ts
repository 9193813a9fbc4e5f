/**
 * Delivers a suspect (machine/attempts.ts) to a consumer that holds nothing else, in any partition.
 *
 * Each suspect that the consumer finishes lets it hold one more at a time, as in TCP's slow start (RFC 5681). A poison message ends
 * its consumer, and the next one starts with a single suspect again.
 *
 * Each wait is limited, so that a consumer with long jobs or batched acknowledgements is not stopped. It then gets the suspect
 * beside its other messages, or other messages beside the suspect. Another suspect joins them after twice its own wait. If a suspect
 * is interrupted in company, the engine keeps it and doubles its waits.
 * When suspects have taken much of its time, the messages behind them get a turn.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import { isolationMs } from '../engine/index.ts';
import type * as engine from '../engine/index.ts';
import type { ConsumerLane } from './consumer-lane.ts';
import type { RelayedDelivery } from './leader-consume.ts';

/** The turn of other messages. It ends early if none arrives at its start. */
const TURN_MS = 20_000;
const TURN_START_MS = 1000;
/** After so long without a suspect, the next one is alone again. Longer than a turn and the wait after it. */
const RESTART_MS = 60_000;

/**
 * `clearing`: a suspect is next, and the consumer finishes what it holds. `alone`: it holds suspects and gets no other message.
 * `skipping`: it has held the suspect for long, or it is the turn of other messages. It gets those that are no suspects.
 */
export type IsolationPhase = 'none' | 'clearing' | 'alone' | 'skipping';

interface HeldSuspect extends engine.Receipt {
  readonly lane: ConsumerLane;
}

const keyOf = (lane: ConsumerLane, { offset, token }: engine.Receipt): string => `${lane.holder} ${offset} ${token}`;
const isAtSuspect = ({ next }: ConsumerLane): boolean => next?.isSuspect === true;
const nextDoublings = (active: readonly ConsumerLane[]): number => active.find(isAtSuspect)?.next?.doublings ?? 0;

export class Isolation {
  /** See `ConsumerStatus`. */
  sharesUpTo: number | undefined;
  readonly #clock: Clock;
  readonly #startMs: number;
  readonly #onChange: () => void;
  /** The suspects that it holds, oldest first. One whose lock has ended stays until it is the oldest. */
  readonly #held = new Map<string, HeldSuspect>();
  /** The first of them; the waits count from it until all have ended. */
  #suspect: { readonly since: number; readonly doublings: number } | null = null;
  /** How many suspects it may hold. */
  #width = 1;
  #lastEndedAt = -Infinity;
  #timer: Timer | null = null;
  #hasWaited = false;
  /** It has had only suspects since a wait ran out. What it holds are long jobs, which only a doubled wait waits for again. */
  #hasLongJobs = false;
  /** How long it has held suspects since the last turn of other messages. */
  #spentMs = 0;
  #turn: { timer: Timer; isUsed: boolean } | null = null;

  constructor(clock: Clock, onChange: () => void, allowanceMs: number) {
    this.#clock = clock;
    this.#startMs = TURN_START_MS + allowanceMs;
    this.#onChange = onChange;
  }

  onDelivery(lane: ConsumerLane, { offset, token, isSuspect, doublings = 0 }: RelayedDelivery): void {
    if (isSuspect === true) {
      if (this.#suspect === null) this.stop();
      this.#suspect ??= { since: this.#clock.now(), doublings };
      this.#held.set(keyOf(lane, { offset, token }), { lane, offset, token });
      return;
    }
    this.#hasLongJobs = false;
    if (this.#turn !== null) this.#turn.isUsed = true;
  }

  onSettled(lane: ConsumerLane, receipt: engine.Receipt, isFinished: boolean): void {
    if (this.#held.size > 0 && this.#held.delete(keyOf(lane, receipt)) && isFinished) this.#width += 1;
  }

  phase(active: readonly ConsumerLane[]): IsolationPhase {
    if (this.#suspect !== null && !this.#holdsSuspect()) this.#onSuspectEnded(this.#suspect.since);
    if (this.#turn !== null) return 'skipping';
    if (this.#suspect === null && !active.some(isAtSuspect)) {
      this.stop();
      return 'none';
    }
    this.#timer ??= this.#clock.setTimer(millis(isolationMs(this.#suspect?.doublings ?? nextDoublings(active))), () => {
      this.#hasWaited = true;
      if (this.#suspect !== null) this.#share(this.#suspect.since, 0);
      this.#onChange();
    });
    if (this.#suspect === null) return 'clearing';
    return this.#hasWaited ? 'skipping' : 'alone';
  }

  /** Asks for up to `room` suspects. The first waits until the consumer holds and expects nothing, or has waited long enough. */
  request(active: readonly ConsumerLane[], isClear: boolean, room: number): void {
    const doublings = nextDoublings(active);
    if (this.#suspect === null) {
      this.#hasLongJobs ||= this.#hasWaited;
      if (this.#clock.now() - this.#lastEndedAt > RESTART_MS) this.#width = 1;
      if (!isClear && !this.#hasWaited && !(this.#hasLongJobs && doublings === 0)) return;
    } else if (this.#suspect.doublings + doublings > 0) return;
    const count = Math.min(room, this.#width - this.#held.size);
    if (count > 0 && !active.some((lane) => lane.hasCredit || lane.granted > 0))
      active.find(isAtSuspect)?.take(count, true);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#hasWaited = false;
    this.#suspect = null;
    this.sharesUpTo = undefined;
    this.#turn?.timer.cancel();
    this.#turn = null;
  }

  #holdsSuspect(): boolean {
    for (const [key, suspect] of this.#held) {
      if (suspect.lane.isLocked(suspect)) return true;
      this.#held.delete(key);
    }
    return false;
  }

  /** Lets the suspects with these doublings join the one that it has held since then, once twice their wait has passed. */
  #share(since: number, doublings: number): void {
    const leftMs = Math.max(0, since + 2 * isolationMs(doublings) - this.#clock.now());
    this.#timer = this.#clock.setTimer(millis(Math.ceil(leftMs)), () => {
      this.sharesUpTo = doublings;
      if (isolationMs(doublings + 1) > isolationMs(doublings)) this.#share(since, doublings + 1);
      this.#onChange();
    });
  }

  #onSuspectEnded(since: number): void {
    this.stop();
    this.#lastEndedAt = this.#clock.now();
    this.#spentMs += this.#lastEndedAt - since;
    if (this.#spentMs < isolationMs(0)) return;
    this.#spentMs = 0;
    const end = (): void => {
      this.#turn = null;
      this.#onChange();
    };
    const timer = this.#clock.setTimer(millis(this.#startMs), () => {
      if (this.#turn?.isUsed !== true) return end();
      this.#turn.timer = this.#clock.setTimer(millis(TURN_MS - TURN_START_MS), end);
    });
    this.#turn = { timer, isUsed: false };
  }
}
