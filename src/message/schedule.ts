/** What a schedule is, its limits, and the headers that mark its runs. Shared by clients and nodes. */
import type { RecordHeader } from '../../storage/batch/index.ts';
import { DURATION_MAX_MS, HEADER_LIMITS, HEADERS } from './header-names.ts';
import { headerText, textHeader } from './message-options.ts';

export const MISSED_POLICIES = ['latest', 'skip', 'all'] as const;
export type MissedPolicy = (typeof MISSED_POLICIES)[number];

export const SCHEDULE_LIMITS = {
  nameLength: 128,
  cronLength: 256,
  timeZoneLength: 64,
  everyMsMin: 1000,
  /** Of the value and the headers of one schedule. */
  messageBytes: 64 << 10,
  /** Of one queue. */
  schedules: 1000,
  /** Far below the smallest segment. Otherwise repeating them would close a segment, whose reclaim would repeat them again. */
  totalBytes: 256 << 10,
} as const;

/** Exactly one of `cron` and `everyMs` is set. */
export interface ScheduleTiming {
  readonly cron: string | null;
  /** Null: UTC. */
  readonly timeZone: string | null;
  readonly everyMs: number | null;
}

export interface ScheduleMessage {
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

export interface ScheduleDefinition extends ScheduleTiming, ScheduleMessage {
  readonly name: string;
  readonly missed: MissedPolicy;
}

/** Times are milliseconds since 1970. */
/** Who set a schedule last. Its runs are sent with these rights. */
export interface ScheduleAuthor {
  readonly principal: `User:${string}`;
  /** The address that ACLs by host are matched with. */
  readonly host: string;
  /** The cluster stored this user. One with a token or a certificate has no record that could be deleted. */
  readonly isStoredUser: boolean;
}

export interface ScheduleStatus extends ScheduleTiming {
  readonly name: string;
  readonly missed: MissedPolicy;
  /** In the past while a run is overdue. */
  readonly nextRunAt: number | null;
  readonly lastRunAt: number | null;
  /** Why the run that is due has not been enqueued, or why the next one will not be. */
  readonly problem: string | null;
  /** Null unless it was asked for and the caller may read the queue. */
  readonly message: ScheduleMessage | null;
}

export interface ScheduledRun {
  readonly name: string;
  /** When the run was due, in milliseconds since 1970. */
  readonly time: number;
}

const NAME = /^[A-Za-z0-9][\w.:@-]*$/;

export function invalidScheduleName(name: string): string | null {
  if (name.length <= SCHEDULE_LIMITS.nameLength && NAME.test(name)) return null;
  const allowed = `1 to ${SCHEDULE_LIMITS.nameLength} letters, digits and . _ : @ -, starting with a letter or digit`;
  return `name: invalid value ${JSON.stringify(name.slice(0, 48))}; expected ${allowed}`;
}

/** Starts with the name of the field. The cron expression and the time zone are parsed later, by the leader. */
export function invalidTiming({ cron, timeZone, everyMs }: ScheduleTiming): string | null {
  const { cronLength, timeZoneLength, everyMsMin } = SCHEDULE_LIMITS;
  if ((cron === null) === (everyMs === null)) return 'cron and every: set exactly one of them';
  if (cron !== null && cron.length > cronLength) return `cron: longer than ${cronLength} characters`;
  if (timeZone !== null && timeZone.length > timeZoneLength)
    return `timeZone: longer than ${timeZoneLength} characters`;
  if (everyMs === null) return null;
  if (timeZone !== null) return 'timeZone: applies to a cron expression, not to an interval';
  return Number.isInteger(everyMs) && everyMs >= everyMsMin && everyMs <= DURATION_MAX_MS
    ? null
    : `every: invalid value ${everyMs} ms; expected 1 second to ${HEADER_LIMITS.durationDays} days`;
}

export function runHeaders({ name, time }: ScheduledRun): readonly RecordHeader[] {
  return [textHeader(HEADERS.schedule, name), textHeader(HEADERS.scheduledAt, time)];
}

/** Null unless the message is a run of a schedule, or a forwarded copy of one. */
export function readScheduledRun(headers: readonly RecordHeader[]): ScheduledRun | null {
  const name = headerText(headers, HEADERS.schedule);
  const time = name === null ? null : headerText(headers, HEADERS.scheduledAt);
  return name !== null && time !== null && /^\d{1,15}$/.test(time) ? { name, time: Number(time) } : null;
}
