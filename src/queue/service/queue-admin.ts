/**
 * Creates and deletes queues, and registers subscriptions, through the controller. Each call returns once this node's
 * metadata shows the change.
 */
import { millis } from '../../../raft/index.ts';
import { noAnswer } from '../../cluster/controller/index.ts';
import type { CommandPort } from '../../cluster/controller/index.ts';
import { QUEUE_MODE, subscriptionsOf } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import type { StartPosition } from './messages.ts';
import type { QueueDeclaration } from './queue-service.ts';
import { OK, ok, queueError } from './result.ts';
import type { Result } from './result.ts';

const TIMEOUT = millis(10_000);
const NOT_APPLIED = queueError('unavailable', "the change is committed, but has not reached this node's metadata");

export interface AdminContext {
  readonly commands: CommandPort;
  readonly untilApplied: (applied: (image: MetadataImage) => boolean, timeoutMs: number) => Promise<boolean>;
}

/** Resolves to false if a topic of that name existed already. */
export async function createQueue(
  { commands, untilApplied }: AdminContext,
  name: string,
  { partitions = 1, replicationFactor, configs = {}, internal = false }: QueueDeclaration,
): Promise<Result<boolean>> {
  const topic = {
    name,
    partitions,
    replicationFactor: replicationFactor ?? null,
    assignments: null,
    configs: Object.entries({ ...configs, [QUEUE_MODE]: 'queue' }).map(([key, value]) => ({ key, value })),
    internal,
  };
  const outcome = await commands.submit({ kind: 'create-topics', topics: [topic], validateOnly: false }, TIMEOUT);
  if (outcome.kind !== 'answer') return queueError('unavailable', noAnswer(outcome).message);
  const [result] = outcome.answer;
  if (result?.kind === 'refused' && result.refusal.reason !== 'topic-already-exists')
    return queueError('invalid', result.refusal.message);
  return (await untilApplied((image) => image.topicsByName.has(name), TIMEOUT))
    ? ok(result?.kind === 'done')
    : NOT_APPLIED;
}

export async function deleteQueue({ commands, untilApplied }: AdminContext, { id }: Topic): Promise<Result> {
  const outcome = await commands.submit({ kind: 'delete-topics', topics: [{ kind: 'id', id }] }, TIMEOUT);
  if (outcome.kind !== 'answer') return queueError('unavailable', noAnswer(outcome).message);
  const [result] = outcome.answer;
  if (result?.kind === 'refused' && result.refusal.reason !== 'unknown-topic-id')
    return queueError('invalid', result.refusal.message);
  return (await untilApplied((image) => !image.topicsById.has(id), TIMEOUT)) ? OK : NOT_APPLIED;
}

/** Resolves to the topic with the subscription, and with every partition that was added before it. */
export async function registerSubscription(
  { commands, untilApplied, image }: AdminContext & { readonly image: () => MetadataImage },
  { id: topicId }: Topic,
  group: string,
  start: StartPosition,
  configs: Readonly<Record<string, string | null>>,
): Promise<Result<Topic>> {
  const change = { start, configs: Object.entries(configs).map(([key, value]) => ({ key, value })) };
  const outcome = await commands.submit({ kind: 'change-subscription', topicId, group, change }, TIMEOUT);
  if (outcome.kind !== 'answer') return queueError('unavailable', noAnswer(outcome).message);
  const { answer } = outcome;
  if (answer.kind === 'error') return answer;
  const isApplied = ({ topicsById }: MetadataImage): boolean =>
    !topicsById.has(topicId) || subscriptionsOf(topicsById.get(topicId)).version >= answer.version;
  if (!(await untilApplied(isApplied, TIMEOUT))) return NOT_APPLIED;
  const topic = image().topicsById.get(topicId);
  return topic === undefined ? queueError('not-found', 'the topic has been deleted') : ok(topic);
}
