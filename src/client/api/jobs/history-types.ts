/** The public types of `flotilla/client` for the history of a queue or subscription. */
import type { Message, Sent } from '../topics/topic-types.ts';

/** `deleted`: cancelled. `forwarded`: moved to a dead-letter queue or another topic. */
export type FinishCause =
  | 'acked'
  | 'purged'
  | 'deleted'
  | 'expired'
  | 'overflow'
  | 'rejected'
  | 'attempts'
  | 'dropped'
  | 'forwarded';

/** Selects messages by when and how they were finished, not by when they were sent. */
export interface HistoryRange {
  /** A `Date`, milliseconds since 1970, ISO 8601 with a time zone, or a time ago such as `'-30m'`. Inclusive. */
  readonly from?: Date | number | string | undefined;
  readonly to?: Date | number | string | undefined;
  readonly cause?: FinishCause | readonly FinishCause[] | undefined;
}

export interface HistoryOptions extends HistoryRange {
  /** Default: 10. */
  readonly max?: number | undefined;
}

/** Needs `from` or `ids`. Without `cause`, it leaves out `forwarded`. */
export interface ReplayOptions extends HistoryRange {
  /** Only these messages, at most 1,000. */
  readonly ids?: readonly (Sent | Sent['id'])[] | undefined;
  /** Also replays the copies of an earlier replay that a worker has handled. */
  readonly again?: boolean | undefined;
  /** Only counts. */
  readonly dryRun?: boolean | undefined;
}

export interface FinishedMessage extends Message {
  readonly cause: FinishCause;
  /** Why it was `forwarded`. A failed job has `attempts`, `rejected`, `expired` or `overflow`, and a moved one `redrive` or `due`. */
  readonly forwardCause: string | null;
  /** Milliseconds from its last delivery to its acknowledgement; null if that is not known. */
  readonly runMs: number | null;
  /** Milliseconds since 1970. */
  readonly finishedAt: number;
  /** Its deliveries. */
  readonly attempts: number;
}

export interface Replayed {
  readonly replayed: number;
  /** Left out because they were replayed and handled before. See `again`. */
  readonly skipped: number;
}

/** These calls need the policy option `history`. */
export interface HistoryCalls {
  /** Finished and purged messages, newest first. */
  history(options?: HistoryOptions): Promise<FinishedMessage[]>;
  /** Sends finished messages again, with new ids. If it fails, call it again: no message is replayed twice. */
  replay(options: ReplayOptions): Promise<Replayed>;
}
