/**
 * Shares the event loop between the handlers of one client and its heartbeats, renewals, acknowledgements and commits.
 *
 * A loop that calls handlers takes turns with the others. Its turn lasts until the microtask queue is empty, so a handler that
 * computes behind a resolved promise does so before the next one starts. Once handlers have used a time slice, none starts until
 * timers and sockets have been served. Handlers that resume together cannot be held back, so what is due is also sent between them.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import type { ClientPorts } from '../client-options.ts';

const SLICE_MS = 50;
/** The pause grows with the time that handlers took, so that a reconnect does not wait for a long handler in each round trip. */
const PAUSE_SHARE = 0.02;
const PAUSE_MAX_MS = 250;

interface Waiter {
  readonly owner: object;
  readonly resume: () => void;
  next: Waiter | null;
}

export class Pacer {
  /** Until this time, handlers may have kept the client from reading its sockets. */
  activeAt = Number.NEGATIVE_INFINITY;
  /** When the last turn began or the last handler ended, which saves a caller with the turn reading the clock. */
  checkedAt = Number.NEGATIVE_INFINITY;
  readonly #clock: Clock;
  readonly #afterMicrotasks: (callback: () => void) => void;
  readonly #senders = new Set<() => void>();
  #first: Waiter | null = null;
  #last: Waiter | null = null;
  #owner: object | null = null;
  #isScheduled = false;
  #sliceStart: number | null = null;
  #sentAt = Number.NEGATIVE_INFINITY;

  constructor({ clock, afterMicrotasks }: ClientPorts) {
    this.#clock = clock;
    this.#afterMicrotasks = afterMicrotasks ?? ((callback): void => clock.defer(callback));
  }

  /** `sendDue` must wait for neither a timer nor a response. The result unregisters it. */
  betweenHandlers(sendDue: () => void): () => void {
    this.#senders.add(sendDue);
    return () => void this.#senders.delete(sendDue);
  }

  hasTurn(owner: object): boolean {
    return this.#owner === owner;
  }

  /** Turns are given in the order of the calls. */
  turn(owner: object): Promise<void> {
    return new Promise((resume) => {
      const waiter = { owner, resume, next: null };
      if (this.#last === null) this.#first = waiter;
      else this.#last.next = waiter;
      this.#last = waiter;
      this.#schedule();
    });
  }

  /** Call it after each handler, once its outcome is queued for sending. */
  finished(): void {
    const now = this.#clock.now();
    this.activeAt = this.checkedAt = now;
    if (this.#sendDue(now) || this.#isSliceUsed(now)) this.#owner = null;
  }

  #isSliceUsed(now: number): boolean {
    return this.#sliceStart !== null && now - this.#sliceStart >= SLICE_MS;
  }

  /** True if requests may have begun. They reach their sockets in microtasks, which must run before the next handler. */
  #sendDue(now: number): boolean {
    if (now - this.#sentAt < SLICE_MS) return false;
    this.#sentAt = now;
    for (const send of this.#senders) send();
    return true;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#afterMicrotasks(this.#nextTurn);
  }

  readonly #nextTurn = (): void => {
    this.#isScheduled = false;
    this.#owner = null;
    const waiter = this.#first;
    if (waiter === null) return;
    const now = this.#clock.now();
    if (this.#isSliceUsed(now)) return;
    if (this.#sliceStart === null) this.#beginSlice(now);
    this.#first = waiter.next;
    if (this.#first === null) this.#last = null;
    this.#owner = waiter.owner;
    this.checkedAt = now;
    this.#schedule();
    waiter.resume();
  };

  #beginSlice(start: number): void {
    this.#sliceStart = start;
    const end = (): void => {
      this.#sliceStart = null;
      if (this.#first !== null) this.#schedule();
    };
    this.#clock.defer(() => {
      const now = this.#clock.now();
      if (!this.#isSliceUsed(now)) return end();
      this.activeAt = now;
      this.#clock.setTimer(millis(Math.min(PAUSE_MAX_MS, Math.floor((now - start) * PAUSE_SHARE))), end);
    });
  }
}
