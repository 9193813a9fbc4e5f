/** A worker with a burst of jobs every day: ids, results, history, transactions and a delay, all of which must end. */
import { violated } from '../workload/index.ts';
import { LIFETIMES } from './expiries.ts';
import type { Resident } from './residents.ts';
import { DAY_MS } from './site.ts';

const JOBS = 5;
/** Ids leave the index in chunks of 256, which hold the start of their log. They have queues of their own. */
const IDS = 60;
/** No send falls near the end of either. */
const WINDOW_DAYS = 2.5;
const DELAY_DAYS = 1.5;

export const dailyJobs: Resident = async (site) => {
  const client = site.connect(site.user('daily-worker'));
  const queue = await client.queue<{ readonly dueDay: number }>('jobs', { history: '1d', keepResults: '1d' });
  const withIds = {
    dedupeId: await client.queue('unique', { dedupeWindow: WINDOW_DAYS * DAY_MS }),
    jobId: await client.queue('named'),
  };
  let acceptedDay = -Infinity;
  return async () => {
    const today = site.skippedDays;
    const [value, age] = [{ dueDay: today }, today - acceptedDay];
    const { duplicate = false } = await withIds.dedupeId.send(value, { dedupeId: 'every day' });
    if (duplicate !== age < WINDOW_DAYS)
      violated('Y1', `an id is ${duplicate ? 'known' : 'forgotten'} after ${age} of ${WINDOW_DAYS} days`);
    if (!duplicate) acceptedDay = today;
    for (const [option, each] of Object.entries(withIds)) {
      await each.sendBulk(
        Array.from({ length: IDS }, (_, id) => ({ value, options: { [option]: `id-${today}-${id}` } })),
      );
      await each.purge();
    }
    await queue.sendBulk(Array.from({ length: JOBS }, () => ({ value })));
    const { offset } = await queue.send({ dueDay: today + DELAY_DAYS }, { delay: DELAY_DAYS * DAY_MS });
    site.expiries.expect(`a job of day ${today}`, LIFETIMES.finishedJob, () => site.hasOffset('jobs', offset));
    const jobs = await queue.receive({ max: 2 * JOBS, wait: '10s' });
    if (jobs.some((job) => job.json().dueDay > today)) violated('Y1', 'a delayed job was delivered early');
    await Promise.all(jobs.map((job) => job.ack({ result: 'done' })));
    await client.atomically((tx) => tx.send(queue, value));
  };
};
