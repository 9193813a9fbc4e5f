/** The topic of a queue in a virtual host, the names under which ACLs know exchanges, and reserved names. */
import { topicOfQueue } from '../../cluster/metadata/index.ts';
import type { CryptoPort } from '../../platform/ports/index.ts';

export { topicOfQueue };

export const DIRECT_REPLY = 'amq.rabbitmq.reply-to';
/** The internal queue in which all delayed exchanges hold their messages. */
export const DELAYED_TOPIC = '__delayed';
/** A JMS or STOMP topic is a routing key of this exchange, so AMQP clients can take part. */
export const TOPIC_EXCHANGE = 'amq.topic';

type Hasher = Pick<CryptoPort, 'hash'>;

/** ACLs treat an exchange as a topic of this name, which no real topic can have. */
export function exchangeResource(crypto: Hasher, vhost: string, name: string): string {
  return `exchange:${topicOfQueue(crypto, vhost, name === '' ? 'amq.default' : name)}`;
}

/** The node of a direct reply address. Null if the name is none. */
export function replyNode(name: string): number | null {
  const node = name.startsWith(DIRECT_REPLY) ? /^\.(\d{1,10})\./.exec(name.slice(DIRECT_REPLY.length))?.[1] : undefined;
  return node === undefined ? null : Number(node);
}

/** A random name for a queue. With `node`, the name also says where the queue lives. */
export function generatedName(crypto: Pick<CryptoPort, 'randomBytes'>, node?: number): string {
  return `amq.gen-${crypto.randomBytes(16).toString('base64url')}${node === undefined ? '' : `-${node}`}`;
}

/** The node in a generated name. Null if there is none. Clients cannot choose such a name. */
export function homeNode(name: string): number | null {
  const node = /^amq\.gen-[\w-]{22}-(\d{1,10})$/.exec(name)?.[1];
  return node === undefined ? null : Number(node);
}

/** What publishing to `name` through the default exchange is authorized on. */
export function queueResource(crypto: Hasher, vhost: string, name: string): string {
  return topicOfQueue(crypto, vhost, replyNode(name) === null ? name : DIRECT_REPLY);
}

/** In ActiveMQ's patterns, `*` matches one word, and `>` the rest of the name. */
export function bindingKey(pattern: string): string {
  return pattern.replace(/(^|\.)>(\..*)?$/s, '$1#');
}

/** The topic that feeds a queue named `Consumer.NAME.VirtualTopic.…`, else null. */
export function virtualTopicOf(queue: string): string | null {
  return /^Consumer\.[^.]+\.(VirtualTopic\..+)$/s.exec(queue)?.[1] ?? null;
}
