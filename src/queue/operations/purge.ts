/** Discards the messages that no consumer holds, and returns their number. */
import { mapResult } from '../service/index.ts';
import type { Operation } from './operation.ts';
import { onPartitions } from './partitions.ts';

export const purge: Operation<undefined, number> = {
  permission: { topic: 'purge', topicWithGroup: 'read', group: 'delete' },
  allowsInternal: true,
  async run(call) {
    const purged = await onPartitions(call, (to) => call.context.queues.calls.purge(to, { group: call.group }));
    return mapResult(purged, (counts) => counts.reduce((sum, count) => sum + count, 0));
  },
  audit: { change: () => 'purge' },
};
