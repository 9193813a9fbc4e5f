/** Workers and listeners that last as long as the application: one that dies is reported, and another takes its place. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { checkFunction } from '../api/arguments.ts';
import { stopTimeout } from '../api/background-task.ts';
import { clockOf } from '../api/clock-of.ts';
import type { QueueMessage, Runner, StopOptions, Worker, WorkerEvents } from '../connect.ts';
import { pause } from './pause.ts';
import type { Pause } from './pause.ts';

const FIRST_PAUSE_MS = 1000;
const LAST_PAUSE_MS = 30_000;
/** After a runner that has lasted this long, the pauses begin anew. */
const HEALTHY_MS = 30_000;

/** What a runner needs to know about its registered queue. */
export interface Recovery {
  readonly onError: (error: unknown) => unknown;
  /** Creates the queue again, with its options. */
  readonly declare: () => Promise<unknown>;
}

/** Not `instanceof`, because the client may come from the other build, CommonJS or ES module. */
function has(error: unknown, field: 'code' | 'kind', value: string): boolean {
  return error instanceof Error && Reflect.get(error, field) === value;
}

export function isDeletion(error: unknown): boolean {
  return has(error, 'code', 'RESOURCE_NOT_FOUND');
}

/** Resolves with a worker's error once it has died, but only while jobs keep it from ending. */
function deathOf(runner: Runner & { readonly death?: Promise<unknown> }): Promise<{ readonly error: unknown }> {
  return (runner.death ?? new Promise(() => undefined)).then((error) => ({ error }));
}

export class ManagedRunner<Inner extends Runner = Runner> implements Runner {
  readonly #recovery: Recovery;
  #isStopped = false;
  #pause: Pause | null = null;
  readonly #ended = Promise.withResolvers<void>();
  readonly done = this.#ended.promise;
  /** Null before the start, and for ever on a mock queue. */
  protected inner: Inner | null = null;
  /** They have died, and are finishing their running jobs. */
  protected readonly dying = new Set<Inner>();

  constructor(recovery: Recovery) {
    this.#recovery = recovery;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  protected get runners(): readonly Inner[] {
    return [...new Set(this.dying).union(new Set(this.inner === null ? [] : [this.inner]))];
  }

  /** A runner has left `dying`. */
  protected onDyingChanged(): void {}

  /** @param replace starts a successor */
  supervise(first: Inner, replace: () => Inner | Promise<Inner>): void {
    this.inner = first;
    void this.#keepRunning(first, replace)
      .then(() => Promise.allSettled([...this.dying].map(({ done }) => done)))
      .then(() => this.#ended.resolve());
  }

  async stop(options: StopOptions = {}): Promise<void> {
    stopTimeout(options);
    this.#isStopped = true;
    this.#pause?.end();
    await Promise.all(this.runners.map((runner) => runner.stop(options)));
    this.#ended.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #keepRunning(first: Inner, replace: () => Inner | Promise<Inner>): Promise<void> {
    let [next, isDeleted] = [(): Inner | Promise<Inner> => first, false];
    const now = (): number => clockOf(first)?.now() ?? 0;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, LAST_PAUSE_MS)) {
      let startedAt = Infinity;
      try {
        if (isDeleted) await this.#recovery.declare();
        isDeleted = false;
        const inner = await next();
        this.inner = inner;
        startedAt = now();
        if (this.isStopped) void inner.stop();
        const death = await Promise.race([inner.done.then(() => null), deathOf(inner)]);
        if (death === null) return;
        isDeleted = isDeletion(death.error);
        this.dying.add(inner);
        void Promise.allSettled([inner.done]).then(() => {
          this.dying.delete(inner);
          this.onDyingChanged();
        });
      } catch (error) {
        if (has(error, 'kind', 'closed')) return;
        isDeleted ||= isDeletion(error);
        this.#recovery.onError(error);
      }
      if (this.isStopped) return;
      if (now() - startedAt >= HEALTHY_MS) pauseMs = FIRST_PAUSE_MS;
      this.#pause = pause(this.inner, pauseMs);
      await this.#pause.over;
      if (this.isStopped) return;
      next = replace;
    }
  }
}

