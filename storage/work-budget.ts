/** One party's claim on the event loop: a client connection, replication, or background work. The `Scheduler` serves them. */
import { assert } from '../raft/index.ts';
import { SLICE_MS } from './slices.ts';
import type { Steps } from './steps.ts';
import { HEAD_START_MS } from './work-group.ts';
import type { WorkGroup } from './work-group.ts';

/** A client that runs more units of work than this in one slice, for longer than this, has a backlog. */
const BURST = { units: 4, ms: 0.25 };
/** So has one that must wait with this much input, before it has used any time. */
const BACKLOG_BYTES = 4096;
/** A client is quiet while it stays below this share of a core, apart from so many milliseconds. */
const QUIET = { share: 1 / 10, ms: 2 };

/** What a budget needs of the `Scheduler`. */
export interface BudgetScheduler {
  readonly msPerWait: number;
  now(): number;
  enter(budget: WorkBudget): boolean;
  leave(budget: WorkBudget): void;
  enqueue(budget: WorkBudget): void;
}

export interface Waiter {
  readonly wake: () => void;
  /** It continues in a promise job. */
  readonly isAsync: boolean;
}

/** `Scheduler.client()` makes one. It needs no closing. */
export class WorkBudget {
  readonly group: WorkGroup<WorkBudget>;
  /** The time that was charged to it since it was made. */
  usedMs = 0;
  /** The number of the last slice in which the scheduler woke it. */
  wokenIn = -1;
  /**
   * Its owner may set this. While it is true, the budget stays at the front of the busy ones, behind the light ones. The baseline moves on,
   * so the others keep at least half of the time.
   */
  isOverdue: (() => boolean) | null = null;
  readonly #scheduler: BudgetScheduler;
  #position = 0;
  readonly #waiters: Waiter[] = [];
  /** Stays true while the scheduler runs one of its waiters. */
  #isInLine = false;
  /** Includes the jobs that wait for the group's long job. */
  #waiting = 0;
  #waitingSince = 0;
  #waitedMs = 0;
  #loopStartMs = 0;
  /** The slice of its last unit of work, and what it has used since that slice began. */
  readonly #visit = { slice: -1, at: 0, units: 0, ms: 0 };
  /** Its CPU time beyond a quiet client's, before that slice. */
  #excessMs = 0;

  constructor(scheduler: BudgetScheduler, group: WorkGroup<WorkBudget>) {
    this.#scheduler = scheduler;
    this.group = group;
  }

