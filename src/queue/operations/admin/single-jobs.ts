/** Finds, cancels, promotes, retries and removes jobs that the caller names. A request takes many, so that they share a commit. */
import { present } from '../../../../raft/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import { labelOf, readDeadLetter } from '../../../message/index.ts';
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import { hasFields, isCount } from '../../../replication/rpc/index.ts';
import { QUEUE_GROUP } from '../../engine/index.ts';
import type { MessageState, Outcome } from '../../engine/index.ts';
import { mapResult, notWithin, ok, queueError } from '../../service/index.ts';
import type { MessageId, PartitionRef, QueueError, Result } from '../../service/index.ts';
import { SCAN_MESSAGES } from '../browse.ts';
import { isCursor } from '../bulk-run.ts';
import { NOT_HELD } from '../cancel.ts';
import { Deduplication, findJob, WITH_FAILED } from '../deduplication.ts';
import type { WithFailed } from '../deduplication.ts';
import { READ } from '../operation.ts';
import type { Call, Operation } from '../operation.ts';
import { partitionOf } from '../partitions.ts';
import type { FoundJob } from './failed-jobs.ts';
import { AdminCalls, areOffsets } from './leader-calls.ts';
import type { FoundLetter } from './letter-finder.ts';
import { deadLetterQueues, decodeCursor, encodeCursor, isPlace, keeperAt, letterPage, startOf } from './places.ts';
import type { Place } from './places.ts';

export interface Named {
  readonly partition: number;
  readonly offsets: readonly number[];
}

export interface Retried {
  /** The offsets that this step has retried. */
  readonly retried: readonly number[];
  /** Null at the end. */
  readonly cursor: string | null;
}

/** A job's offset, and where its dead letter is. */
type Letter = readonly [origin: number, topicId: string, partition: number, offset: number, appendedAt: number];

interface Search {
  readonly offsets: readonly number[];
  readonly letters: readonly Letter[];
  readonly place: Place;
}

const JOBS_MAX = 1000;
/** Their dead letters have to fit into a cursor. */
const RETRIES_MAX = 200;
/** Their ids have to fit into one line of the audit log. */
const REMOVALS_MAX = 200;
const AUDITED_IDS_MAX = 20;

const NAMED = { partition: isCount, offsets: areOffsets };
const PERMISSION = { ...READ, withoutVhostGrants: true } as const;
const isLetter = (letter: unknown): boolean =>
  Array.isArray(letter) &&
  letter.length === 5 &&
  letter.every((cell, at) => (at === 1 ? typeof cell === 'string' : isCount(cell)));
const isSearch = hasFields({
  offsets: areOffsets,
  letters: (letters) => Array.isArray(letters) && letters.every(isLetter),
  place: isPlace,
});

function invalidCall({ offsets }: Named, most = JOBS_MAX): QueueError | null {
  return notWithin('the number of jobs', offsets.length, 1, most);
}

function auditText(
  verb: string,
  partition: number,
  offsets: readonly number[],
  idsMax = AUDITED_IDS_MAX,
): string | null {
  if (offsets.length === 0) return null;
  const ids = offsets.slice(0, idsMax).map((offset) => `${partition}:${offset}`);
  const more = offsets.length > ids.length ? ` and ${offsets.length - ids.length} more` : '';
  return `${verb} ${offsets.length === 1 ? 'message' : 'messages'} ${ids.join(', ')}${more} of`;
}

const auditOf = (verb: string): Operation<Named, readonly boolean[]>['audit'] => ({
  change: ({ partition, offsets }, done) =>
    auditText(
      verb,
      partition,
      offsets.filter((_offset, at) => done?.[at] !== false),
    ),
  isRoutine: true,
});

