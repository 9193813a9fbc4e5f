/** Replays the retained metadata history, in time slices: the image at a past time, and the changes of one partition. */
import { assert, term } from '../../../raft/index.ts';
import {
  BATCH_LENGTH_END,
  batchEndOffset,
  readBatchHeader,
  readRecords,
  refuseCompressed,
} from '../../../storage/batch/index.ts';
import { inSlices, mapRows } from '../../../storage/index.ts';
import type { Steps, WorkBudget } from '../../../storage/index.ts';
import { controlOf } from '../../replication/replica/index.ts';
import { applyRecords, decodeRecord, forcesQuorum, withPosition, withVoters } from '../metadata/index.ts';
import type { MetadataImage, MetadataRecord, Partition } from '../metadata/index.ts';
import type { HistorySpan, MetadataHistory } from './metadata-history.ts';

export interface PartitionState {
  readonly leader: number | null;
  readonly term: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly elr: readonly number[];
}

export interface PartitionEvent {
  /** Position in the metadata log; the same on every node. */
  readonly offset: number;
  readonly time: number;
  /** Rises by one with every record for this partition. */
  readonly version: number;
  readonly reason: string;
  readonly nodes: readonly number[];
  readonly unclean: boolean;
  /** Null at creation. */
  readonly before: PartitionState | null;
  readonly after: PartitionState;
}

/** Applying copies the topic maps, so records are applied in bulk. */
const RECORDS_PER_APPLY = 1000;

export function* batchesOf({ batches }: HistorySpan): Generator<Buffer> {
  for (let at = 0; at < batches.length;) {
    const end = at + BATCH_LENGTH_END + batches.readInt32BE(at + BATCH_LENGTH_END - 4);
    yield batches.subarray(at, end);
    at = end;
  }
}

/** Every batch in the history was applied once, so it decodes. */
export function* recordsOf(batch: Buffer): Steps<readonly MetadataRecord[]> {
  const read = readRecords(batch, refuseCompressed, batch.length);
  assert(read.kind !== 'refused', 'unreadable batch in the metadata history');
  if (read.header.control) return [];
  return yield* mapRows(read.records, ({ value }) => {
    const decoded = decodeRecord(value ?? new Uint8Array());
    assert(decoded.kind !== 'invalid', 'unreadable record in the metadata history');
    return decoded.record;
  });
}

/** `exhausted`: the span has no batch after `time`. */
async function replayUntil(
  span: HistorySpan,
  time: number,
  budget: WorkBudget,
): Promise<{ readonly image: MetadataImage; readonly exhausted: boolean }> {
  let image = span.base;
  const pending: MetadataRecord[] = [];
  const applyPending = (): MetadataImage => applyRecords(image, pending.splice(0), image.end, image.term);
  for (const batch of batchesOf(span)) {
    const header = readBatchHeader(batch);
    if (header.maxTimestamp > time) return { image: applyPending(), exhausted: false };
    for (const record of await inSlices(budget, recordsOf(batch))) pending.push(record);
    if (header.term === image.term && !header.control && pending.length < RECORDS_PER_APPLY) continue;
    image = applyPending();
    const control = controlOf(batch);
    const isForced = forcesQuorum(image, control, term(header.term));
    if (control?.kind === 'voters') image = withVoters(image, control.voters, isForced);
    image = withPosition(image, batchEndOffset(batch), term(header.term), isForced);
  }
  return { image: applyPending(), exhausted: true };
}

/** The image at `time`. If that is before the history or in a gap: the next time that is covered, if any. */
export async function imageAt(
  history: MetadataHistory,
  time: number,
  budget: WorkBudget,
): Promise<MetadataImage | { readonly resumesAt: number | null }> {
  let resumesAt: number | null = null;
  let nextBase: number | null = null;
  for await (const span of history.spans()) {
    const start = span.batches.length === 0 ? null : readBatchHeader(span.batches).maxTimestamp;
    if (start !== null && start <= time) {
      const { image, exhausted } = await replayUntil(span, time, budget);
      return exhausted && nextBase !== null && image.end < nextBase ? { resumesAt } : image;
    }
    resumesAt = start;
    nextBase = span.base.end;
  }
  return { resumesAt };
}

function stateOf({ leader, leaderTerm, replicas, isr, elr }: Partition): PartitionState {
  return { leader, term: leaderTerm, replicas, isr, elr };
}

/** Of the records that carry no cause. */
const IMPLIED_REASONS: Readonly<Partial<Record<MetadataRecord['kind'], string>>> = {
  'quorum-voters-reported': 'voters-changed',
  'gaps-set': 'gaps-changed',
};

function changeOf(
  record: MetadataRecord,
  before: Partition | undefined,
  after: Partition,
): Omit<PartitionEvent, 'offset' | 'time'> {
  const cause = 'cause' in record ? record.cause : undefined;
  const fallback = IMPLIED_REASONS[record.kind] ?? 'unknown';
  return {
    version: after.version,
    reason: before === undefined ? 'created' : (cause?.reason ?? fallback),
    nodes: cause?.nodes ?? [],
    unclean: after.uncleanTerm !== (before?.uncleanTerm ?? null),
    before: before === undefined ? null : stateOf(before),
    after: stateOf(after),
  };
}

/** Applies only the records that this partition depends on, to an image that holds only its topic. */
async function eventsIn(
  span: HistorySpan,
  topicId: string,
  index: number,
  budget: WorkBudget,
): Promise<readonly PartitionEvent[]> {
  const topic = span.base.topicsById.get(topicId);
  let image: MetadataImage = {
    ...span.base,
    topicsByName: new Map(),
    topicsById: new Map(topic === undefined ? [] : [[topicId, topic]]),
  };
  const pending: MetadataRecord[] = [];
  const events: PartitionEvent[] = [];
  for (const batch of batchesOf(span)) {
    if (budget.exhausted()) await budget.nextSlice();
    const { baseOffset, maxTimestamp } = readBatchHeader(batch);
    for (const [delta, record] of (await inSlices(budget, recordsOf(batch))).entries()) {
      if (record.kind === 'broker-registered') pending.push(record);
      if (!('topicId' in record) || record.topicId !== topicId) continue;
      const isOwn = 'partition' in record && record.partition === index;
      if (isOwn || record.kind === 'topic-created' || record.kind === 'partition-created') pending.push(record);
      if (record.kind === 'import-finished') pending.push(record);
      if (!isOwn) continue;
      const before = image.topicsById.get(topicId)?.partitions[index];
      image = applyRecords(image, pending.splice(0), image.end, image.term);
      const after = image.topicsById.get(topicId)?.partitions[index];
      if (after !== undefined)
        events.push({ offset: baseOffset + delta, time: maxTimestamp, ...changeOf(record, before, after) });
    }
  }
  return events;
}

/** The latest `limit` changes, oldest first. */
export async function partitionEvents(
  history: MetadataHistory,
  { topicId, index }: Partition,
  limit: number,
  budget: WorkBudget,
): Promise<readonly PartitionEvent[]> {
  let events: readonly PartitionEvent[] = [];
  for await (const span of history.spans()) {
    const first = events[0]?.offset ?? Infinity;
    events = [...(await eventsIn(span, topicId, index, budget)).filter((event) => event.offset < first), ...events];
    if (events.length >= limit || events[0]?.before === null) break;
  }
  return events.slice(-limit);
}
