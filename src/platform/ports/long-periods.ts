/** Time for periods of minutes to months. No wrong wall clock moves it, but `advanceTime` in `flotilla/testing` does. */
import type { Clock } from '../../../storage/index.ts';

/** Monotonic milliseconds, as `long` timers count them. */
export function longNow(clock: Pick<Clock, 'now' | 'advancedMs' | 'event'>): number {
  return (clock.event ?? clock).now() + (clock.advancedMs ?? 0);
}
