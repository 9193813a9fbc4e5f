/** The unfinished messages that have come back from their consumers most often, in all partitions. */
import { QUEUE_GROUP } from '../engine/index.ts';
import type { ReturningMessage } from '../engine/index.ts';
import { mapResult, notWithin, ok } from '../service/index.ts';
import type { MessageId, QueueError } from '../service/index.ts';
import type { Operation } from './operation.ts';
import { onPartitions } from './partitions.ts';

export const returning: Operation<{ readonly max: number }, readonly (ReturningMessage & MessageId)[]> = {
  fields: { max: Number.isSafeInteger },
  permission: { topic: 'describe', group: 'describe' },
  allowsInternal: true,
  check: (_call, { max }) => notWithin('max', max, 1, 1000),
  async run(call, { max }) {
    const { context, group, topic } = call;
    const missing: QueueError[] = [];
    const all = await onPartitions(call, async (to) => {
      const found = await context.queues.calls.returning(to, { group });
      if (found.kind === 'ok' || found.code !== 'not-found' || group === QUEUE_GROUP)
        return mapResult(found, (messages) => messages.map((each) => ({ partition: to.partition, ...each })));
      // A share group has no subscription on a partition until a member attaches there.
      missing.push(found);
      return ok([]);
    });
    if (missing[0] !== undefined && missing.length === topic.partitions.length) return missing[0];
    return mapResult(all, (each) =>
      each
        .flat()
        .sort((left, right) => right.returns - left.returns || left.offset - right.offset)
        .slice(0, max),
    );
  },
  audit: null,
};
