/** The listeners of a worker, and the rules that turn the outcomes of its jobs into events. */
import { decodeReport } from '../../../message/index.ts';
import type { SettleAction } from '../../queue/queue-requests.ts';
import type { SettleOutcome } from '../../queue/settler.ts';
import { checkFunction, oneOf } from '../arguments.ts';
import type { ErrorListener } from '../topics/topic-types.ts';
import type { HeldMessage } from './held-message.ts';
import type { Failure, WorkerEvents } from './worker-types.ts';

type Events = WorkerEvents<HeldMessage>;
type Listener = (...args: never) => unknown;

export const WORKER_EVENTS = ['active', 'progress', 'completed', 'failed', 'lockLost', 'drained'] as const;

/** If the node is too old to tell, `isFinal` throws like `isLastAttempt`, but only in a listener that reads it. */
function failureOf(job: HeldMessage, action: SettleAction): Failure {
  if (action !== 'retry' || job.attemptLimit !== null) return { isFinal: action !== 'retry' || job.isLastAttempt };
  return {
    get isFinal(): boolean {
      return job.isLastAttempt;
    },
  };
}

export class WorkerListeners {
  readonly #onError: ErrorListener;
  /** A list is replaced and never changed, so a listener may call `on` and `off`. */
  readonly #lists: Partial<Record<keyof Events, readonly Listener[] | undefined>> = {};
  readonly #lost = new WeakSet<HeldMessage>();
  #isDrained = false;

  constructor(onError: ErrorListener) {
    this.#onError = onError;
  }

  add(event: string, listener: Listener): void {
    const name = oneOf('event', event, WORKER_EVENTS);
    checkFunction('listener', listener);
    this.#lists[name] = [...(this.#lists[name] ?? []), listener];
  }

  remove(event: string, listener: Listener): void {
    const name = oneOf('event', event, WORKER_EVENTS);
    const others = this.#lists[name]?.filter((each) => each !== listener);
    this.#lists[name] = others?.length === 0 ? undefined : others;
  }

  get hearsFailures(): boolean {
    return this.#lists.failed !== undefined;
  }

  get awaitsDrain(): boolean {
    return !this.#isDrained && this.#lists.drained !== undefined;
  }

  started(job: HeldMessage): void {
    this.#isDrained = false;
    if (this.#lists.active !== undefined) this.#emit('active', job);
  }

  progressed(job: HeldMessage, report: Uint8Array): void {
    if (this.#lists.progress === undefined) return;
    const progress = decodeReport(report);
    this.#emit('progress', job, 'value' in progress ? progress.value : undefined);
  }

  /** @param value the result or the error */
  settled(job: HeldMessage, action: SettleAction, outcome: SettleOutcome, value: unknown): void {
    if (outcome === 'stale') this.lost(job);
    // A node also confirms the acknowledgement of a job that was cancelled, or finished by another worker.
    if (job.isLockLost || (outcome !== 'ok' && outcome !== 'superseded')) return;
    if (action === 'ack' && this.#lists.completed !== undefined) this.#emit('completed', job, value);
    else if (action === 'retry' || action === 'reject' || action === 'bury')
      this.#emit('failed', job, value, failureOf(job, action));
  }

  waitFailed(job: HeldMessage, { name, message }: Pick<Error, 'name' | 'message'>): void {
    this.#emit('failed', job, Object.assign(new Error(message), { name }), { isFinal: true });
  }

  lost(job: HeldMessage): void {
    if (this.#lost.has(job)) return;
    this.#lost.add(job);
    this.#emit('lockLost', job);
  }

  drained(): void {
    if (!this.awaitsDrain) return;
    this.#isDrained = true;
    this.#emit('drained');
  }

  #emit<Name extends keyof Events>(event: Name, ...args: Events[Name]): void {
    for (const listener of this.#lists[event] ?? [])
      new Promise((resolve) => resolve(listener(...(args as never)))).catch((error: unknown) =>
        this.#onError(error, args[0]),
      );
  }
}
