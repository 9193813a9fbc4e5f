/**
 * Which batches a leader takes, and what it stamps into them: the gate between bytes from outside and the log.
 */
import {
  checkProduce,
  checkProduceSteps,
  compressedBatchSteps,
  readBatchHeader,
  stampTimestamp,
} from '../../../storage/batch/index.ts';
import type { AcceptedBatch, ProduceRules, RefusedBatch } from '../../../storage/batch/index.ts';
import { freeDecompressed } from '../../../storage/compression/index.ts';
import type { Compression } from '../../../storage/compression/index.ts';
import { finish } from '../../../storage/index.ts';
import type { Steps } from '../../../storage/index.ts';
import type { ProposedBatch, ProposeResult } from '../../replication/replica/index.ts';
import type { PartitionRefusal } from '../outcome.ts';
import { sequencedOf } from '../producers/producer-entry.ts';
import type { SequencedBatch } from '../producers/producer.ts';

/** Whatever a topic allows: a batch has to fit into one frame between nodes, or it could never be replicated. */
export const BATCH_BYTES_LIMIT = 32 << 20;

/** What the topic's configuration says of batches. */
export interface AdmissionRules {
  /** Kafka: max.message.bytes. */
  readonly batchBytesMax: number;
  readonly segmentBytesMax: number;
  /** Kafka: message.timestamp.type; `append` = LogAppendTime. */
  readonly timestampType: 'create' | 'append';
  /** A record's timestamp may differ this much from our clock, either way, in milliseconds. */
  readonly timestampBeforeMax: number;
  readonly timestampAfterMax: number;
  /** Compacted topics need a key in every record. */
  readonly keyRequired: boolean;
  /** Kafka: compression.type; absent (`producer`): as it came. */
  readonly compression?: Compression;
  /** Of gzip; absent: its default. */
  readonly gzipLevel?: number;
}

export type BatchOrigin =
  /** `version` of the Produce request. */
  | {
      readonly internal: false;
      readonly version: number;
      /** How the first batch of a transaction is verified; absent: it need not be. */
      readonly verify?: VerifyTransaction;
      /** A node's queue service or an operator's tool has built it, so the headers that the broker asserts are true. */
      readonly isVerified?: boolean;
      /** It is part of a queue transaction, not of a Kafka client's. */
      readonly isQueueCommit?: boolean;
      /** Its messages need not all fit under a length limit while a consumer is waiting. */
      readonly mayOverfill?: boolean;
      /** Appends the batch in the partition's place, once it has passed every check and is no duplicate. Null: it did not. */
      readonly propose?: ((batch: ProposedBatch) => ProposeResult | null) | undefined;
      /** The partition count by which Flotilla's own sender placed its keys. Absent or 0: the sender chose the partition. */
      readonly placedAmong?: number | undefined;
      /** Asked just before the append. True: the batch is not appended. */
      readonly isWithdrawn?: () => boolean;
      /** The connection's previous batch, if it was refused before this partition existed. */
      readonly refusedBefore?: SequencedBatch | undefined;
      /** The result of {@link admitClientBatch}, when the caller has run it within the work budget. */
      readonly admission?: Admitted | PartitionRefusal | undefined;
    }
  /** Built by this node itself (coordinators): well-formed by construction, and as large as a frame allows. */
  | { readonly internal: true };

/** Asks whether the producer's transaction under way covers this partition; null: yes. Never rejects. */
export type VerifyTransaction = (producer: SequencedBatch) => Promise<PartitionRefusal | null>;

export interface Admitted {
  readonly kind: 'admitted';
  /** Exactly one batch, its own view. */
  readonly batch: Buffer;
  readonly offsets: number;
  readonly producer: SequencedBatch | null;
  /** Stamped time, for topics with LogAppendTime. */
  readonly logAppendTime: number | null;
}

/** First Produce version that may carry zstd. */
const ZSTD_SINCE = 7;

/**
 * Checks one batch for appending and stamps its time; base offset and term are the replica's to write.
 *
 * @param stepMs the clock's pending step. Timestamps are valid by the time before or after it, because a refusal is final.
 */
