/**
 * Expires messages and applies `drop-head`. Neither removes a message that a consumer was waiting for, while only the broker is behind.
 */
import type { Consumers } from './consumers.ts';
import type { Run } from './run.ts';
import type { Sweeper } from './sweeper.ts';
import type { MachineClock, Transitions } from './transitions.ts';

/** How often messages that are kept for a waiting consumer are looked at again. */
const SPARED_CHECK_MS = 50;

export interface SurplusParts {
  readonly transitions: Transitions;
  readonly sweeper: Sweeper;
  readonly consumers: Consumers;
  readonly clock: MachineClock;
  /** Whether any message may be acquired now. */
  readonly isDelivering: () => boolean;
  /** Whether a waiting consumer has yet to get a ready message. */
  readonly isBacklogged: () => boolean;
}

export class Surplus {
  readonly #parts: SurplusParts;
  #awaitedUntil = { expiry: -Infinity, overflow: -Infinity };
  /** The wall time since which the length limit has been exceeded; Infinity if it is not. */
  #overflowSince = Infinity;
  #isSparing = false;

  constructor(parts: SurplusParts) {
    this.#parts = parts;
  }

  /** Whether messages that are expired or over the limit may have been kept for a consumer. */
  get isSparing(): boolean {
    return this.#isSparing;
  }

  awaitConsumers(expiryMs: number, overflowMs: number): void {
    const now = this.#parts.clock.now();
    this.#awaitedUntil = { expiry: now + expiryMs, overflow: now + overflowMs };
  }

  exceedsLimit(count: number, bytes: number): boolean {
    const { lengthMax, bytesMax } = this.#parts.transitions.policy;
    if (lengthMax !== null && this.#length() + count > lengthMax) return true;
    return bytesMax !== null && this.#bytes() + bytes > bytesMax;
  }

  /** The wall time of the next work. */
  nextCheck(wallNow: number): number {
    return this.#isSparing ? wallNow + SPARED_CHECK_MS : this.#parts.transitions.state.nextExpiry;
  }

  /** Expires messages at once if no consumer can want them. */
  beforeDispatch(wallNow: number): void {
    const { consumers, isDelivering } = this.#parts;
    if (!isDelivering() || (consumers.waiting.size === 0 && !this.#isAwaiting('expiry'))) this.#expire(wallNow);
  }

  /** A consumer that began to wait after the queue had overflowed gets only what fits. */
  beforeAcquiring(): void {
    if (this.#overflowSince < Infinity && this.#overflowSince < this.#parts.consumers.waitingSince) this.#dropHead();
  }

  afterDispatch(): void {
    const { transitions, consumers, clock } = this.#parts;
    const wallNow = clock.wallNow();
    const overflows = transitions.policy.overflow === 'drop-head' && this.exceedsLimit(0, 0);
    this.#isSparing = false;
    this.#overflowSince = overflows ? Math.min(this.#overflowSince, wallNow) : Infinity;
    if (!overflows && transitions.state.nextExpiry > wallNow) return;
    const isBacklogged = this.#parts.isBacklogged();
    const isAwaiting = this.#isAwaiting('expiry');
    this.#isSparing = isBacklogged || isAwaiting;
    if (!isAwaiting) this.#expire(isBacklogged ? Math.min(wallNow, consumers.waitingSince - 1) : wallNow);
    if (!isBacklogged && !this.#isAwaiting('overflow')) this.#dropHead();
  }

  #isAwaiting(action: 'expiry' | 'overflow'): boolean {
    return this.#parts.clock.now() < this.#awaitedUntil[action] && this.#parts.isDelivering();
  }

  #length(): number {
    const { state } = this.#parts.transitions;
    return state.count('ready') + state.count('delayed');
  }

  #bytes(): number {
    const { state, policy } = this.#parts.transitions;
    return policy.countsValueBytes === true ? state.waitingValueBytes : state.bytes(['ready', 'delayed']);
  }

  #shorten(wallTime: number): void {
    const { transitions, sweeper } = this.#parts;
    const { state } = transitions;
    sweeper.sweep(
      () => (state.nextShortenedExpiry <= wallTime ? state.from(state.shortened?.from ?? 0) : null),
      (run) => state.shorten(run),
    );
  }

  #expire(wallTime: number): void {
    const { transitions, sweeper } = this.#parts;
    const { state } = transitions;
    this.#shorten(wallTime);
    sweeper.sweep(
      () => (state.nextListedExpiry <= wallTime ? state.first('expiring') : null),
      (run) => transitions.deadLetter(run, 'expired'),
    );
  }

  /** Expired messages that are still waiting for their slice go first, so that they displace no live one. */
  #dropHead(): void {
    const { transitions, sweeper, clock } = this.#parts;
    const { state } = transitions;
    const { lengthMax, bytesMax, overflow, countsValueBytes } = transitions.policy;
    this.#overflowSince = Infinity;
    if (overflow !== 'drop-head') return;
    const wallNow = clock.wallNow();
    const hasExpired = (): boolean => state.nextListedExpiry <= wallNow;
    this.#shorten(wallNow);
    // The size of an outdated run's values is not known.
    const isKnown = ({ first }: Run): boolean => countsValueBytes !== true || !state.isOutdated(first);
    sweeper.sweep(
      () => {
        if (!this.exceedsLimit(0, 0)) return null;
        if (hasExpired()) return state.first('expiring');
        const head = state.nextShortenedExpiry > wallNow ? state.first('ready') : null;
        return head !== null && isKnown(head) ? head : null;
      },
      (run) => {
        const byLength = this.#length() - (lengthMax ?? Infinity);
        const size = countsValueBytes === true ? run.valueSize : run.size;
        const byBytes = Math.ceil((this.#bytes() - (bytesMax ?? Infinity)) / Math.max(size, 1));
        run.last = Math.min(run.last, run.first + Math.max(byLength, byBytes) - 1);
        transitions.deadLetter(run, hasExpired() ? 'expired' : 'overflow');
      },
    );
  }
}
