/**
 * Purges or kicks all partitions of a subscription in steps of at most about half a second.
 *
 * The first step only fixes the end of each partition, and returns it in a cursor. Any step can be repeated on any node: it
 * touches nothing beyond those ends, and the leaders remember what it has counted.
 */
import type { BulkAction, BulkPosition, PurgeFilter } from '../engine/index.ts';
import { mapResult, ok, queueError } from '../service/index.ts';
import type { Result } from '../service/index.ts';
import type { Call, OperationContext } from './operation.ts';
import { onPartitions, partitionOf } from './partitions.ts';

export interface BulkProgress {
  /** Purged or kicked since the first step. */
  readonly count: number;
  /** What was waiting at the first step. Consumers may take some of it first. */
  readonly total: number;
  /** Null at the end. */
  readonly cursor: string | null;
}

export interface BulkPlan {
  readonly action: BulkAction;
  /** Of a kick. */
  readonly max?: number;
  /** Of a purge. */
  readonly only?: PurgeFilter;
}

interface Part extends BulkPosition {
  readonly partition: number;
  /** Of the subscription. */
  readonly id: number;
}

interface BulkRun {
  readonly run: string;
  readonly total: number;
  /** The count of the partitions that are done. */
  readonly done: number;
  readonly parts: readonly Part[];
}

/** It has to fit into the input of a generic request. */
const CURSOR_LENGTH_MAX = 60_000;
const BAD_CURSOR = queueError('invalid', 'cursor must be the one that the previous call returned');
const OTHER_SUBSCRIPTION = queueError(
  'conflict',
  'the run began on another subscription, or on one that was since replaced; start again',
);
const NUMBER = /^\d{1,15}$/;

export const isCursor = (value: unknown): boolean => value === undefined || typeof value === 'string';

export const isRunId = (value: unknown): value is string => typeof value === 'string' && /^[\w-]{12}$/.test(value);

export function newRunId({ random }: OperationContext): string {
  return Buffer.from(random.bytes(9)).toString('base64url');
}

function encodeCursor({ topic }: Call, { action }: BulkPlan, { run, total, done, parts }: BulkRun): string {
  const rows = parts.map(({ partition, id, next, end, count, max }) =>
    [partition, id, next, end, count, max].join(':'),
  );
  return [topic.id, action, run, `${total}:${done}`, ...rows].join(',');
}

function decodeCursor({ topic }: Call, plan: BulkPlan, cursor: string): Result<BulkRun> {
  const [topicId, action, run = '', ...texts] = cursor.slice(0, CURSOR_LENGTH_MAX + 1).split(',');
  const rows = texts.map((text) => text.split(':'));
  const isValid = rows.every((row, at) => row.length === (at === 0 ? 2 : 6) && row.every((cell) => NUMBER.test(cell)));
  if (!isValid || rows.length < 2 || action !== plan.action || !isRunId(run)) return BAD_CURSOR;
  if (topicId !== topic.id) return queueError('conflict', `${topic.name} was deleted and created again meanwhile`);
  const [[total = 0, done = 0] = [], ...rest] = rows.map((row) => row.map(Number));
  const parts = rest.map(([partition = 0, id = 0, next = 0, end = 0, count = 0, max = 0]) => ({
    partition,
    id,
    next,
    end,
    count,
    max,
  }));
  const isInOrder = parts.every(({ partition }, at) => partition > (parts[at - 1]?.partition ?? -1));
  return isInOrder && cursor.length <= CURSOR_LENGTH_MAX ? ok({ run, total, done, parts }) : BAD_CURSOR;
}

async function begin(call: Call, { action, max = Infinity }: BulkPlan): Promise<Result<BulkRun>> {
  const { context, group } = call;
  const starts = await onPartitions(call, (to) => context.queues.calls.bulkBegin(to, { group, action }));
  if (starts.kind === 'error') return starts;
  const parts: Part[] = [];
  let total = 0;
  // Messages that fail during a kick are among the delayed ones, and must not use up the count of the others.
  const spare = action === 'delayed' ? starts.value.reduce((left, start) => left - start.total, max) : 0;
  const extra = Math.floor(Math.max(0, spare) / starts.value.length);
  for (const [partition, { id, end, total: waiting }] of starts.value.entries()) {
    const share = Math.min(waiting, Math.ceil(max) - total);
    total += share;
    if (end > 0 && (share > 0 || action === 'purge'))
      parts.push({ partition, id, next: 0, end, count: 0, max: Math.min(share + extra, end) });
  }
  return ok({ run: newRunId(context), total, done: 0, parts });
}

async function advance(call: Call, { action, only }: BulkPlan, current: BulkRun): Promise<Result<BulkRun>> {
  const [{ context, group }, { run }] = [call, current];
  const steps = current.parts.map(async ({ partition, id, ...from }) => {
    const step = await context.queues.calls.bulkStep(partitionOf(call, partition), {
      group,
      action,
      id,
      run,
      from,
      ...(only && { only }),
    });
    if (step.kind === 'error') return step;
    return step.value === 'other' ? OTHER_SUBSCRIPTION : ok<Part>({ ...step.value, partition, id });
  });
  const parts: Part[] = [];
  let { done } = current;
  for (const step of await Promise.all(steps)) {
    if (step.kind === 'error') return step;
    if (step.value.next < step.value.end) parts.push(step.value);
    else done += step.value.count;
  }
  return ok({ ...current, done, parts });
}

/** Without a cursor, it begins a run. */
export async function bulkStep(call: Call, plan: BulkPlan, cursor: string | undefined): Promise<Result<BulkProgress>> {
  let current = cursor === undefined ? await begin(call, plan) : decodeCursor(call, plan, cursor);
  if (cursor !== undefined && current.kind === 'ok') current = await advance(call, plan, current.value);
  while (current.kind === 'ok' && encodeCursor(call, plan, current.value).length > CURSOR_LENGTH_MAX)
    current = await advance(call, plan, current.value);
  return mapResult(current, (run) => ({
    count: run.parts.reduce((sum, { count }) => sum + count, run.done),
    total: run.total,
    cursor: run.parts.length === 0 ? null : encodeCursor(call, plan, run),
  }));
}

/** All steps in one call, for the ports that have no cursor. Only a step that takes too long ends it. */
export async function bulkRun(call: Call, plan: BulkPlan): Promise<Result<number>> {
  let current = await begin(call, plan);
  while (current.kind === 'ok' && current.value.parts.length > 0) current = await advance(call, plan, current.value);
  return mapResult(current, ({ done }) => done);
}
