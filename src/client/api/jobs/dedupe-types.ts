/** The public types of `flotilla/client` for deduplication at send. */
import type { Duration } from '../topics/topic-types.ts';

export interface DedupeOptions {
  /** A later message with the same id within the window is dropped, and its `send` resolves to the first one. At most 256 bytes. */
  readonly dedupeId?: string | undefined;
  /** Counts from the first send. Default: the queue's `dedupeWindow`. */
  readonly dedupeWindow?: Duration | undefined;
  /** Delays the message. A later one with the same `dedupeId` within this time replaces it, and waits in its turn. */
  readonly debounce?: Duration | undefined;
  /** Your own id, for `get`, `result` and `cancel`. While its job is unfinished, a `send` with it resolves to that job. Queues only. */
  readonly jobId?: string | undefined;
}

export interface QueueDedupeOptions {
  /** For messages with a `dedupeId` and no window of their own. Default: 1 hour. */
  readonly dedupeWindow?: Duration | undefined;
}
