/** Finds the committed records that a promoted mirror's source has and the promoted cluster lacks (docs/internals/mirroring.md). */
import type { LogRecord } from '../../storage/batch/index.ts';
import { ClientError, Consumer, partitionName, resolveOffsets } from '../client/index.ts';
import type { KafkaClient, KnownTopic, MirrorStatus, TopicPartition } from '../client/index.ts';

export interface RescueRange extends TopicPartition {
  /** The offsets to read at the source. */
  readonly start: number;
  readonly end: number;
  /** The promoted cluster may hold the records below this offset. Infinity if the promotion did not record it. */
  readonly copiedEnd: number;
  /** How many offsets after the divergence the source has deleted. */
  readonly expired: number;
}

/** Also covers the topics and partitions that the mirror never found. */
export async function rescueRanges(
  source: KafkaClient,
  status: MirrorStatus,
  topics: readonly KnownTopic[],
): Promise<readonly RescueRange[]> {
  const mirrored = new Map(status.topics.map((each) => [each.topic, each]));
  const partitions = topics.flatMap(({ name: topic, id, partitions: all }) =>
    all.map(({ index: partition }) => {
      const entry = mirrored.get(topic);
      const copy = entry?.sourceTopicId === id ? entry.partitions[partition] : undefined;
      return {
        topic,
        partition,
        from: copy?.divergesAt ?? null,
        copiedEnd: copy === undefined ? 0 : (copy.end ?? Infinity),
      };
    }),
  );
  const starts = await resolveOffsets(source, partitions, 'earliest');
  const ends = await resolveOffsets(source, partitions, 'latest');
  return partitions.map(({ from, ...partition }, at) => {
    const [earliest, end] = [starts[at]?.offset ?? 0, ends[at]?.offset ?? 0];
    const start = Math.max(from ?? 0, earliest);
    return { ...partition, start, end, expired: start - (from ?? start) };
  });
}

/** In offset order. The source must have no open transaction below `range.end`. */
export async function* missingRecords(
  source: KafkaClient,
  promoted: KafkaClient,
  range: RescueRange,
): AsyncGenerator<LogRecord> {
  const copies = copiedRecords(promoted, range);
  let copy = await copies.next();
  for await (const record of committedRecords(source, range, range.start, range.end)) {
    while (copy.done !== true && copy.value.offset < record.offset) copy = await copies.next();
    if (copy.done === true || !isSameRecord(copy.value, record)) yield record;
  }
}

function isSameRecord(left: LogRecord, right: LogRecord): boolean {
  const isSame = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
    a === null || b === null ? a === b : Buffer.compare(a, b) === 0;
  return (
    left.offset === right.offset &&
    left.timestamp === right.timestamp &&
    isSame(left.key, right.key) &&
    isSame(left.value, right.value)
  );
}

async function* copiedRecords(promoted: KafkaClient, range: RescueRange): AsyncGenerator<LogRecord> {
  const end = Math.min(range.end, range.copiedEnd);
  if (range.start >= end) return;
  const { topics } = await promoted.retry(() => promoted.refresh([range.topic]));
  if (topics.get(range.topic)?.partitions[range.partition] === undefined) return;
  const [earliest] = await resolveOffsets(promoted, [range], 'earliest');
  const [latest] = await resolveOffsets(promoted, [range], 'latest');
  yield* committedRecords(
    promoted,
    range,
    Math.max(range.start, earliest?.offset ?? 0),
    Math.min(end, latest?.offset ?? 0),
  );
}

/** Rejects if the log is trimmed or truncated under it, or if it stalls. */
async function* committedRecords(
  client: KafkaClient,
  place: TopicPartition,
  start: number,
  end: number,
): AsyncGenerator<LogRecord> {
  const { topic, partition } = place;
  const { clock } = client.ports;
  let hasJumped = false;
  const consumer = new Consumer(client, {
    assignments: [{ topic, partition, from: { offset: start }, until: end }],
    isolation: 'committed',
    onEvent: () => void (hasJumped = true),
  });
  for (let [position, movedAt] = [start, clock.now()]; position < end;) {
    for (const { records } of await consumer.poll()) yield* records.filter(({ offset }) => offset < end);
    const next = consumer.position(topic, partition) ?? position;
    if (hasJumped)
      throw new ClientError('protocol', `${partitionName(place)} lost offset ${position} while it was read; try again`);
    if (next > position) [position, movedAt] = [next, clock.now()];
    else if (clock.now() - movedAt > client.callTimeoutMs)
      throw new ClientError('timeout', `${partitionName(place)} returned no records at offset ${position} of ${end}`);
  }
}
