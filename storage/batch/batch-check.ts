/**
 * The gate for batches: bytes from clients, peers and disks are checked here, once.
 *
 *   nextBatch          cuts a buffer into batches (what a fetch answer or a segment holds)
 *   intactHeader       is this one whole batch of format 2 with a right CRC? (peers, recovery)
 *   checkProduce       all that a produce request must satisfy (clients)
 *
 * Records of clients are walked over, compressed ones too: one bad batch in the log stops each consumer that comes to it.
 * The order of the checks is Kafka's, so the codes agree.
 */
import {
  BATCH_HEADER_SIZE,
  BATCH_LENGTH_END,
  BATCH_MAGIC,
  IMPORTED_PRODUCER_MIN,
  MAGIC_END,
  batchCrc,
  readBatchHeader,
} from './batch-header.ts';
import type { BatchHeader } from './batch-header.ts';
import { asBuffer } from '../int64.ts';
import { decompressedBytesMax } from '../compression/compression.ts';
import { decompressSteps } from '../compression/decompress.ts';
import { finish } from '../steps.ts';
import type { Steps } from '../steps.ts';
import { walkRecords, walkRecordsSteps } from './record-walk.ts';
import type { RecordRules, RecordWalk } from './record-walk.ts';

/** Least length field of any format: below it, it is no batch. */
const LEAST_LENGTH = 14;
const LENGTH_AT = 8;
const MAGIC_AT = 16;

/** Why a batch is refused; Kafka's error code beside it (this room does not know it, the wire room maps). */
export type BatchFault =
  /** 2: length, magic or CRC are wrong. */
  | 'corrupt'
  /** 87: well-formed, but not what a client may send. */
  | 'invalid-record'
  /** 32: a timestamp out of range. */
  | 'invalid-timestamp'
  /** 10: greater than the topic allows. */
  | 'too-large'
  /** 76: a compression that this version of the request does not know. */
  | 'unsupported-compression';

export type NextBatch =
  /** One whole batch takes `size` bytes from the position on; only length and magic were looked at. */
  | { readonly kind: 'batch'; readonly size: number; readonly magic: number }
  /** The rest is too short for a batch; no fault in itself. */
  | { readonly kind: 'partial' }
  | { readonly kind: 'corrupt'; readonly detail: string };

const PARTIAL: NextBatch = { kind: 'partial' };

/** Looks at the batch that begins at `at`. */
export function nextBatch(bytes: Uint8Array, at: number): NextBatch {
  const left = bytes.length - at;
  if (left < BATCH_LENGTH_END) return PARTIAL;
  const buffer = asBuffer(bytes);
  const length = buffer.readInt32BE(at + LENGTH_AT);
  if (length < LEAST_LENGTH) return { kind: 'corrupt', detail: `a batch length of ${length}` };
  if (left < MAGIC_END) return PARTIAL;
  const magic = buffer.readInt8(at + MAGIC_AT);
  if (magic < 0 || magic > BATCH_MAGIC) return { kind: 'corrupt', detail: `magic ${magic}` };
  const size = length + BATCH_LENGTH_END;
  return size > left ? PARTIAL : { kind: 'batch', size, magic };
}

function wrongCrc(batch: Uint8Array, { crc }: BatchHeader): string | null {
  const computed = batchCrc(batch);
  return crc === computed ? null : `CRC mismatch: header has ${crc}, computed ${computed}`;
}

/**
 * The header of `batch`, or why it is not one whole, intact batch of format 2 that can stand in a log. For what comes
 * from peers and disks: looks at header and CRC, not at records, and allows batches that compaction emptied.
 */
