/** Tubes as queues. A queue is created by the first `put` or `pause-tube`. That of a `put` is transient. */
import { TRANSIENT } from '../../cluster/metadata/index.ts';
import type { Operations } from '../../queue/operations/index.ts';
import { OK, ok, queueError, queueNameOfTopic, topicOfQueueName } from '../../queue/service/index.ts';
import type { Counts, QueueError, Queues, Result, Source } from '../../queue/service/index.ts';
import { isTubeName } from './command-reader.ts';
import { PARTITIONS_MAX } from './job-ids.ts';
import { DEFAULT_TUBE } from './server-state.ts';
import type { ServerState, Tubes } from './server-state.ts';

/** beanstalkd has no delivery limit and no backoff. */
const TUBE_CONFIGS = { 'queue.delivery.limit': '-1', 'queue.dead.letter': 'bury', 'queue.retry.schedule': '0s' };

export function sourceOf(tube: string): Source {
  return { topic: topicOfQueueName(tube) };
}

export function notATube(topic: string): QueueError {
  return queueError(
    'conflict',
    `queue ${topic} cannot be a tube: it needs at most ${PARTITIONS_MAX} partitions and a queue number of its own`,
  );
}

/** Resolves to the queue's number. */
export async function declareTube(
  { ids }: ServerState,
  queues: Queues,
  topic: string,
  isPut = false,
): Promise<Result<number>> {
  const isTransient = isPut && topic !== DEFAULT_TUBE;
  const declared = await queues.declare(topic, {
    configs: { ...TUBE_CONFIGS, ...(isTransient && { [TRANSIENT]: 'true' }) },
  });
  if (declared.kind === 'error') return declared;
  const number = ids.numberOf(topic);
  return number === null ? notATube(topic) : ok(number);
}

/** One entry per partition; none if the queue does not exist. */
export async function countsOf(operations: Operations, tube: string): Promise<Result<readonly Counts[]>> {
  const result = await operations.run('counts', sourceOf(tube));
  return result.kind === 'error' && result.code === 'not-found' ? ok([]) : result;
}

/** Whether it has jobs, or workers on any node. */
export function isInUse(partitions: readonly Counts[]): boolean {
  return partitions.some(({ consumers, counts }) => consumers > 0 || Object.values(counts).some((count) => count > 0));
}

/** A pause ends with its tube. Call it for a paused tube that no client of this node uses or watches. */
export async function forgetPause({ pauses }: ServerState, operations: Operations, tube: string): Promise<Result> {
  const counts = await countsOf(operations, tube);
  if (counts.kind === 'error') return counts;
  if (isInUse(counts.value)) return OK;
  const resumed = counts.value.length === 0 ? OK : await operations.run('pause', sourceOf(tube), { durationMs: 0 });
  if (resumed.kind === 'ok') pauses.delete(tube);
  return resumed;
}

/** The tubes that exist in beanstalkd's sense. */
export function existingTubes(server: ServerState, all: ReadonlyMap<string, readonly Counts[]>): Set<string> {
  return new Set([
    ...server.referencedTubes(),
    ...[...all].flatMap(([tube, counts]) => (isInUse(counts) ? [tube] : [])),
  ]);
}

/** The queues that can be tubes. */
export async function allTubes({ ids, node }: ServerState, queues: Queues, operations: Operations): Promise<Tubes> {
  const refusal = node.serving.listingRefusal;
  if (refusal !== null) return refusal;
  const names = queues
    .list()
    .flatMap(({ topic }) => (ids.numberOf(topic) === null ? [] : (queueNameOfTopic(topic) ?? [])));
  const results = await Promise.all(
    names.filter(isTubeName).map(async (tube) => [tube, await countsOf(operations, tube)] as const),
  );
  const tubes = new Map<string, readonly Counts[]>();
  for (const [tube, result] of results) {
    if (result.kind === 'error') return result;
    tubes.set(tube, result.value);
  }
  return ok(tubes);
}
