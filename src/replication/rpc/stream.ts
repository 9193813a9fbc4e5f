/**
 * The declaration of a stream between nodes, and its two ends. A stream opens with a request and ends with a result.
 *
 * Nodes trust their peers, so most methods do not check every field. But a failed assertion in a handler ends the process:
 * declare `isRequest` if a field of the request could fail one.
 */
import type { RequestCheck } from './method.ts';
import type { RpcError, RpcResult } from './result.ts';

/** Whatever its handler does, a stream can end with one of these. */
export type StreamError = RpcError<'unavailable' | 'unsupported' | 'invalid' | 'too-large'>;
export type StreamResult = RpcResult<unknown, string>;

/**
 * The caller sends `Command`s and the server `Event`s. All four types are plain data, as with `defineMethod`. Neither side may change
 * a value that it has sent, because a stream to the own node copies nothing.
 */
export interface StreamMethod<Request, End extends StreamResult, Command = never, Event = never> {
  readonly name: string;
  /** A request that fails this check ends its stream as `invalid`. */
  readonly isRequest?: RequestCheck | undefined;
  /** Whether nobody waits for this request. It and its successful result then share the frames of other messages. */
  isUnawaited?(this: void, request: Request): boolean;
  /** Never set; it carries the types. */
  readonly types?: [Request, End, Command, Event];
}

export interface CallerStream<Command = unknown> {
  /** An unawaited command waits a few milliseconds for another frame to the node. */
  send(command: Command, isUnawaited?: boolean): void;
  /** Ends that wait. */
  flush(): void;
  /** The listener hears nothing more. */
  abort(): void;
}

export interface CallerListener<Event = unknown, End = StreamResult> {
  onMessage?(event: Event): void;
  onEnd(result: End | StreamError): void;
}

/** After the stream has ended, `send` and `end` do nothing. */
export interface ServerStream<Event = unknown, End = StreamResult> {
  send(event: Event): void;
  end(result: End): void;
  /** Events wait for room on the link to the caller's node. With `isSmall`, other streams' large events do not count. */
  isClogged(isSmall?: boolean): boolean;
  /** Calls back once no such event waits any more, which may be at once. */
  afterSent(callback: () => void, isSmall?: boolean): void;
  /** For what a handler throws in a later turn. It is treated as if it had been thrown at once. */
  readonly onThrow: (error: unknown) => void;
}

export interface ServerListener<Command = unknown> {
  onMessage(command: Command): void;
  /** The caller gave up or is unreachable. */
  onAbort(): void;
}

/** A handler returns its listener, or the result that ends the stream. */
export type Served<End, Command> = ServerListener<Command> | End | Promise<End>;
