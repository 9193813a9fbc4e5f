/** Follows the jobs of a queue program as the application sees them, and turns that into measures. */
import type { Measures } from './judge.ts';
import { OBSERVED_JOBS } from './queue-programs.ts';

export const PRIORITIES = 10;

export class Job {
  readonly id: number;
  /** The highest is the most urgent. */
  priority: number | null = null;
  key: string | null = null;
  delayMs = 0;
  failure: 'once' | 'always' | 'crash' | null = null;
  /** A job resumes where it was interrupted. */
  remainingMs = 0;
  starts = 0;
  isAccepted = false;
  isDone = false;
  /** When it was due and confirmed, and how many less urgent jobs had started by then. */
  ready: { readonly at: number; readonly lessUrgent: number } | null = null;

  constructor(id: number) {
    this.id = id;
  }

  get isHealthy(): boolean {
    return this.failure === null || this.failure === 'once';
  }
}

export class Tally {
  /** Texts of refusals and errors, to print with a finding. */
  readonly notes = new Set<string>();
  /** Called after each job that is done. */
  onDone = (): void => undefined;
  readonly #jobs: readonly Job[];
  readonly #now: () => number;
  readonly #startsByPriority = Array<number>(PRIORITIES).fill(0);
  readonly #doneByConsumer: number[];
  readonly #done: Job[] = [];
  readonly #waits: number[] = [];
  readonly #began: number;
  #lastDoneAt: number;
  #counts = { refused: 0, errors: 0, repeats: 0, passedOver: 0 };
  #running = { count: 0, since: 0, busyMs: 0, handlerMs: 0 };

  constructor(jobs: readonly Job[], consumers: number, now: () => number) {
    this.#jobs = jobs;
    this.#now = now;
    this.#doneByConsumer = Array<number>(consumers).fill(0);
    this.#began = this.#lastDoneAt = now();
  }

  get done(): number {
    return this.#done.length;
  }

  /** The healthy jobs that were accepted and are not done. */
  get open(): number {
    return this.#jobs.filter((job) => job.isAccepted && job.isHealthy && !job.isDone).length;
  }

  refused(reason: string): void {
    this.#counts.refused += 1;
    this.notes.add(`refused: ${reason}`);
  }

  error(error: unknown): void {
    this.#counts.errors += 1;
    this.notes.add(String(error));
  }

  ready(job: Job): void {
    job.ready = { at: this.#now(), lessUrgent: this.#lessUrgentThan(job) };
  }

  started(job: Job): void {
    this.#changeRunning(1);
    job.starts += 1;
    if (job.isDone) this.#counts.repeats += 1;
    if (job.starts > 1) return;
    this.#startsByPriority[job.priority ?? 0] += 1;
    this.#waits.push(this.#now() - (job.ready?.at ?? this.#now()));
    this.#countPassedOver(job);
  }

  ended(job: Job, consumer: number, isDone: boolean): void {
    this.#changeRunning(-1);
    if (!isDone || job.isDone) return;
    job.isDone = true;
    this.#done.push(job);
    this.#doneByConsumer[consumer] += 1;
    this.#lastDoneAt = this.#now();
    this.onDone();
  }

  /** @param waiting the number of messages that the queue would still deliver */
  measures(waiting: number): Measures {
    this.#changeRunning(0);
    for (const job of this.#jobs) if (job.starts === 0 && waiting > 0) this.#countPassedOver(job);
    const { busyMs, handlerMs } = this.#running;
    const unfinished = Math.min(this.open, waiting);
    const fairShare = this.#done.length / this.#doneByConsumer.length;
    const waits = this.#waits.toSorted((left, right) => left - right);
    return {
      ...this.#counts,
      removed: this.open - unfinished,
      unfinished: this.done < OBSERVED_JOBS ? unfinished : 0,
      ...this.#order(),
      ...(busyMs > 0 && { handlersAtOnce: handlerMs / busyMs }),
      ...(fairShare >= 5 && { idleConsumers: this.#doneByConsumer.filter((count) => count < fairShare / 5).length }),
      waitMs: waits[Math.floor(0.9 * waits.length)] ?? 0,
      doneMs: (unfinished > 0 && this.done < OBSERVED_JOBS ? this.#now() : this.#lastDoneAt) - this.#began,
    };
  }

  shares(): string {
    return `jobs done by each consumer: ${this.#doneByConsumer.join(' ')}`;
  }

  #countPassedOver(job: Job): void {
    if (job.ready === null) return;
    this.#counts.passedOver = Math.max(this.#counts.passedOver, this.#lessUrgentThan(job) - job.ready.lessUrgent);
  }

  #lessUrgentThan({ priority }: Job): number {
    return this.#startsByPriority.slice(0, priority ?? 0).reduce((sum, count) => sum + count, 0);
  }

  #changeRunning(by: number): void {
    const running = this.#running;
    const milliseconds = this.#now() - running.since;
    if (running.count > 0) running.busyMs += milliseconds;
    running.handlerMs += running.count * milliseconds;
    running.count += by;
    running.since = this.#now();
  }

  /** Among jobs of one priority that neither fail nor have a delay. */
  #order(): Measures {
    const plain = this.#done.filter(({ failure, delayMs }) => failure === null && delayMs === 0);
    const lastOfKey = new Map<string, number>();
    let outOfOrder = 0;
    for (const { id, key, priority } of plain.filter((job) => job.key !== null)) {
      const last = lastOfKey.get(`${priority} ${key}`) ?? -1;
      if (id < last) outOfOrder += 1;
      else lastOfKey.set(`${priority} ${key}`, id);
    }
    let placesLost = 0;
    for (const priority of new Set(plain.map((job) => job.priority))) {
      const ids = plain.filter((job) => job.priority === priority).map(({ id }) => id);
      const places = new Map(ids.toSorted((left, right) => left - right).map((id, place) => [id, place]));
      for (const [place, id] of ids.entries()) placesLost = Math.max(placesLost, place - (places.get(id) ?? place));
    }
    return { outOfOrder, placesLost };
  }
}
