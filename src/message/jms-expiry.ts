/**
 * ActiveMQ's shared dead-letter queue takes no non-persistent message that has expired. Here that holds only for JMS producers,
 * which must ask for that mode. Over STOMP it is the default, so an expired message is kept as a dead letter.
 */
import type { RecordHeader } from '../../storage/batch/index.ts';
import { headerText } from './message-options.ts';
import { JMS_HEADERS } from './jms-fields.ts';

export const DEAD_LETTER_QUEUE = 'ActiveMQ.DLQ';

/** @param cause why it leaves its queue; one that expires on its way to the application is `rejected` */
export function isExpiredTransient(headers: readonly RecordHeader[], cause: string, now: number): boolean {
  if (headerText(headers, JMS_HEADERS.flags)?.includes('transient') !== true) return false;
  if (headerText(headers, JMS_HEADERS.types) === null) return false;
  const expires = Number(headerText(headers, JMS_HEADERS.expires) ?? Infinity);
  return cause === 'expired' || (cause === 'rejected' && expires <= now);
}
