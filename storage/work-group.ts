/**
 * One of the scheduler's groups: the budgets that share its part of the CPU, in the order of their recent CPU time.
 *
 * This is fair queueing. Each budget has a position, which its CPU time moves forward. The group has a baseline that follows the
 * budgets that wait. A budget's recent CPU time is its distance from the baseline, so it fades as fast as the others are served,
 * whether they are two or two thousand.
 */
import { assert } from '../raft/index.ts';
import { FairLine } from './fair-line.ts';
import { LatencyHistogram } from './latency-histogram.ts';

/** How far the baseline stays behind the budgets that wait. A quiet client stays first even if it is charged a garbage collection. */
export const HEAD_START_MS = 20;
/**
 * How long the others may run, together, to catch up with one that has used more. Work is measured by the clock, so a pause of the
 * process is charged to whoever was running. Without this bound, that budget would wait until each of the others had used as much.
 */
export const LAG_MS = 500;

interface Positioned {
  readonly position: number;
  limitPosition(position: number): void;
}

/** Times and positions are in milliseconds. Only the scheduler and its budgets change them. */
export class WorkGroup<Budget extends Positioned> {
  readonly share: number;
  /** Totals since the start. */
  usedMs = 0;
  readonly waits = new LatencyHistogram();
  /** Its CPU time divided by its share. The waiting group with the lowest position runs next. */
  position = 0;
  baseline = 0;
  /** The jobs that `inSlicesIfFew` has in progress. */
  largeResults = 0;
  readonly line = new FairLine<Budget>();
  /** Jobs of several steps run one at a time, because each may hold a whole decompressed batch. */
  readonly #longJobs = new FairLine<{ readonly budget: Budget; readonly start: () => void }>();
  /** The budget of the one that is running. */
  #longJob: Budget | null = null;

  constructor(share: number) {
    this.share = share;
  }

  get hasWaiting(): boolean {
    return this.line.length + this.#longJobs.length > 0;
  }

  /** The baseline also moves at half the fair rate, so that a stream of new budgets cannot starve the old ones. */
  charge(ms: number): void {
    this.usedMs += ms;
    this.position += ms / this.share;
    const waiting = this.line.length + this.#longJobs.length;
    if (waiting > 0) this.baseline += ms / (2 * (waiting + 1));
  }

  /** `ms` have passed since the last slice began. Time that nobody else wanted does not count against a budget. */
  fade(ms: number): void {
    if (this.line.length === 0 && this.#longJob === null) this.baseline += ms;
  }

  takeNext(): Budget | undefined {
    this.#updateFront();
    const lowest = Math.min(this.line.lowestKey, this.#longJobs.lowestKey);
    if (lowest !== Infinity) this.baseline = Math.max(this.baseline, lowest - HEAD_START_MS);
    this.#limitLag();
    // The running long job takes the turn of one that waits for it. That one would otherwise wait for every budget in the line.
    const running = this.#longJob;
    if (running !== null && this.#longJobs.lowestKey < this.line.lowestKey && this.line.delete(running)) return running;
    return this.line.take();
  }

  /** Applies when a budget waits, not when it is charged, because the line may have grown since. */
  #limitLag(): void {
    const limit = this.baseline + HEAD_START_MS + LAG_MS / (this.line.length + this.#longJobs.length);
    if (this.line.highestKey > limit) for (const budget of this.line.limitKeys(limit)) budget.limitPosition(limit);
    if (this.#longJobs.highestKey > limit)
      for (const { budget } of this.#longJobs.limitKeys(limit)) budget.limitPosition(limit);
  }

  /** A budget may have been charged, or have lost its head start, while it waited. */
  #updateFront(): void {
    const { line } = this;
    for (
      let next = line.next;
      next !== undefined && next.position > Math.max(line.lowestKey, this.baseline);
      next = line.next
    ) {
      line.take();
      line.add(next.position, next);
    }
  }

  /** Null: the job may start now. Either way, call {@link endLongJob} after it. */
  beginLongJob(budget: Budget): Promise<void> | null {
    if (this.#longJob !== null) return new Promise((start) => this.#longJobs.add(budget.position, { budget, start }));
    this.#longJob = budget;
    return null;
  }

  endLongJob(): void {
    assert(this.#longJob !== null, 'a long job has ended twice');
    const next = this.#longJobs.take();
    this.#longJob = next?.budget ?? null;
    next?.start();
  }
}