function change(
  call: Call,
  calls: AdminCalls,
  { partition, offsets }: Named,
  action: 'cancel' | 'kick',
  states: readonly MessageState[],
): Promise<Result<readonly Outcome[]>> {
  return partition < call.topic.partitions.length
    ? calls.change(partitionOf(call, partition), { group: call.group, action, offsets, states })
    : Promise.resolve(ok(offsets.map(() => 'finished')));
}

const succeeded = (outcomes: Result<readonly Outcome[]>): Result<readonly boolean[]> =>
  mapResult(outcomes, (each) => each.map((outcome) => outcome === 'ok'));

/** For each offset, whether it was cancelled. */
export const cancelJobs: Operation<Named & { readonly running: boolean }, readonly boolean[], AdminCalls> = {
  fields: { ...NAMED, running: (running) => typeof running === 'boolean' },
  permission: PERMISSION,
  allowsInternal: true,
  check: (_call, named) => invalidCall(named),
  service: AdminCalls,
  run: async (call, named, calls) =>
    succeeded(await change(call, calls, named, 'cancel', named.running ? [...NOT_HELD, 'acquired'] : NOT_HELD)),
  audit: auditOf('cancel'),
};

/** For each offset, whether it was delayed and is now ready. */
export const promoteJobs: Operation<Named, readonly boolean[], AdminCalls> = {
  fields: NAMED,
  permission: PERMISSION,
  check: (_call, named) => invalidCall(named),
  service: AdminCalls,
  run: async (call, named, calls) => succeeded(await change(call, calls, named, 'kick', ['delayed'])),
  audit: auditOf('promote'),
};

/** Kicks the buried children below a waiting job. It kicks none unless the caller may kick all. */
async function repairTree(call: Call, calls: AdminCalls, { partition, offset }: MessageId): Promise<Result<boolean>> {
  if (call.group !== QUEUE_GROUP || call.context.image().featureLevel < FeatureLevel.V10) return ok(false);
  const buried = await calls.trees.buriedBelow(call, { caller: partitionOf(call, partition), offset });
  if (buried.kind === 'error') return buried;
  const results = await Promise.all(
    buried.value.map(({ target, offsets }) =>
      calls.change(target, { group: QUEUE_GROUP, action: 'kick', offsets, states: ['buried'] }),
    ),
  );
  return (
    results.find((each) => each.kind === 'error') ??
    ok(results.some((each) => each.kind === 'ok' && each.value.includes('ok')))
  );
}

/** The final `failed` event of a job comes before its dead letter has arrived. A full queue makes the wait end early. */
async function untilForwarded(call: Call, calls: AdminCalls, { partition, offsets }: Named): Promise<void> {
  const isKnown = call.group === QUEUE_GROUP && partition < call.topic.partitions.length;
  if (isKnown && call.context.image().featureLevel >= FeatureLevel.V10)
    await calls.letters.untilLeft(partitionOf(call, partition), offsets);
}

/** Leaves out the jobs that are known to have ended otherwise: a letter with such an id is from a deleted queue of the same name. */
async function mayHaveFailed(call: Call, { partition, offsets }: Named): Promise<Result<readonly number[]>> {
  if (offsets.length === 0 || partition >= call.topic.partitions.length) return ok(offsets);
  const known = await call.context.queues.calls.jobs(partitionOf(call, partition), {
    group: call.group,
    offsets,
    waitMs: 0,
  });
  return mapResult(known, ({ jobs }) => {
    const others = new Set(
      jobs.flatMap(({ state, offset }) => (state === 'completed' || state === 'removed' ? [offset] : [])),
    );
    return offsets.filter((offset) => !others.has(offset));
  });
}

