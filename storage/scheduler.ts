/**
 * Shares a node's event loop between replication, clients and background work. See docs/internals/scheduler.md.
 *
 * Each turn of the event loop has one slice for scheduled work. Work that does not fit waits: the group that is furthest below its
 * share runs next, and in that group the budget with the least recent CPU time. Heartbeats, appends and commits do not come here.
 */
import { millis } from '../raft/index.ts';
import type { Clock } from './clock.ts';
import { eventTime } from './event-time.ts';
import { LatencyHistogram } from './latency-histogram.ts';
import { SLICE_MS, WorkBudget } from './work-budget.ts';
import { WorkGroup } from './work-group.ts';

/** What light clients get in a turn without waiting, even if the slice is over. */
const LIGHT_SLICE_MS = 2;
/** What busy budgets get in a turn while quiet clients are about. Short slices cost more CPU, because batches get smaller. */
const SHORT_SLICE_MS = 1;
/** A short slice also gets this share of the last turn's other work, so that light clients and peers cannot starve the line. */
const SHORT_SHARE = 1 / 4;
/** Slices stay short for this many turns after a quiet client's request, which is enough to replicate it and to respond. */
const SHORT_TURNS = 16;
/** After a slice this long, the next one starts from a timer, so that overdue timers and input come first. */
const OVERRUN_MS = 50;
/** Charged for each wake-up, so that work which takes no measurable time still takes turns. */
const WAKE_MS = 0.005;

/** A property of the clock. A table in this module would not do: each of a node's bundles has its own copy of it. */
const SCHEDULER = Symbol.for('flotilla.scheduler');
const RESOLVED = Promise.resolve();

