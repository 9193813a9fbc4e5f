/** How a call to the queue service ends. Calls never reject: every expected failure is a value. */

export type QueueErrorCode =
  /** No such queue, subscription, partition or message. */
  | 'not-found'
  /** The name belongs to a plain topic, or to a queue that was declared differently. */
  | 'conflict'
  | 'invalid'
  | 'too-large'
  | 'denied'
  /** The receipt no longer holds the message: its lock expired, or the message is finished. */
  | 'stale'
  /** A length limit, or the node's publish buffer, is exhausted. */
  | 'full'
  /** A node does not serve the request, or the cluster's feature level is too low. */
  | 'unsupported'
  /** No leader responded in time. The operation may have been applied. */
  | 'unavailable';

export interface QueueError {
  readonly kind: 'error';
  readonly code: QueueErrorCode;
  readonly message: string;
  /** With `full`: the queue's length limit refused the message, and no buffer. */
  readonly isLengthLimit?: true;
  /** The target has no disk space: with `full` for a forwarded batch, with `unavailable` for a publish. */
  readonly isDiskFull?: true;
  /** With `conflict`: the ordered queue has grown to this count since the message's partition was chosen. */
  readonly partitionCount?: number;
  /** With `denied`: the permission of the operation that the caller lacks. */
  readonly lacks?: { readonly operation: string; readonly type: 'topic' | 'group' };
}

export type Result<Value = null> = { readonly kind: 'ok'; readonly value: Value } | QueueError;

export function ok<Value>(value: Value): Result<Value> {
  return { kind: 'ok', value };
}

export const OK: Result = ok(null);

export function queueError(code: QueueErrorCode, message: string): QueueError {
  return { kind: 'error', code, message };
}

export function mapResult<From, To>(result: Result<From>, change: (value: From) => To): Result<To> {
  return result.kind === 'ok' ? ok(change(result.value)) : result;
}
