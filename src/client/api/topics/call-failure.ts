/** Which failure decides about a handler's call, and whether it uses one of `maxAttempts`. */
import { CommitError } from '../../queue/commit-error.ts';
import type { Failure, HandlerCall } from './handler-call.ts';

export const isQueueFull = (error: unknown): boolean =>
  error instanceof CommitError && error.code === 'POLICY_VIOLATION';

/** An outage or a full queue says nothing about the message, and must not make it a dead letter. */
export function usesAttempt({ error }: Failure): boolean {
  if (!(error instanceof CommitError)) return true;
  return !(error.retriable || error.outcome === 'unknown' || isQueueFull(error));
}

/** A failed transaction explains a timeout. If it uses no attempt, it also explains whatever the handler threw in its place. */
export function decidingFailure({ failure, aborts }: HandlerCall, thrown: Failure | null): Failure | null {
  if (failure === null || thrown === null) return failure ?? thrown;
  const hasTimedOut = aborts?.reason?.kind === 'timeout';
  return !usesAttempt(failure) || (hasTimedOut && usesAttempt(thrown)) ? failure : thrown;
}
