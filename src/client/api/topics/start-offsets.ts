/**
 * Where a consumer starts in the partitions that have no committed offset, as fixed when `consume` is called.
 *
 * A partition that does not respond holds up no other. It keeps a place to look up later: for `'latest'`, the time of the call.
 */
import { ClientError } from '../../client-error.ts';
import type { KnownTopic } from '../../cluster-metadata.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { groupBy, partitionName, resultOrNull, topicsOf } from '../../leader-requests.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import { listOffsets } from '../../log-offsets.ts';
import type { OffsetPlace } from '../../log-offsets.ts';
import { Wakeup } from '../wakeup.ts';

/** The partitions of a new topic need a moment. */
const RETRY_MS = 1000;
const RESPONSE_MS = 5000;

/** An offset, or what to look up once the partition has a leader. */
export type Start = number | OffsetPlace;

/** Null for a partition that is unavailable. Rejects with an error that cannot be retried. */
async function lookUp(
  kafka: KafkaClient,
  partitions: readonly TopicPartition[],
  place: OffsetPlace,
): Promise<readonly (number | null)[]> {
  // The ends come first, so that a record appended between the two requests is not skipped.
  const ends = typeof place === 'string' ? [] : await lookUp(kafka, partitions, 'latest');
  const results = await listOffsets(kafka, partitions, place, { isolation: 'committed' });
  for (const result of results.values()) if (result instanceof ClientError && !result.retriable) throw result;
  return partitions.map((partition, at) => {
    const offset = resultOrNull(results, partition)?.offset ?? null;
    return offset !== null && offset < 0 ? (ends[at] ?? null) : offset;
  });
}

/** One attempt. `onFound` hears of each leader's partitions as soon as that leader has responded. */
export async function lookUpStarts<Place extends TopicPartition>(
  kafka: KafkaClient,
  partitions: readonly Place[],
  place: OffsetPlace,
  onFound: (partition: Place, offset: number) => void,
): Promise<void> {
  const byLeader = groupBy(partitions, ({ topic, partition }) => kafka.leaderOf(topic, partition)?.leader);
  const lookups = [...byLeader.values()].map(async (led) => {
    const offsets = await lookUp(kafka, led, place);
    for (const [at, partition] of led.entries()) {
      const offset = offsets[at] ?? null;
      if (offset !== null) onFound(partition, offset);
    }
  });
  await Promise.all(lookups);
}

export class StartOffsets {
  /** By topic id and partition. */
  readonly #starts: ReadonlyMap<string, readonly Start[]>;

  private constructor(starts: ReadonlyMap<string, readonly Start[]>) {
    this.#starts = starts;
  }

  static async find(kafka: KafkaClient, topics: readonly KnownTopic[], from: OffsetPlace): Promise<StartOffsets> {
    const { clock } = kafka.ports;
    const later = from === 'latest' ? { time: Math.floor(clock.wallNow()) } : from;
    const found = new Map<string, number>();
    const placesOf = ({ name, partitions }: KnownTopic): readonly TopicPartition[] =>
      partitions.map(({ index }) => ({ topic: name, partition: index }));
    const search = async (): Promise<void> => {
      const deadline = clock.now() + RETRY_MS;
      for (let [left, attempt] = [topics.flatMap(placesOf), 0]; ; attempt += 1) {
        await lookUpStarts(kafka, left, from, (place, offset) => found.set(partitionName(place), offset));
        left = left.filter((place) => !found.has(partitionName(place)));
        if (left.length === 0 || clock.now() >= deadline) return;
        await kafka.sleep(kafka.backoffMs(attempt));
        await kafka.retry(() => kafka.refresh(topicsOf(left)));
      }
    };
    const patience = new Wakeup(clock);
    const waited = patience.wait(Math.min(RESPONSE_MS, kafka.strictTimeoutMs / 2));
    await Promise.race([search(), waited]).finally(() => patience.notify());
    const startsOf = (topic: KnownTopic): Start[] => placesOf(topic).map((at) => found.get(partitionName(at)) ?? later);
    return new StartOffsets(new Map(topics.map((topic) => [topic.id, startsOf(topic)])));
  }

  /** The partitions that the topic had. */
  countOf(topicId: string): number {
    return this.#starts.get(topicId)?.length ?? 0;
  }

  /** Topics and partitions that were created later start at their beginning. */
  of(topicId: string, partition: number): Start {
    return this.#starts.get(topicId)?.[partition] ?? 0;
  }
}
