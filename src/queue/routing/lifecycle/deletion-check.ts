/** Decides at a partition's leader whether a conditional deletion may take the partition, and seals it in the same step. */
import type { QueueLeader, Subscription } from '../../engine/index.ts';
import { QUEUE_GROUP } from '../../engine/index.ts';
import { LEADERSHIP_LOST, ok, queueError } from '../../service/index.ts';
import type { QueueError, Result } from '../../service/index.ts';

export interface Conditions {
  readonly ifEmpty: boolean;
  readonly ifUnused: boolean;
}

/** The value of a seal, as JSON. On partition 0 it is the decision to delete. */
export interface Seal {
  readonly attempt: string;
  /** Ready messages: of this partition, or on partition 0 of the whole queue. */
  readonly messages: number;
  readonly partitions: number;
  /** The decision holds only while the queue has `queue.transient`. */
  readonly ifTransient?: true;
  /** With `ifTransient`: the end of the log when it was sealed. */
  readonly logEnd?: number;
}

export interface Check {
  readonly ifEmpty: boolean;
  /** An error if consumers stand in the way. */
  readonly refuseUse: (subscription: Subscription) => QueueError | null;
  /** How long to wait for messages that are being forwarded. */
  readonly waitMs: number;
  /** Called with the number of ready messages, in the same step as the check. False if the log takes no writes. */
  readonly onClear?: (messages: number) => boolean;
}

/** The messages of `conflict` errors complete the sentence "queue 'q' in vhost '/' …", the first two as in RabbitMQ. */
export const IN_USE = queueError('conflict', 'in use');
export const NOT_EMPTY = queueError('conflict', 'not empty');
const STILL_FORWARDING = queueError('conflict', 'not empty: messages are still being forwarded');
/** The retry finds out whether the queue is gone. */
export const BEING_DELETED = queueError('unavailable', 'the queue is being deleted');
const NOT_CURRENT = queueError('unavailable', 'the queue index is behind the log');
const UNWRITABLE = queueError('unavailable', 'the log takes no writes');

export const encodeSeal = (seal: Seal): Uint8Array => Buffer.from(JSON.stringify(seal));

export function sealOf({ seal }: QueueLeader): Seal | null {
  return seal && (JSON.parse(Buffer.from(seal).toString()) as Seal);
}

/** `isFinal`: waiting does not help. */
function inspect(leader: QueueLeader, check: Check): { readonly result: Result<number>; readonly isFinal: boolean } {
  const final = (result: Result<number>): ReturnType<typeof inspect> => ({ result, isFinal: true });
  if (leader.closed) return final(LEADERSHIP_LOST);
  if (leader.seal !== null) return final(BEING_DELETED);
  const subscription = leader.subscription(QUEUE_GROUP);
  if (subscription === null || !leader.isCurrent) return { result: NOT_CURRENT, isFinal: false };
  const use = check.refuseUse(subscription);
  if (use !== null) return final(use);
  const { counts, events } = subscription.stats();
  // As in RabbitMQ, unacknowledged messages do not count.
  if (check.ifEmpty && counts.ready + counts.delayed + counts.buried + counts.uncommitted + counts.waiting > 0)
    return final(NOT_EMPTY);
  if (counts.buried > 0 && events.refused > 0)
    return final(queueError('conflict', 'has dead letters that their target refused: kick or purge them'));
  if (leader.isForwarding(QUEUE_GROUP)) return { result: STILL_FORWARDING, isFinal: false };
  return final(check.onClear?.(counts.ready) === false ? UNWRITABLE : ok(counts.ready));
}

/** Resolves to the number of ready messages. */
export async function checkDeletion(leader: QueueLeader, check: Check): Promise<Result<number>> {
  let outcome: Result<number> = LEADERSHIP_LOST;
  await leader.until(() => {
    const { result, isFinal } = inspect(leader, check);
    // A turn that has just appended a record says nothing new about the obstacle.
    if (result !== NOT_CURRENT || outcome === LEADERSHIP_LOST) outcome = result;
    return isFinal;
  }, check.waitMs);
  return leader.closed ? LEADERSHIP_LOST : outcome;
}
