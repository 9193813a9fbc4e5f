/**
 * ListOffsets: where a partition begins and ends, and which offset belongs to a time.
 *
 * | timestamp | from version | answer                                                         |
 * |-----------|--------------|----------------------------------------------------------------|
 * | ≥ 0       | 1            | first record with timestamp ≥ t; none: offset -1               |
 * | -1        | 1            | latest: the high watermark; read_committed: last stable offset |
 * | -2        | 1            | earliest: log start                                            |
 * | -3        | 7            | first record with the largest timestamp                        |
 * | -4        | 8            | local log start                                                |
 * | -5        | 9            | the last uploaded offset; none: -1                             |
 * | -6        | 11           | the next offset to upload; -1 unless the topic is tiered       |
 *
 * A time is looked up below what latest would answer.
 */
import { Scheduler } from '../../../../storage/index.ts';
import type { WorkBudget } from '../../../../storage/index.ts';
import type { Isolation, Partition, PartitionRefusal } from '../../../partition/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler, HandlerResult, RequestContext } from '../server/index.ts';
import { API_TABLE, errorCode } from '../../../kafka-wire/index.ts';
import type { ListOffsetsRequest, ListOffsetsResponse } from '../../../kafka-wire/index.ts';
import { findPartition, findTopic } from './broker-view.ts';
import type { BrokerView } from './broker-view.ts';
import { isolationOf } from './isolation.ts';
import { refusalCode } from './refusal-code.ts';

type Asked = ListOffsetsRequest['topics'][number]['partitions'][number];
type Answer = ListOffsetsResponse['topics'][number]['partitions'][number];
interface Found {
  readonly offset: number;
  readonly timestamp: number;
}

const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;
const EARLIEST_LOCAL = -4;
const LATEST_TIERED = -5;
const EARLIEST_PENDING_UPLOAD = -6;
/** How long a request waits for producer state. Partitions that are still loading then get a retriable error. */
const LOAD_WAIT_MS = 10_000;
const NOTHING: Found = { offset: -1, timestamp: -1 };

/** First version that knows each special timestamp. */
function firstVersion(timestamp: number): number {
  if (timestamp >= EARLIEST) return 1;
  if (timestamp === MAX_TIMESTAMP) return 7;
  if (timestamp === EARLIEST_LOCAL) return 8;
  if (timestamp === LATEST_TIERED) return 9;
  return timestamp === EARLIEST_PENDING_UPLOAD ? 11 : Number.POSITIVE_INFINITY;
}

function boundOf({ firstOffset, localStart, tier }: Partition, timestamp: number): number {
  if (timestamp === EARLIEST) return firstOffset;
  if (timestamp === EARLIEST_LOCAL) return Math.max(firstOffset, localStart);
  if (tier === null) return -1;
  if (timestamp === EARLIEST_PENDING_UPLOAD) return Math.max(firstOffset, tier.tieredEnd);
  return tier.tieredEnd > firstOffset ? tier.tieredEnd - 1 : -1;
}

async function search(
  partition: Partition,
  timestamp: number,
  isolation: Isolation,
): Promise<Found | PartitionRefusal> {
  const latest = partition.latest(isolation);
  if (timestamp <= EARLIEST && timestamp !== MAX_TIMESTAMP)
    return { offset: boundOf(partition, timestamp), timestamp: -1 };
  if (typeof latest !== 'number') return latest;
  if (timestamp === LATEST) return { offset: latest, timestamp: -1 };
  const found =
    timestamp === MAX_TIMESTAMP ? partition.findMaxTimestamp(latest) : partition.findTimestamp(timestamp, latest);
  return (await found) ?? NOTHING;
}

function failed(index: number, code: number): Answer {
  return { partitionIndex: index, errorCode: code };
}

