/**
 * The free topic names that queues and streams need. A Kafka consumer creates a topic by asking for it, and a plain topic under such
 * a name would expire dead letters, or make a declaration fail.
 */
import { defaultDeadLetterTopic } from './forwarding-topics.ts';
import type { MetadataImage, Topic } from './image.ts';
import { queueMode } from './queue-config.ts';
import { queueOfStoredName } from './queue-name.ts';
import { isPlainTopic } from './restricted-targets.ts';
import { queueSettings } from './routing/settings.ts';
import { DEFAULT_VHOST } from './routing/table.ts';
import type { RoutingTable } from './routing/table.ts';
import { subscriptionConfigs, subscriptionsOf } from './subscriptions.ts';
import type { TopicChange } from './topic-changes.ts';

/** Time to declare a deleted queue again while its readers still ask for it. */
const DELETED_HOLD_MS = 60_000;

/** The topics to which this one or its subscriptions send dead letters without an exchange. */
export function deadLetterTopicsOf(image: MetadataImage, topic: Topic): readonly string[] {
  const mode = queueMode(topic);
  if (mode === null || topic.internal) return [];
  const names = (mode === 'queue' ? [''] : [...subscriptionsOf(topic).byGroup.keys()]).flatMap((group) => {
    const text = (key: string): string | undefined =>
      subscriptionConfigs(topic, group).get(key) ?? image.groupConfigs.get(group)?.get(key) ?? topic.configs.get(key);
    if ((text('queue.dead.letter') ?? 'topic') !== 'topic') return [];
    return text('queue.dead.letter.topic') || defaultDeadLetterTopic(topic.name, group);
  });
  return names.length > 0 && image.routing.queues.has(topic.name) && exchangeUse(image.routing).sources.has(topic.name)
    ? []
    : names;
}

interface ExchangeUse {
  /** The queues that have a dead-letter exchange. */
  readonly sources: Set<string>;
  /** The queues in `/` that they name through the default exchange. */
  readonly targets: Set<string>;
}

/** Matching every queue with the policies is too slow to repeat for each request. */
const EXCHANGE_USE = new WeakMap<RoutingTable, ExchangeUse>();

function exchangeUse(table: RoutingTable): ExchangeUse {
  const known = EXCHANGE_USE.get(table);
  if (known !== undefined) return known;
  const use: ExchangeUse = { sources: new Set(), targets: new Set() };
  for (const queue of table.queues.values()) {
    const { deadLetterExchange: exchange, deadLetterRoutingKey: key } = queueSettings(table, queue);
    if (exchange !== null) use.sources.add(queue.topic);
    if (exchange === '' && key !== null && queue.vhost === DEFAULT_VHOST) use.targets.add(key);
  }
  EXCHANGE_USE.set(table, use);
  return use;
}

/** A source of each dead-letter topic, by the name of that. */
export function deadLetterSources(image: MetadataImage): ReadonlyMap<string, Topic> {
  const sources = new Map<string, Topic>();
  for (const topic of image.topicsById.values())
    for (const name of deadLetterTopicsOf(image, topic)) sources.set(name, topic);
  return sources;
}

/** The topics that others name for their dead letters or due messages. */
export function forwardingTargets(image: MetadataImage): ReadonlySet<string> {
  const forwarded = [...image.topicsById.values()].flatMap(({ configs }) => configs.get('queue.forward.topic') ?? []);
  return new Set([...forwarded, ...deadLetterSources(image).keys(), ...exchangeUse(image.routing).targets]);
}

/** Names that only an explicit creation or declaration may take. */
export class HeldNames {
  readonly #now: () => number;
  /** When each hold ends, the earliest first. */
  readonly #deleted = new Map<string, number>();
  #image: MetadataImage | null = null;

  constructor(now: () => number) {
    this.#now = now;
  }

  onImage(image: MetadataImage, changes: readonly TopicChange[]): void {
    for (const [name, until] of this.#deleted) {
      if (until > this.#now()) break;
      this.#deleted.delete(name);
    }
    for (const { before, after } of changes) {
      if (before === undefined || after !== undefined || this.#image === null) continue;
      this.#deleted.delete(before.name);
      if (!isPlainTopic(this.#image, before.name)) this.#deleted.set(before.name, this.#now() + DELETED_HOLD_MS);
    }
    this.#image = image;
  }

  has({ routing }: MetadataImage, name: string): boolean {
    const isEscaped = (queueOfStoredName(name)?.name ?? name) !== name;
    const isDeleted = (this.#deleted.get(name) ?? -Infinity) > this.#now();
    return isEscaped || isDeleted || routing.queues.has(name) || exchangeUse(routing).targets.has(name);
  }
}
