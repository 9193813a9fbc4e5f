/** The topic of a queue in a virtual host, the names under which ACLs know exchanges, and reserved names. */
import { DEFAULT_VHOST } from '../../cluster/metadata/routing/index.ts';
import type { CryptoPort } from '../../platform/ports/index.ts';
import { escapeQueueName, topicOfQueueName } from '../service/queue-name.ts';

export const DIRECT_REPLY = 'amq.rabbitmq.reply-to';
/** The internal queue in which all delayed exchanges hold their messages. */
export const DELAYED_TOPIC = '__delayed';

const TOPIC_LENGTH_MAX = 249;
const KEPT_LENGTH = 200;

type Hasher = Pick<CryptoPort, 'hash'>;

/**
 * Outside `/` it is `q--VHOST--NAME`. A result that is too long is truncated and ends in `-x` and a hash.
 * An escaped name contains neither `--` nor `-x`, so no two queues share a topic.
 */
export function topicOfQueue(crypto: Hasher, vhost: string, name: string): string {
  const topic =
    vhost === DEFAULT_VHOST ? topicOfQueueName(name) : `q--${escapeQueueName(vhost)}--${escapeQueueName(name)}`;
  if (topic.length <= TOPIC_LENGTH_MAX) return topic;
  return `${topic.slice(0, KEPT_LENGTH)}-x${crypto.hash('sha256', Buffer.from(topic)).toString('hex', 0, 16)}`;
}

/** ACLs treat an exchange as a topic of this name, which no real topic can have. */
export function exchangeResource(crypto: Hasher, vhost: string, name: string): string {
  return `exchange:${topicOfQueue(crypto, vhost, name === '' ? 'amq.default' : name)}`;
}

/** The node of a direct reply address. Null if the name is none. */
export function replyNode(name: string): number | null {
  const node = name.startsWith(DIRECT_REPLY) ? /^\.(\d{1,10})\./.exec(name.slice(DIRECT_REPLY.length))?.[1] : undefined;
  return node === undefined ? null : Number(node);
}

/** What publishing to `name` through the default exchange is authorized on. */
export function queueResource(crypto: Hasher, vhost: string, name: string): string {
  return topicOfQueue(crypto, vhost, replyNode(name) === null ? name : DIRECT_REPLY);
}
