/** Makes one buried or delayed message ready, or up to `max` of a state, and returns their number. */
import { outOfRange } from '../service/index.ts';
import type { MessageId } from '../service/index.ts';
import { bulkRun, bulkStep, isCursor } from './bulk-run.ts';
import type { BulkProgress } from './bulk-run.ts';
import { READ } from './operation.ts';
import type { Operation } from './operation.ts';
import { partitionOf } from './partitions.ts';

export interface KickOptions {
  readonly state: 'buried' | 'delayed';
  readonly max: number;
}

const PERMISSION = { ...READ, withoutVhostGrants: true } as const;

export const kick: Operation<MessageId | KickOptions, number> = {
  permission: PERMISSION,
  allowsInternal: true,
  check: (_call, which) => outOfRange('offset' in which ? { offset: which.offset } : which),
  run: (call, which) =>
    'offset' in which
      ? call.context.queues.calls.kick(partitionOf(call, which.partition), { group: call.group, offset: which.offset })
      : bulkRun(call, { action: which.state, max: which.max }),
  audit: { change: (_which, kicked) => (kicked === 0 ? null : `kick ${kicked ?? 'the'} messages of`), isRoutine: true },
};

/** Repeat it with the returned cursor. */
export const kickStep: Operation<KickOptions & { readonly cursor?: string | undefined }, BulkProgress> = {
  fields: {
    state: (state) => state === 'buried' || state === 'delayed',
    max: (max) => Number.isSafeInteger(max) && Number(max) >= 1,
    cursor: isCursor,
  },
  permission: PERMISSION,
  allowsInternal: true,
  run: (call, { state, max, cursor }) => bulkStep(call, { action: state, max }, cursor),
  audit: {
    change: (_input, done) => (done?.count === 0 ? null : `kick ${done?.count ?? 'the'} messages of`),
    isRoutine: true,
  },
};
