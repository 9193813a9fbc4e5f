/**
 * Runs and watches the queries of `machine.queries`. A watch runs its query again only when its consumer asks for the next value
 * and the state has moved, so a slow consumer skips values and nothing is buffered for it.
 */
import { millis } from '../../../raft/index.ts';
import { Scheduler } from '../../../storage/index.ts';
import type { WorkBudget } from '../../../storage/index.ts';
import type { CallOptions, Group } from '../contract.ts';
import { LogError, untilClosed } from '../errors.ts';
import { cancellable } from '../iteration.ts';
import { checkNames, describeValue, invalid } from '../options.ts';
import { OutageWarning } from '../outage-warning.ts';
import { abortError, PendingCalls } from '../pending-calls.ts';
import type { Call } from '../pending-calls.ts';
import { InputEncoder } from './input.ts';
import type { Machine, QueryOptions } from './machine.ts';
import { messageOf } from './outcome.ts';
import { decodePlain } from './plain-data.ts';
import type { Queries } from './queries.ts';
import { isThenable } from './replicated-state.ts';

const NAME_LENGTH_MAX = 256;
const WATCHES_MAX = 10_000;
/** Between two rounds of the watches. The commands of this time share one run of each query. */
const ROUND_PAUSE = millis(5);

interface Waiter extends Call<Promise<Buffer>> {
  /** The applied offset at its last run. */
  readonly seen: number;
  readonly run: () => Promise<Buffer>;
}

export function checkQueryName(name: unknown): string {
  if (typeof name === 'string' && name.length <= NAME_LENGTH_MAX) return name;
  throw invalid(
    `expected the name of one of machine.queries, of up to ${NAME_LENGTH_MAX} characters, not ${describeValue(name)}`,
  );
}

export class NamedQueries<State> {
  readonly #group: Group;
  readonly #machine: Machine<State, unknown, unknown>;
  readonly #queries: Queries<State>;
  readonly #encoder = new InputEncoder();
  readonly #waiters: PendingCalls<Waiter>;
  readonly #outage: OutageWarning;
  /** Many watches delay each other, and not the commands. */
  readonly #budget: WorkBudget;
  #applied = 0;
  #version = 0;
  #watches = 0;
  #isInRound = false;

  constructor(group: Group, machine: Machine<State, unknown, unknown>, queries: Queries<State>) {
    this.#group = group;
    this.#machine = machine;
    this.#queries = queries;
    this.#outage = new OutageWarning(group);
    this.#budget = Scheduler.of(group.host.ports.clock).background;
    this.#waiters = new PendingCalls({ clock: group.host.ports.clock, timeout: null });
  }

  /** Called before queries can see the new state. */
  onApplied(applied: number, version: number): void {
    this.#applied = applied;
    this.#version = version;
    if (this.#waiters.size > 0) this.#startRound();
  }

  stop(error: LogError): void {
    this.#waiters.rejectAll(error);
  }

  async query(name: string, argument: unknown, options: QueryOptions | undefined): Promise<never> {
    return decodePlain(await this.encoded(name, argument, options)) as never;
  }

  watch(name: string, argument: unknown, options: CallOptions = {}): AsyncGenerator<never, void> {
    const changes = (signal: AbortSignal): AsyncIterable<Buffer> =>
      untilClosed(this.#group, this.changes(name, argument, signal));
    return cancellable(async function* (link) {
      checkNames('watch', options, ['signal']);
      for await (const bytes of changes(link(options.signal))) yield decodePlain(bytes) as never;
    });
  }

  encoded(name: string, argument: unknown, options: QueryOptions | undefined): Promise<Buffer> {
    return this.#queries.query(this.#readerOf(name, argument), options);
  }

  /** The first value is linearizable, so a watch that moves to this replica never goes back in time. */
  async *changes(name: string, argument: unknown, signal: AbortSignal | undefined): AsyncGenerator<Buffer, void> {
    const reader = this.#queries.unlessDiverged(this.#readerOf(name, argument));
    if (this.#watches >= WATCHES_MAX) throw new LogError('overloaded', `this node already has ${WATCHES_MAX} watches`);
    let seen = 0;
    const read = (state: State): unknown => {
      seen = this.#applied;
      return reader(state);
    };
    const run = (): Promise<Buffer> => this.#queries.query(read, { signal, stale: true });
    this.#watches += 1;
    this.#outage.addReader();
    try {
      let last: Buffer = await this.#queries.query(read, { signal });
      yield last;
      for (;;) {
        const before = seen;
        const value = await this.#afterChange(seen, signal, run).then(undefined, (error: Error) => {
          // A watch outlasts a burst of calls.
          return error instanceof LogError && error.code === 'overloaded' && seen === before
            ? null
            : Promise.reject(error);
        });
        if (value !== null && !value.equals(last)) yield (last = value);
      }
    } finally {
      this.#watches -= 1;
      this.#outage.removeReader();
    }
  }

  #afterChange(seen: number, signal: AbortSignal | undefined, run: Waiter['run']): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#group.stopped !== null) throw this.#group.stopped;
      if (signal?.aborted === true) throw abortError(signal);
      this.#waiters.add({ resolve, reject, signal, deadline: 0, seen, run });
      if (seen < this.#applied) this.#startRound();
    });
  }

  #startRound(): void {
    if (this.#isInRound) return;
    const due = [...this.#waiters].filter(({ seen }) => seen < this.#applied).reverse();
    this.#isInRound = due.length > 0;
    if (this.#isInRound) this.#continueRound(due);
  }

  /** Each slice starts when the state is readable. The queries would otherwise pile up behind a command, and then all run at once. */
  #continueRound(due: Waiter[]): void {
    const runSlice = (): void => {
      for (let next = due.pop(); next !== undefined; next = due.pop()) {
        if (this.#waiters.has(next)) this.#waiters.resolve(next, next.run());
        if (due.length > 0 && this.#budget.exhausted()) return this.#continueRound(due);
      }
      this.#group.host.ports.clock.setTimer(ROUND_PAUSE, () => {
        this.#isInRound = false;
        this.#startRound();
      });
    };
    this.#budget.later(() => this.#queries.whenReadable(runSlice));
  }

  /** `machine.queries` is checked here and not at the start, because a released machine may use that name for a helper. */
  #readerOf(name: string, argument: unknown): (state: State) => Buffer | PromiseLike<Buffer> {
    const queries = this.#machine.queries ?? {};
    const query = Object.hasOwn(queries, checkQueryName(name)) ? queries[name] : undefined;
    if (typeof query !== 'function') {
      const known = Object.keys(queries).filter((each) => typeof queries[each] === 'function');
      throw invalid(`unknown query ${describeValue(name)}: machine.queries has ${known.join(', ') || 'none'}`);
    }
    const { maxEntryBytes } = this.#group.settings;
    const fixed = this.#encoder.encode(argument, 'argument', maxEntryBytes);
    const encode = (value: unknown): Buffer => {
      try {
        return this.#encoder.encode(value, 'result', maxEntryBytes);
      } catch (cause) {
        throw new LogError('bad-result', `query ${describeValue(name)}: ${messageOf(cause)}`, { cause });
      }
    };
    return (state) => {
      const value = query.call(queries, state, decodePlain(fixed), { version: this.#version });
      return isThenable(value) ? value.then(encode) : encode(value);
    };
  }
}
