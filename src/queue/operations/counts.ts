/** The counts of a queue or subscription, one entry per partition. */
import { QUEUE_GROUP } from '../engine/index.ts';
import { mapResult, ok } from '../service/index.ts';
import type { Counts, QueueError } from '../service/index.ts';
import type { Operation } from './operation.ts';
import { onPartitions } from './partitions.ts';

export const counts: Operation<undefined, readonly Counts[]> = {
  permission: { topic: 'describe', group: 'describe' },
  allowsInternal: true,
  async run(call) {
    const { context, group } = call;
    let missing: QueueError | null = null;
    const all = await onPartitions(call, async (to) => {
      const stats = await context.queues.calls.stats(to, { group });
      if (stats.kind === 'ok' || stats.code !== 'not-found' || group === QUEUE_GROUP)
        return mapResult(stats, (one) => [one]);
      // A share group has no subscription on a partition until a member attaches there.
      missing = stats;
      return ok([]);
    });
    const found = mapResult(all, (each) => each.flat());
    return found.kind === 'ok' && found.value.length === 0 ? (missing ?? found) : found;
  },
  audit: null,
};