  get position(): number {
    return Math.max(this.#position, this.group.baseline);
  }

  get isWaiting(): boolean {
    return this.#waiting > 0;
  }

  /** How long some of its work has waited for the scheduler since it was made, up to now. */
  get waitedMs(): number {
    return this.#waitedMs + (this.isWaiting ? this.#scheduler.now() - this.#waitingSince : 0);
  }

  /**
   * Ask before each unit of work. When true, continue from {@link later} or {@link nextSlice}.
   * Otherwise the time from now on is charged to this budget, until another one asks, the callback returns or {@link leave} is called.
   */
  exhausted(): boolean {
    return !this.#scheduler.enter(this);
  }

  /** The work is done for now, although the current callback goes on. */
  leave(): void {
    this.#scheduler.leave(this);
  }

  /** Calls back when it is this budget's turn, after its earlier callbacks. */
  later(callback: () => void): void {
    this.#wait({ wake: callback, isAsync: false });
  }

  /**
   * {@link later} for a loop that was interrupted. It stays ahead of this budget's other callbacks until it has had a whole slice,
   * so what it hands to them comes in batches that do not depend on the length of slices.
   */
  resumeLater(callback: () => void): void {
    const isFirst = this.usedMs - this.#loopStartMs < SLICE_MS;
    const restart = (): void => {
      this.#loopStartMs = this.usedMs;
      callback();
    };
    this.#wait({ wake: isFirst ? callback : restart, isAsync: false }, isFirst);
  }

  /** {@link later} for async functions. */
  nextSlice(): Promise<void> {
    return new Promise((wake) => this.#wait({ wake, isAsync: true }));
  }

  /** Runs a job within the budget. Returns the result itself when the job took one step and there was time for it. */
  run<Result>(steps: Steps<Result>): Result | Promise<Result> {
    if (this.exhausted()) return this.nextSlice().then(() => this.#afterFirst(steps.next(), steps));
    return this.#afterFirst(steps.next(), steps);
  }

  /** For the scheduler, before each unit of work. */
  visit(slice: number, now: number): void {
    const visit = this.#visit;
    if (visit.slice !== slice) {
      const excessMs = this.#excessMs + visit.ms - (now - visit.at) * QUIET.share;
      this.#excessMs = Math.min(Math.max(excessMs, 0), 2 * QUIET.ms);
      visit.slice = slice;
      visit.at = now;
      visit.units = visit.ms = 0;
    }
    visit.units += 1;
  }

  get hasBacklog(): boolean {
    return this.#visit.units > BURST.units && this.#visit.ms > BURST.ms;
  }

  /** Little recent CPU time, and no more work than a few requests. */
  get isLight(): boolean {
    return !this.isWaiting && !this.hasBacklog && this.position - this.group.baseline < HEAD_START_MS / 2;
  }

  get isQuiet(): boolean {
    return this.#excessMs < QUIET.ms;
  }

  /** Tells how much input a client has that must wait. */
  waitsWith(bytes: number): void {
    if (bytes >= BACKLOG_BYTES) this.loseHeadStart();
  }

  /**
   * For a budget with a backlog. Many clients that become busy together would otherwise each use their head start
   * before any other runs.
   */
  loseHeadStart(): void {
    this.#position = Math.max(this.#position, this.group.baseline + HEAD_START_MS);
  }

  limitPosition(position: number): void {
    this.#position = Math.min(this.#position, position);
  }

  /** For the scheduler. */
  charge(ms: number): void {
    this.#visit.ms += ms;
    this.usedMs += ms;
    this.#position = this.position + ms;
    this.group.charge(ms);
  }

  /** For the scheduler, which has taken this budget from the line. Call {@link rejoin} after the waiter has run. */
  takeWaiter(): Waiter | undefined {
    assert(this.#isInLine, 'a budget was woken outside the line');
    this.#countWaiting(-1);
    this.#waitedMs += this.#scheduler.msPerWait;
    return this.#waiters.shift();
  }

  /** For the scheduler. */
  rejoin(): void {
    this.#isInLine = this.#waiters.length > 0;
    if (!this.#isInLine) return;
    if (this.isOverdue?.() === true) this.limitPosition(this.group.baseline + HEAD_START_MS);
    this.#scheduler.enqueue(this);
  }

  #wait(waiter: Waiter, isFirst = false): void {
    this.#countWaiting(1);
    if (isFirst) this.#waiters.unshift(waiter);
    else this.#waiters.push(waiter);
    if (!this.#isInLine) this.rejoin();
  }

  #countWaiting(change: 1 | -1): void {
    const now = this.#scheduler.now();
    if (this.isWaiting) this.#waitedMs += now - this.#waitingSince;
    if (change < 0) this.group.waits.record(now - this.#waitingSince);
    this.#waitingSince = now;
    this.#waiting += change;
    assert(this.#waiting >= 0, 'a wait has ended twice');
  }

  #afterFirst<Result>(first: IteratorResult<void, Result>, steps: Steps<Result>): Result | Promise<Result> {
    return first.done === true ? first.value : this.#runLong(steps);
  }

  async #runLong<Result>(steps: Steps<Result>): Promise<Result> {
    const earlier = this.group.beginLongJob(this);
    try {
      if (earlier !== null) this.#countWaiting(1);
      await earlier;
      if (earlier !== null) this.#countWaiting(-1);
      for (;;) {
        if (this.exhausted()) await this.nextSlice();
        const step = steps.next();
        if (step.done === true) return step.value;
      }
    } finally {
      this.group.endLongJob();
    }
  }
}
