/**
 * Cron expressions as timetables. croner parses them and finds the next matching wall-clock time; this file maps that to a time zone.
 * croner's own `Cron` class is not used: it reads the real clock, and steps through a daylight saving gap second by second.
 *
 * As in Vixie cron, an expression with a fixed time of day runs once if that time is repeated, and at the end of the gap if it is
 * skipped. One with `*` or a step in its time of day follows the clock.
 */
import type * as Croner from 'croner';
import type { CronCompiler } from '../ports/index.ts';

type OffsetAt = (time: number) => number;

interface WallClockPattern {
  readonly isFixedTime: boolean;
  /** Wall-clock times are written as if they were UTC. */
  next(local: number): number | null;
}

const SECOND = 1000;
/** No zone changes its offset twice within this time. */
const DAY = 86_400_000;
/** Longer than the wait for 29 February on a given weekday. */
const SEARCH_MS_MAX = 50 * 365 * DAY;
/** Not an offset such as +01:00, which only some versions of Node.js accept. */
const ZONE_NAME = /^[a-z][\w+/-]*$/i;
const SYNTAX = { mode: '5-or-6-parts', sloppyRanges: true, fixedTimeRule: 'no-wildcard' } as const;
const FIELDS = 'expected 5 fields (minute, hour, day, month, weekday), 6 with seconds first, or a name such as @daily';

/** Null if the runtime does not know the zone. */
function zoneOffsets(timeZone: string): OffsetAt | null {
  if (!ZONE_NAME.test(timeZone)) return null;
  try {
    const formatter = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
    return (time) => {
      const [, sign = '+', hours = 0, minutes = 0] = /GMT(\D)(\d\d):(\d\d)/.exec(formatter.format(time)) ?? [];
      return (sign === '+' ? 1 : -1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
    };
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** The first second after `from` without `offset`. There is one at or before `to`. */
function offsetChange(offsetAt: OffsetAt, offset: number, from: number, to: number): number {
  let [low, high] = [from / SECOND, to / SECOND];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (offsetAt(middle * SECOND) === offset) low = middle;
    else high = middle;
  }
  return high * SECOND;
}

function isRepeated(offsetAt: OffsetAt, time: number): boolean {
  const earlier = offsetAt(time - DAY);
  const setBackMs = earlier - offsetAt(time);
  return setBackMs > 0 && offsetAt(time - setBackMs) === earlier;
}

function nextInZone(pattern: WallClockPattern, offsetAt: OffsetAt, after: number): number | null {
  let from = Math.floor(after / SECOND) * SECOND;
  // `offset` is the one in force just after `from`.
  for (let offset = offsetAt(from); from < after + SEARCH_MS_MAX;) {
    const local = pattern.next(from + offset);
    if (local === null) return null;
    const run = local - offset;
    const checked = Math.min(run, from + DAY);
    if (offsetAt(checked) !== offset) {
      const change = offsetChange(offsetAt, offset, from, checked);
      [from, offset] = [change - SECOND, offsetAt(change)];
      if (pattern.isFixedTime && local < change + offset) return change;
    } else if (checked === run && !(pattern.isFixedTime && isRepeated(offsetAt, run))) return run;
    else {
      // A change that is a day away from both ends neither repeats nor skips a match.
      from = Math.max(checked, run - DAY);
      offset = offsetAt(from);
    }
  }
  return null;
}

/** The library is an argument, so the caller decides when it is loaded. */
export function cronCompiler({ CronDate, CronPattern }: typeof Croner): CronCompiler {
  const zones = new Map<string, OffsetAt>();
  const parse = (expression: string): WallClockPattern => {
    const pattern = new CronPattern(expression, undefined, SYNTAX);
    const next = (local: number): number | null =>
      new CronDate(new Date(local), 0).increment(pattern, {}, false)?.getTime() ?? null;
    return { isFixedTime: pattern.isFixedTime, next };
  };
  return (expression, timeZone) => {
    const offsetAt = timeZone === null ? () => 0 : (zones.get(timeZone.toLowerCase()) ?? zoneOffsets(timeZone));
    if (offsetAt === null) return { field: 'timeZone', reason: 'expected an IANA name such as Europe/Paris' };
    if (timeZone !== null) zones.set(timeZone.toLowerCase(), offsetAt);
    try {
      parse(expression);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const hasFields = [5, 6].includes(expression.trim().split(/\s+/).length);
      return { field: 'cron', reason: hasFields ? error.message.replace(/^CronPattern: /, '') : FIELDS };
    }
    // A parsed expression takes 80 KB, so none is kept.
    return { next: (time) => nextInZone(parse(expression), offsetAt, time) };
  };
}
