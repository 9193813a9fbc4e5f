/**
 * The reversible mapping between the queue names of other protocols and topic names.
 *
 * A name that Kafka allows is its own topic. Any other is escaped: `mail/eu` is the topic `q--mail-2feu`.
 */
import { invalidTopicName } from '../../cluster/metadata/index.ts';

const PREFIX = 'q--';
const KEPT = /[A-Za-z0-9._]/;

/** The result can exceed the length limit of topic names, which `declare` reports. */
export function topicOfQueueName(name: string): string {
  const isReserved = name.startsWith(PREFIX) || name.startsWith('__');
  if (!isReserved && invalidTopicName(name) === null) return name;
  return PREFIX + escapeQueueName(name);
}

export function escapeQueueName(name: string): string {
  const escaped = [...Buffer.from(name)].map((byte) => {
    const character = String.fromCharCode(byte);
    return KEPT.test(character) ? character : `-${byte.toString(16).padStart(2, '0')}`;
  });
  return escaped.join('');
}

/** Null if no queue name maps to this topic. */
export function queueNameOfTopic(topic: string): string | null {
  const unescape = (text: string): string =>
    text.replaceAll(/-([0-9a-f]{2})/g, (_all, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  const name = topic.startsWith(PREFIX)
    ? Buffer.from(unescape(topic.slice(PREFIX.length)), 'latin1').toString()
    : topic;
  return topicOfQueueName(name) === topic ? name : null;
}
