/** Which topics and partitions a consumer reads: its names or its pattern, and what is paused. */
import type { KnownTopic } from '../../cluster-metadata.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import type { OffsetPlace } from '../../log-offsets.ts';
import { checkOptions, instant, integer, invalid, oneOf, text } from '../arguments.ts';
import type { PartitionSelector } from './topic-types.ts';

const TOPICS_MAX = 1000;
export const MISSING_TOPIC_MS = 1000;

/** Not `instanceof`: under Jest, a pattern may come from another realm. */
const isPattern = (value: unknown): value is RegExp => Object.prototype.toString.call(value) === '[object RegExp]';

export function offsetPlace(field: string, value: unknown): OffsetPlace {
  return typeof value === 'string' ? oneOf(field, value, ['earliest', 'latest']) : { time: instant(field, value) };
}

export function selects({ topic, partition }: PartitionSelector, other: PartitionSelector): boolean {
  return (topic === undefined || topic === other.topic) && (partition === undefined || partition === other.partition);
}

export class TopicSelection {
  /** Null with a pattern. */
  readonly #names: readonly string[] | null;
  readonly #pattern: RegExp | null;
  readonly #isExcluded: (name: string) => boolean;
  /** The last rule that selects a partition decides. */
  #pauses: readonly { readonly selector: PartitionSelector; readonly isPaused: boolean }[] = [];

  /** @param isExcluded a pattern does not select these topics */
  constructor(topics: unknown, isExcluded: (name: string) => boolean) {
    this.#isExcluded = isExcluded;
    const names: readonly unknown[] = Array.isArray(topics) ? topics : [topics];
    if (names.length === 0 || names.length > TOPICS_MAX)
      throw invalid('topics', `a name, a RegExp, or 1 to ${TOPICS_MAX} names`, names.length);
    this.#pattern = isPattern(topics) ? topics : null;
    this.#names = this.#pattern === null ? [...new Set(names.map((name) => text('topic', name)))] : null;
  }

  get isOneTopic(): boolean {
    return this.#names?.length === 1;
  }

  includes(name: string): boolean {
    return this.#names?.includes(name) ?? this.#matches(name);
  }

  async refresh(kafka: KafkaClient): Promise<void> {
    await kafka.refresh(this.#names);
  }

  /** Those that exist, as far as `kafka` knows. */
  topics({ metadata: { topics } }: KafkaClient): readonly KnownTopic[] {
    const names = this.#names ?? [...topics.values()].flatMap(({ name, internal }) => (internal ? [] : name)).sort();
    return names.flatMap((name) => (this.#matches(name) ? (topics.get(name) ?? []) : []));
  }

  /** One sentence for each thing that the consumer waits for. */
  missing(kafka: KafkaClient): readonly string[] {
    if (this.#names !== null)
      return this.#names.flatMap((name) =>
        kafka.metadata.topics.has(name) ? [] : `topic ${name} does not exist; the consumer waits until it is created`,
      );
    if (this.topics(kafka).length > 0) return [];
    return [`no topic matches ${String(this.#pattern)}; the consumer waits until one is created`];
  }

  /** A topic that was just created may not be known on every node, so a missing one is asked for twice. */
  async find(kafka: KafkaClient): Promise<readonly KnownTopic[]> {
    const refresh = (): Promise<void> => kafka.retry(() => this.refresh(kafka));
    await refresh();
    if (this.missing(kafka).length > 0) await kafka.sleep(MISSING_TOPIC_MS).then(refresh);
    return this.topics(kafka);
  }

  /** Throws a `TypeError` unless `given` can select partitions of this consumer. */
  selector(call: string, given: PartitionSelector): PartitionSelector {
    // A message or a position has more fields. With both of these given, none can be a misspelling that selects too much.
    if (given?.topic === undefined || given.partition === undefined) checkOptions(call, given, ['topic', 'partition']);
    const { topic, partition } = given;
    if (topic !== undefined && !this.includes(text('topic', topic)))
      throw invalid('topic', 'a topic of this consumer', topic);
    return { topic, partition: partition === undefined ? undefined : integer('partition', partition, 0, 0x7fff_ffff) };
  }

  setPaused(selector: PartitionSelector, isPaused: boolean): void {
    const kept = this.#pauses.filter((rule) => !selects(selector, rule.selector));
    this.#pauses = isPaused || kept.length > 0 ? [...kept, { selector, isPaused }] : [];
  }

  isPaused(place: TopicPartition): boolean {
    return (
      this.#pauses.length > 0 && this.#pauses.findLast(({ selector }) => selects(selector, place))?.isPaused === true
    );
  }

  /** `search` ignores the `lastIndex` of a global pattern. */
  #matches(name: string): boolean {
    return this.#pattern === null || (name.search(this.#pattern) >= 0 && !this.#isExcluded(name));
  }
}
