/** Makes one buried or delayed message ready, or up to `max` of a state, and returns their number. */
import { ok, outOfRange } from '../service/index.ts';
import type { MessageId } from '../service/index.ts';
import { READ } from './operation.ts';
import type { Operation } from './operation.ts';
import { partitionOf } from './partitions.ts';

export const kick: Operation<MessageId | { readonly state: 'buried' | 'delayed'; readonly max: number }, number> = {
  permission: { ...READ, withoutVhostGrants: true },
  allowsInternal: true,
  check: (_call, which) => outOfRange('offset' in which ? { offset: which.offset } : which),
  async run(call, which) {
    const [{ topic, group }, { calls }] = [call, call.context.queues];
    if ('offset' in which) return calls.kick(partitionOf(call, which.partition), { group, offset: which.offset });
    let kicked = 0;
    for (const { index } of topic.partitions) {
      const result = await calls.kick(partitionOf(call, index), { group, state: which.state, max: which.max - kicked });
      if (result.kind === 'error') return result;
      kicked += result.value;
    }
    return ok(kicked);
  },
  audit: { change: (_which, kicked) => (kicked === 0 ? null : `kick ${kicked ?? 'the'} messages of`), isRoutine: true },
};
