/** The contract between a connection and the protocol that is spoken on it. */
import type { SessionDetails } from './session-details.ts';
import type { ReceiveBuffers } from '../../storage/index.ts';

/** Why a connection is closed. `message` may be sent to the client. */
export interface CloseCause {
  readonly kind:
    /** The client has said goodbye, or has hung up and its requests are finished. */
    | 'done'
    /** The node is stopping or fenced. */
    | 'shutdown'
    | 'operator'
    /** The client broke a rule or a limit. Logged and counted. */
    | 'error'
    | 'login-timeout'
    | 'idle'
    /** The rest of a partly sent response may have left the log, or cannot be read. */
    | 'log-changed'
    | 'log-failed'
    /** The client does not read, and others need the response memory. */
    | 'stuck';
  readonly message: string;
}

/** The client has done nothing wrong, so the messages that it holds have not failed. */
export const isForced = ({ kind }: CloseCause): boolean => kind === 'shutdown' || kind === 'operator';

export interface ConsumerInfo {
  /** The name that the protocol's clients use. */
  readonly queue: string;
  /** The stored topic, or the routing table's key of a temporary queue. */
  readonly topic: string;
  /** The consumer tag, subscription id or group; empty if the protocol has none. */
  readonly tag: string;
  /** Null: unlimited. */
  readonly prefetch: number | null;
  readonly unacknowledged: number;
}

/** A queue that ends with its connection. */
export interface ExclusiveQueue {
  readonly name: string;
  /** Its key in the routing table. */
  readonly topic: string;
  /** Ready or unacknowledged. */
  readonly messages: number;
}

/** One protocol's codec and state for one connection. The connection calls it; `read` and `start` are never re-entered. */
export interface Session<Request = unknown> {
  /** Where large requests are received. The session must `hold` each of them. */
  readonly buffers?: ReceiveBuffers;
  /** Decodes the next request from `connection.input`. Null: more bytes are needed. */
  read(): Request | null;
  /** False: the request must wait. It is offered again by `connection.advance()`, after a flush and when congestion ends. */
  start(request: Request): boolean;
  /** The memory that a decoded request takes. It is charged while the request waits. */
  sizeOf(request: Request): number;
  /**
   * For a session whose `start` only queues the request. It is read without asking the scheduler, and asks `connection.yields()`
   * before it runs a request. This is called when that wait is over, even if the connection has closed meanwhile.
   */
  startQueued?(): void;
  /** True: `start` has taken requests that have not run yet. */
  hasQueued?(): boolean;
  /** True: `read` is not called now. */
  isBusy?(): boolean;
  /** Bytes of incomplete requests that the session has taken out of `input`. At most one request of the largest size. */
  partialBytes?(): number;
  /** True while some of those bytes wait for the node's work budget. Call `connection.advance()` when that ends. */
  waitsForBudget?(): boolean;
  /** The announced size of the incomplete request. */
  expectedBytes?(): number;
  /** True while the client waits for the node, and so is not idle. */
  isWorking?(): boolean;
  /** Writes what is ready. Called once in a turn with `connection.flushSoon()`, and before `onClose`. */
  flush?(): void;
  /** Receives the bytes instead of `connection.input`, for WebSocket and HTTP/2. */
  onData?(chunk: Buffer): void;
  /** The socket's queue is empty again. Only needed with `connection.asStream()`. */
  onDrain?(): void;
  /** `connection.isCongested` may have changed: stop or resume deliveries. */
  onCongestion?(isCongested: boolean): void;
  /** The socket is not read for lack of request memory, or is read again. Under load this changes many times a second. */
  onBlocked?(isBlocked: boolean): void;
  /** The user was deleted or has a new password, or the token has expired. Without this method the connection fails. */
  onLoginEnded?(message: string): void;
  /** The client will send no more, and with `connection.isGone` receives no more. Without this method a half-close ends both directions. */
  onHangUp?(): void;
  /** True: it holds what others may wait for, such as deliveries or an exclusive name. Once it is gone, a `GoneDeadline` applies. */
  blocksOthers?(): boolean;
  /** The client has hung up and all its requests have started: close once they are finished. Called after every further advance. */
  finish(): void;
  /** The node is about to close the connection for a reason of its own. It may start sends that the client would not repeat. */
  beforeShutdown?(): void;
  /** Called once. Releases what the client holds. What it writes is still sent. */
  onClose(cause: CloseCause): void;
  consumers?(): Iterable<ConsumerInfo>;
  exclusiveQueues?(): readonly ExclusiveQueue[];
  /** Null unless it has opened a virtual host. */
  details?(): SessionDetails | null;
}
