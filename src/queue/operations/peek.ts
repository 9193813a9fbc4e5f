/** One unfinished message, or the first `max` of a state in the order in which they leave it. */
import { mapResult, MESSAGES_MAX, outOfRange } from '../service/index.ts';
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
  permission: READ,
  allowsInternal: true,
  check: (_call, which) => outOfRange('offset' in which ? { offset: which.offset } : which),
  async run(call, which) {
    const [{ group }, { calls }] = [call, call.context.queues];
    if ('offset' in which) return calls.peek(partitionOf(call, which.partition), { group, offset: which.offset });
    const max = Math.min(which.max, MESSAGES_MAX);
    const peeked = await onPartitions(call, (to) => calls.peek(to, { group, state: which.state, max }));
    return mapResult(peeked, (all) => (all.length === 1 ? all.flat() : all.flat().sort(leavingOrder).slice(0, max)));
  },
  audit: null,
};