async function listOne(
  broker: BrokerView,
  name: string,
  asked: Asked,
  version: number,
  isolation: Isolation,
): Promise<Answer> {
  const { partitionIndex: index, timestamp } = asked;
  if (version < firstVersion(timestamp)) return failed(index, errorCode('UNSUPPORTED_VERSION'));
  const found = findPartition(broker, findTopic(broker, name, '', false), index);
  if (found === null) return failed(index, errorCode('UNKNOWN_TOPIC_OR_PARTITION'));
  if (found.hosted === null) return failed(index, errorCode('NOT_LEADER_OR_FOLLOWER'));
  const refusal = found.hosted.refuseRead(asked.currentLeaderEpoch < 0 ? null : asked.currentLeaderEpoch);
  if (refusal !== null) return failed(index, refusalCode(refusal));
  const result = await search(found.hosted, timestamp, isolation);
  if ('kind' in result) {
    const unavailable = result.kind === 'offset-not-available' && version < 5;
    return failed(index, unavailable ? errorCode('LEADER_NOT_AVAILABLE') : refusalCode(result));
  }
  // Latest is where the own term goes on; any other offset is that of a record, and so is its term.
  const term = timestamp === LATEST ? (found.hosted.leading?.term ?? null) : found.hosted.termAt(result.offset);
  return {
    partitionIndex: index,
    errorCode: 0,
    offset: result.offset,
    timestamp: result.timestamp,
    leaderEpoch: term ?? -1,
  };
}

/** The last stable offset needs producer state, which an idle partition loads on first use. */
async function loadProducers(broker: BrokerView, { topics }: ListOffsetsRequest, budget: WorkBudget): Promise<void> {
  const loading = new Set<Partition>();
  const wakers = new Set<() => void>();
  for (const { name, partitions } of topics) {
    const topic = findTopic(broker, name, '', false);
    for (const { partitionIndex, timestamp } of partitions) {
      if (timestamp < LATEST && timestamp !== MAX_TIMESTAMP) continue;
      if (budget.exhausted()) await budget.nextSlice();
      const hosted = findPartition(broker, topic, partitionIndex)?.hosted ?? null;
      if (hosted === null || hosted.leading === null || loading.has(hosted)) continue;
      loading.add(hosted);
      hosted.producers.whenSettled(() => {
        loading.delete(hosted);
        if (loading.size === 0) for (const wake of wakers) wake();
      });
    }
  }
  if (loading.size > 0) await sleep(broker.clock, LOAD_WAIT_MS, wakers);
}

async function listAll(
  broker: BrokerView,
  request: ListOffsetsRequest,
  context: RequestContext,
): Promise<HandlerResult<ListOffsetsResponse>> {
  const budget = Scheduler.of(broker.clock).current;
  if (isolationOf(request.isolationLevel) === 'committed') await loadProducers(broker, request, budget);
  const topics = [];
  // Searches in the store run side by side, so that their waits do not add up.
  const inStore: Promise<unknown>[] = [];
  for (const { name, partitions } of request.topics) {
    const seen = new Map<number, number>();
    for (const { partitionIndex } of partitions) seen.set(partitionIndex, (seen.get(partitionIndex) ?? 0) + 1);
    const isTiered = findTopic(broker, name, '', false)?.tier !== undefined;
    const answers: Answer[] = [];
    for (const asked of partitions) {
      if (budget.exhausted()) await budget.nextSlice();
      const twice = (seen.get(asked.partitionIndex) ?? 0) > 1;
      const at = answers.push(failed(asked.partitionIndex, errorCode('INVALID_REQUEST'))) - 1;
      if (twice) continue;
      const answer = listOne(broker, name, asked, context.version, isolationOf(request.isolationLevel));
      if (isTiered) inStore.push(answer.then((found) => (answers[at] = found)));
      else answers[at] = await answer;
    }
    topics.push({ name, partitions: answers });
  }
  if (inStore.length > 0) await Promise.all(inStore);
  return respond({ topics });
}

export function listOffsetsHandler(broker: BrokerView): ApiHandler {
  return apiHandler(API_TABLE.listOffsets, (request, context) => listAll(broker, request, context));
}
