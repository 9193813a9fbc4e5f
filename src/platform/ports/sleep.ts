/** Waits on the `Clock` port with a promise, so that retries and long polls also run on simulated time. */
import { millis } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';

/** While it waits, `wakers` holds a function that ends the wait early. */
export function sleep(clock: Clock, durationMs: number, wakers?: Set<() => void>, timing?: 'long'): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      timer.cancel();
      wakers?.delete(wake);
      resolve();
    };
    const timer = clock.setTimer(millis(durationMs), wake, timing);
    wakers?.add(wake);
  });
}