/** What the index of the dead letters lacks is left to a search, which starts at the returned cursor. */
async function retryNamed(
  call: Call,
  calls: AdminCalls,
  queues: readonly Topic[],
  named: Named,
): Promise<Result<Retried>> {
  await untilForwarded(call, calls, named);
  const outcomes = await change(call, calls, named, 'kick', ['buried']);
  if (outcomes.kind === 'error') return outcomes;
  const having = (outcome: Outcome): number[] => named.offsets.filter((_offset, at) => outcomes.value[at] === outcome);
  const failed = await mayHaveFailed(call, { partition: named.partition, offsets: having('finished') });
  if (failed.kind === 'error') return failed;
  const [finished, unfinished] = [failed.value, having('stale')];
  const repairs = await Promise.all(
    unfinished.map((offset) => repairTree(call, calls, { partition: named.partition, offset })),
  );
  const refusal = repairs.find((each) => each.kind === 'error');
  if (refusal !== undefined) return refusal;
  const repaired = unfinished.filter((_offset, at) => repairs[at]?.kind === 'ok' && repairs[at].value);
  const found = await calls.letters.find(
    call,
    queues,
    finished.map((offset) => ({ partition: named.partition, offset })),
    { withUnproven: true },
  );
  if (found.kind === 'error') return found;
  const letters = found.value.letters.flatMap((each): Letter[] =>
    each === null ? [] : [[each.origin.offset, each.topicId, each.partition, each.offset, each.appendedAt]],
  );
  const offsets = finished.filter((_offset, at) => found.value.isPartial && found.value.letters[at] === null);
  const place = offsets.length === 0 ? null : startOf(queues[0]);
  return mapResult(await redriveLetters(call, calls, queues, letters), ({ retried }) => ({
    retried: [...having('ok'), ...repaired, ...retried],
    cursor: place && encodeCursor(call, { offsets, letters: [], place }),
  }));
}

/** One call for each partition that has some of the letters. */
async function onPartitions<Item extends PartitionRef, Value>(
  letters: readonly Item[],
  work: (target: PartitionRef, letters: readonly Item[]) => Promise<Result<readonly Value[]>>,
): Promise<Result<readonly Value[]>> {
  const groups = Map.groupBy(letters, ({ topicId, partition }) => `${topicId} ${partition}`);
  const results = await Promise.all(
    groups.values().map((group) => {
      const { topicId, partition } = present(group[0], 'a letter');
      return work({ topicId, partition }, group);
    }),
  );
  return (
    results.find((each) => each.kind === 'error') ??
    ok(results.flatMap((each) => (each.kind === 'ok' ? each.value : [])))
  );
}

/**
 * Resolves to the offsets of the jobs that it has retried.
 * The letters have come through a cursor, so each is checked again: the caller may not write to another letter's origin.
 */
async function redriveFrom(
  call: Call,
  calls: AdminCalls,
  to: PartitionRef,
  letters: readonly { readonly job: number; readonly offset: number }[],
): Promise<Result<readonly number[]>> {
  const { queues } = call.context;
  const checks = await Promise.all(
    new Map(letters.map(({ offset, job }) => [offset, job])).entries().map(async ([offset, job]) =>
      mapResult(await queues.calls.peek(to, { group: QUEUE_GROUP, offset }), ([message]) => {
        const headers = message?.headers ?? [];
        const found = readDeadLetter(headers);
        if (found?.origin.topic !== call.topic.name || (found.group ?? QUEUE_GROUP) !== call.group) return [];
        return [{ job, offset, home: found.origin.partition, hasJobId: labelOf(headers).jobId !== null }];
      }),
    ),
  );
  const own = checks.flatMap((each) => (each.kind === 'ok' ? each.value : []));
  const error = checks.find((each) => each.kind === 'error');
  if (error !== undefined || own.length === 0) return error ?? ok([]);
  const offsets = own.map(({ offset }) => offset);
  const outcomes = await calls.change(to, { group: QUEUE_GROUP, action: 'redrive', offsets, states: NOT_HELD });
  if (outcomes.kind === 'error') return outcomes;
  const moved = own.filter((_letter, at) => outcomes.value[at] === 'ok');
  const named = moved.filter(({ hasJobId }) => hasJobId);
  // A job id names the old run until the copy has taken it. The retry holds even if these waits fail.
  if (named.length > 0 && call.group === QUEUE_GROUP && call.context.image().featureLevel >= FeatureLevel.V10) {
    await calls.letters.untilLeft(
      to,
      named.map(({ offset }) => offset),
    );
    const homes = new Set(named.map(({ home }) => home).filter((home) => home < call.topic.partitions.length));
    await Promise.all(homes.values().map((home) => queues.committer.untilIdsTaken(partitionOf(call, home))));
  }
  return ok(moved.map(({ job }) => job));
}

