/** One deadline and one signal for all steps of an admin call. These calls are rare, so they poll. */
import { millis } from '../../../raft/index.ts';
import type { CallOptions, Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { checkInteger, checkNames } from '../options.ts';
import type { AdminOptions } from './api.ts';

const POLL_INTERVAL = millis(10);
const CALLS_MAX = 100;

export interface AdminCall {
  /** Completes "timed out: …". */
  waitingFor: () => string;
  /** Set once the group may act on the request even if this call fails. */
  isRequested: boolean;
  /** Runs a call of the group, and repeats it if the log's own timeout ends it first. */
  step(action: (options: CallOptions) => Promise<unknown>): Promise<void>;
  /** Rejects when the call has timed out or was aborted, or the group has stopped. */
  pause(): Promise<void>;
}

export class AdminCalls {
  readonly #group: Group;
  /** The function that ends each pending call. */
  readonly #pending = new Set<(reason: LogError) => void>();

  constructor(group: Group) {
    this.#group = group;
  }

  onStopped(error: LogError): void {
    for (const end of this.#pending) end(error);
  }

  async run<Value>(
    name: string,
    work: (call: AdminCall) => Promise<Value>,
    options: AdminOptions = {},
  ): Promise<Value> {
    const group = this.#group;
    const { clock } = group.host.ports;
    checkNames(name, options, ['signal', 'timeoutMs']);
    const { signal, timeoutMs = group.settings.timeoutMs } = options;
    checkInteger('timeoutMs', timeoutMs, 1, 2 ** 31 - 1);
    if (group.stopped !== null) throw group.stopped;
    if (this.#pending.size >= CALLS_MAX) throw new LogError('overloaded', `${CALLS_MAX} admin calls are pending`);
    // oxlint-disable-next-line no-restricted-globals -- the group's calls take a signal; only the Clock port times it
    const ending = new AbortController();
    const call: AdminCall = {
      step: (action) =>
        action({ signal: ending.signal }).then(
          () => undefined,
          (error: unknown) =>
            error instanceof LogError && error.code === 'timeout' ? call.step(action) : Promise.reject(error as Error),
        ),
      waitingFor: () => group.diagnosis(),
      isRequested: false,
      pause: () =>
        new Promise<void>((resume) => clock.setTimer(POLL_INTERVAL, resume)).then(() => ending.signal.throwIfAborted()),
    };
    return new Promise((resolve, reject) => {
      const release = (): void => {
        timer.cancel();
        signal?.removeEventListener('abort', onAbort);
        this.#pending.delete(end);
      };
      const end = ({ code, message, cause }: Pick<LogError, 'code' | 'message' | 'cause'>): void => {
        release();
        reject(new LogError(code, message, { mayHaveCommitted: call.isRequested, cause }));
        ending.abort();
      };
      const onAbort = (): void => end({ code: 'aborted', message: `${name} was aborted`, cause: signal?.reason });
      const timer = clock.setTimer(millis(timeoutMs), () =>
        end({ code: 'timeout', message: `${name} timed out after ${timeoutMs} ms: ${call.waitingFor()}` }),
      );
      if (signal?.aborted === true) return onAbort();
      signal?.addEventListener('abort', onAbort);
      this.#pending.add(end);
      // `work` may throw at once, on a bad argument.
      new Promise<Value>((done) => done(work(call))).finally(release).then(resolve, reject);
    });
  }
}
