/** What clients and nodes share about child jobs: their limits, and the headers that a leader adds to a delivery but never stores. */
import type { RecordHeader } from '../../storage/batch/index.ts';
import { ROUTING_HEADER_PREFIX } from './header-names.ts';
import type { ErrorDetails } from './job-reports.ts';
import { headerText, textHeader } from './message-options.ts';

export const WAIT_LIMITS = {
  children: 10_000,
  bytes: 32 << 20,
  partitions: 256,
  batches: 1024,
  /** Levels of children below the first parent. */
  depth: 16,
  stageBytes: 256,
  timeoutMs: 365 * 86_400_000,
  /** Outcomes in one response. */
  page: 1000,
  /** Jobs whose relatives one request asks for. */
  relatives: 128,
} as const;

export const FAILURE_POLICIES = ['fail', 'continue', 'bury'] as const;
export type FailurePolicy = (typeof FAILURE_POLICIES)[number];

/** Whether the last of a job's errors is that of its wait. */
export function hasFailedWait(errors: readonly ErrorDetails[]): boolean {
  const last = errors.at(-1);
  return last?.worker === null && (last.name === 'ChildFailed' || last.name === 'WaitTimedOut');
}

/** The topic id says nothing to a reader who may not describe the queue, and never names a later queue of the same name. */
export interface ChildPlace {
  readonly topicId: string;
  readonly partition: number;
  readonly offset: number;
}

/** The stack of a `ChildFailed` error. */
export function childStack({ topicId, partition, offset }: ChildPlace): string {
  return `    at topic id ${topicId}, partition ${partition}, offset ${offset}`;
}

/** Null unless the error is that of a wait, and has a {@link childStack}. */
export function failedChildOf({ name, worker, stack }: ErrorDetails): ChildPlace | null {
  if (name !== 'ChildFailed' || worker !== null) return null;
  const [, topicId, partition, offset] =
    /^ {4}at topic id (\S+), partition (\d{1,9}), offset (\d{1,15})$/.exec(stack ?? '') ?? [];
  return topicId === undefined ? null : { topicId, partition: Number(partition), offset: Number(offset) };
}

/** On a child, whose worker must send its result whether or not the queue keeps results. */
export const CHILD_HEADER: RecordHeader = textHeader(`${ROUTING_HEADER_PREFIX}child`, '');
const STAGE_HEADER = `${ROUTING_HEADER_PREFIX}stage`;

/** Where a parent goes on. */
export interface Stage {
  readonly stage: string;
  /** Encoded like a result. */
  readonly state: Uint8Array;
  /** Of the delivery that began the wait. */
  readonly token: number;
}

export const isWaitHeader = ({ key }: RecordHeader): boolean => key === CHILD_HEADER.key || key === STAGE_HEADER;

export function stageHeader({ stage, state, token }: Stage): RecordHeader {
  return textHeader(STAGE_HEADER, `${token} ${Buffer.from(state).toString('base64')} ${stage}`);
}

/** Null before the first wait. */
export function readStage(headers: readonly RecordHeader[]): Stage | null {
  const [token, state, ...stage] = headerText(headers, STAGE_HEADER)?.split(' ') ?? [];
  return state === undefined
    ? null
    : { token: Number(token), state: Buffer.from(state, 'base64'), stage: stage.join(' ') };
}
