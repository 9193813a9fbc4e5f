/** Limits how long a handler may run: at the timeout its job or call fails and its signal is aborted. */
import { millis } from '../../../raft/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import { JobAbortedError } from './job-aborted-error.ts';

/** A job, or a consumer's call. */
interface Abortable {
  abort(reason: JobAbortedError): void;
  hasReported?(error: unknown): boolean;
}

/** Node's own functions wrap the reason of a signal in an `AbortError`. */
export function isCausedBy(error: unknown, reason: JobAbortedError): boolean {
  return (
    error === reason || (typeof error === 'object' && error !== null && 'cause' in error && error.cause === reason)
  );
}

/** The result rejects after `timeoutMs`, also if `handler` ignores its signal. `onError` gets what it throws after that. */
export function withTimeout<Input extends Abortable>(
  handler: (message: Input) => unknown,
  timeoutMs: number,
  clock: Pick<Clock, 'setTimer'>,
  onError: (error: unknown, message: Input) => void,
): (message: Input) => unknown {
  return (message) =>
    new Promise((resolve, reject) => {
      let timeout: JobAbortedError | null = null;
      const timer = clock.setTimer(millis(timeoutMs), () => {
        timeout = new JobAbortedError('timeout', `the handler did not finish within its timeout of ${timeoutMs} ms`);
        reject(timeout);
        message.abort(timeout);
      });
      const fail = (error: unknown): void => {
        if (timeout === null) reject(error);
        else if (!isCausedBy(error, timeout) && message.hasReported?.(error) !== true) onError(error, message);
      };
      void new Promise((done) => done(handler(message))).then(resolve, fail).finally(() => timer.cancel());
    });
}
