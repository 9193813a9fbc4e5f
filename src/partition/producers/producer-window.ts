/**
 * A control batch that repeats the last batches of one idempotent producer, so that a replica still recognizes their retries
 * once the log start has passed them.
 *
 * The producer is named in the batch header, where an import replaces it as in any other batch.
 */
import { buildBatch, readRecords, refuseCompressed } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import type { Clock } from '../../../storage/index.ts';
import { longNow } from '../../platform/ports/index.ts';
import type { ProposedBatch } from '../../replication/replica/index.ts';
import type { ProducerState } from './producer-state.ts';
import type { ProducerBatch, ProducerWindow } from './producer.ts';

/** Version 0 and type 1001. */
const KEY = Buffer.from([0, 0, 0x03, 0xe9]);
/** For each batch: the first and last sequence as int32, then the base offset, end offset and timestamp as float64. */
const ROW_BYTES = 32;
/** An upper bound for a control batch with five rows. */
const WINDOW_BYTES_MAX = 256;
const WINDOWS_MAX = 1000;
/** Three times librdkafka's default delivery timeout. */
export const RETRY_PERIOD_MS = 15 * 60_000;

/** What to append before the log start moves to `logStart`. At most half a segment, so that the move frees more than it writes. */
export function windowBatches(
  state: ProducerState,
  logStart: number,
  segmentBytes: number,
  clock: Clock,
): readonly ProposedBatch[] {
  return state
    .windowsBelow(logStart, longNow(clock) - RETRY_PERIOD_MS)
    .slice(-Math.min(WINDOWS_MAX, Math.ceil(segmentBytes / 2 / WINDOW_BYTES_MAX)))
    .map((window) => ({ bytes: buildWindow(window, clock.wallNow()), offsets: 1 }));
}

function buildWindow({ producerId, producerEpoch, batches }: ProducerWindow, wallNow: number): Buffer {
  const value = Buffer.alloc(batches.length * ROW_BYTES);
  let at = 0;
  for (const { firstSequence, lastSequence, base, end, timestamp } of batches) {
    for (const sequence of [firstSequence, lastSequence]) at = value.writeInt32BE(sequence, at);
    for (const number of [base, end, timestamp]) at = value.writeDoubleBE(number, at);
  }
  const batch = buildBatch({
    records: [{ key: KEY, value, timestamp: Math.floor(wallNow) }],
    control: true,
    timestampType: 'append',
    producer: { id: producerId, epoch: producerEpoch, baseSequence: -1 },
  });
  return Buffer.from(batch.buffer, batch.byteOffset, batch.byteLength);
}

/** Null for a control batch of another type. */
export function readWindow(batch: Uint8Array, { producerId, producerEpoch }: BatchHeader): ProducerWindow | null {
  const read = readRecords(batch, refuseCompressed, batch.length);
  const record = read.kind === 'records' ? read.records[0] : undefined;
  if (record === undefined || record.key === null || record.value === null || !KEY.equals(record.key)) return null;
  const value = Buffer.from(record.value);
  const batches: ProducerBatch[] = [];
  for (let at = 0; at + ROW_BYTES <= value.length; at += ROW_BYTES)
    batches.push({
      producerId,
      producerEpoch,
      firstSequence: value.readInt32BE(at),
      lastSequence: value.readInt32BE(at + 4),
      timestamp: value.readDoubleBE(at + 24),
      transactional: false,
      base: value.readDoubleBE(at + 8),
      end: value.readDoubleBE(at + 16),
    });
  return { kind: 'window', producerId, producerEpoch, batches };
}
