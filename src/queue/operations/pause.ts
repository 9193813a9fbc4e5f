/** Delivers nothing for a time, as beanstalkd's pause-tube does. A duration of 0 resumes, and so does a leader change. */
import { mapResult, outOfRange } from '../service/index.ts';
import { READ } from './operation.ts';
import type { Operation } from './operation.ts';
import { onPartitions } from './partitions.ts';

export const pause: Operation<{ readonly durationMs: number }, null> = {
  permission: { ...READ, withoutVhostGrants: true },
  allowsInternal: true,
  check: (_call, input) => outOfRange(input),
  async run(call, { durationMs }) {
    const paused = await onPartitions(call, (to) =>
      call.context.queues.calls.pause(to, { group: call.group, durationMs }),
    );
    return mapResult(paused, () => null);
  },
  audit: { change: ({ durationMs }) => (durationMs === 0 ? 'resume' : 'pause'), isRoutine: true },
};
