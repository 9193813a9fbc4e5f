/** What clients and brokers share about `queue.history`: the causes that it keeps, and the form of a replayed message. */
import { buildBatch } from '../../storage/batch/index.ts';
import type { BatchHeader, NewRecord, RecordHeader } from '../../storage/batch/index.ts';
import { FORWARDER, isForwardedBatch, readForwardId } from './forward-id.ts';
import { ROUTING_HEADER_PREFIX } from './header-names.ts';
import { headerText } from './message-options.ts';

/** How a message in the history was finished. Messages that never belonged to the subscription, such as filtered ones, are not kept. */
export const HISTORY_CAUSES = [
  'acked',
  'purged',
  'deleted',
  'expired',
  'overflow',
  'rejected',
  'attempts',
  'dropped',
  'forwarded',
] as const;
export type HistoryCause = (typeof HISTORY_CAUSES)[number];

/** The offset of the message that this one replays. */
export const REPLAY_HEADER = `${ROUTING_HEADER_PREFIX}replay-of`;

/** Null unless the message is a replayed copy. */
export function replayedOffset(headers: readonly RecordHeader[]): number | null {
  const text = headerText(headers, REPLAY_HEADER);
  return text === null ? null : Number(text);
}

/** A forwarded batch without a forward id: its source is its own partition, so it needs no mark and pins nothing. */
export function buildReplayBatch(records: readonly NewRecord[]): Uint8Array {
  return buildBatch({ records, producer: FORWARDER, timestampType: 'append' });
}

export function isReplayBatch(batch: Uint8Array, header: BatchHeader): boolean {
  return isForwardedBatch(header) && readForwardId(batch, header) === null;
}
