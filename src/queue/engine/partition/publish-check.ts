/** What a queue partition checks in a published batch, beyond the checks of every topic. */
import { BATCH_HEADER_SIZE, stampUnverified, walkRawRecords } from '../../../../storage/batch/index.ts';
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { finish } from '../../../../storage/index.ts';
import { dueTime, HEADERS, invalidHeaders, isAsserted, isJobId, readOptions } from '../../../message/index.ts';
import type { BatchFit } from '../../../message/index.ts';
import type { PartitionRefusal, PartitionSettings } from '../../../partition/index.ts';
import { MessageBatch } from './message-batch.ts';

/** Uncompressed. With the headers that forwarding adds, a message must still fit into the largest batch. */
export const MESSAGE_BYTES_MAX = (32 << 20) - (256 << 10);

/** Why retention would delete a message with this delay before it is due; null if it would not. */
export function delayBeyondRetention({ log }: PartitionSettings, delayMs: number): string | null {
  if (!log.delete || log.retentionMs === null || delayMs <= 0 || delayMs < log.retentionMs) return null;
  const retention = `the topic's retention.ms (${log.retentionMs})`;
  return `a delay of ${Math.ceil(delayMs)} ms is not shorter than ${retention}: raise retention.ms or use a queue`;
}

/** Why a topic in this `queue.mode` cannot honour the job id among these headers; null if it can, or there is none. */
export function unusableJobId(
  headers: readonly RecordHeader[],
  mode: PartitionSettings['queue'] | null,
): string | null {
  if (!headers.some(isJobId)) return null;
  return mode === 'queue'
    ? null
    : `${HEADERS.jobId} needs a queue; on a topic with subscriptions, use ${HEADERS.dedupeId}`;
}

/** With `marksAsserted`, a batch that has headers which only the broker may write is marked as unverified, in place. */
export function refuseMessages(
  bytes: Uint8Array,
  settings: PartitionSettings,
  wallNow: number,
  marksAsserted: boolean,
  isQueueCommit = false,
): PartitionRefusal | null {
  const batch = new MessageBatch(bytes);
  const oversized =
    batch.body.length > MESSAGE_BYTES_MAX && recordSizes(batch).find((size) => size > MESSAGE_BYTES_MAX);
  if (oversized) {
    const reason = `a message of ${oversized} bytes (uncompressed) exceeds the limit of queues (${MESSAGE_BYTES_MAX})`;
    return { kind: 'too-large', reason };
  }
  if (marksAsserted ? !batch.mayHaveHeaders() : batch.isPlain()) return null;
  const ids = batch.idUse();
  if (ids !== 'none' && batch.header.transactional && !isQueueCommit)
    return {
      kind: 'invalid-record',
      reason: `${HEADERS.dedupeId} and ${HEADERS.jobId} cannot be used in a Kafka transaction`,
      records: [],
    };
  if (ids === 'only') return null;
  let refusal: { readonly reason: string; readonly records: number[] } | null = null;
  for (const [index, { offset, headers }] of batch.records.entries()) {
    const delta = offset - batch.header.baseOffset;
    if (delta !== index)
      return { kind: 'invalid-record', reason: `record ${index} has offset delta ${delta}`, records: [index] };
    if (headers.length === 0) continue;
    let reason = invalidHeaders(headers, wallNow) ?? unusableJobId(headers, settings.queue);
    if (reason === null && settings.log.delete)
      reason = delayBeyondRetention(settings, (dueTime(readOptions(headers).options, wallNow) ?? wallNow) - wallNow);
    if (reason === null) continue;
    refusal ??= { reason, records: [] };
    // A refusal has one reason. Records with another fault are found when the rest is sent again.
    if (reason === refusal.reason) refusal.records.push(index);
  }
  if (marksAsserted && batch.records.some(({ headers }) => headers.some(isAsserted))) stampUnverified(bytes);
  return refusal && { kind: 'invalid-record', ...refusal };
}

/** Where to split a batch of several messages that exceeds a length limit. */
export function batchFit(
  bytes: Uint8Array,
  countsValues: boolean,
  isFull: (count: number, bytes: number) => boolean,
): BatchFit {
  const sizes = countsValues ? valueSizes(bytes) : messageSizes(new MessageBatch(bytes));
  const overhead = countsValues ? 0 : BATCH_HEADER_SIZE;
  const firstThatFits = sizes.findIndex((size) => !isFull(1, overhead + size));
  if (firstThatFits !== 0) return { fits: false, count: firstThatFits < 0 ? sizes.length : firstThatFits };
  let total = overhead;
  const count = sizes.findIndex((size, index) => isFull(index + 1, (total += size)));
  return { fits: true, count: count < 0 ? sizes.length - 1 : count };
}

export function delayedCount(bytes: Uint8Array, wallNow: number): number {
  const { records } = new MessageBatch(bytes);
  return records.filter(({ headers }) => (dueTime(readOptions(headers).options, wallNow) ?? 0) > wallNow).length;
}

export function valueSizes(bytes: Uint8Array): readonly number[] {
  return new MessageBatch(bytes).records.map(({ value }) => value?.length ?? 0);
}

/** Each message's share of the stored batch, without the batch header. */
function messageSizes(batch: MessageBatch): readonly number[] {
  const ratio = (batch.bytes.length - BATCH_HEADER_SIZE) / batch.body.length;
  return recordSizes(batch).map((size) => size * ratio);
}

function recordSizes({ body, header }: MessageBatch): readonly number[] {
  const sizes: number[] = [];
  finish(walkRawRecords(body, header.recordCount, ({ from, to }) => void sizes.push(to - from)));
  return sizes;
}
