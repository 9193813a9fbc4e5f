/** A consumer group as a subscription of the queue engine: what it consumes, where it starts, and where its dead letters go. */
import { queueMode, subscriptionConfigs, topicConfig } from '../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../cluster/metadata/index.ts';
import type { Source, StartPosition } from '../../../queue/service/index.ts';
import { reportIgnored } from '../ignored.ts';
import { deadLetterTopicOf, topicOf } from '../names.ts';
import { Code, isRefusal, refusal, refusalOf } from './api.ts';
import type { Refusal } from './api.ts';
import { REQUEST_NAME } from './client.ts';
import type { Client, Resource } from './client.ts';

const DEAD_LETTER_TOPIC = 'queue.dead.letter.topic';

export interface Consumed {
  readonly topic: Topic;
  /** As the client names it. On a queue it is no part of the source. */
  readonly group: string;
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
  const name = group?.name ?? '';
  return { topic, group: name, source: mode === 'queue' ? { topic: topic.name } : { topic: topic.name, group: name } };
}

export function startOf(image: MetadataImage, { group = '' }: Source): StartPosition {
  return image.groupConfigs.get(group)?.get('share.auto.offset.reset') === 'latest' ? 'latest' : 'earliest';
}

/** A queue has one policy for all groups. */
export function reportGroupConfigs({ node }: Client, { topic, source, group }: Consumed): void {
  const image = node.image();
  if (source.group !== undefined) return;
  for (const [key, value] of image.groupConfigs.get(group) ?? [])
    if (key.startsWith('queue.') && key !== DEAD_LETTER_TOPIC && value !== topicConfig(image, topic, key))
      reportIgnored(node, key, `group ${group} on queue ${topic.name}`, "the queue's own config applies to all groups");
}

/** `mqadmin deleteSubGroup` deletes `%DLQ%group` and can leave the subscription that names it. */
function hasDeadLetterTopic(image: MetadataImage, topic: Topic | undefined, group: string): boolean {
  const scopes = [topic && subscriptionConfigs(topic, group), image.groupConfigs.get(group), topic?.configs];
  const target = scopes.find((configs) => configs?.has(DEAD_LETTER_TOPIC))?.get(DEAD_LETTER_TOPIC);
  return target !== undefined && (image.topicsByName.has(target) || target !== topicOf(deadLetterTopicOf(group)));
}

/** Makes `%DLQ%group` the dead-letter topic of the subscription, unless it has one. Null if there is nothing to do. */
export function prepareDeadLetters(client: Client, { topic, source }: Consumed): Promise<Refusal | null> | null {
  const { group } = source;
  if (group === undefined || hasDeadLetterTopic(client.node.image(), topic, group)) return null;
  return setDeadLetterTopic(client, { topic: topic.name, group });
}

async function setDeadLetterTopic(
  { node, topics, connection }: Client,
  source: Required<Source>,
): Promise<Refusal | null> {
  const { topic, group } = source;
  const target = await topics.ensure(deadLetterTopicOf(group), 'write', 1);
  if (target.kind === 'error') return refusalOf(target);
  const { name } = target.value;
  const subscribed = await node.operations.internal.run('subscribe', source, {
    start: startOf(node.image(), source),
    configs: {
      [DEAD_LETTER_TOPIC]: name,
    },
  });
  if (subscribed.kind === 'error') return refusalOf(subscribed);
  node.security.audit.change(connection.login.caller, REQUEST_NAME, {
    change: `set ${DEAD_LETTER_TOPIC} of group ${group} on topic ${topic} to ${name}`,
  });
  return null;
}
