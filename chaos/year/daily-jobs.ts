/** A worker with a burst of jobs every day: ids, results, history, transactions and a delay, all of which must end. */
import { violated } from '../workload/index.ts';
import { LIFETIMES } from './expiries.ts';
import type { Resident } from './residents.ts';
import { DAY_MS } from './site.ts';

const JOBS = 20;
/** Those of finished jobs end by number, at about 1,000. */
const JOB_IDS = 60;
/** No send falls near the end of either. */
const WINDOW_DAYS = 2.5;
const DELAY_DAYS = 1.5;

export const dailyJobs: Resident = async (site) => {
  const client = site.connect(site.user('daily-worker'));
  const options = { dedupeWindow: WINDOW_DAYS * DAY_MS, history: '1d', keepResults: '1d' };
  const queue = await client.queue<{ readonly dueDay: number }>('jobs', options);
  const named = await client.queue('named');
  let acceptedDay = -Infinity;
  return async () => {
    const today = site.skippedDays;
    const value = { dueDay: today };
    const { duplicate = false } = await queue.send(value, { dedupeId: 'every day' });
    if (duplicate !== today - acceptedDay < WINDOW_DAYS)
      violated(
        'Y1',
        `an id with a window of ${WINDOW_DAYS} days is ${duplicate ? 'known' : 'forgotten'} after ${today - acceptedDay}`,
      );
    if (!duplicate) acceptedDay = today;
    const [first] = await queue.sendBulk([
      ...Array.from({ length: JOBS }, (_, id) => ({ value, options: { dedupeId: `${today}-${id}` } })),
      { value: { dueDay: today + DELAY_DAYS }, options: { delay: DELAY_DAYS * DAY_MS } },
    ]);
    site.expiries.expect(`a job of day ${today}`, LIFETIMES.finishedJob, () =>
      site.hasOffset('jobs', first?.offset ?? null),
    );
    const jobs = await queue.receive({ max: 2 * JOBS, wait: '10s' });
    if (jobs.some((job) => job.json().dueDay > today)) violated('Y1', 'a delayed job was delivered early');
    await Promise.all(jobs.map((job) => job.ack({ result: 'done' })));
    await named.sendBulk(
      Array.from({ length: JOB_IDS }, (_, id) => ({ value, options: { jobId: `job-${today}-${id}` } })),
    );
    await named.purge();
    await client.atomically((tx) => tx.send(queue, value));
  };
};
