/** Time for periods of minutes to months. No wrong wall clock moves it, but `advanceTime` in `flotilla/testing` does. */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';

/** Monotonic milliseconds, as `long` timers count them. */
export function longNow(clock: Pick<Clock, 'now' | 'advancedMs' | 'event'>): number {
  return (clock.event ?? clock).now() + (clock.advancedMs ?? 0);
}

/** Calls `check` after `firstMs`, and then every `intervalMs`. */
export function checkEvery(clock: Clock, intervalMs: number, check: () => void, firstMs = intervalMs): Timer {
  const run = (): void => {
    timer = clock.setTimer(millis(intervalMs), run, 'long');
    check();
  };
  let timer = clock.setTimer(millis(firstMs), run, 'long');
  return { cancel: () => timer.cancel() };
}
