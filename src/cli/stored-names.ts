/** Finds the topic behind a name that a user typed. A stored name always means itself. */
import { QueueAdmin } from '../client/index.ts';
import type { QueueDescription } from '../client/index.ts';
import { invalidTopicName, queueOfTopic, topicOfQueue } from '../cluster/metadata/index.ts';
import { DEFAULT_VHOST } from '../cluster/metadata/routing/index.ts';
import { queueNames } from '../operations/index.ts';
import type { QueueNames } from '../operations/index.ts';
import { NodeCrypto } from '../platform/runtime/index.ts';
import { unknownName } from './cluster-access.ts';
import type { CliContext } from './context.ts';
import { CliError, EXIT } from './exit-code.ts';

const topicOf = (vhost: string, name: string): string => topicOfQueue(new NodeCrypto(), vhost, name);

/** A valid topic name means itself, also if that topic is missing. So does a name with no topic behind it, which the command reports. */
export async function storedTopic({ access }: CliContext, name: string): Promise<string> {
  if (invalidTopicName(name) === null) return name;
  const topic = topicOf(DEFAULT_VHOST, name);
  return (await access.topicNames()).includes(topic) ? topic : name;
}

/**
 * The topic and number that `orders-0` stands for. A topic can have such a name itself: it then means that topic where
 * the number is optional, and is refused elsewhere.
 */
export async function partitionOfName(
  context: CliContext,
  name: string,
  needsNumber: boolean,
): Promise<readonly string[]> {
  const [, topic, number] = /^(.+)-(\d{1,9})$/s.exec(name) ?? [];
  const missing = (next: string): CliError => new CliError(EXIT.usage, 'the partition number is missing', next);
  if (topic === undefined || number === undefined) {
    if (needsNumber) throw missing(`for its first partition, write "${name} 0" or "${name}-0"`);
    return [name];
  }
  const topics = await context.access.topicNames();
  const hasTopic = topics.includes(await storedTopic(context, topic));
  if (!topics.includes(await storedTopic(context, name))) return hasTopic || needsNumber ? [topic, number] : [name];
  if (!needsNumber) return [name];
  const other = hasTopic ? `, or "${topic} ${number}" for partition ${number} of ${topic}` : '';
  throw missing(`${name} is a topic: write "${name} 0" for its first partition${other}`);
}

/** Never looks in another virtual host than the one that was asked for: the command may be a purge. */
export async function storedQueue(context: CliContext, name: string, vhost: string | undefined): Promise<string> {
  // A queue that a client names like an internal topic is stored under an escaped name.
  if (vhost === undefined && invalidTopicName(name) === null && !name.startsWith('__')) return name;
  const topics = await context.access.topicNames();
  if (topics.includes(name) && (await namesOfTopics(context, [name]))(name).vhost === (vhost ?? DEFAULT_VHOST))
    return name;
  const topic = topicOf(vhost ?? DEFAULT_VHOST, name);
  if (topics.includes(topic)) return topic;
  throw await unknownQueue(context, topic, { displayName: name, vhost: vhost ?? DEFAULT_VHOST });
}

/** `mail:failed:0:17` becomes `q--mail-3afailed:0:17`. What is not an id stays as it is, so that the command reports it. */
export async function storedMessageId(context: CliContext, id: string, vhost: string | undefined): Promise<string> {
  const [, name, position] = /^(.+)(:\d+:\d+)$/s.exec(id) ?? [];
  return name === undefined ? id : `${await storedQueue(context, name, vhost)}${position}`;
}

/** The error for a queue that is not among the caller's topics. Rejects with a `ClientError` if an ACL hides it. */
export async function unknownQueue({ access }: CliContext, topic: string, wanted: QueueNames): Promise<CliError> {
  if (invalidTopicName(topic) === null) await access.kafka.refresh([topic]);
  const queues = await new QueueAdmin(access.kafka).list({ counts: false });
  const all = queues.map(namesOfQueue);
  const elsewhere = all.filter(({ displayName }) => displayName === wanted.displayName).map(({ vhost }) => vhost);
  const neighbours = all.filter(({ vhost }) => vhost === wanted.vhost).map(({ displayName }) => displayName);
  const next =
    elsewhere.length > 0
      ? `it exists in another virtual host: use ${elsewhere
          .slice(0, 10)
          .map((vhost) => `--vhost ${vhost}`)
          .join(' or ')}`
      : unknownName('queue', wanted.displayName, neighbours).next;
  const where = wanted.vhost === DEFAULT_VHOST ? '' : ` in vhost ${wanted.vhost}`;
  return new CliError(EXIT.data, `unknown queue "${wanted.displayName}"${where}`, next);
}

export function namesOfQueue({ displayName, vhost }: QueueDescription): QueueNames {
  return { displayName, vhost };
}

/** Asks a node only if one of the names cannot be read from its topic. */
export async function namesOfTopics(
  { access }: CliContext,
  topics: readonly string[],
): Promise<(topic: string) => QueueNames> {
  const queues = topics.some((topic) => queueOfTopic(topic) === null)
    ? await new QueueAdmin(access.kafka).list({ counts: false })
    : [];
  const known = new Map(queues.map((queue) => [queue.name, namesOfQueue(queue)]));
  return (topic) => known.get(topic) ?? queueNames(topic);
}
