/** Commits the frames of a transaction. Missing queues are created first, and stay if the commit fails. */
import type { RoutedTransaction } from '../../queue/routing/index.ts';
import { commitFailure } from '../../server/index.ts';
import { isRabbitMq, namesQueue } from './destination.ts';
import { refusal } from './frame.ts';
import type { Outgoing } from './sender.ts';
import type { SessionContext } from './session-context.ts';
import type { Outcome } from './step.ts';

export async function commitFrames(
  { creation, connection }: SessionContext,
  outgoing: readonly Outgoing[],
  settlements: RoutedTransaction['settlements'],
): Promise<Outcome> {
  const sends = outgoing.map(({ message, destination }) => ({
    ...message,
    mustRoute: destination.kind !== 'topic' && !isRabbitMq(destination),
  }));
  const result = await creation.commit({ sends, settlements, mayBeSplit: true }, outgoing);
  if (result.kind === 'error') return refusal(commitFailure(result));
  for (const { destination, hasGroup } of outgoing) {
    if (hasGroup && namesQueue(destination)) creation.checkGroups(destination.name);
    connection.countPublished();
  }
  return result;
}
