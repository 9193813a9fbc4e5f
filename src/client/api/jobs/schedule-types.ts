/** The public types of `flotilla/client` for cron and interval schedules. */
import type { Duration } from '../topics/topic-types.ts';

/** A cron expression with 5 fields, or 6 with seconds first. Or an interval of at least a second, counted from now. */
export type When = string | { readonly every: Duration };

export interface TimingOptions {
  /** An IANA name such as `Europe/Paris`, for a cron expression. Default: UTC. */
  readonly timeZone?: string | undefined;
  /** Of runs that are over a minute late, enqueue the `'latest'` (default), none (`'skip'`), or `'all'` of the last 7 days. */
  readonly missed?: 'latest' | 'skip' | 'all' | undefined;
}

/** Times are milliseconds since 1970. */
export interface Schedule {
  readonly name: string;
  readonly cron: string | null;
  readonly timeZone: string | null;
  /** The interval in milliseconds. */
  readonly every: number | null;
  readonly missed: 'latest' | 'skip' | 'all';
  /** In the past while a run is overdue. */
  readonly nextRunAt: number | null;
  /** When the last enqueued run was due. */
  readonly lastRunAt: number | null;
  /** Why the run that is due has not been enqueued, such as a full queue. */
  readonly problem: string | null;
  /** What each run sends. Null without read permission. */
  readonly message: ScheduledMessage | null;
}

export interface ScheduledMessage {
  readonly value: Buffer | null;
  /** Send options appear as `flotilla-` headers. */
  readonly headers: Readonly<Record<string, string>>;
  text(): string;
  json<T = unknown>(): T;
}

/** The run of a schedule that a message is. */
export interface ScheduledRun {
  readonly name: string;
  /** When it was due, in milliseconds since 1970. */
  readonly time: number;
}

export interface Scheduling<Options, Data = unknown> {
  /**
   * Has the cluster send `value` at each run, exactly once. It replaces the schedule of that name. With the same timing, the
   * schedule keeps its place, so this may be called at every start.
   */
  schedule(name: string, when: When, value: Data, options?: Options): Promise<Schedule>;
  /** Sorted by name. */
  schedules(): Promise<Schedule[]>;
  /** Runs that were enqueued stay. False if there was no such schedule. */
  unschedule(name: string): Promise<boolean>;
}