/** One per event loop; see {@link Scheduler.of}. */
export class Scheduler {
  /** So many calls of `exhausted` count as a whole slice. For the simulator, where work takes no time. */
  checksPerSlice = Infinity;
  /** Added to a budget's `waitedMs` for each wait. Also for the simulator. */
  msPerWait = 0;
  readonly #groups = {
    replication: new WorkGroup<WorkBudget>(4),
    clients: new WorkGroup<WorkBudget>(4),
    background: new WorkGroup<WorkBudget>(2),
  };
  readonly #groupList = Object.values(this.#groups);
  readonly replication = new WorkBudget(this, this.#groups.replication);
  readonly background = new WorkBudget(this, this.#groups.background);
  /** For clients' work whose sender is not known. */
  readonly anyClient = this.client();
  /** Totals since the start. A turn counts from its first scheduled work. `refused` counts the sends refused for overload. */
  readonly stats = { groups: this.#groups, turns: new LatencyHistogram(), refused: 0 };
  readonly #clock: Clock;
  #slice = 0;
  #isInSlice = false;
  #sliceStart: number;
  /** What this slice has charged to light clients, to the others, and without the clock. */
  #lightMs = 0;
  #busyMs = 0;
  #prepaidMs = 0;
  #shortUntil = -1;
  #shortMs = SHORT_SLICE_MS;
  #waiting = 0;
  /** The position of the group that ran last. An idle group saves up no time beyond it. */
  #groupBaseline = 0;
  #running: WorkBudget | null = null;
  #isRunningLight = false;
  #runningSince = 0;
  #isLeaveDue = false;
  /** It was just woken, so its next unit of work runs in any case. */
  #woken: WorkBudget | null = null;

  /** The scheduler of the event loop that `clock` stands for. All parts of a node share it. */
  static of(clock: Clock): Scheduler {
    if (!Object.hasOwn(clock, SCHEDULER)) Object.defineProperty(clock, SCHEDULER, { value: new Scheduler(clock) });
    return (clock as Clock & { readonly [SCHEDULER]: Scheduler })[SCHEDULER];
  }

  private constructor(clock: Clock) {
    this.#clock = clock;
    this.#sliceStart = clock.now();
  }

  client(): WorkBudget {
    return new WorkBudget(this, this.#groups.clients);
  }

  /** The budget of the client whose request is running. Keep it to charge later work to that client. */
  get current(): WorkBudget {
    return this.#running?.group === this.#groups.clients ? this.#running : this.anyClient;
  }

  now(): number {
    return this.#clock.now();
  }

  /** Charges the running budget for work that it causes, but that runs outside the scheduler. It also uses up the slice. */
  prepay(ms: number): void {
    if (this.#running === null) return;
    this.#prepaidMs += ms;
    this.#charge(this.#running, ms);
  }

  /** For `WorkBudget`. True if the budget may run now. */
  enter(budget: WorkBudget): boolean {
    const now = (this.#isInSlice ? this.#clock : eventTime(this.#clock)).now();
    const wasWoken = this.#woken === budget;
    this.#woken = null;
    this.#stopRunning(now);
    if (!this.#isInSlice) {
      this.#beginSlice(now);
      this.#clock.defer(this.#endSlice);
    }
    budget.visit(this.#slice, now);
    const isLight = this.#isLight(budget);
    const mayRun =
      wasWoken ||
      (isLight && this.#lightMs < LIGHT_SLICE_MS) ||
      ((this.#waiting === 0 || budget.wokenIn === this.#slice) && !this.#isSliceOver(now));
    if (!mayRun && budget.hasBacklog) budget.loseHeadStart();
    if (!mayRun) return false;
    if (isLight && budget.isQuiet) this.#shortUntil = this.#slice + SHORT_TURNS;
    this.#startRunning(budget, isLight, now);
    if (this.checksPerSlice !== Infinity) this.prepay(SLICE_MS / this.checksPerSlice);
    if (!this.#isLeaveDue) void RESOLVED.then(this.#leaveAfterCallback);
    this.#isLeaveDue = true;
    return true;
  }

  /** For `WorkBudget`. */
  leave(budget: WorkBudget): void {
    if (this.#running === budget) this.#stopRunning(this.#clock.now());
  }

  /** For `WorkBudget`. */
  enqueue(budget: WorkBudget): void {
    const { group } = budget;
    group.position = Math.max(group.position, this.#groupBaseline);
    group.line.add(budget.position, budget);
    this.#waiting += 1;
    // Only the end of a slice wakes the line.
    if (this.#isInSlice) return;
    this.#beginSlice(this.#clock.now());
    this.#clock.defer(this.#endSlice);
  }

  #isLight(budget: WorkBudget): boolean {
    return budget.group === this.#groups.clients && budget !== this.anyClient && budget.isLight;
  }

  #isSliceOver(now: number): boolean {
    if (this.#slice <= this.#shortUntil && this.#busyMs >= this.#shortMs) return true;
    return now - this.#sliceStart + this.#prepaidMs >= SLICE_MS;
  }

  #startRunning(budget: WorkBudget, isLight: boolean, now: number): void {
    this.#running = budget;
    this.#isRunningLight = isLight;
    this.#runningSince = now;
    // It has no batches that gain from a long slice, and a follower's appends would wait for one.
    if (budget === this.background) this.#shortUntil = Math.max(this.#shortUntil, this.#slice);
  }

  #stopRunning(now: number): void {
    if (this.#running !== null) this.#charge(this.#running, now - this.#runningSince);
    this.#running = null;
  }

  #charge(budget: WorkBudget, ms: number): void {
    budget.charge(ms);
    if (this.#isRunningLight) this.#lightMs += ms;
    else this.#busyMs += ms;
  }

  readonly #leaveAfterCallback = (): void => {
    this.#isLeaveDue = false;
    if (this.#running !== null && this.#running !== this.#woken) this.#stopRunning(this.#clock.now());
  };

  #beginSlice(now: number): void {
    this.#groups.clients.fade(now - this.#sliceStart);
    this.#slice += 1;
    this.#isInSlice = true;
    this.#sliceStart = now;
    this.#lightMs = this.#busyMs = this.#prepaidMs = 0;
  }

  /** Waiting work runs last in a turn, after what light clients have deferred has left the node. */
  readonly #endSlice = (): void => {
    if (this.#waiting > 0) return this.#clock.defer(() => void RESOLVED.then(this.#endTurn));
    this.#measureTurn();
    this.#isInSlice = false;
  };

  #measureTurn(): number {
    const turnMs = this.#clock.now() - this.#sliceStart;
    this.stats.turns.record(turnMs);
    this.#shortMs = Math.max(SHORT_SLICE_MS, SHORT_SHARE * (turnMs - this.#busyMs));
    return turnMs;
  }

  readonly #endTurn = (): void => {
    if (this.#measureTurn() >= OVERRUN_MS) this.#clock.setTimer(millis(1), () => void RESOLVED.then(this.#nextSlice));
    else this.#nextSlice();
  };

  /** Deferred from a promise job, this slice ends in the next turn, after the sockets have been polled. */
  readonly #nextSlice = (): void => {
    const now = this.#clock.now();
    this.#beginSlice(now);
    this.#clock.defer(this.#endSlice);
    this.#wakeWaiting(now);
  };

  #wakeWaiting(start: number): void {
    for (let now = start; !this.#isSliceOver(now);) {
      const budget = this.#takeNext();
      const waiter = budget?.takeWaiter();
      if (budget === undefined || waiter === undefined) return;
      this.#stopRunning(now);
      budget.visit(this.#slice, now);
      this.#startRunning(budget, this.#isLight(budget), now);
      this.prepay(WAKE_MS);
      budget.wokenIn = this.#slice;
      this.#woken = budget;
      try {
        waiter.wake();
      } finally {
        if (!waiter.isAsync) now = this.#afterWake(budget);
      }
      if (waiter.isAsync) return void RESOLVED.then(() => this.#wakeWaiting(this.#afterWake(budget)));
    }
  }

  /** Returns the time. */
  #afterWake(budget: WorkBudget): number {
    const now = this.#clock.now();
    this.#woken = null;
    this.#stopRunning(now);
    budget.rejoin();
    return now;
  }

  #takeNext(): WorkBudget | undefined {
    let next: WorkGroup<WorkBudget> | undefined;
    for (const group of this.#groupList)
      if (group.line.length > 0 && group.position < (next?.position ?? Infinity)) next = group;
    if (next === undefined) return undefined;
    this.#groupBaseline = next.position;
    this.#waiting -= 1;
    return next.takeNext();
  }
}
