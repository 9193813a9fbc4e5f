/** Discards one message. The error is `not-found` if it is in none of `states`. */
import { OK, outOfRange, queueError } from '../service/index.ts';
import type { MessageId, MessageState } from '../service/index.ts';
import { READ } from './operation.ts';
import type { Operation } from './operation.ts';
import { partitionOf } from './partitions.ts';

export const NOT_HELD: readonly MessageState[] = ['ready', 'delayed', 'buried', 'waiting'];

export const cancel: Operation<MessageId & { readonly states?: readonly MessageState[] | undefined }, null> = {
  permission: { ...READ, withoutVhostGrants: true },
  allowsInternal: true,
  check: (_call, { offset }) => outOfRange({ offset }),
  async run(call, { partition, offset, states = NOT_HELD }) {
    const result = await call.context.queues.calls.cancel(partitionOf(call, partition), {
      group: call.group,
      offset,
      states,
    });
    if (result.kind === 'error') return result;
    return result.value[0] === 'ok'
      ? OK
      : queueError('not-found', `no message at offset ${offset} is ${states.join(' or ')}`);
  },
  audit: { change: ({ partition, offset }) => `cancel message ${partition}:${offset} of`, isRoutine: true },
};
