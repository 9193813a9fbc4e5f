/** Calls that wait, with one timer for all their deadlines and one listener for each abort signal. */
import { millis } from '../../raft/index.ts';
import type { Clock, Timer } from '../../storage/index.ts';
import { LogError } from './errors.ts';
import { LinkedList } from './linked-list.ts';
import type { Linked } from './linked-list.ts';

export interface Call<Value = number> extends Linked {
  readonly resolve: (value: Value) => void;
  readonly reject: (error: unknown) => void;
  readonly signal: AbortSignal | undefined;
  /** Set by `add`. */
  deadline: number;
  /** A write that has left this node or entered its log, and whose outcome is open. */
  isSent?: boolean;
}

export interface PendingCallsOptions<Item> {
  readonly clock: Clock;
  /** Null: the calls wait for ever. */
  readonly timeout: { readonly ms: number; diagnosis(): string } | null;
  readonly onEnd?: (call: Item) => void;
}

export function abortError(signal: AbortSignal, mayHaveCommitted = false): LogError {
  return new LogError('aborted', 'the call was aborted', { cause: signal.reason, mayHaveCommitted });
}

export class PendingCalls<Item extends Call<never>> {
  readonly #options: PendingCallsOptions<Item>;
  /** Oldest first, which is also the order of their deadlines. */
  readonly #calls = new LinkedList<Item>();
  readonly #signals = new Map<AbortSignal, { readonly calls: Set<Item>; readonly listener: () => void }>();
  #timer: Timer | null = null;

  constructor(options: PendingCallsOptions<Item>) {
    this.#options = options;
  }

  get size(): number {
    return this.#calls.size;
  }

  [Symbol.iterator](): Iterator<Item> {
    return this.#calls[Symbol.iterator]();
  }

  has(call: Item): boolean {
    return this.#calls.has(call);
  }

  /** The call's signal is not aborted yet. */
  add(call: Item): void {
    const { clock, timeout } = this.#options;
    this.#calls.add(call);
    if (call.signal !== undefined) this.#listen(call, call.signal);
    if (timeout === null) return;
    call.deadline = clock.now() + timeout.ms;
    this.#timer ??= clock.setTimer(millis(timeout.ms), () => this.#expire(timeout));
  }

  resolve(call: Item, value: Parameters<Item['resolve']>[0]): void {
    if (this.#end(call)) call.resolve(value);
  }

  reject(call: Item, error: unknown): void {
    if (this.#end(call)) call.reject(error);
  }

  rejectAll(error: LogError): void {
    const open = new LogError(error.code, error.message, { cause: error.cause, mayHaveCommitted: true });
    for (const call of this.#calls) this.reject(call, call.isSent === true ? open : error);
    this.#timer?.cancel();
    this.#timer = null;
  }

  #listen(call: Item, signal: AbortSignal): void {
    const known = this.#signals.get(signal);
    if (known !== undefined) return void known.calls.add(call);
    const calls = new Set([call]);
    const listener = (): void => {
      for (const each of calls) this.reject(each, abortError(signal, each.isSent));
    };
    this.#signals.set(signal, { calls, listener });
    signal.addEventListener('abort', listener);
  }

  #end(call: Item): boolean {
    if (!this.#calls.delete(call)) return false;
    const { signal } = call;
    const listening = signal === undefined ? undefined : this.#signals.get(signal);
    if (signal !== undefined && listening?.calls.delete(call) === true && listening.calls.size === 0) {
      this.#signals.delete(signal);
      signal.removeEventListener('abort', listening.listener);
    }
    this.#options.onEnd?.(call);
    return true;
  }

  #expire(timeout: NonNullable<PendingCallsOptions<Item>['timeout']>): void {
    const { clock } = this.#options;
    const now = clock.now();
    let message: string | null = null;
    this.#timer = null;
    for (const call of this.#calls) {
      if (call.deadline > now) {
        this.#timer = clock.setTimer(millis(Math.max(1, call.deadline - now)), () => this.#expire(timeout));
        return;
      }
      message ??= `timed out after ${timeout.ms} ms: ${timeout.diagnosis()}`;
      this.reject(call, new LogError('timeout', message, { mayHaveCommitted: call.isSent === true }));
    }
  }
}
