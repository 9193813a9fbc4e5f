/** One thread that runs a handler module, for one job at a time. The job's lock and settlements stay with the worker. */
import { millis } from '../../../raft/index.ts';
import type { Clock, StartThread, Thread, ThreadListener, Timer } from '../../platform/ports/index.ts';
import type { HeldMessage } from '../api/jobs/held-message.ts';
import type { JobAbortedError } from '../api/job-aborted-error.ts';
import { errorFields, JOB_METHODS, jobFields, unpack } from './thread-messages.ts';
import type { FromThread, JobCall, JobMethod, ToThread } from './thread-messages.ts';
import { THREAD_SCRIPT } from './thread-script.ts';

const LOAD_TIMEOUT_MS = 60_000;
/** For a handler to react to its signal, and for an idle thread to flush its output. */
const GRACE_MS = 1000;

/** The result of a run whose thread has ended through no fault of its job. */
export const THREAD_LOST = Symbol('thread lost');

interface Task {
  /** Null while the module loads. */
  readonly job: HeldMessage | null;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  abortReason?: JobAbortedError;
  /** What its calls with invalid arguments have thrown, by the id of the call. */
  refusals?: Map<number, unknown>;
}

/** `job` is null once its handler has ended. */
function callJob(job: HeldMessage | null, method: JobMethod, argument: unknown): Promise<unknown> {
  if (method !== 'waitFor' && method !== 'children') return job?.[method](argument as never) ?? Promise.resolve(false);
  if (job === null) throw new TypeError(`${method} was called after the job's handler had ended`);
  return method === 'children'
    ? job.childPage(argument as number)
    : job.waitFor(...(argument as Parameters<HeldMessage['waitFor']>));
}

export class HandlerThread implements ThreadListener {
  /** False once it has ended or was told to. */
  isUsable = true;
  readonly #clock: Clock;
  readonly #onIdleFailure: (error: unknown) => void;
  #thread: Thread | null = null;
  #task: Task | null = null;
  #runs = 0;
  /** The run whose code has ended the thread; null if that is not known. */
  #endedBy: number | null = null;
  #deadline: Timer | null = null;

  constructor(clock: Clock, onIdleFailure: (error: unknown) => void) {
    this.#clock = clock;
    this.#onIdleFailure = onIdleFailure;
  }

  async load(start: StartThread, url: string): Promise<void> {
    this.#thread = await start(THREAD_SCRIPT, { url, methods: JOB_METHODS }, this);
    await new Promise((resolve, reject) => {
      this.#task = { job: null, resolve, reject };
      this.#terminateAfter(LOAD_TIMEOUT_MS, new Error(`it did not load within ${LOAD_TIMEOUT_MS} ms`));
      if (!this.isUsable) this.close();
    });
  }

  /** Settles when the handler does, or when the thread ends. */
  run(job: HeldMessage): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (!this.isUsable) return resolve(THREAD_LOST);
      const task: Task = { job, resolve, reject };
      const run = (this.#runs += 1);
      this.#task = task;
      this.#post({ kind: 'run', run, fields: jobFields(job) });
      job.onAbort((reason) => {
        if (this.#task !== task) return;
        task.abortReason ??= reason;
        this.#post({ kind: 'abort', run, reason: errorFields(reason) });
        // The worker closes its threads itself.
        if (reason.kind === 'shutdown') return;
        // A handler may watch `lockLost` instead of its signal.
        if (job.usesSignal || reason.kind === 'lock-lost') this.#terminateAfter(GRACE_MS, reason);
        else this.#terminate(reason);
      });
    });
  }

  close(): void {
    const reason = this.#task?.abortReason ?? new Error('the worker was stopped');
    if (this.#task !== null) return this.#terminate(reason);
    this.isUsable = false;
    this.#post({ kind: 'exit' });
    this.#terminateAfter(GRACE_MS, reason);
  }

  /** The module and its libraries can post to the same port, so other messages are ignored. */
  onMessage(posted: unknown): void {
    const message = (posted as { readonly flotilla?: FromThread } | null | undefined)?.flotilla;
    if (message === undefined) return;
    switch (message.kind) {
      case 'ready':
        return this.#takeTask()?.resolve(undefined);
      case 'signal':
        return void this.#jobOf(message.run)?.signal;
      case 'call':
        return this.#call(message);
      case 'exiting':
        return void (this.#endedBy = message.run);
      case 'returned': {
        const task = this.#takeTask();
        // A call that was refused, and that the handler did not await, must not turn into an acknowledgement.
        const refused = message.unawaited.find((id) => task?.refusals?.has(id));
        return refused === undefined ? task?.resolve(unpack(message.value)) : task?.reject(task.refusals?.get(refused));
      }
      case 'threw': {
        const task = this.#takeTask();
        return task?.reject(message.isAbort ? task.abortReason : unpack(message.value));
      }
    }
  }

  onEnd(error: unknown): void {
    const isStray = this.#endedBy !== null && this.#endedBy !== this.#runs;
    if (isStray) this.#takeTask()?.resolve(THREAD_LOST);
    if (this.isUsable && this.#task === null) this.#onIdleFailure(error);
    this.isUsable = false;
    this.#takeTask()?.reject(error);
  }

  /** Null once its handler has ended. */
  #jobOf(run: number): HeldMessage | null {
    return run === this.#runs ? (this.#task?.job ?? null) : null;
  }

  #call({ run, id, method, argument }: JobCall): void {
    const fail = (error: unknown, isRefused = false): void =>
      this.#post({ kind: 'reply', id, error: errorFields(error), isRefused });
    try {
      const result = callJob(this.#jobOf(run), method, unpack(argument));
      result.then((value) => this.#post({ kind: 'reply', id, value }), fail);
    } catch (error) {
      if (this.#task !== null) (this.#task.refusals ??= new Map()).set(id, error);
      fail(error, true);
    }
  }

  #takeTask(): Task | null {
    const task = this.#task;
    this.#task = null;
    this.#deadline?.cancel();
    return task;
  }

  #terminateAfter(delayMs: number, reason: Error): void {
    this.#deadline?.cancel();
    this.#deadline = this.#clock.setTimer(millis(delayMs), () => this.#terminate(reason));
  }

  #terminate(reason: Error): void {
    this.isUsable = false;
    this.#thread?.terminate();
    this.#takeTask()?.reject(reason);
  }

  #post(message: ToThread): void {
    this.#thread?.post(message);
  }
}
