/** Which run of a schedule comes next. A pure function of the timetable, the last run and the time, so every leader decides alike. */
import type { MissedPolicy } from '../../../message/index.ts';
import type { Timetable } from '../../../platform/ports/index.ts';

/** A run that is overdue by more than this is missed. A failover takes less, so it drops no run under any policy. */
export const MISSED_AFTER_MS = 60_000;
/** How far the policy `all` goes back. It bounds the backlog after a jump of the clock. */
export const CATCH_UP_MS = 7 * 86_400_000;

export interface NextRun {
  readonly time: number;
  /** The first of the runs that are dropped in favour of this one. */
  readonly droppedFrom: number | null;
}

export function intervalTimetable(since: number, everyMs: number): Timetable {
  return { next: (time) => since + (Math.floor((time - since) / everyMs) + 1) * everyMs };
}

/** The last run at or before `now`, by bisection from the run at `first`. */
function latestRun(timetable: Timetable, first: number, now: number): number {
  let latest = first;
  for (let high = now; latest < high;) {
    const middle = Math.floor((latest + high) / 2);
    const run = timetable.next(middle) ?? Infinity;
    if (run <= high) latest = run;
    else high = middle;
  }
  return latest;
}

/** The run to enqueue now or to wait for, after the one at `after`. Null if the timetable has no more. */
export function nextRun(timetable: Timetable, missed: MissedPolicy, after: number, now: number): NextRun | null {
  const first = timetable.next(after);
  if (first === null) return null;
  const toleratedMs = missed === 'all' ? CATCH_UP_MS : MISSED_AFTER_MS;
  if (now - first <= toleratedMs) return { time: first, droppedFrom: null };
  const latest = latestRun(timetable, first, now);
  let time: number | null = latest;
  if (missed === 'all') time = Math.min(latest, timetable.next(now - CATCH_UP_MS) ?? latest);
  if (missed === 'skip' && now - latest > MISSED_AFTER_MS) time = timetable.next(now);
  return time === null ? null : { time, droppedFrom: time === first ? null : first };
}
