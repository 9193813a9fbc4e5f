/** The public types of `flotilla/client` for flow control. */
import type { Duration } from '../topics/topic-types.ts';

export interface Backoff {
  /** `'exponential'` doubles the delay after each failure. */
  readonly type: 'exponential' | 'fixed';
  /** After the first failure. */
  readonly delay: Duration;
  /** The longest delay. Default: 365 days. */
  readonly max?: Duration | undefined;
  /** From 0 (default) to 1: each delay is shortened by a random share of up to this much. */
  readonly jitter?: number | undefined;
}

export interface RateLimit {
  readonly max: number;
  readonly per: Duration;
}

export interface FlowOptions {
  /** At most `max` deliveries in any period, to all workers together. Null removes the limit. */
  readonly rateLimit?: RateLimit | null | undefined;
  /** Most messages that all workers together hold at once, or `Infinity`. */
  readonly maxConcurrency?: number | undefined;
  /** Most messages with the same `orderKey`, or else `key`, that they hold at once, or `Infinity`. Needs a single partition. */
  readonly maxConcurrencyPerKey?: number | undefined;
  /** Replaces `retry`. */
  readonly backoff?: Backoff | undefined;
}

export interface RetryOptions {
  /** Deliveries before this message is dead-lettered. Overrides the queue's `maxAttempts`. */
  readonly attempts?: number | undefined;
  /** Overrides the queue's `retry` or `backoff`. */
  readonly backoff?: Backoff | undefined;
}

export interface Pausable {
  /** Stops deliveries to all consumers until `resume`. Sends go on, and workers finish what they already hold. */
  pause(): Promise<void>;
  resume(): Promise<void>;
}
