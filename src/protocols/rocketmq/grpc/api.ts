/** The messages of RocketMQ's gRPC API, and how a request is refused: with a status in the response's body. */
import { apache } from '../../../generated/rocketmq.js';
import type { google } from '../../../generated/rocketmq.js';
import type { QueueError, QueueErrorCode } from '../../../queue/service/index.ts';

export type { apache };
export const { v2 } = apache.rocketmq;
export const { Code } = v2;
export type StatusCode = apache.rocketmq.v2.Code;

export interface Status {
  readonly code: StatusCode;
  readonly message: string;
}

export interface Refusal extends Status {
  readonly kind: 'refused';
}

export const SUCCESS: Status = { code: Code.OK, message: 'OK' };

const CODES: Readonly<Record<QueueErrorCode, StatusCode>> = {
  'not-found': Code.TOPIC_NOT_FOUND,
  conflict: Code.BAD_REQUEST,
  invalid: Code.BAD_REQUEST,
  'too-large': Code.MESSAGE_BODY_TOO_LARGE,
  denied: Code.FORBIDDEN,
  stale: Code.INVALID_RECEIPT_HANDLE,
  full: Code.TOO_MANY_REQUESTS,
  unsupported: Code.UNSUPPORTED,
  unavailable: Code.INTERNAL_SERVER_ERROR,
};

export function refusal(code: StatusCode, message: string): Refusal {
  return { kind: 'refused', code, message };
}

/** `codes` replaces the usual status of some errors. */
export function refusalOf(error: QueueError, codes: Partial<typeof CODES> = {}): Refusal {
  return refusal(codes[error.code] ?? CODES[error.code], error.message);
}

export function isRefusal(value: object): value is Refusal {
  return 'kind' in value && value.kind === 'refused';
}

/** The status of a response with several entries. */
export function commonStatus(entries: readonly { readonly status: Status }[]): Status {
  const first = entries[0]?.status ?? SUCCESS;
  return entries.every(({ status }) => status.code === first.code)
    ? first
    : { code: Code.MULTIPLE_RESULTS, message: 'the entries have different results' };
}

/** A Duration or a Timestamp. */
type Time = google.protobuf.Duration.$Properties;

export function millisOf({ seconds, nanos }: Time): number {
  return (seconds ?? 0) * 1000 + Math.trunc((nanos ?? 0) / 1e6);
}

export function timeOf(milliseconds: number): Time {
  const seconds = Math.floor(milliseconds / 1000);
  return { seconds, nanos: Math.floor(milliseconds - seconds * 1000) * 1e6 };
}
