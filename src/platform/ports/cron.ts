/** Cron expressions in time zones. It is a port because the library loads on first use and reads the runtime's time zone data. */

export interface Timetable {
  /** The first run after `time`, in milliseconds since 1970. Null if there is none. */
  next(time: number): number | null;
}

interface CronFault {
  readonly field: 'cron' | 'timeZone';
  readonly reason: string;
}

export type CronCompiler = (expression: string, timeZone: string | null) => Timetable | CronFault;

export interface CronPort {
  /** Never rejects. A null time zone is UTC. */
  load(): Promise<CronCompiler>;
}