export function intactHeader(batch: Uint8Array): BatchHeader | string {
  const next = nextBatch(batch, 0);
  if (next.kind === 'corrupt') return next.detail;
  if (next.kind === 'partial' || next.size !== batch.length) return 'not exactly one batch';
  if (next.magic !== BATCH_MAGIC) return `magic ${next.magic}`;
  if (batch.length < BATCH_HEADER_SIZE) return `a batch of ${batch.length} bytes`;
  const header = readBatchHeader(batch);
  const wrong = wrongCrc(batch, header);
  if (wrong !== null) return wrong;
  if (header.lastOffsetDelta < 0) return `last offset delta ${header.lastOffsetDelta}`;
  if (header.recordCount < 0) return `record count ${header.recordCount}`;
  if (header.baseOffset < 0 || !Number.isSafeInteger(header.baseOffset + header.lastOffsetDelta + 1))
    return `base offset ${header.baseOffset}`;
  return header;
}

/** What the topic and the request allow. */
export interface ProduceRules {
  /** Greatest size of the batch (`max.message.bytes`). */
  readonly maxBytes: number;
  /**
   * Lowest and highest timestamp, both included and safe integers; ignored when the broker stamps its own.
   */
  readonly timestamps: readonly [least: number, greatest: number];
  /** What the topic stores. `append`: the broker's clock counts and clients' timestamps are not checked. */
  readonly timestampType: 'create' | 'append';
  /** Compacted topic: each record needs a key. */
  readonly keyRequired: boolean;
  /** False below Produce 7. */
  readonly zstdAllowed: boolean;
}

/** A batch that may be appended. */
export interface AcceptedBatch {
  readonly kind: 'accepted';
  /** View of exactly one batch; bytes of a cut second one are left out. */
  readonly batch: Uint8Array;
  readonly header: BatchHeader;
  /** Its records, decompressed; a view of the batch where they are plain. */
  readonly records: Uint8Array;
  /** Greatest timestamp of a record; that of the header where all have the time of the append. */
  readonly maxTimestamp: number;
}

export interface RefusedBatch {
  readonly kind: 'refused';
  readonly reason: BatchFault;
  readonly detail: string;
  /** Indexes of the records at fault, where it is theirs; for `record_errors` of the answer. */
  readonly records: readonly number[];
}

function refused(reason: BatchFault, detail: string, records: readonly number[] = []): RefusedBatch {
  return { kind: 'refused', reason, detail, records };
}

/** Cuts out the one batch that a produce request may hold. */
function onlyBatch(records: Uint8Array, rules: ProduceRules): Uint8Array | RefusedBatch {
  const first = nextBatch(records, 0);
  if (first.kind === 'corrupt') return refused('corrupt', first.detail);
  if (first.kind === 'partial') return refused('invalid-record', 'incomplete batch');
  if (first.magic !== BATCH_MAGIC) return refused('invalid-record', `format ${first.magic} is not supported`);
  if (first.size < BATCH_HEADER_SIZE) return refused('corrupt', `a batch of ${first.size} bytes`);
  const batch = records.subarray(0, first.size);
  if (!rules.zstdAllowed && readBatchHeader(batch).compression === 'zstd') {
    return refused('unsupported-compression', 'zstd needs Produce 7');
  }
  const second = nextBatch(records, first.size);
  if (second.kind === 'corrupt') return refused('corrupt', second.detail);
  if (second.kind === 'batch') return refused('invalid-record', 'more than one batch');
  return batch;
}

function invalidHeader(header: BatchHeader): string | null {
  if (header.recordCount <= 0) return `record count ${header.recordCount}`;
  if (header.lastOffsetDelta !== header.recordCount - 1) {
    return `record count ${header.recordCount}, last offset delta ${header.lastOffsetDelta}`;
  }
  if (header.producerId >= IMPORTED_PRODUCER_MIN) return 'the producer id was never allocated';
  if (header.producerId >= 0 && header.baseSequence < 0)
    return `producer ${header.producerId} with sequence ${header.baseSequence}`;
  if (header.control) return 'a control batch from a client';
  if (header.compression === 'unknown') return `compression code ${header.attributes & 0x07}`;
  return null;
}

interface FramedBatch {
  readonly kind: 'framed';
  readonly batch: Uint8Array;
  readonly header: BatchHeader;
}

