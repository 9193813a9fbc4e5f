/** The events of a queue as nodes send them to a listener, and the listener's place in each partition. */
import type { JobLabel } from './job-label.ts';
import type { AttemptError } from './job-reports.ts';

export const EVENT_TYPES = ['completed', 'failed', 'progress'] as const;

export const EVENT_LIMITS = {
  /** Of one queue or subscription. */
  listeners: 1000,
  /** A request has a cursor for each, and has to fit into the input of a generic request. */
  partitions: 1000,
  /** How long a listener counts after its last request, and how far it may fall behind without losing events. */
  holdMs: 60_000,
  waitMs: 5000,
  /** Polls that wait in one partition. One more ends the oldest wait early. */
  waits: 10_000,
} as const;

/**
 * Names with this prefix belong to callers that keep nothing but a position. They count as one listener, for which the leaders hold as
 * much log as for the slowest one. The rest of such a name only tells their waits apart.
 */
export const POLL_PREFIX = 'poll--';

/**
 * The next record to read, and how many of its events have been seen. `term` is that of the last record that was read, and
 * `subscription` the id of the subscription in this partition. Each of these two is -1 if it is not known.
 */
export type EventCursor = readonly [offset: number, seen: number, term: number, subscription: number];

/** Of a partition that was added after the listener began. */
export const FIRST_CURSOR: EventCursor = [0, 0, -1, -1];

export const isEventCursor = (value: unknown): value is EventCursor =>
  Array.isArray(value) &&
  value.length === FIRST_CURSOR.length &&
  FIRST_CURSOR.every((least, at) => Number.isSafeInteger(value[at]) && (value[at] as number) >= least);

export interface LoggedEvent {
  readonly type: (typeof EVENT_TYPES)[number];
  /** Of the job. */
  readonly offset: number;
  /** Empty for progress. */
  readonly cause: string;
  readonly isFinal: boolean;
  readonly error: AttemptError | null;
  /** The result or the progress as the worker sent it, in base64. */
  readonly value: string | null;
  /** Absent if the job has none, or its record has left the log. */
  readonly label?: JobLabel;
  /** Just after this event. */
  readonly cursor: EventCursor;
}

/** Log offsets, half-open, whose events cannot be read. `truncated`: the log has lost records that the listener had read. */
export interface EventGap {
  readonly reason: 'deleted' | 'damaged' | 'truncated';
  readonly from: number;
  readonly end: number;
}

export interface EventPage {
  /** It precedes the events. */
  readonly gap: EventGap | null;
  readonly events: readonly LoggedEvent[];
  readonly cursor: EventCursor;
}

export interface EventPages {
  readonly topicId: string;
  /** By partition. Text says why a partition could not be read this time. */
  readonly pages: readonly (EventPage | string)[];
}
