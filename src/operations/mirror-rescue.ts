/** Finds the committed records that a promoted mirror's source has and the promoted cluster lacks (docs/internals/mirroring.md). */
import type { LogRecord } from '../../storage/batch/index.ts';
import { ClientError, Consumer, partitionName, resolveOffsets } from '../client/index.ts';
import type { KafkaClient, KnownTopic, MirrorStatus, TopicPartition } from '../client/index.ts';

export interface RescueRange extends TopicPartition {
  /** The source's log start. */
  readonly earliest: number;
  /** The offsets to read at the source. */
  readonly start: number;
  readonly end: number;
  /** The promoted cluster may hold the records below this offset. Infinity if the promotion did not record it. */
  readonly copiedEnd: number;
  /** How many offsets after the divergence the source has deleted. */
  readonly expired: number;
}

const FIRST_LOOKBACK = 64;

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
    return { ...partition, earliest, start, end, expired: start - (from ?? start) };
  });
}

/** In offset order. The source must have no open transaction below `range.end`. */
export async function* missingRecords(
  source: KafkaClient,
  promoted: KafkaClient,
  range: RescueRange,
): AsyncGenerator<LogRecord> {
  const start = await divergence(source, promoted, range);
  for await (const [record, copy] of withCopies(source, promoted, { ...range, start }))
    if (copy === null || !isSameRecord(copy, record)) yield record;
}

/**
 * A source that lost its tail, in a power cut or an unclean election, has reused offsets below `range.start`. This searches back for
 * the last record that both clusters have. A record that the copy merely lacks proves nothing, since it may have been compacted there.
 */
async function divergence(source: KafkaClient, promoted: KafkaClient, range: RescueRange): Promise<number> {
  let firstDifferent = range.start;
  for (let [end, length] = [Math.min(range.start, range.end), FIRST_LOOKBACK]; end > range.earliest; length *= 4) {
    const start = Math.max(range.earliest, end - length);
    let lastSame: number | null = null;
    for await (const [record, copy] of withCopies(source, promoted, { ...range, start, end })) {
      if (copy === null) continue;
      if (!isSameRecord(copy, record)) firstDifferent = Math.min(firstDifferent, record.offset);
      else if (record.offset < firstDifferent) lastSame = record.offset;
    }
    if (lastSame !== null) return firstDifferent < range.start ? lastSame + 1 : range.start;
    end = start;
  }
  return firstDifferent < range.start ? range.earliest : range.start;
}

/** The source's committed records, each with the one that the promoted cluster has at its offset. */
async function* withCopies(
  source: KafkaClient,
  promoted: KafkaClient,
  range: RescueRange,
): AsyncGenerator<readonly [record: LogRecord, copy: LogRecord | null]> {
  const copies = copiedRecords(promoted, range);
  let copy = await copies.next();
  for await (const record of committedRecords(source, range, range.start, range.end)) {
    while (copy.done !== true && copy.value.offset < record.offset) copy = await copies.next();
    yield [record, copy.done !== true && copy.value.offset === record.offset ? copy.value : null];
  }
}

function isSameRecord(left: LogRecord, right: LogRecord): boolean {
  const isSame = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
    a === null || b === null ? a === b : Buffer.compare(a, b) === 0;
  return left.timestamp === right.timestamp && isSame(left.key, right.key) && isSame(left.value, right.value);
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
