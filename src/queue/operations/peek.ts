/** One unfinished message, or the first `max` of a state in the order in which they leave it. */
import { denied, mapResult, MESSAGES_MAX, outOfRange } from '../service/index.ts';
import type { MessageId, MessageState, PeekedMessage } from '../service/index.ts';
import { READ } from './operation.ts';
import type { Operation } from './operation.ts';
import { onPartitions, partitionOf } from './partitions.ts';

function leavingOrder(left: PeekedMessage, right: PeekedMessage): number {
  const byPriority = left.state === 'ready' ? left.priority - right.priority : 0;
  return byPriority || (left.dueAt ?? left.appendedAt) - (right.dueAt ?? right.appendedAt);
}

export const peek: Operation<
  MessageId | { readonly state: MessageState; readonly max: number },
  readonly PeekedMessage[]
> = {
  // RabbitMQ shows ready messages too, by getting and requeueing them.
  permission: { ...READ, withoutVhostGrantsFor: (which) => !('offset' in which) && which.state !== 'ready' },
  allowsInternal: true,
  check: (_call, which) => outOfRange('offset' in which ? { offset: which.offset } : which),
  async run(call, which) {
    const [{ group }, { calls }] = [call, call.context.queues];
    if ('offset' in which) {
      const found = await calls.peek(partitionOf(call, which.partition), { group, offset: which.offset });
      // beanstalkd's workers look up the jobs that they hold.
      if (found.kind === 'error' || found.value.every(({ state }) => state === 'ready' || state === 'acquired'))
        return found;
      return denied(call.access?.withoutVhostGrants() ?? null, 'read', call.topic.name) ?? found;
    }
    const max = Math.min(which.max, MESSAGES_MAX);
    const peeked = await onPartitions(call, (to) => calls.peek(to, { group, state: which.state, max }));
    return mapResult(peeked, (all) => (all.length === 1 ? all.flat() : all.flat().sort(leavingOrder).slice(0, max)));
  },
  audit: null,
};
