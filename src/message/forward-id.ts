/**
 * The identity of a forwarded batch, which its target uses to recognize a repeat.
 *
 * It is the first header of the first record, in a batch with a producer id but no sequence. Produce refuses such batches, so
 * clients cannot forge one.
 */
import {
  BATCH_HEADER_SIZE,
  buildBatch,
  stampProducerEpoch,
  SYNC_BARRIER,
  VarintCursor,
} from '../../storage/batch/index.ts';
import type { BatchHeader, NewRecord } from '../../storage/batch/index.ts';
import { HEADERS } from './header-names.ts';
import { decodeHeader, textHeader } from './message-options.ts';

/** Ordered by `term`, then `sequence`. */
export interface ForwardSequence {
  /** Of the source partition's leader that formed the batch. */
  readonly term: number;
  readonly sequence: number;
}

export interface ForwardId extends ForwardSequence {
  /** The source subscription. */
  readonly topicId: string;
  readonly partition: number;
  readonly group: string;
  /** Source and target existed at this `metadataClock`. A node that has reached it and lacks one knows that it was deleted. */
  readonly metadataOffset: number;
}

/** A sync barrier, because the source forgets its messages once the batch is committed. */
export const FORWARDER = { ...SYNC_BARRIER, id: Number.MAX_SAFE_INTEGER, epoch: 0 } as const;
const FORMAT = /^([^:]+):(\d+):(\d+):(\d+):(\d+):(.*)$/s;

export function forwardSource({ topicId, partition, group }: ForwardId): string {
  return `${topicId}:${partition}:${group}`;
}

export function isAfter(left: ForwardSequence, right: ForwardSequence): boolean {
  return left.term === right.term ? left.sequence > right.sequence : left.term > right.term;
}

/** The records must not have a forward id of their own. */
export function buildForwardedBatch(id: ForwardId, records: readonly NewRecord[]): Uint8Array {
  const text = [id.topicId, id.partition, id.metadataOffset, id.term, id.sequence, id.group].join(':');
  const stamped = records.map((record, index) =>
    index > 0 ? record : { ...record, headers: [textHeader(HEADERS.forwardId, text), ...(record.headers ?? [])] },
  );
  return buildBatch({ records: stamped, producer: FORWARDER });
}

function field(cursor: VarintCursor): Uint8Array {
  const size = Math.max(0, cursor.varint());
  cursor.skip(size);
  return cursor.bytes.subarray(cursor.position - size, cursor.position);
}

/** Only in such a batch do the routing headers come from the broker. A client may have copied them from a message it consumed. */
export function isForwardedBatch(header: BatchHeader): boolean {
  return header.producerId === FORWARDER.id && header.baseSequence < 0;
}

/** Whether the target remembers this forwarded batch in order to recognize a repeat. */
export const leavesMark = (header: BatchHeader): boolean => header.producerEpoch === FORWARDER.epoch;

/** Changes a forwarded batch, in place, so that it leaves no mark. Its routing headers still count. */
export function removeMark(batch: Uint8Array): void {
  stampProducerEpoch(batch, FORWARDER.epoch + 1);
}

/** Null for any other batch, and after compaction has removed the first record. */
export function readForwardId(batch: Uint8Array, header: BatchHeader): ForwardId | null {
  if (!isForwardedBatch(header) || header.compression !== 'none') return null;
  const cursor = new VarintCursor(batch, BATCH_HEADER_SIZE, batch.length);
  // Length, attributes, timestamp, offset, key, value.
  cursor.varint();
  cursor.skip(1);
  cursor.varlong();
  cursor.varint();
  field(cursor);
  field(cursor);
  if (cursor.varint() < 1 || decodeHeader(field(cursor)) !== HEADERS.forwardId) return null;
  const [, topicId, partition, metadataOffset, term, sequence, group] = FORMAT.exec(decodeHeader(field(cursor))) ?? [];
  if (topicId === undefined || group === undefined) return null;
  const numbers = { metadataOffset: Number(metadataOffset), term: Number(term), sequence: Number(sequence) };
  return { topicId, partition: Number(partition), group, ...numbers };
}
