/** The default names and configs of dead-letter queues, and the headers of the letters that the client's consumer stores. */
import type { RecordHeader } from '../../storage/batch/index.ts';
import { headerText } from './message-options.ts';

export const CONSUMER_LETTER_PREFIX = 'dead-letter-';

/** Any producer can write these headers, so they are for display only. */
export interface ConsumerLetter {
  /** A message id. */
  readonly origin: string;
  readonly group: string;
  readonly attempts: string;
  readonly error: string;
}

export function readConsumerLetter(headers: readonly RecordHeader[]): ConsumerLetter | null {
  const read = (field: string): string | null => headerText(headers, CONSUMER_LETTER_PREFIX + field);
  const [origin, group, attempts, error] = [read('origin'), read('group'), read('attempts'), read('error')];
  return origin === null || group === null || attempts === null
    ? null
    : { origin, group, attempts, error: error ?? '' };
}

/** A dead letter stays until somebody deals with it. */
export const DEAD_LETTER_CONFIGS = { 'queue.dead.letter': 'bury', 'queue.delivery.limit': '-1' };

/** `group` is empty for a queue. */
export function defaultDeadLetterTopic(topic: string, group: string): string {
  const stem = group === '' ? topic : `${topic}.${group.replace(/[^\w.-]/g, '-')}`;
  return `${stem.slice(0, 245)}.dlq`;
}
