/**
 * The reversible mapping between the queue names of other protocols and topic names.
 *
 * A name that Kafka allows is its own topic. Any other is escaped: `mail/eu` is the topic `q--mail-2feu`.
 */
import type { CryptoPort } from '../../platform/ports/index.ts';
import { DEFAULT_VHOST } from './routing/table.ts';
import { invalidTopicName } from './topic-name.ts';

const PREFIX = 'q--';
const KEPT = /[A-Za-z0-9._]/;
const TOPIC_LENGTH_MAX = 249;
const KEPT_LENGTH = 200;
const PARTIAL_CHARACTER = /(?:-[cd].|-e.(?:-[89ab].)?|-f.(?:-[89ab].){0,2})$/;

/** The result can exceed the length limit of topic names, which `declare` reports. */
export function topicOfQueueName(name: string): string {
  const isReserved = name.startsWith(PREFIX) || name.startsWith('__');
  if (!isReserved && invalidTopicName(name) === null) return name;
  return PREFIX + escapeQueueName(name);
}

/**
 * Outside `/` it is `q--VHOST--NAME`. A result that is too long is truncated and ends in `-x` and a hash.
 * An escaped name contains neither `--` nor `-x`, so no two queues share a topic.
 */
export function topicOfQueue(crypto: Pick<CryptoPort, 'hash'>, vhost: string, name: string): string {
  const topic = fullTopicOf(vhost, name);
  if (topic.length <= TOPIC_LENGTH_MAX) return topic;
  return `${topic.slice(0, KEPT_LENGTH)}-x${crypto.hash('sha256', Buffer.from(topic)).toString('hex', 0, 16)}`;
}

/** How the topics of a virtual host start. Empty for `/`. */
export function vhostTopicPrefix(vhost: string): string {
  return vhost === DEFAULT_VHOST ? '' : fullTopicOf(vhost, '').slice(0, KEPT_LENGTH);
}

function fullTopicOf(vhost: string, name: string): string {
  return vhost === DEFAULT_VHOST
    ? topicOfQueueName(name)
    : `${PREFIX}${escapeQueueName(vhost)}--${escapeQueueName(name)}`;
}

function escapeQueueName(name: string): string {
  const escaped = [...Buffer.from(name)].map((byte) => {
    const character = String.fromCharCode(byte);
    return KEPT.test(character) ? character : `-${byte.toString(16).padStart(2, '0')}`;
  });
  return escaped.join('');
}

function unescapeQueueName(text: string): string {
  const bytes = text.replaceAll(/-([0-9a-f]{2})/g, (_all, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return Buffer.from(bytes, 'latin1').toString();
}

/** Null if no queue name in `/` maps to this topic. */
export function queueNameOfTopic(topic: string): string | null {
  const name = topic.startsWith(PREFIX) ? unescapeQueueName(topic.slice(PREFIX.length)) : topic;
  return topicOfQueueName(name) === topic ? name : null;
}

/** The inverse of {@link topicOfQueue}. Null if no queue maps to this topic, or its name was truncated. */
export function queueOfTopic(topic: string): { readonly vhost: string; readonly name: string } | null {
  if (!topic.startsWith(PREFIX)) return { vhost: DEFAULT_VHOST, name: topic };
  const at = topic.indexOf('--', PREFIX.length);
  const vhost = at < 0 ? DEFAULT_VHOST : unescapeQueueName(topic.slice(PREFIX.length, at));
  const name = unescapeQueueName(topic.slice(at < 0 ? PREFIX.length : at + 2));
  return vhost !== '' && name !== '' && fullTopicOf(vhost, name) === topic ? { vhost, name } : null;
}

/**
 * Like {@link queueOfTopic}, but only for what {@link topicOfQueue} returns. A truncated topic gives the start of its name, if that shows
 * the virtual host: one in `/` looks like one in a virtual host with a very long name.
 */
export function queueOfStoredName(
  topic: string,
): { readonly vhost: string; readonly name: string; readonly isTruncated: boolean } | null {
  const isTruncated = topic.startsWith(PREFIX) && /^-x[0-9a-f]{32}$/.test(topic.slice(KEPT_LENGTH));
  // The cut may fall inside an escape or a character.
  const kept = isTruncated
    ? topic
        .slice(0, KEPT_LENGTH)
        .replace(/-[0-9a-f]?$/, '')
        .replace(PARTIAL_CHARACTER, '')
    : topic;
  const found = queueOfTopic(kept);
  if (found === null || fullTopicOf(found.vhost, found.name) !== kept) return null;
  return isTruncated && found.vhost === DEFAULT_VHOST ? null : { ...found, isTruncated };
}
