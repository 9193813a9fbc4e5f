/** Bounds the wait for a commit. Clients that get no response close the connection, and with it the session on all partitions. */
import { millis } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';

/** The result of `work`, or `late` after `waitMs`. The work goes on. */
export function unlessLate<T>(clock: Clock, waitMs: number, work: Promise<T>, late: T): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(millis(Math.max(0, waitMs)), () => resolve(late));
    void work.then(resolve, reject).finally(() => timer.cancel());
  });
}
