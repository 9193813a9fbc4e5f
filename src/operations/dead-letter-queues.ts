/** Which queues hold dead letters, among those that a client has listed. */
import type { QueueDescription } from '../client/index.ts';

/**
 * Those that a node names as a subscription's target. A source may be deleted, without a leader, or described by an older node, so a
 * configured or default name counts too.
 */
export function deadLetterQueuesAmong(queues: readonly QueueDescription[]): readonly QueueDescription[] {
  const subscriptions = queues.flatMap((queue) => queue.subscriptions);
  const targets = new Set([
    ...subscriptions.flatMap(({ deadLetterQueues }) => deadLetterQueues),
    ...[...queues, ...subscriptions].map(({ configs }) => configs['queue.dead.letter.topic']),
  ]);
  return queues.filter(({ name, mode }) => mode === 'queue' && (targets.has(name) || name.endsWith('.dlq')));
}
