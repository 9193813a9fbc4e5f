/** Discards the messages that no consumer holds, and returns their number. */
import { bulkRun, bulkStep, isCursor } from './bulk-run.ts';
import type { BulkProgress } from './bulk-run.ts';
import type { Operation } from './operation.ts';

const PLAN = { action: 'purge' } as const;
const PERMISSION = { topic: 'purge', topicWithGroup: 'read', group: 'delete' } as const;

export const purge: Operation<undefined, number> = {
  permission: PERMISSION,
  allowsInternal: true,
  run: (call) => bulkRun(call, PLAN),
  audit: { change: () => 'purge' },
};

/** Repeat it with the returned cursor. */
export const purgeStep: Operation<{ readonly cursor?: string | undefined }, BulkProgress> = {
  fields: { cursor: isCursor },
  permission: PERMISSION,
  allowsInternal: true,
  run: (call, { cursor }) => bulkStep(call, PLAN, cursor),
  audit: { change: ({ cursor }, done) => (cursor === undefined && done?.cursor != null ? null : 'purge') },
};
