/**
 * Gives a simulated process an event loop in which work takes time. Its work advances its clock, so slices end as they would on a real
 * core, and events wait while it is busy. A turn is as in `NodeClock`: the events that have arrived, and two passes over what was
 * deferred. The loop lasts as long as the process.
 */
import { millis } from '../../raft/index.ts';
import type { Life } from './life.ts';
import type { Machine } from './machine.ts';
import type { World } from './world.ts';

/** Counts work in any unit. A step is one callback with its promise jobs. */
export interface WorkMeter {
  readonly unitsPerMs: number;
  /** Never decreases. Only its growth during a step counts. */
  total(): number;
  onClockRead?(): void;
  onStepStart?(): void;
  onStepEnd?(): void;
  onTurnEnd?(units: number): void;
}

/** Keeps the steps of a turn in order. */
const STEP_MS_MIN = 1e-6;

/** For code without counters: each reading of the clock is a unit of work. */
export function clockReadings(unitsPerMs: number): WorkMeter {
  let readings = 0;
  return { unitsPerMs, total: () => readings, onClockRead: () => void (readings += 1) };
}

export class EventLoop {
  /** The work of all finished steps. */
  units = 0;
  readonly #world: World;
  readonly #life: Life;
  readonly #meter: WorkMeter;
  readonly #arrived: (() => void)[] = [];
  readonly #deferred: (() => void)[] = [];
  /** In the world's time, by their start. */
  readonly #pauses: { readonly at: number; readonly ms: number }[] = [];
  #turn: Iterator<void> | null = null;
  /** The meter's total when the running step began. */
  #stepStart: number | null = null;

  /** Runs the world until the machine has an event. */
  static async install(world: World, machine: Machine, meter: WorkMeter): Promise<EventLoop> {
    await world.run(() => world.scheduler.current?.machine === machine.index);
    return new EventLoop(world, machine, meter);
  }

  private constructor(world: World, { clock }: Machine, meter: WorkMeter) {
    const life = world.scheduler.current as Life;
    [this.#world, this.#life, this.#meter] = [world, life, meter];
    const [now, schedule, { afterEvent }] = [clock.now.bind(clock), life.schedule.bind(life), world];
    clock.now = (): number => {
      meter.onClockRead?.();
      return millis(now() + this.#stepMs());
    };
    life.schedule = (kind, delay, callback): ReturnType<Life['schedule']> => {
      if (kind !== 'defer') return schedule(kind, delay + this.#stepMs(), callback);
      this.#deferred.push(callback);
      this.#wake();
      // Nobody cancels what was deferred.
      return null as never;
    };
    life.hold = ({ callback }): boolean => {
      if (callback === this.#step) return false;
      this.#arrived.push(callback);
      this.#wake();
      return true;
    };
    world.afterEvent = (machine): void => {
      this.#endStep();
      afterEvent?.(machine);
    };
  }

  /**
   * Stops the process at a later time of the world. Unlike `Machine.pause`, this can happen in the middle of a callback, whose clock
   * then jumps. Pauses must be added in order, and must not overlap.
   */
  pauseAt(at: number, ms: number): void {
    this.#pauses.push({ at, ms });
  }

  #stepUnits(): number {
    return this.#stepStart === null ? 0 : this.#meter.total() - this.#stepStart;
  }

  #stepMs(): number {
    if (this.#stepStart === null) return 0;
    let elapsedMs = this.#stepUnits() / this.#meter.unitsPerMs;
    for (const { at, ms } of this.#pauses) if (at <= this.#world.now() + elapsedMs) elapsedMs += ms;
    return elapsedMs;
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
    const [pause] = this.#pauses;
    if (pause !== undefined && pause.at <= this.#world.now()) {
      this.#pauses.shift();
      return this.#scheduleStep(pause.at + pause.ms - this.#world.now());
    }
    this.#stepStart = this.#meter.total();
    this.#meter.onStepStart?.();
    if (this.#turn?.next().done !== true) return;
    this.#turn = this.#stepStart = null;
    this.#meter.onStepEnd?.();
  };

  /** The promise jobs of the step have run. */
  #endStep(): void {
    if (this.#stepStart === null) return;
    this.units += this.#stepUnits();
    this.#scheduleStep(this.#stepMs());
    this.#stepStart = null;
    this.#meter.onStepEnd?.();
  }

  *#turns(): Generator<void> {
    while (this.#arrived.length + this.#deferred.length > 0) {
      const start = this.units;
      for (const callback of this.#arrived.splice(0)) yield callback();
      for (const callback of this.#deferred.splice(0)) callback();
      const second = this.#deferred.splice(0);
      yield;
      for (const callback of second) callback();
      yield;
      this.#meter.onTurnEnd?.(this.units - start);
    }
  }
}
