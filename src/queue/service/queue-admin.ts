/**
 * Creates and deletes queues, and registers subscriptions, through the controller. Each call returns once this node's
 * metadata shows the change.
 */
import { millis } from '../../../raft/index.ts';
import type { Random } from '../../../raft/index.ts';
import { noAnswer, randomIdPrefix } from '../../cluster/controller/index.ts';
import type { Command } from '../../cluster/controller/index.ts';
import { QUEUE_MODE, subscriptionsOf } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import { submitIdempotent } from './idempotent-command.ts';
import type { AdminContext } from './idempotent-command.ts';
import type { StartPosition } from './messages.ts';
import type { QueueDeclaration } from './queue-service.ts';
import { REQUEST_TIMEOUT_MS } from './relay/router.ts';
import { ok, queueError } from './result.ts';
import type { Result } from './result.ts';

const TIMEOUT = millis(10_000);
const NOT_APPLIED = queueError('unavailable', "the change is committed, but has not reached this node's metadata");

export type TopicCommand = Extract<
  Command,
  { readonly kind: 'create-topics' | 'create-partitions' | 'delete-topics' | 'alter-configs' }
>;

/** Whether an earlier attempt with this command has created the topic. */
function hasCreated(image: MetadataImage, command: TopicCommand): boolean {
  const [topic] = command.kind === 'create-topics' ? command.topics : [];
  return topic?.idPrefix !== undefined && image.topicsByName.get(topic.name)?.id.startsWith(topic.idPrefix) === true;
}

/** Submits a command for one resource. Resolves to false if another request has already created or deleted the topic. */
export async function changeTopic(
  context: AdminContext,
  command: TopicCommand,
  isApplied: (image: MetadataImage) => boolean,
): Promise<Result<boolean>> {
  const { commands, clock, image, untilApplied } = context;
  const outcome =
    command.kind === 'create-topics' || command.kind === 'alter-configs'
      ? await submitIdempotent(context, command, clock.now() + REQUEST_TIMEOUT_MS)
      : await commands.submit(command, TIMEOUT);
  if (outcome.kind !== 'answer') return queueError('unavailable', noAnswer(outcome).message);
  const [result] = outcome.answer;
  if (result?.kind === 'refused' && result.refusal.lacksMemory === true)
    return queueError('full', result.refusal.message);
  if (result?.kind === 'refused' && !['topic-already-exists', 'unknown-topic-id'].includes(result.refusal.reason))
    return queueError(result.refusal.reason === 'not-leader' ? 'unavailable' : 'invalid', result.refusal.message);
  if (!(await untilApplied(isApplied, TIMEOUT))) return NOT_APPLIED;
  return ok(result?.kind === 'done' || hasCreated(image(), command));
}

/** Resolves to false if a topic of that name existed already. */
export function createQueue(
  context: AdminContext & { readonly random: Random },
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
    idPrefix: randomIdPrefix(context.random),
  };
  return changeTopic(context, { kind: 'create-topics', topics: [topic], validateOnly: false }, (image) =>
    image.topicsByName.has(name),
  );
}

export async function deleteQueue(context: AdminContext, { id }: Topic): Promise<Result> {
  const deleted = await changeTopic(
    context,
    { kind: 'delete-topics', topics: [{ kind: 'id', id }] },
    (image) => !image.topicsById.has(id),
  );
  return deleted.kind === 'ok' ? ok(null) : deleted;
}

/** Resolves to the topic with the subscription, and with every partition that was added before it. */
export async function registerSubscription(
  context: AdminContext,
  { id: topicId }: Topic,
  group: string,
  start: StartPosition,
  configs: Readonly<Record<string, string | null>>,
): Promise<Result<Topic>> {
  const change = { start, configs: Object.entries(configs).map(([key, value]) => ({ key, value })) };
  const { clock, untilApplied, image } = context;
  const command = { kind: 'change-subscription', topicId, group, change } as const;
  const outcome = await submitIdempotent(context, command, clock.now() + REQUEST_TIMEOUT_MS);
  if (outcome.kind !== 'answer') return queueError('unavailable', noAnswer(outcome).message);
  const { answer } = outcome;
  if (answer.kind === 'error') return answer;
  const isApplied = ({ topicsById }: MetadataImage): boolean =>
    !topicsById.has(topicId) || subscriptionsOf(topicsById.get(topicId)).version >= answer.version;
  if (!(await untilApplied(isApplied, TIMEOUT))) return NOT_APPLIED;
  const topic = image().topicsById.get(topicId);
  return topic === undefined ? queueError('not-found', 'the topic has been deleted') : ok(topic);
}
