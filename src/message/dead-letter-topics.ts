/** The default names and configs of dead-letter queues, which the broker and the client's consumer create. */

/** A dead letter stays until somebody deals with it. */
export const DEAD_LETTER_CONFIGS = { 'queue.dead.letter': 'bury', 'queue.delivery.limit': '-1' };

/** `group` is empty for a queue. */
export function defaultDeadLetterTopic(topic: string, group: string): string {
  const stem = group === '' ? topic : `${topic}.${group.replace(/[^\w.-]/g, '-')}`;
  return `${stem.slice(0, 245)}.dlq`;
}