async function redriveLetters(
  call: Call,
  calls: AdminCalls,
  queues: readonly Topic[],
  letters: readonly Letter[],
): Promise<Result<Retried>> {
  const places = letters.map(([job, topicId, partition, offset]) => ({ job, topicId, partition, offset }));
  const result = await onPartitions(places, async (to, group) => {
    const queue = keeperAt(queues, to);
    return queue.kind === 'error' ? queue : redriveFrom(call, calls, to, group);
  });
  return mapResult(result, (retried) => ({ retried, cursor: null }));
}

/** It searches to the end, and takes the newest: a queue that was created again uses the ids of its predecessor's dead letters. */
async function searchOn(
  call: Call,
  calls: AdminCalls,
  queues: readonly Topic[],
  partition: number,
  search: Search,
): Promise<Result<Retried>> {
  const { offsets, place } = search;
  const page = await letterPage(call, calls, queues, place, { max: SCAN_MESSAGES, origins: { partition, offsets } });
  if (page.kind === 'error') return page;
  const { queue, next } = page.value;
  const newest = new Map(search.letters.map((letter) => [letter[0], letter]));
  for (const { headers, appendedAt, ...at } of page.value.letters) {
    const origin = readDeadLetter(headers)?.origin.offset ?? 0;
    if (appendedAt >= (newest.get(origin)?.[4] ?? 0))
      newest.set(origin, [origin, queue.id, at.partition, at.offset, appendedAt]);
  }
  const letters = [...newest.values()].slice(0, RETRIES_MAX);
  if (next === null) return redriveLetters(call, calls, queues, letters);
  return ok({ retried: [], cursor: encodeCursor(call, { offsets, letters, place: next }) });
}

/**
 * Kicks buried jobs and the buried children of waiting ones, and redrives the dead letters of failed ones. Repeat it
 * with the returned cursor.
 */
export const retryJobs: Operation<Named & { readonly cursor?: string | undefined }, Retried, AdminCalls> = {
  fields: { ...NAMED, cursor: isCursor },
  permission: { ...PERMISSION, also: () => 'write' },
  check: (_call, named) => invalidCall(named, RETRIES_MAX),
  service: AdminCalls,
  async run(call, named, calls) {
    const queues = deadLetterQueues(call, 'read');
    if (queues.kind === 'error') return queues;
    if (named.cursor === undefined) return retryNamed(call, calls, queues.value, named);
    const search = decodeCursor<Search>(call, named.cursor, isSearch);
    return search.kind === 'error' ? search : searchOn(call, calls, queues.value, named.partition, search.value);
  },
  audit: { change: ({ partition, offsets }, done) => auditText('retry', partition, done?.retried ?? offsets) },
};

/** It asks the history too, whose responses may stop early. */
async function completedAmong(call: Call, { partition, offsets }: Named): Promise<Result<ReadonlySet<number>>> {
  const completed = new Set<number>();
  for (let read = 0; read < offsets.length;) {
    const query = { group: call.group, offsets: offsets.slice(read), waitMs: null };
    const known = await call.context.queues.calls.jobs(partitionOf(call, partition), query);
    if (known.kind === 'error') return known;
    for (const { state, offset } of known.value.jobs) if (state === 'completed') completed.add(offset);
    read += Math.max(1, known.value.jobs.length);
  }
  return ok(completed);
}

