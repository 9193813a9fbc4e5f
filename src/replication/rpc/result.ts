/** How a call between nodes ends. Calls never reject: every expected failure is a value. */

export type RpcErrorCode =
  /** The node is not connected. Nothing was sent. */
  | 'unreachable'
  /** The connection was lost. The request may have been handled. */
  | 'unavailable'
  /** No response came in time. The request may have been handled. */
  | 'timeout'
  /** The node does not serve the method. */
  | 'unsupported'
  /** The request or the response cannot be decoded. */
  | 'invalid'
  | 'too-large'
  /** The handler threw, or the node is overloaded. */
  | 'failed';

export interface RpcError<Code extends string = RpcErrorCode> {
  readonly kind: 'error';
  readonly code: Code;
  readonly message: string;
  /** Lets a caller that treats all errors alike read `value` without a check. */
  readonly value?: never;
}

export type RpcResult<Value, Code extends string = RpcErrorCode> =
  | { readonly kind: 'ok'; readonly value: Value }
  | RpcError<Code>;

export function rpcError<Code extends RpcErrorCode>(code: Code, message: string): RpcError<Code> {
  return { kind: 'error', code, message };
}

/** The wire carries only the message of a failed request. Every release words these three the same way. */
export function errorFromPeer(message: string): RpcError {
  if (message.startsWith('unknown method ')) return rpcError('unsupported', message);
  if (message.startsWith('malformed ')) return rpcError('invalid', message);
  return rpcError(message.endsWith(' bytes is too long') ? 'too-large' : 'failed', message);
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
