/** The time from the call of `send` to the start of the handler, with one job at a time and an idle worker in the same process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { emailOf } from './job-system.ts';
import type { JobQueue } from './job-system.ts';

/** Milliseconds for each job. The next job is sent `pauseMs` after the last one was both confirmed and handled. */
export async function jobLatencies(queue: JobQueue, jobs: number, pauseMs: number): Promise<number[]> {
  let onHandled = (_at: number): void => undefined;
  const stop = queue.work(() => {
    onHandled(performance.now());
    return undefined;
  }, 1);
  const times: number[] = [];
  for (let number = 0; number <= jobs; number += 1) {
    const handled = new Promise<number>((resolve) => (onHandled = resolve));
    const sentAt = performance.now();
    const [handledAt] = await Promise.all([handled, queue.send(emailOf(number))]);
    // The first job also waits for the worker to connect.
    if (number > 0) times.push(handledAt - sentAt);
    if (pauseMs > 0) await sleep(pauseMs);
  }
  await stop();
  return times;
}
