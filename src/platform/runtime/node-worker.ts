/**
 * Runs jobs in a worker thread. The thread starts with the first job, ends when it is idle, and never keeps the process alive by itself.
 * It has no heap limit of its own, because V8 can abort the whole process when a thread reaches one. Jobs must bound their memory.
 */
import { resolve } from 'node:path';
import type { Worker } from 'node:worker_threads';
import type { JobOutcome, JobWorker } from '../ports/index.ts';

const IDLE_MS = 60_000;
const THREAD_MAIN = `
const { parentPort, workerData } = require('node:worker_threads');
const run = require(workerData).createJobs();
parentPort.on('message', (job) => parentPort.postMessage(run(job)));
`;

export class NodeWorker implements JobWorker {
  readonly #path: string;
  readonly #timeoutMs: number;
  #thread: Worker | null = null;
  #last: Promise<unknown> = Promise.resolve();
  /** Ends the running job. */
  #settle: ((outcome: JobOutcome) => void) | null = null;
  /** The running job's timeout, or else the end of the idle time. */
  #timer: NodeJS.Timeout | undefined;

  constructor(bundle: string, timeoutMs: number) {
    this.#path = resolve(import.meta.dirname, bundle);
    this.#timeoutMs = timeoutMs;
  }

  run(job: unknown): Promise<JobOutcome> {
    const outcome = this.#last
      .then(() => this.#send(job))
      .then(undefined, (error: unknown): JobOutcome => ({ kind: 'failed', reason: String(error) }))
      .then((result) => this.#afterJob(result));
    this.#last = outcome.then(() => null);
    return outcome;
  }

  async #send(job: unknown): Promise<JobOutcome> {
    clearTimeout(this.#timer);
    const thread = (this.#thread ??= await this.#start());
    return new Promise((settle) => {
      this.#settle = settle;
      this.#timer = setTimeout(() => settle({ kind: 'timeout' }), this.#timeoutMs);
      thread.postMessage(job, []);
    });
  }

  #afterJob(outcome: JobOutcome): JobOutcome {
    clearTimeout(this.#timer);
    this.#settle = null;
    if (outcome.kind === 'done') this.#timer = setTimeout(() => this.#stop(), IDLE_MS).unref();
    else this.#stop();
    return outcome;
  }

  async #start(): Promise<Worker> {
    const threads = await import('node:worker_threads');
    const thread = new threads.Worker(THREAD_MAIN, { eval: true, execArgv: [], workerData: this.#path });
    const report = (outcome: JobOutcome): void => {
      if (this.#thread !== thread) return;
      if (outcome.kind !== 'done') this.#stop();
      this.#settle?.(outcome);
    };
    thread.on('message', (value: unknown) => report({ kind: 'done', value }));
    thread.on('error', (error) => report({ kind: 'failed', reason: String(error) }));
    thread.unref();
    return thread;
  }

  #stop(): void {
    void this.#thread?.terminate();
    this.#thread = null;
  }
}