export function admitBatch(
  bytes: Buffer,
  rules: AdmissionRules,
  origin: BatchOrigin,
  wallNow: number,
  stepMs = 0,
): Admitted | PartitionRefusal {
  if (origin.internal) {
    if (bytes.length > BATCH_BYTES_LIMIT) return tooLarge(bytes, BATCH_BYTES_LIMIT);
    const header = readBatchHeader(bytes);
    const producer = sequencedOf(header);
    return { kind: 'admitted', batch: bytes, offsets: header.lastOffsetDelta + 1, producer, logAppendTime: null };
  }
  if (origin.admission !== undefined) return origin.admission;
  if (rules.compression !== undefined) return finish(admitClientBatch(bytes, rules, origin.version, wallNow, stepMs));
  return stamp(checkProduce(bytes, produceRules(rules, origin.version, wallNow, stepMs)), rules, wallNow);
}

/** {@link admitBatch} in steps, for a batch in a Produce request of this `version`. */
export function* admitClientBatch(
  bytes: Buffer,
  rules: AdmissionRules,
  version: number,
  wallNow: number,
  stepMs = 0,
): Steps<Admitted | PartitionRefusal> {
  const checked = yield* checkProduceSteps(bytes, produceRules(rules, version, wallNow, stepMs));
  const admitted = stamp(checked, rules, wallNow);
  if (checked.kind === 'refused' || admitted.kind !== 'admitted') return admitted;
  const result = yield* recompressed(admitted, checked, rules);
  if (checked.header.compression !== 'none') freeDecompressed(checked.records);
  return result;
}

function* recompressed(
  admitted: Admitted,
  checked: AcceptedBatch,
  rules: AdmissionRules,
): Steps<Admitted | PartitionRefusal> {
  const { compression } = rules;
  if (compression === undefined || compression === checked.header.compression) return admitted;
  const header = { ...readBatchHeader(admitted.batch), compression };
  const batch = yield* compressedBatchSteps(header, checked.records, rules.gzipLevel);
  return batch.length > rules.batchBytesMax ? tooLarge(batch, rules.batchBytesMax) : { ...admitted, batch };
}

function produceRules(rules: AdmissionRules, version: number, wallNow: number, stepMs: number): ProduceRules {
  return {
    maxBytes: rules.batchBytesMax,
    timestamps: [
      Math.max(wallNow + Math.min(0, stepMs) - rules.timestampBeforeMax, -Number.MAX_SAFE_INTEGER),
      Math.min(wallNow + Math.max(0, stepMs) + rules.timestampAfterMax, Number.MAX_SAFE_INTEGER),
    ],
    timestampType: rules.timestampType,
    keyRequired: rules.keyRequired,
    zstdAllowed: version >= ZSTD_SINCE,
  };
}

function stamp(
  checked: AcceptedBatch | RefusedBatch,
  rules: AdmissionRules,
  wallNow: number,
): Admitted | PartitionRefusal {
  if (checked.kind === 'refused') return { kind: checked.reason, reason: checked.detail, records: checked.records };
  const { header } = checked;
  if (checked.batch.length > rules.segmentBytesMax) {
    return {
      kind: 'larger-than-segment',
      reason: `batch of ${checked.batch.length} bytes exceeds segment.bytes (${rules.segmentBytesMax})`,
    };
  }
  const logAppendTime = rules.timestampType === 'append' ? wallNow : null;
  stampTimestamp(checked.batch, rules.timestampType, logAppendTime ?? checked.maxTimestamp);
  const batch = Buffer.from(checked.batch.buffer, checked.batch.byteOffset, checked.batch.byteLength);
  return { kind: 'admitted', batch, offsets: header.lastOffsetDelta + 1, producer: sequencedOf(header), logAppendTime };
}

function tooLarge(batch: Buffer, bytesMax: number): PartitionRefusal {
  return { kind: 'too-large', reason: `${batch.length} bytes, at most ${bytesMax} are allowed` };
}
