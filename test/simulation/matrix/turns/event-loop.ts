/**
 * Gives a simulated node an event loop in which work takes time. Each visit advances the node's clock, so slices end as they would on a
 * real core, and events wait while the node is busy. A turn is as in `NodeClock`: the events that have arrived, and two passes over
 * what was deferred.
 */
import type { SimEvent } from '../../../../chaos/sim/event-queue.ts';
import type { Machine, World } from '../../../../chaos/sim/index.ts';
import type { Life } from '../../../../chaos/sim/life.ts';
import { millis } from '../../../../raft/index.ts';
import { counters } from '../visits.ts';

/** That of a slow core, so that small clusters fill several slices. */
export const VISITS_PER_MS = 4000;
/** Keeps the steps of a turn in order. */
const STEP_MS_MIN = 1e-6;

export class EventLoop {
  /** Of this node, since it has had this loop. */
  visits = 0;
  /** Since the last call of `reset`. `counts` is by function. */
  longestTurn = { visits: 0, counts: new Float64Array() };
  readonly #world: World;
  readonly #life: Life;
  readonly #arrived: (() => void)[] = [];
  readonly #deferred: (() => void)[] = [];
  /** Of the running turn. */
  readonly #counts = new Float64Array(counters().counts.length);
  #turn: Iterator<void> | null = null;
  /** All visits so far when the running step began. */
  #stepStart: number | null = null;

  /** Runs the world until the machine has an event. */
  static async install(world: World, machine: Machine): Promise<EventLoop> {
    await world.run(() => world.scheduler.current?.machine === machine.index);
    return new EventLoop(world, machine, world.scheduler.current as Life);
  }

  private constructor(world: World, { clock }: Machine, life: Life) {
    [this.#world, this.#life] = [world, life];
    const [now, schedule] = [clock.now.bind(clock), life.schedule.bind(life)];
    clock.now = () => millis(now() + this.#stepVisits() / VISITS_PER_MS);
    life.schedule = (kind, delay, callback) => {
      if (kind !== 'defer') return schedule(kind, delay + this.#stepVisits() / VISITS_PER_MS, callback);
      this.#deferred.push(callback);
      this.#wake();
      // Nobody cancels what was deferred.
      return null as never;
    };
    life.hold = ({ callback }: SimEvent) => {
      if (callback === this.#step) return false;
      this.#arrived.push(callback);
      this.#wake();
      return true;
    };
    world.afterEvent = () => this.#endStep();
  }

  reset(): void {
    this.longestTurn = { visits: 0, counts: new Float64Array() };
  }

  #stepVisits(): number {
    return this.#stepStart === null ? 0 : counters().total[0] - this.#stepStart;
  }

  #wake(): void {
    if (this.#turn !== null) return;
    this.#turn = this.#turns();
    this.#scheduleStep(0);
  }

  #scheduleStep(delayMs: number): void {
    this.#world.scheduler.schedule(this.#life, 'event', Math.max(delayMs, STEP_MS_MIN), this.#step);
  }

  readonly #step = (): void => {
    this.#stepStart = counters().total[0];
    counters().countIn(this.#counts);
    if (this.#turn?.next().done === true) this.#turn = this.#stepStart = null;
  };

  /** The promise jobs of the step have run. */
  #endStep(): void {
    counters().countIn(counters().counts);
    if (this.#stepStart === null) return;
    const visits = this.#stepVisits();
    this.#stepStart = null;
    this.visits += visits;
    this.#scheduleStep(visits / VISITS_PER_MS);
  }

  *#turns(): Generator<void> {
    while (this.#arrived.length + this.#deferred.length > 0) {
      const start = this.visits;
      this.#counts.fill(0);
      for (const callback of this.#arrived.splice(0)) yield callback();
      for (const callback of this.#deferred.splice(0)) callback();
      const second = this.#deferred.splice(0);
      yield;
      for (const callback of second) callback();
      yield;
      const visits = this.visits - start;
      if (visits > this.longestTurn.visits) this.longestTurn = { visits, counts: this.#counts.slice() };
    }
  }
}
