/** Looks up messages by id at their leader, whether they are finished or not. */
import type * as engine from '../engine/index.ts';
import type { Jobs } from './jobs.ts';
import { RESPONSE_BYTES_MAX, storedMessage } from './leader-read.ts';

/** Null if leadership was lost. */
export async function readJobs(subscription: engine.Subscription, query: engine.JobQuery): Promise<Jobs | null> {
  const peeked = query.waitMs === null ? await subscription.peek(query.offsets, RESPONSE_BYTES_MAX) : [];
  const statuses = peeked && (await subscription.jobs(query));
  const partition = subscription.partition.id.index;
  if (statuses === null) return null;
  const jobs = statuses.map((status) => {
    const found = status.finishedAt === null ? peeked?.find(({ offset }) => offset === status.offset) : undefined;
    const dueAt = status.state === 'delayed' ? (found?.dueAt ?? null) : null;
    return { ...status, dueAt, message: found === undefined ? null : storedMessage(partition, found.record) };
  });
  return { resultsMs: subscription.policy.resultsMs ?? null, jobs };
}
