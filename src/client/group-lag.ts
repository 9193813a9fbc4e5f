/** Consumer lag in records and in seconds. The number of requests depends on the brokers, not on the partitions. */
import { batchEndOffset, isGapMark, nextBatch, readBatchHeader } from '../../storage/batch/index.ts';
import { API_TABLE, ZERO_UUID } from '../kafka-wire/index.ts';
import { GroupAdmin } from './group-admin.ts';
import type { GroupDescription } from './group-admin.ts';
import type { KafkaClient } from './kafka-client.ts';
import { byTopic, onLeaders, partitionName, resultOrNull, topicsOf } from './leader-requests.ts';
import type { PartitionOffset, PartitionResults, TopicPartition } from './leader-requests.ts';
import { listOffsets } from './log-offsets.ts';
import { openBatches } from './open-batches.ts';
import { storedCounts } from './partition-counts.ts';

export interface PartitionLag extends TopicPartition {
  /** The committed offset; null if there is none, or only a stored start. */
  readonly offset: number | null;
  /** The high watermark; null, like both lags, if the leader is unavailable. */
  readonly end: number | null;
  /** Offsets from the commit or the log start, whichever is later, to the end. In a share group: unfinished records. */
  readonly lag: number | null;
  /** Age of the next record to consume; 0 if there is none, null if it was not measured. */
  readonly lagSeconds: number | null;
  readonly member: string | null;
  readonly metadata: string | null;
}

export interface LagOptions {
  /** Measuring seconds reads a batch from each partition. `true` (the default) does so for the 256 with the largest lag. */
  readonly seconds?: boolean | 'all';
  /** For each response of a partition leader. */
  readonly timeoutMs?: number;
  /**
   * Also lists the other partitions of the group's topics, unless they are known to be empty. Their lag is null:
   * the group may have started at their end, or may not read them at all.
   */
  readonly others?: boolean;
}

type Backlog = PartitionOffset & { readonly end: number };

const TIMED_PARTITIONS = 256;
const PRECISION_MS = 500;
const FIRST_FETCH_BYTES = 4096;
const FETCH_BYTES_MAX = 32 << 20;
const DECOMPRESSED_BYTES_MAX = 64 << 20;

function fetchAt(
  client: KafkaClient,
  offsets: readonly PartitionOffset[],
  partitionMaxBytes: number,
  timeoutMs: number | undefined,
): Promise<PartitionResults<{ readonly records: Uint8Array | null }>> {
  return onLeaders(client, offsets, async (node, led) => {
    const topics = byTopic(led, ({ partition, offset }) => ({ partition, fetchOffset: offset, partitionMaxBytes })).map(
      ({ name, partitions }) => ({
        topic: name,
        topicId: client.metadata.topics.get(name)?.id ?? ZERO_UUID,
        partitions,
      }),
    );
    const names = new Map(topics.map(({ topic, topicId }) => [topicId, topic]));
    const request = { maxWaitMs: 0, minBytes: 0, maxBytes: FETCH_BYTES_MAX, isolationLevel: 0, topics };
    const { responses } = await client.on(node, API_TABLE.fetch.schema, request, timeoutMs);
    return responses.map(({ topic, topicId, partitions }) => ({
      name: topic === '' ? (names.get(topicId) ?? '') : topic,
      partitions,
    }));
  });
}

/**
 * The timestamp of the first record at or after `from`, or the offset to fetch next; null if the data is unreadable.
 * Most batches span so little time that the header is enough, which saves decoding them.
 */
function firstTimestamp(
  bytes: Uint8Array,
  from: number,
): { readonly timestamp: number } | { readonly next: number } | null {
  let next = from;
  for (let at = 0; ;) {
    const found = nextBatch(bytes, at);
    if (found.kind === 'partial') return { next };
    if (found.kind === 'corrupt' || found.magic !== 2) return null;
    const batch = bytes.subarray(at, at + found.size);
    at += found.size;
    const { control, recordCount, lastOffsetDelta, baseTimestamp, maxTimestamp } = readBatchHeader(batch);
    const holdsNext = !control && recordCount > lastOffsetDelta && batchEndOffset(batch) > next;
    if (holdsNext && Math.abs(maxTimestamp - baseTimestamp) <= PRECISION_MS) return { timestamp: maxTimestamp };
    const { records, position, unreadable } = openBatches(batch, {
      from: next,
      aborted: [],
      batchBytesMax: DECOMPRESSED_BYTES_MAX,
    });
    if (unreadable !== null) return null;
    if (records[0] !== undefined) return records[0];
    next = position;
  }
}

/** Whether the batches are all gaps of an accepted loss, up to `end`. kafkajs commits only after a record, so it never passes those. */
function hasOnlyGaps(bytes: Uint8Array, end: number): boolean {
  for (let at = 0; ;) {
    const found = nextBatch(bytes, at);
    if (found.kind === 'partial' || found.kind === 'corrupt' || found.magic !== 2) return false;
    const batch = bytes.subarray(at, (at += found.size));
    if (!isGapMark(readBatchHeader(batch))) return false;
    if (batchEndOffset(batch) >= end) return true;
  }
}

