/** The threads of one worker: one for each running job. They start on demand, are reused, and end when they stay idle. */
import { millis } from '../../../raft/index.ts';
import { errorSummary } from '../../message/index.ts';
import type { Clock, StartThread, Timer } from '../../platform/ports/index.ts';
import { invalid } from '../api/arguments.ts';
import type { HeldMessage } from '../api/jobs/held-message.ts';
import type { ErrorListener } from '../api/topics/topic-types.ts';
import type { ClientPorts } from '../client-options.ts';
import { describeError } from '../queue/thrown-error.ts';
import { HandlerThread } from './handler-thread.ts';
import { IN_HANDLER_THREAD } from './thread-script.ts';

export const THREADS_MAX = 256;
const IDLE_MS = 60_000;

export interface HandlerModule {
  readonly url: string;
  readonly startThread: StartThread;
}

/** Checks the first argument of `work` if it is no function. Under Jest a URL may be of another realm's class. */
export function handlerModule(handler: unknown, { startThread }: ClientPorts): HandlerModule {
  const url = (handler as { readonly href?: unknown } | null | undefined)?.href;
  if (typeof url !== 'string' || !/^(file|data):/.test(url))
    throw invalid(
      'handler',
      "a function or a module's file URL, such as new URL('./handler.js', import.meta.url)",
      url ?? handler,
    );
  if (startThread === undefined)
    throw new TypeError('a virtual cluster has no worker threads: import the handler and pass the function to work()');
  // Each thread would start the next one.
  // oxlint-disable-next-line no-restricted-globals -- only a real thread has this mark
  if (Symbol.for(IN_HANDLER_THREAD) in globalThis)
    throw new TypeError(
      'work(url) was called inside a handler thread: a handler must not import the module that starts its worker',
    );
  return { url, startThread };
}

export class ThreadPool {
  readonly #module: HandlerModule;
  readonly #clock: Clock;
  readonly #onError: ErrorListener;
  readonly #threads = new Set<HandlerThread>();
  /** The most recently used is last, and is taken first. */
  #idle: { readonly thread: HandlerThread; readonly timer: Timer }[] = [];

  constructor(module: HandlerModule, clock: Clock, onError: ErrorListener) {
    this.#module = module;
    this.#clock = clock;
    this.#onError = onError;
  }

  /** Resolves to a thread that has loaded the module. Pass it to `run` or `release`. */
  async acquire(): Promise<HandlerThread> {
    for (let idle = this.#idle.pop(); idle !== undefined; idle = this.#idle.pop()) {
      idle.timer.cancel();
      if (idle.thread.isUsable) return idle.thread;
      this.#threads.delete(idle.thread);
    }
    return this.start();
  }

  /** Like `acquire`, for a thread that has run no job. */
  async start(): Promise<HandlerThread> {
    const { url, startThread } = this.#module;
    const thread = new HandlerThread(this.#clock, this.#onError);
    this.#threads.add(thread);
    try {
      await thread.load(startThread, url);
      return thread;
    } catch (cause) {
      this.#threads.delete(thread);
      throw new Error(`cannot load the handler ${url}: ${errorSummary(describeError(cause))}`, { cause });
    }
  }

  run(thread: HandlerThread, job: HeldMessage): Promise<unknown> {
    return thread.run(job).finally(() => this.release(thread));
  }

  release(thread: HandlerThread): void {
    if (!thread.isUsable) return void this.#threads.delete(thread);
    const timer = this.#clock.setTimer(millis(IDLE_MS), () => {
      // One stays, so that a rare job does not wait for the module to load.
      if (this.#threads.size === 1) return;
      this.#idle = this.#idle.filter((idle) => idle.thread !== thread);
      this.#threads.delete(thread);
      thread.close();
    });
    this.#idle.push({ thread, timer });
  }

  close(): void {
    for (const { timer } of this.#idle.splice(0)) timer.cancel();
    for (const thread of this.#threads) thread.close();
    this.#threads.clear();
  }
}