type EventName = keyof WorkerEvents<unknown>;
type JobHandler = (job: QueueMessage) => Promise<unknown>;
type Listener = (...args: never) => unknown;

interface Subscription {
  readonly event: EventName;
  readonly listener: Listener;
  readonly tracked: (...args: unknown[]) => unknown;
}

/** Names the call of a listener from within, so that a shutdown which it has started does not wait for it. */
const currentCall = new AsyncLocalStorage<object>();

export class ManagedWorker extends ManagedRunner<Worker> implements Worker {
  readonly #calls = new Map<object, Promise<unknown>>();
  readonly #running = new WeakMap<Worker, { count: number }>();
  #subscriptions: Subscription[] = [];
  #concurrency = 1;
  #isPaused: boolean;
  /** Until the application's start, or an earlier `resume`. */
  #isHeld = true;

  constructor(recovery: Recovery, autorun: boolean) {
    super(recovery);
    this.#isPaused = !autorun;
  }

  /** Throws if the worker's options are wrong. It takes no job before `release`. */
  prepare(work: (handler: JobHandler) => Worker, handle: JobHandler): void {
    const create = (): Worker => {
      const running = { count: 0 };
      const worker = work(async (job) => {
        running.count += 1;
        try {
          return await handle(job);
        } finally {
          running.count -= 1;
          if (this.dying.has(worker)) this.#configure();
        }
      });
      if (this.inner === null) this.#concurrency = worker.concurrency;
      this.#running.set(worker, running);
      for (const { event, tracked } of this.#subscriptions) worker.on(event, tracked);
      this.inner = worker;
      this.#configure();
      return worker;
    };
    this.supervise(create(), create);
  }

  release(): void {
    this.#isHeld = false;
    this.#configure();
  }

  protected override onDyingChanged(): void {
    this.#configure();
  }

  /** The jobs that dead workers are still running count towards the concurrency. */
  #configure(): void {
    const { inner } = this;
    if (inner === null || this.dying.has(inner)) return;
    const free = [...this.dying].reduce(
      (left, each) => left - (this.#running.get(each)?.count ?? 0),
      this.#concurrency,
    );
    inner.concurrency = Math.max(free, 1);
    if (this.#isHeld || this.#isPaused || free < 1) void inner.pause();
    else inner.resume();
  }

  get concurrency(): number {
    return this.#concurrency;
  }

  set concurrency(count: number) {
    // The worker checks the value.
    if (this.inner !== null) this.inner.concurrency = count;
    this.#concurrency = count;
    this.#configure();
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  async pause(): Promise<void> {
    this.#isPaused = true;
    await Promise.all(this.runners.map((worker) => worker.pause()));
  }

  resume(): void {
    this.#isPaused = false;
    this.release();
  }

  on(event: EventName, listener: Listener): this {
    checkFunction('listener', listener);
    const tracked = (...args: unknown[]): unknown => this.#track(() => listener(...(args as never)));
    for (const worker of this.runners) worker.on(event, tracked);
    this.#subscriptions.push({ event, listener, tracked });
    return this;
  }

  off(event: EventName, listener: Listener): this {
    const isMeant = (each: Subscription): boolean => each.event === event && each.listener === listener;
    for (const { tracked } of this.#subscriptions.filter(isMeant))
      for (const worker of this.runners) worker.off(event, tracked);
    this.#subscriptions = this.#subscriptions.filter((each) => !isMeant(each));
    return this;
  }

  /** Stops, and gives the listeners that are still running what is left of the timeout. */
  async shutDown(options: StopOptions): Promise<void> {
    const [caller, timeout] = [currentCall.getStore(), pause(this.inner, stopTimeout(options))];
    await this.stop(options);
    const calls = [...this.#calls].flatMap(([call, running]) => (call === caller ? [] : [running]));
    await Promise.race([Promise.allSettled(calls), timeout.over]);
    timeout.end();
  }

  #track(listen: () => unknown): Promise<unknown> {
    const call = {};
    const running = new Promise((resolve) => resolve(currentCall.run(call, listen)));
    this.#calls.set(call, running);
    return running.finally(() => this.#calls.delete(call));
  }
}