/** Resolves to the offsets of the jobs that it has removed. The origin goes first, because it may refuse. */
async function removeFinished(call: Call, calls: AdminCalls, named: Named): Promise<Result<ReadonlySet<number>>> {
  const { partition, offsets } = named;
  const queues = deadLetterQueues(call, 'delete');
  if (queues.kind === 'error' && queues.code === 'denied') return queues;
  if (partition >= call.topic.partitions.length) return ok(new Set());
  await untilForwarded(call, calls, named);
  const completed = await completedAmong(call, named);
  if (completed.kind === 'error') return completed;
  const own = await calls.removeFinished(partitionOf(call, partition), { group: call.group, offsets });
  if (own.kind === 'error') return own;
  const removed = new Set(offsets.filter((_offset, at) => own.value[at] === 'ok'));
  // A letter with the id of a completed job is from a deleted queue of the same name.
  const others = offsets.filter((offset, at) => own.value[at] !== 'stale' && !completed.value.has(offset));
  const jobs = others.map((offset) => ({ partition, offset }));
  const found = await calls.letters.find(call, queues.kind === 'ok' ? queues.value : [], jobs);
  if (found.kind === 'error') return found;
  const letters = found.value.letters.filter((letter) => letter !== null);
  const discarded = await onPartitions(letters, async (target, group) => {
    const request = { group: QUEUE_GROUP, action: 'cancel', states: NOT_HELD } as const;
    const outcomes = await calls.change(target, { ...request, offsets: group.map(({ offset }) => offset) });
    return mapResult(outcomes, (each): readonly FoundLetter[] => group.filter((_letter, at) => each[at] !== 'stale'));
  });
  if (discarded.kind === 'error') return discarded;
  for (const { origin, isLeaving } of letters) if (!isLeaving) removed.delete(origin.offset);
  for (const { origin } of discarded.value) removed.add(origin.offset);
  return ok(removed);
}

/** For each offset, whether a finished job was there to be removed, with its outcome, its place in the history and its dead letter. */
export const removeJobs: Operation<Named, readonly boolean[], AdminCalls> = {
  fields: NAMED,
  permission: { topic: 'delete', topicWithGroup: 'read', group: 'delete', withoutVhostGrants: true },
  check: ({ context }, named) =>
    context.image().featureLevel < FeatureLevel.V10
      ? queueError('unsupported', `removing a finished job needs feature level ${FeatureLevel.V10}: finish the upgrade`)
      : invalidCall(named, REMOVALS_MAX),
  service: AdminCalls,
  run: async (call, { partition, offsets }, calls) =>
    mapResult(await removeFinished(call, calls, { partition, offsets: [...new Set(offsets)] }), (removed) =>
      offsets.map((offset, at) => removed.has(offset) && offsets.indexOf(offset) === at),
    ),
  audit: {
    change: ({ partition, offsets }, done) =>
      auditText(
        'remove',
        partition,
        offsets.filter((_offset, at) => done?.[at] !== false),
        REMOVALS_MAX,
      ),
  },
};

/** `findJob` for each of several ids. */
export const findJobs: Operation<
  { readonly jobIds: readonly string[] } & WithFailed,
  readonly FoundJob[],
  Deduplication
> = {
  fields: { jobIds: (ids) => Array.isArray(ids) && ids.every((id) => typeof id === 'string'), ...WITH_FAILED },
  permission: { topic: 'read', withoutVhostGrants: true },
  check: (call, { jobIds }) =>
    notWithin('the number of job ids', jobIds.length, 1, JOBS_MAX) ??
    jobIds.map((jobId) => findJob.check?.(call, { jobId }) ?? null).find((error) => error !== null) ??
    null,
  service: Deduplication,
  run: (call, { jobIds, withFailed }, service) => service.findJobs(call, jobIds, withFailed),
  audit: null,
};
