/** The state, errors, progress and result of messages of one partition, finished or not. */
import type { JobQuery } from '../engine/index.ts';
import { ok, outOfRange, REQUEST_TIMEOUT_MS } from '../service/index.ts';
import type { Jobs } from '../service/index.ts';
import { withLetters, withOrphans } from './admin/failed-jobs.ts';
import { READ } from './operation.ts';
import type { Operation } from './operation.ts';
import { partitionOf } from './partitions.ts';

export const jobs: Operation<JobQuery & { readonly partition: number; readonly findsLetters?: boolean }, Jobs> = {
  permission: { ...READ, withoutVhostGrants: true },
  allowsInternal: true,
  check: (_call, { offsets }) =>
    offsets.map((offset) => outOfRange({ offset })).find((error) => error !== null) ?? null,
  async run(call, { partition, offsets, waitMs, findsLetters }) {
    const found = await call.context.queues.calls.jobs(
      partitionOf(call, partition),
      { group: call.group, offsets, waitMs },
      REQUEST_TIMEOUT_MS + (waitMs ?? 0),
    );
    if (found.kind === 'error' || waitMs !== null) return found;
    const all = await withLetters(call, partition, found.value.jobs, findsLetters);
    if (all.kind === 'error') return all;
    return ok({
      ...found.value,
      jobs: findsLetters === true ? await withOrphans(call, partition, all.value) : all.value,
    });
  },
  audit: null,
};
