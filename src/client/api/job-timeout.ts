/** Limits how long a handler may run: at the timeout its job fails and its signal is aborted. */
import { millis } from '../../../raft/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import type { HeldMessage } from './jobs/held-message.ts';
import { JobAbortedError } from './job-aborted-error.ts';
import type { ErrorListener, Handler } from './topics/topic-types.ts';

/** Node's own functions wrap the reason of a signal in an `AbortError`. */
function isCausedBy(error: unknown, reason: JobAbortedError): boolean {
  return (
    error === reason || (typeof error === 'object' && error !== null && 'cause' in error && error.cause === reason)
  );
}

/** The result rejects after `timeoutMs`, also if `handler` ignores its signal. `onError` gets what it throws after that. */
export function withTimeout(
  handler: Handler<HeldMessage>,
  timeoutMs: number,
  clock: Clock,
  onError: ErrorListener,
): Handler<HeldMessage> {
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
        else if (!isCausedBy(error, timeout) && !message.hasReported(error)) onError(error, message);
      };
      void new Promise((done) => done(handler(message))).then(resolve, fail).finally(() => timer.cancel());
    });
}
