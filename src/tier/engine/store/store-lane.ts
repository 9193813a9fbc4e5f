/**
 * Sends one kind of work to the store: it limits the requests in flight, retries them, and adapts to a slow link.
 *
 * Failures in a row are counted over all calls of an operation. While the store is down, each call therefore waits before its
 * first attempt and gets no second one, and callers need no back-off of their own. A lane for readers counts them
 * for each object instead, so that one which the store refuses holds up no other. The lane for uploads counts them for each tier.
 */
import {
  isStoreError,
  Lane,
  mayRetryStoreCall,
  onAbort,
  sleep,
  StoreError,
  storeRetryMs,
} from '../../../platform/ports/index.ts';
import type { Ports } from '../../../platform/ports/index.ts';
import type { Operation } from './request-counts.ts';
import { SharedLane } from './shared-lane.ts';
import type { Turns } from './shared-lane.ts';

/** An attempt that fails after so long may have lacked bandwidth. */
const SLOW_MS = 10_000;
const PATIENCE = { factor: 4, max: 16 };
/** Twice the rate that the default timeout allows for. */
const FAST_BYTES_PER_MS = 512;

/** An object that has failed so often, or a tier that is slow, waits for one of a few requests that are kept for such. */
const FAILING = { failures: 2, requestsMax: 4 };
const FORGOTTEN_MS = 600_000;

export interface LaneCall<T> {
  readonly operation: Operation;
  readonly key: string;
  /** The most that it transfers. */
  readonly bytes: number;
  readonly signal: AbortSignal;
  readonly send: (patience: number) => Promise<T>;
}

type Counting = 'by-operation' | 'by-key' | 'by-tier';

interface Failures {
  readonly count: number;
  readonly retryAt: number;
}

export class StoreLane {
  readonly #ports: Pick<Ports, 'clock' | 'random'>;
  readonly #requestsMax: number;
  /** They become fewer on a slow link. */
  readonly #turns: Lane;
  /** For the subjects that are not failing. A lane that counts by operation has none. */
  readonly #freshTurns: (subject: string) => Turns;
  readonly #counting: Counting;
  /** The tiers that have had no quick answer since a slow failure, and when that was. */
  readonly #slowTiers = new Map<string, number>();
  /** By subject. */
  readonly #failures = new Map<string, Failures>();
  /** Of the calls that wait for a retry. A success ends their wait. */
  readonly #wakers = new Set<() => void>();
  #patience = 1;

  constructor(ports: Pick<Ports, 'clock' | 'random'>, requestsMax: number, counting: Counting = 'by-operation') {
    this.#ports = ports;
    this.#counting = counting;
    this.#requestsMax = counting === 'by-operation' ? requestsMax : FAILING.requestsMax;
    this.#turns = new Lane(this.#requestsMax);
    const [shared, fresh] = [new SharedLane(requestsMax), counting === 'by-key' ? new Lane(requestsMax) : this.#turns];
    this.#freshTurns = (subject) => (counting === 'by-tier' ? shared.of(subject) : fresh);
  }

  async call<T>(call: LaneCall<T>): Promise<T> {
    const { operation, key } = call;
    const subject = { 'by-operation': operation, 'by-key': key, 'by-tier': `${operation} ${key.split('/', 1)[0]}` }[
      this.#counting
    ];
    const failuresInRow = (): number => this.#failures.get(subject)?.count ?? 0;
    for (let failures = 1; ; failures += 1) {
      const turns = await this.#enter(subject, call.signal);
      try {
        await this.#pause(subject, call);
        return await this.#attempt(subject, call);
      } catch (error) {
        const inRow = Math.max(failures, failuresInRow());
        if (!isStoreError(error) || !mayRetryStoreCall(error, inRow)) throw error;
      } finally {
        turns.leave();
      }
    }
  }

  async #enter(subject: string, signal: AbortSignal): Promise<Turns> {
    const wasFailing = this.#isFailing(subject);
    const turns = wasFailing ? this.#turns : this.#freshTurns(subject);
    if (!(await turns.enter(signal))) throw new StoreError('cancelled', 'a request to the store was cancelled');
    if (wasFailing || !this.#isFailing(subject)) return turns;
    turns.leave();
    return this.#enter(subject, signal);
  }

  #isFailing(subject: string): boolean {
    if (this.#counting !== 'by-key') return this.#slowTiers.has(subject);
    return (this.#failures.get(subject)?.count ?? 0) >= FAILING.failures;
  }

  async #pause(subject: string, { signal }: LaneCall<unknown>): Promise<void> {
    const { clock } = this.#ports;
    const leftMs = (this.#failures.get(subject)?.retryAt ?? -Infinity) - clock.now();
    if (leftMs <= 0 || signal.aborted) return;
    const wakers = new Set<() => void>();
    const wake = (): void => wakers.forEach((each) => each());
    const unlisten = onAbort(signal, wake);
    this.#wakers.add(wake);
    await sleep(clock, Math.ceil(leftMs), wakers);
    this.#wakers.delete(wake);
    unlisten();
  }

  async #attempt<T>(subject: string, { bytes, send }: LaneCall<T>): Promise<T> {
    const { clock, random } = this.#ports;
    const [sentAt, patience, before] = [clock.now(), this.#patience, this.#failures.get(subject)];
    try {
      const result = await send(patience);
      this.#onAnswer(subject, bytes, clock.now() - sentAt);
      return result;
    } catch (error) {
      if (isStoreError(error, 'missing', 'too-large')) this.#onAnswer(subject, 0, clock.now() - sentAt);
      if (!isStoreError(error) || isStoreError(error, 'missing', 'too-large', 'cancelled')) throw error;
      const known = this.#failures.get(subject);
      const count = (known?.count ?? 0) + 1;
      for (const [each, { retryAt }] of this.#failures)
        if (retryAt < sentAt - FORGOTTEN_MS) this.#failures.delete(each);
      // The requests that fail together count once.
      if (known === undefined || known === before)
        this.#failures.set(subject, { count, retryAt: clock.now() + storeRetryMs(count, random.fraction()) });
      if (clock.now() - sentAt >= SLOW_MS) this.#slowDown(subject, patience);
      throw error;
    }
  }

  #slowDown(subject: string, patience: number): void {
    const now = this.#ports.clock.now();
    for (const [each, at] of this.#slowTiers) if (at < now - FORGOTTEN_MS) this.#slowTiers.delete(each);
    if (this.#counting === 'by-tier') this.#slowTiers.set(subject, now);
    this.#turns.resize(Math.ceil(this.#turns.requestsMax / 2));
    this.#patience = Math.min(PATIENCE.max, Math.max(this.#patience, patience * PATIENCE.factor));
  }

  #onAnswer(subject: string, bytes: number, tookMs: number): void {
    if (this.#failures.delete(subject)) for (const wake of this.#wakers) wake();
    if (tookMs >= SLOW_MS) return;
    this.#slowTiers.delete(subject);
    if (this.#turns.requestsMax < this.#requestsMax) this.#turns.resize(this.#turns.requestsMax + 1);
    else if (bytes > tookMs * FAST_BYTES_PER_MS) this.#patience = 1;
  }
}