/** Age in seconds of the first record of each backlog, or `gap`. Fetches start small and grow until a whole batch fits. */
async function backlogAges(
  client: KafkaClient,
  backlogs: readonly Backlog[],
  timeoutMs: number | undefined,
): Promise<ReadonlyMap<string, number | 'gap'>> {
  const ages = new Map<string, number | 'gap'>();
  let pending = backlogs;
  for (let bytes = FIRST_FETCH_BYTES; pending.length > 0;) {
    const fetched = await fetchAt(client, pending, bytes, timeoutMs);
    const now = client.ports.clock.wallNow();
    const remaining = pending.flatMap((backlog) => {
      const response = resultOrNull(fetched, backlog);
      if (hasOnlyGaps(response?.records ?? new Uint8Array(), backlog.end)) {
        ages.set(partitionName(backlog), 'gap');
        return [];
      }
      const first = response === null ? null : firstTimestamp(response.records ?? new Uint8Array(), backlog.offset);
      if (first === null) return [];
      if ('next' in first && first.next < backlog.end) return [{ ...backlog, offset: first.next }];
      // A backlog of nothing but transaction markers has no age.
      const timestamp = 'next' in first ? now : first.timestamp;
      if (timestamp >= 0) ages.set(partitionName(backlog), Math.round(Math.max(0, now - timestamp)) / 1000);
      return [];
    });
    if (bytes === FETCH_BYTES_MAX && remaining.length === pending.length) break;
    bytes = Math.min(FETCH_BYTES_MAX, bytes * 4);
    pending = remaining;
  }
  return ages;
}

/** The lag of every partition that is assigned, has a commit or is beyond the group's stored count, sorted by topic and partition. */
export async function groupLag(
  client: KafkaClient,
  { group, members, protocolType }: Pick<GroupDescription, 'group' | 'members'> & { readonly protocolType?: string },
  options: LagOptions = {},
): Promise<readonly PartitionLag[]> {
  const rows = new Map<string, { -readonly [Key in keyof PartitionLag]: PartitionLag[Key] }>();
  const update = (topic: string, partition: number, fields: Partial<PartitionLag>): void => {
    const name = partitionName({ topic, partition });
    const row = rows.get(name) ?? {
      topic,
      partition,
      offset: null,
      end: null,
      lag: null,
      member: null,
      metadata: null,
      lagSeconds: null,
    };
    rows.set(name, Object.assign(row, fields));
  };
  const [admin, isShare] = [new GroupAdmin(client), protocolType === 'share'];
  const commits = isShare ? [] : await admin.commits(group, false);
  for (const commit of isShare ? await admin.shareOffsets(group) : []) update(commit.topic, commit.partition, commit);
  for (const commit of commits) {
    if (commit.offset >= 0) update(commit.topic, commit.partition, commit);
    // `consume` has stored a start whose offset it does not know yet.
    else if (storedCounts([commit]).size > 0) update(commit.topic, commit.partition, {});
  }
  for (const { member, assignment } of members)
    for (const { topic, partitions } of assignment)
      for (const partition of partitions) update(topic, partition, { member });
  const { topics } = await client.refresh(topicsOf([...rows.values()]));
  for (const [topic, count] of storedCounts(commits))
    for (const { index } of topics.get(topic)?.partitions.slice(count) ?? []) update(topic, index, {});
  const tracked = new Set(rows.values());
  for (const topic of isShare || options.others !== true ? [] : topicsOf([...tracked]))
    for (const { index } of topics.get(topic)?.partitions ?? []) update(topic, index, {});
  const all = [...rows.values()];
  const [starts, ends] = await Promise.all([
    listOffsets(client, all, 'earliest', options),
    listOffsets(client, all, 'latest', options),
  ]);
  const backlogs: Backlog[] = [];
  for (const row of all) {
    const start = resultOrNull(starts, row)?.offset;
    const end = resultOrNull(ends, row)?.offset;
    if (start === undefined || end === undefined) continue;
    row.end = end;
    if (isShare ? row.lag === null : !tracked.has(row) && start < end) continue;
    const offset = Math.max(start, row.offset ?? start);
    row.lag ??= Math.max(0, end - offset);
    if (offset < end && row.lag > 0) backlogs.push({ topic: row.topic, partition: row.partition, offset, end });
    else row.lagSeconds = 0;
  }
  if (options.seconds !== false) {
    backlogs.sort((left, right) => right.end - right.offset - (left.end - left.offset));
    const timed = options.seconds === 'all' ? backlogs : backlogs.slice(0, TIMED_PARTITIONS);
    const ages = await backlogAges(client, timed, options.timeoutMs);
    for (const [name, row] of rows) {
      const age = ages.get(name) ?? null;
      if (age === 'gap') row.lag = row.lagSeconds = 0;
      else row.lagSeconds ??= age;
    }
  }
  return all
    .filter((row) => tracked.has(row) || row.lag !== 0)
    .sort((left, right) =>
      left.topic === right.topic ? left.partition - right.partition : left.topic < right.topic ? -1 : 1,
    );
}