/** Checks everything but the records. */
function checkHeader(records: Uint8Array, rules: ProduceRules): FramedBatch | RefusedBatch {
  const batch = onlyBatch(records, rules);
  if (!(batch instanceof Uint8Array)) return batch;
  const header = readBatchHeader(batch);
  if (header.baseOffset !== 0) return refused('invalid-record', `base offset ${header.baseOffset}`);
  if (batch.length > rules.maxBytes)
    return refused('too-large', `${batch.length} bytes, at most ${rules.maxBytes} are allowed`);
  const wrong = wrongCrc(batch, header);
  if (wrong !== null) return refused('corrupt', wrong);
  const invalid = invalidHeader(header);
  if (invalid !== null) return refused('invalid-record', invalid);
  // Sums with it would not be exact. Where the broker's clock counts it means nothing.
  if (rules.timestampType === 'create' && !Number.isSafeInteger(header.baseTimestamp))
    return refused('invalid-timestamp', 'a base timestamp beyond 2^53');
  return { kind: 'framed', batch, header };
}

/** Checks `records` of one partition of a produce request; `records` must stay unchanged while the view is in use. */
export function* checkProduceSteps(records: Uint8Array, rules: ProduceRules): Steps<AcceptedBatch | RefusedBatch> {
  const framed = checkHeader(records, rules);
  return framed.kind === 'refused' ? framed : yield* checkRecords(framed, rules);
}

/** {@link checkProduceSteps} without interruption. Uncompressed batches, the hot path, avoid the cost of generators. */
export function checkProduce(records: Uint8Array, rules: ProduceRules): AcceptedBatch | RefusedBatch {
  const framed = checkHeader(records, rules);
  if (framed.kind === 'refused') return framed;
  const { batch, header } = framed;
  if (header.compression !== 'none') return finish(checkRecords(framed, rules));
  const plain = batch.subarray(BATCH_HEADER_SIZE);
  const walk = walkRecords(plain, header.recordCount, header.baseTimestamp, recordRules(header, rules));
  return verdict(framed, plain, walk, rules);
}

function* checkRecords(framed: FramedBatch, rules: ProduceRules): Steps<AcceptedBatch | RefusedBatch> {
  const { batch, header } = framed;
  const stored = batch.subarray(BATCH_HEADER_SIZE);
  const maxBytes = decompressedBytesMax(stored.length);
  const plain = yield* decompressSteps(header.compression, stored, { maxBytes, strict: true });
  if (typeof plain === 'string') return refused('invalid-record', plain);
  const walk = yield* walkRecordsSteps(plain, header.recordCount, header.baseTimestamp, recordRules(header, rules));
  return verdict(framed, plain, walk, rules);
}

const ANY_TIMESTAMP: readonly [number, number] = [-Infinity, Infinity];

function recordRules(header: BatchHeader, rules: ProduceRules): RecordRules {
  const ignoresTimestamps = header.timestampType === 'append' || rules.timestampType === 'append';
  return ignoresTimestamps ? { timestamps: ANY_TIMESTAMP, keyRequired: rules.keyRequired } : rules;
}

function verdict(
  { batch, header }: FramedBatch,
  records: Uint8Array,
  walk: RecordWalk,
  rules: ProduceRules,
): AcceptedBatch | RefusedBatch {
  // With the bit for append time set by the client, all records have the timestamp of the header.
  const stamped = header.timestampType === 'append';
  if (walk.fault !== null) return refused('invalid-record', walk.fault);
  if (walk.badTimestamps.length > 0)
    return refused('invalid-timestamp', 'a timestamp out of range', walk.badTimestamps);
  if (walk.missingKeys.length > 0) return refused('invalid-record', 'a compacted topic needs keys', walk.missingKeys);
  if (!stamped) return { kind: 'accepted', batch, header, records, maxTimestamp: walk.maxTimestamp };
  const [least, greatest] = rules.timestamps;
  const { maxTimestamp } = header;
  if (rules.timestampType === 'create' && maxTimestamp !== -1 && (maxTimestamp < least || maxTimestamp > greatest))
    return refused('invalid-timestamp', `greatest timestamp ${maxTimestamp}`);
  return { kind: 'accepted', batch, header, records, maxTimestamp };
}
