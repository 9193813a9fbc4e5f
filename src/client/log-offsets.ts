/** Looks up offsets and advances log start offsets, with one request for each broker. */
import { API_TABLE } from '../kafka-wire/index.ts';
import type { KafkaClient } from './kafka-client.ts';
import { byTopic, onLeaders, untilAllSucceed } from './leader-requests.ts';
import type { PartitionOffset, PartitionResults, TopicPartition } from './leader-requests.ts';

/** The log start, the log end, or the first record at or after a time in milliseconds. */
export type OffsetPlace = 'earliest' | 'latest' | { readonly time: number };

export interface LookupOptions {
  /** With `committed`, the log ends at the last stable offset. */
  readonly isolation?: 'committed' | 'uncommitted';
  /** For each response. */
  readonly timeoutMs?: number;
}

const SPECIAL_TIMESTAMPS = { latest: -1, earliest: -2, 'earliest-local': -4, 'pending-upload': -6 };

/** One attempt. The offset is -1 if no record is as late as the requested time. */
export function listOffsets(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  place: OffsetPlace | 'earliest-local' | 'pending-upload',
  { isolation, timeoutMs = client.requestTimeoutMs }: LookupOptions = {},
): Promise<PartitionResults<{ readonly offset: number; readonly timestamp: number }>> {
  const timestamp = typeof place === 'string' ? SPECIAL_TIMESTAMPS[place] : place.time;
  return onLeaders(client, partitions, async (node, led) => {
    const topics = byTopic(led, ({ partition }) => ({ partitionIndex: partition, timestamp }));
    const request = { replicaId: -1, isolationLevel: isolation === 'committed' ? 1 : 0, topics, timeoutMs };
    return (await client.on(node, API_TABLE.listOffsets.schema, request, timeoutMs)).topics;
  });
}

/** Offsets in the order of `partitions`, with retries. A time after the last record resolves to the log end. */
export async function resolveOffsets(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  place: OffsetPlace,
  options: LookupOptions = {},
): Promise<readonly PartitionOffset[]> {
  // The ends come first, so that a record appended between the two requests is not skipped.
  const ends = typeof place === 'string' ? [] : await resolveOffsets(client, partitions, 'latest', options);
  const found = await untilAllSucceed(client, partitions, () => listOffsets(client, partitions, place, options));
  return found.map(([{ topic, partition }, { offset }], at) => ({
    topic,
    partition,
    offset: offset < 0 ? (ends[at]?.offset ?? 0) : offset,
  }));
}

/** One attempt. Where the records of the terms up to `term` end. The offset is -1 if the leader knows only earlier terms. */
export function termEnds(
  client: KafkaClient,
  partitions: readonly TopicPartition[],
  term: number,
): Promise<PartitionResults<{ readonly offset: number }>> {
  return onLeaders(client, partitions, async (node, led) => {
    const topics = byTopic(led, ({ topic, partition }) => {
      const current = client.leaderOf(topic, partition)?.term ?? -1;
      // A replaced leader would give the end of its log for its own term.
      return { partition, currentLeaderEpoch: current, leaderEpoch: Math.min(term, current - 1) };
    }).map(({ name, ...rest }) => ({ topic: name, ...rest }));
    const response = await client.on(node, API_TABLE.offsetForLeaderEpoch.schema, { replicaId: -1, topics });
    return response.topics.map(({ topic, partitions: rows }) => ({
      name: topic,
      partitions: rows.map((row) => ({ ...row, partitionIndex: row.partition, offset: row.endOffset })),
    }));
  });
}

/** Deletes the records below each offset. */
export async function deleteRecords(client: KafkaClient, offsets: readonly PartitionOffset[]): Promise<void> {
  await untilAllSucceed(client, offsets, () =>
    onLeaders(client, offsets, async (node, led) => {
      const topics = byTopic(led, ({ partition, offset }) => ({ partitionIndex: partition, offset }));
      return (await client.on(node, API_TABLE.deleteRecords.schema, { topics, timeoutMs: client.requestTimeoutMs }))
        .topics;
    }),
  );
}
