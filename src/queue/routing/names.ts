/** The topic of a queue in a virtual host, the names under which ACLs know exchanges, and reserved names. */
import { topicOfQueue } from '../../cluster/metadata/index.ts';
import type { CryptoPort } from '../../platform/ports/index.ts';

export { topicOfQueue };

export const DIRECT_REPLY = 'amq.rabbitmq.reply-to';
/** The internal queue in which all delayed exchanges hold their messages. */
export const DELAYED_TOPIC = '__delayed';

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

/** What publishing to `name` through the default exchange is authorized on. */
export function queueResource(crypto: Hasher, vhost: string, name: string): string {
  return topicOfQueue(crypto, vhost, replyNode(name) === null ? name : DIRECT_REPLY);
}
