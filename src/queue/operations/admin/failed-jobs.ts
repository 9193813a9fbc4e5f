/** A failed job as its dead letter describes it. Its own queue forgets it much sooner. */
import type { Topic } from '../../../cluster/metadata/index.ts';
import { readDeadLetter } from '../../../message/index.ts';
import type { HashedId } from '../../engine/dedupe/index.ts';
import { QUEUE_GROUP } from '../../engine/index.ts';
import type { Cause } from '../../engine/index.ts';
import { ok, payloadBytes, RESPONSE_BYTES_MAX } from '../../service/index.ts';
import type { Job, MessageId, PeekedMessage, Result } from '../../service/index.ts';
import type { Call, OperationContext } from '../operation.ts';
import { LetterFinder } from './letter-finder.ts';
import type { FoundLetter } from './letter-finder.ts';
import { deadLetterQueues } from './places.ts';

/** `isReturning`: the job was retried, and its copy has not arrived yet. */
export type FoundJob = (MessageId & { readonly isReturning?: true }) | null;

/** Null unless the message is a dead letter. */
export function failedJob(message: PeekedMessage): (Job & MessageId) | null {
  const letter = readDeadLetter(message.headers);
  if (letter === null) return null;
  const { origin, reason, attempts, errors } = letter;
  const { partition, offset, timestamp, key, value, headers } = message;
  return {
    ...{
      partition: origin.partition,
      offset: origin.offset,
      state: 'failed',
      cause: reason as Cause,
      attempts,
      errors,
    },
    ...{ finishedAt: message.appendedAt, dueAt: null, progress: null, result: null },
    message: { partition, offset, timestamp, key, value, headers },
  };
}

/** A lookup shows no more than a list would: nothing of a plain topic, or of a queue that the caller may not read. */
function readableQueues(call: Call): readonly Topic[] {
  const queues = deadLetterQueues({ ...call, access: null }, 'read');
  return queues.kind === 'error'
    ? []
    : queues.value.filter(({ name }) => call.access?.allows('read', 'topic', name) !== false);
}

async function readLetter({ context }: Call, letter: FoundLetter): Promise<Result<Job | null>> {
  const { topicId, partition, offset } = letter;
  const peeked = await context.queues.calls.peek({ topicId, partition }, { group: QUEUE_GROUP, offset });
  if (peeked.kind === 'error') return peeked.code === 'not-found' ? ok(null) : peeked;
  const found = peeked.value[0] && failedJob(peeked.value[0]);
  if (found?.message == null) return ok(null);
  const { partition: _partition, ...job } = found;
  return ok({ ...job, message: { ...found.message, ...letter.origin } });
}

function merged(job: Job, failed: Job | null, mayBeMissed: boolean): Job {
  if (failed === null) return { ...job, letter: mayBeMissed ? 'unknown' : 'missing' };
  return { ...(job.state === 'unknown' ? failed : job), message: job.message ?? failed.message, letter: 'found' };
}

/**
 * Adds the jobs and the messages that only dead letters have. The result may stop early.
 * @param findsAll it also looks for the letters of failed jobs whose messages the history has
 */
export async function withLetters(
  call: Call,
  partition: number,
  jobs: readonly Job[],
  findsAll = false,
): Promise<Result<readonly Job[]>> {
  const lacking = jobs.filter(
    ({ state, message }) => state === 'unknown' || (state === 'failed' && (findsAll || message === null)),
  );
  if (lacking.length === 0) return ok(jobs);
  const places = lacking.map(({ offset }) => ({ partition, offset }));
  const found = await LetterFinder.of(call.context).find(call, readableQueues(call), places);
  if (found.kind === 'error')
    return lacking.some(({ state }) => state === 'unknown')
      ? found
      : ok(jobs.map((job) => (lacking.includes(job) ? { ...job, letter: 'unknown' } : job)));
  const letters = new Map(lacking.map((job, at) => [job, found.value.letters[at] ?? null]));
  const filled: Job[] = [];
  let room = RESPONSE_BYTES_MAX;
  for (const job of jobs) {
    const letter = letters.get(job) ?? null;
    const read = letter === null || letter.isLeaving ? ok(null) : await readLetter(call, letter);
    if (read.kind === 'error') return read;
    const whole = letters.has(job) ? merged(job, read.value, letter === null && found.value.isPartial) : job;
    room -= whole.message === null ? 0 : payloadBytes(whole.message);
    if (room < 0 && filled.length > 0) break;
    filled.push(whole);
  }
  return ok(filled);
}

/** Marks the dead letters whose own queue is gone. It tells nothing of a queue that the caller may not describe. */
export function withOrphans(call: Call, partition: number, jobs: readonly Job[]): Promise<readonly Job[]> {
  const [finder, place] = [LetterFinder.of(call.context), { topicId: call.topic.id, partition }];
  const marked = jobs.map(async (job): Promise<Job> => {
    const origin = job.letter === 'found' ? undefined : readDeadLetter(job.message?.headers ?? [])?.origin.topic;
    if (origin === undefined || call.access?.allows('describe', 'topic', origin) === false) return job;
    return (await finder.isOrphan(place, job.offset, origin)) ? { ...job, isOrphan: true } : job;
  });
  return Promise.all(marked);
}

/** For each of a queue's job ids, whether a dead letter may have it. Null if a leader did not respond. */
export async function haveLetters(
  context: OperationContext,
  topicId: string,
  ids: readonly HashedId[],
): Promise<readonly boolean[] | null> {
  const topic = context.image().topicsById.get(topicId);
  if (topic === undefined) return null;
  const queues = readableQueues({ context, topic, group: QUEUE_GROUP, access: null, caller: null });
  const found = await LetterFinder.of(context).mayHave(queues, ids);
  return found.kind === 'ok' ? found.value : null;
}

/** Tells which of these jobs are on their way back from a dead-letter queue. */
export async function withReturning(
  call: Call,
  holders: readonly ((MessageId & { readonly hasEnded: boolean }) | null)[],
): Promise<readonly FoundJob[]> {
  const ended = holders.flatMap((holder) => (holder?.hasEnded === true ? [holder] : []));
  // A retry has put its letter into the index. A job that is known need not wait for a dead-letter queue.
  const options = { mayIndex: false, withUnproven: true };
  const found = await LetterFinder.of(call.context).find(call, readableQueues(call), ended, options);
  const returning = new Set(ended.filter((_job, at) => found.kind === 'ok' && found.value.letters[at]?.isLeaving));
  return holders.map(
    (holder) =>
      holder && {
        partition: holder.partition,
        offset: holder.offset,
        ...(returning.has(holder) && { isReturning: true }),
      },
  );
}
