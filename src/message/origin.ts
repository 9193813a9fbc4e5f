/** The headers that say where a forwarded message came from and, for a dead letter, why. */
import type { RecordHeader } from '../../storage/batch/index.ts';
import { HEADERS } from './header-names.ts';
import { errorSummary, readErrors } from './job-reports.ts';
import type { AttemptError } from './job-reports.ts';
import { headerText, textHeader } from './message-options.ts';

export interface Origin {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export interface DeadLetter {
  readonly origin: Origin;
  /** The group that failed the message; null on a queue. */
  readonly group: string | null;
  /** `rejected`, `attempts`, `expired` or `overflow`. */
  readonly reason: string;
  readonly attempts: number;
  /** The last of `errors`, which are oldest first. */
  readonly error: AttemptError | null;
  readonly errors: readonly AttemptError[];
}

function headerNumber(headers: readonly RecordHeader[], name: string): number | null {
  const text = headerText(headers, name);
  return text !== null && /^\d{1,15}$/.test(text) ? Number(text) : null;
}

export function originHeaders({ topic, partition, offset }: Origin): RecordHeader[] {
  return [
    textHeader(HEADERS.originTopic, topic),
    textHeader(HEADERS.originPartition, partition),
    textHeader(HEADERS.originOffset, offset),
  ];
}

export function readOrigin(headers: readonly RecordHeader[]): Origin | null {
  const topic = headerText(headers, HEADERS.originTopic);
  const partition = headerNumber(headers, HEADERS.originPartition);
  const offset = headerNumber(headers, HEADERS.originOffset);
  return topic === null || partition === null || offset === null ? null : { topic, partition, offset };
}

export function deadLetterHeaders({
  origin,
  group,
  reason,
  attempts,
  errors = [],
}: Omit<DeadLetter, 'error' | 'errors'> & Partial<Pick<DeadLetter, 'errors'>>): RecordHeader[] {
  const last = errors.at(-1);
  return [
    ...originHeaders(origin),
    ...(group === null ? [] : [textHeader(HEADERS.originGroup, group)]),
    textHeader(HEADERS.deadLetterReason, reason),
    textHeader(HEADERS.deadLetterAttempts, attempts),
    ...(last === undefined
      ? []
      : [
          textHeader(HEADERS.deadLetterError, errorSummary(last)),
          textHeader(HEADERS.deadLetterErrors, JSON.stringify(errors)),
        ]),
  ];
}

/** Null if the message is not a dead letter. */
export function readDeadLetter(headers: readonly RecordHeader[]): DeadLetter | null {
  const origin = readOrigin(headers);
  const reason = headerText(headers, HEADERS.deadLetterReason);
  const attempts = headerNumber(headers, HEADERS.deadLetterAttempts);
  if (origin === null || reason === null || attempts === null) return null;
  const errors = readErrors(headerText(headers, HEADERS.deadLetterErrors));
  return {
    origin,
    group: headerText(headers, HEADERS.originGroup),
    reason,
    attempts,
    error: errors.at(-1) ?? null,
    errors,
  };
}
