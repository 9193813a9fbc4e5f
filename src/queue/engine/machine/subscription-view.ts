/** The read-only half of the machine: describes messages and counts, and changes nothing. */
import type { Locks } from './locks.ts';
import type { ReturningMessage } from './returning.ts';
import { historyOf } from './run.ts';
import type { Run } from './run.ts';
import { FORWARDED_BASE } from './subscription-state.ts';
import type { SubscriptionState } from './subscription-state.ts';
import type { MachineClock, TransitionObserver, Transitions } from './transitions.ts';
import { CAUSES, MESSAGE_STATES } from './types.ts';
import type {
  CauseCounts,
  MessageInfo,
  MessageState,
  StateCounts,
  SubscriptionPolicy,
  SubscriptionStats,
} from './types.ts';

const NO_CAUSES = Object.fromEntries(CAUSES.map((cause) => [cause, 0])) as CauseCounts;

/** Most counters are 0, and copying an object is much faster than building one. */
function byCause(counters: readonly number[]): CauseCounts {
  const counts: Record<keyof CauseCounts, number> = { ...NO_CAUSES };
  for (const [code, cause] of CAUSES.entries()) {
    const count = counters[code] ?? 0;
    if (count !== 0) counts[cause] = count;
  }
  return counts;
}

export abstract class SubscriptionView {
  readonly state: SubscriptionState;
  protected readonly locks: Locks;
  readonly #transitions: Transitions;
  readonly #clock: MachineClock;

  constructor(transitions: Transitions, clock: MachineClock) {
    this.state = transitions.state;
    this.locks = transitions.locks;
    this.#transitions = transitions;
    this.#clock = clock;
  }

  abstract get consumerCount(): number;
  abstract get pausedMs(): number;

  get policy(): SubscriptionPolicy {
    return this.#transitions.policy;
  }

  observe(observer: TransitionObserver): void {
    this.#transitions.observer = observer;
  }

  /** For checkers. */
  inconsistency(): string | null {
    return this.locks.inconsistency(this.state);
  }

  stats(): SubscriptionStats {
    const { state } = this;
    const oldest = state.from(0);
    return {
      counts: Object.fromEntries(MESSAGE_STATES.map((name) => [name, state.count(name)])) as StateCounts,
      urgent: state.urgent,
      bytes: state.bytes(),
      events: byCause(state.totals.events),
      finished: byCause(state.totals.finished),
      forwarded: byCause(state.totals.finished.slice(FORWARDED_BASE)),
      oldest: oldest === null ? null : { offset: oldest.first, appendedAt: oldest.appendedAt },
      consumers: this.consumerCount,
      pausedMs: this.pausedMs,
    };
  }

  /** Whether this acquisition is still the current one. */
  holds(offset: number, token: number): boolean {
    return this.locks.get(offset)?.token === token;
  }

  isPinned(offset: number): boolean {
    return this.locks.isPinned(offset);
  }

  info(offset: number): MessageInfo | null {
    const run = this.state.at(offset);
    return run === null ? null : this.#describe(run, offset);
  }

  /** Retention and gaps finish messages without the machine. */
  returning(): ReturningMessage[] {
    return this.#transitions.returning.list().filter(({ offset }) => this.state.at(offset) !== null);
  }

  /** The first messages of a state, in the order in which they leave it. */
  next(state: MessageState, count: number): MessageInfo[] {
    const found: MessageInfo[] = [];
    for (let run = this.state.first(state); run !== null && found.length < count; run = this.state.after(run))
      this.#collect(run, found, count);
    return found;
  }

  /** Messages by offset. With a state, the time is proportional to the runs that are skipped. */
  list(state: MessageState | null, from: number, count: number): MessageInfo[] {
    const found: MessageInfo[] = [];
    const wanted = state === null ? count : Math.min(count, this.state.count(state));
    for (const run of this.state.runs(from)) {
      if (found.length >= wanted) break;
      if (state === null || run.state === state) this.#collect(run, found, wanted);
    }
    return found;
  }

  #collect(run: Run, found: MessageInfo[], count: number): void {
    for (let offset = run.first; offset <= run.last && found.length < count; offset += 1)
      found.push(this.#describe(run, offset));
  }

  #describe(run: Run, offset: number): MessageInfo {
    const { state, cause, attempts, priority, appendedAt } = run;
    const lock = this.locks.get(offset);
    return {
      offset,
      state,
      cause,
      attempts,
      priority,
      appendedAt,
      dueAt: state === 'delayed' || state === 'waiting' ? run.mark : null,
      expiresAt: this.state.expiryOf(run) || null,
      lockMs: lock?.durationMs ?? (run.lockMs || this.policy.lockMs),
      lock:
        lock === undefined
          ? null
          : {
              holder: lock.consumer?.options.holder ?? null,
              token: lock.token,
              remainingMs: Math.max(0, lock.deadline - this.#clock.now()),
            },
      ...(lock?.acquiredAt !== undefined && { runMs: Math.ceil(this.#clock.now() - lock.acquiredAt) }),
      history: historyOf(run),
    };
  }
}
