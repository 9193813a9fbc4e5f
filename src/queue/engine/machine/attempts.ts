/**
 * Which deliveries count towards the delivery limit.
 *
 * A consumer that is lost while it holds several messages may not have started most of them, and nobody knows which one stopped
 * it. Those deliveries are *interrupted*, and no message is dead-lettered for them. A message whose interruptions and failures
 * leave it one attempt is a *suspect*: it is delivered alone, and dead-lettered if its consumer is lost again.
 */
import { backoffSteps } from '../../../message/index.ts';
import { isMobile } from './holders.ts';
import { unpackBackoff } from './packed-backoff.ts';
import { hashOf } from './run.ts';
import type { Run } from './run.ts';
import type { Cause, SubscriptionPolicy, Uncounted } from './types.ts';

/** `lost`: the consumer went away or let the lock expire, and held nothing else. */
export type Ending = 'failed' | 'lost' | Uncounted;

/**
 * Whether the next delivery of a waiting message must be alone.
 *
 * @param failsTogether the consumer releases whole batches, so any failure may have been a neighbour's (KAFKA-17541)
 */
export function isSuspect(run: Run, policy: SubscriptionPolicy, failsTogether: boolean): boolean {
  const deliveryLimit = run.attemptsMax || policy.deliveryLimit;
  const used = run.attempts - run.requeues;
  return deliveryLimit !== null && (failsTogether ? used : run.interruptions) > 0 && used >= deliveryLimit - 1;
}

/** How the current delivery of an acquired message counts. `exhausted`: the message is dead-lettered. */
export function countDelivery(
  run: Run,
  policy: SubscriptionPolicy,
  ending: Ending,
): Uncounted | 'failed' | 'exhausted' {
  const { hasRequeues = false } = policy;
  const deliveryLimit = run.attemptsMax || policy.deliveryLimit;
  if (ending === 'requeued' && hasRequeues) return ending;
  if (deliveryLimit === null) return 'failed';
  const used = run.attempts - run.requeues;
  const wasSuspect = run.interruptions > 0 && used >= deliveryLimit;
  if (ending === 'interrupted' && hasRequeues && !wasSuspect) return ending;
  return (ending === 'failed' ? used - run.interruptions : used) >= deliveryLimit ? 'exhausted' : 'failed';
}

/** Whether `work` or `receive` retries a job without a delivery limit. Even without a delay it must yield, or no other job would run. */
export function retriesForEver(run: Run, policy: SubscriptionPolicy, cause: Cause): boolean {
  return cause === 'released' && isMobile(run.owner) && (run.attemptsMax || policy.deliveryLimit) === null;
}

/** The jitter of {@link lostDelay}. It separates a message that crashes its consumer from those that were held with it. */
export const LOST_JITTER = 0.5;

/**
 * The delay of a message whose consumer was lost. The first time there is none, because most crashes have another cause. Without
 * one after that, a message that crashes its consumer would be first in line after each restart.
 */
export function lostDelay(run: Run, policy: SubscriptionPolicy): number {
  return scheduledDelay(run, policy, run.attempts - run.requeues - 1);
}

/** The delay after the current delivery, by the message's own backoff or else the retry schedule, before its jitter. */
export function scheduledDelay(
  run: Run,
  { retryScheduleMs }: SubscriptionPolicy,
  failures = run.attempts - run.requeues - run.interruptions,
): number {
  const steps = run.backoff === 0 ? retryScheduleMs : backoffSteps(unpackBackoff(run.backoff));
  return steps[Math.min(failures, steps.length) - 1] ?? 0;
}

/** The largest share of {@link scheduledDelay} that is left out at random. */
export function jitterOf(run: Run, { retryJitterPercent = 0 }: SubscriptionPolicy): number {
  return (run.backoff === 0 ? retryJitterPercent : unpackBackoff(run.backoff).jitterPercent) / 100;
}

/** From 0 to below 1, and different for each delivery. The machine has no source of randomness. */
export function randomShare(offset: number, token: number): number {
  return (hashOf(`${offset} ${token} jitter`) - 1) / 2 ** 52;
}

/** The linear backoff of `queue.delayed.retry` after the current delivery. */
export function backoffDelay(run: Run, { delayedRetry }: SubscriptionPolicy, isRequeued: boolean): number {
  if (delayedRetry === undefined) return 0;
  const { after, minMs, maxMs } = delayedRetry;
  if (after !== 'all' && after !== (isRequeued ? 'returned' : 'failed')) return 0;
  return Math.min(minMs * Math.max(run.attempts - run.requeues - Number(isRequeued), 1), maxMs);
}
