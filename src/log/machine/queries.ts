/**
 * Runs queries between commands. A linearizable one first waits until this replica has applied all that was committed when it was
 * called (Raft's read index). The queries of one turn share that round trip.
 */
import { millis } from '../../../raft/index.ts';
import type { Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { checkNames } from '../options.ts';
import type { QueryOptions } from './machine.ts';
import { messageOf } from './outcome.ts';
import { isPrimitive } from './plain-data.ts';
import { PlainReader } from './plain-reader.ts';
import { PlainWriter } from './plain-writer.ts';
import { isThenable } from './replicated-state.ts';
import { UserCall } from './user-calls.ts';
import type { UserCalls } from './user-calls.ts';
import { isVersionContested } from './version-gate.ts';

class Query<State> extends UserCall {
  read: (state: State) => unknown = () => undefined;
  /** The offset that must be applied first. */
  barrier = 0;
  /** Lets commands continue, if `read` has returned a promise. */
  release: (() => void) | null = null;
}

const OPTIONS = ['signal', 'stale'] as const;
const RETRY_DELAY = millis(25);

export function isStale(options: QueryOptions | undefined): boolean {
  if (options !== undefined) checkNames('query', options, OPTIONS);
  const { stale = false } = options ?? {};
  if (typeof stale !== 'boolean') throw new LogError('invalid-argument', 'stale must be true or false');
  return stale;
}

export class Queries<State> {
  readonly #group: Group;
  readonly #pending: UserCalls;
  /** What was known to be committed at the start. Until that is replayed, the state is older than before the restart. */
  readonly #recovered: number;
  readonly #writer = new PlainWriter(false);
  readonly #reader = new PlainReader();
  /** Null while the state is changing. */
  #view: { readonly state: State; readonly applied: number } | null = null;
  #isHeld = false;
  /** Those for which no barrier has been requested yet. */
  #unconfirmed = new Set<Query<State>>();
  readonly #waiting = new Set<Query<State>>();
  readonly #onReadable: (() => void)[] = [];
  /** Asynchronous queries that are reading the state. */
  readonly #running = new Set<Promise<void>>();

  constructor(group: Group, pending: UserCalls) {
    this.#group = group;
    this.#pending = pending;
    this.#recovered = group.replica.highWatermark;
  }

  query(read: (state: State) => unknown, options: QueryOptions | undefined): Promise<never> {
    return new Promise((resolve, reject) => {
      if (typeof read !== 'function')
        throw new LogError('invalid-argument', 'query needs a function that reads the state, or the name of a query');
      const stale = isStale(options);
      const query = new Query<State>(resolve, reject, options, this.#drop);
      query.read = stale ? read : this.unlessDiverged(read);
      query.barrier = this.#recovered;
      this.#pending.add(query);
      if (stale) this.#runOrWait(query);
      else this.#confirmSoon(query);
    });
  }

  /** Checked when `read` runs, because the verdict may be among the entries that the query waits for. */
  unlessDiverged(read: (state: State) => unknown): (state: State) => unknown {
    return (state) => {
      if (this.#group.machineOf(this.#group.settings.id)?.health !== 'diverged') return read(state);
      const next = 'query another node, and reopen this one with an empty directory';
      throw new LogError('refused', `the majority contradicts the state of this replica: ${next}`);
    };
  }

  /** Runs `read` between commands, once the entries below `offset` are applied. */
  after<Value>(offset: number, read: () => Value, signal: AbortSignal): Promise<Value> {
    return new Promise((resolve, reject) => {
      const query = new Query<State>(resolve, reject, { signal }, this.#drop);
      query.read = () => this.#pending.resolve(query, read());
      query.barrier = offset;
      this.#pending.add(query);
      this.#runOrWait(query);
    });
  }

  /** Calls back as soon as a stale query would run at once. It is no pending call, and has no timeout. */
  whenReadable(callback: () => void): void {
    if (this.#view !== null && !this.#isHeld) callback();
    else this.#onReadable.push(callback);
  }

  /** Holds new queries back. The state may change once the running ones have ended. */
  lock(): Promise<unknown> | null {
    this.#view = null;
    return this.#running.size === 0 ? null : Promise.all(this.#running);
  }

  /** No query runs while the state is in doubt. */
  hold(isHeld: boolean): void {
    if (isHeld === this.#isHeld) return;
    this.#isHeld = isHeld;
    if (this.#view !== null) this.unlock(this.#view.state, this.#view.applied);
  }

  unlock(state: State, applied: number): void {
    this.#view = { state, applied };
    if (this.#isHeld) return;
    for (const query of this.#waiting)
      if (query.barrier <= applied && this.#waiting.delete(query)) this.#run(query, state);
    if (this.#onReadable.length > 0) for (const callback of this.#onReadable.splice(0)) callback();
  }

  readonly #drop = (query: Query<State>): void => {
    this.#unconfirmed.delete(query);
    this.#waiting.delete(query);
    query.release?.();
  };

  #confirmSoon(query: Query<State>): void {
    if (query.settled) return;
    if (this.#unconfirmed.size === 0) this.#group.host.ports.clock.defer(() => this.#confirm());
    this.#unconfirmed.add(query);
  }

  #confirm(): void {
    const queries = this.#unconfirmed;
    if (queries.size === 0) return;
    this.#unconfirmed = new Set();
    // Each query ends by its own deadline, or when the group stops.
    const retry = (): void => {
      if (this.#group.stopped !== null) return;
      this.#group.host.ports.clock.setTimer(RETRY_DELAY, () => queries.forEach((query) => this.#confirmSoon(query)));
    };
    this.#group.barrier().then((barrier) => {
      if (isVersionContested(this.#group)) return retry();
      for (const query of queries) {
        query.barrier = barrier;
        this.#runOrWait(query);
      }
    }, retry);
  }

  #runOrWait(query: Query<State>): void {
    if (query.settled) return;
    if (this.#isHeld) this.#waiting.add(query);
    else if (this.#view !== null && query.barrier <= this.#view.applied) this.#run(query, this.#view.state);
    else this.#waiting.add(query);
  }

  /** What `read` throws is the caller's own error, and is passed on as it is. */
  #run(query: Query<State>, state: State): void {
    try {
      const value = query.read(state);
      if (!isThenable(value)) return this.#pending.resolve(query, this.#copy(value));
      Promise.resolve(value)
        .then((result) => this.#pending.resolve(query, this.#copy(result)))
        .then(undefined, (error: unknown) => this.#pending.reject(query, error));
      if (query.settled) return;
      // Commands wait for the call, not for `read`: after a timeout, nobody sees what it returns.
      const running: Promise<void> = new Promise<void>((release) => (query.release = release)).then(
        () => void this.#running.delete(running),
      );
      this.#running.add(running);
    } catch (error) {
      this.#pending.reject(query, error);
    }
  }

  /** A part of the live state would show later commands, and let the caller change one replica. */
  #copy(value: unknown): unknown {
    try {
      return isPrimitive(value) ? value : this.#reader.decode(this.#writer.encode(value, "the query's result"));
    } catch (cause) {
      throw new LogError('bad-result', messageOf(cause), { cause });
    }
  }
}
