/** A consumer group as a subscription of the queue engine: what it consumes, where it starts, and where its dead letters go. */
import { millis } from '../../../../raft/index.ts';
import { noAnswer } from '../../../cluster/controller/index.ts';
import { queueMode } from '../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../cluster/metadata/index.ts';
import type { Source, StartPosition } from '../../../queue/service/index.ts';
import { deadLetterTopicOf } from '../names.ts';
import { Code, isRefusal, refusal, refusalOf } from './api.ts';
import type { Refusal } from './api.ts';
import { REQUEST_NAME } from './client.ts';
import type { Client, Resource } from './client.ts';

const DEAD_LETTER_TOPIC = 'queue.dead.letter.topic';
const TIMEOUT = millis(10_000);

export interface Consumed {
  readonly topic: Topic;
  readonly source: Source;
}

/** Authorizes consuming. On a queue, all groups share the queue's only subscription. */
export function consumedBy(client: Client, group: Resource, resource: Resource): Consumed | Refusal {
  const topic = client.deniedGroup(group) ?? client.topic(resource, 'read');
  if (isRefusal(topic)) return topic;
  const mode = queueMode(topic);
  if (mode === null)
    return refusal(
      Code.BAD_REQUEST,
      `topic ${topic.name} cannot lease messages: create it with queue.mode=subscriptions, or use a remoting consumer`,
    );
  return { topic, source: mode === 'queue' ? { topic: topic.name } : { topic: topic.name, group: group?.name ?? '' } };
}

export function startOf(image: MetadataImage, { group = '' }: Source): StartPosition {
  return image.groupConfigs.get(group)?.get('share.auto.offset.reset') === 'latest' ? 'latest' : 'earliest';
}

function hasDeadLetterTopic(image: MetadataImage, group: string): boolean {
  return image.groupConfigs.get(group)?.has(DEAD_LETTER_TOPIC) === true;
}

/** Makes `%DLQ%group` the group's dead-letter topic, unless the group or the topic names one. Null if there is nothing to do. */
export function prepareDeadLetters(client: Client, { topic, source }: Consumed): Promise<Refusal | null> | null {
  const { group } = source;
  if (group === undefined || topic.configs.has(DEAD_LETTER_TOPIC) || hasDeadLetterTopic(client.node.image(), group))
    return null;
  return setDeadLetterTopic(client, group);
}

async function setDeadLetterTopic({ node, topics, caller }: Client, groupId: string): Promise<Refusal | null> {
  const target = await topics.ensure(deadLetterTopicOf(groupId), 'write', 1);
  if (target.kind === 'error') return refusalOf(target);
  const changes = [{ key: DEAD_LETTER_TOPIC, operation: 'set', value: target.value.name }] as const;
  const resources = [{ resource: { kind: 'group', groupId }, replaceAll: false, changes }] as const;
  const outcome = await node.commands().submit({ kind: 'alter-configs', resources, validateOnly: false }, TIMEOUT);
  if (outcome.kind !== 'answer') return refusal(Code.INTERNAL_SERVER_ERROR, noAnswer(outcome).message);
  const [result] = outcome.answer;
  if (result?.kind === 'refused') return refusal(Code.ILLEGAL_CONSUMER_GROUP, result.refusal.message);
  node.security.audit.change(caller, REQUEST_NAME, {
    change: `set ${DEAD_LETTER_TOPIC} of group ${groupId} to ${target.value.name}`,
  });
  return (await node.untilApplied((image) => hasDeadLetterTopic(image, groupId), TIMEOUT))
    ? null
    : refusal(Code.INTERNAL_SERVER_ERROR, "the group's configuration has not reached this node yet");
}
