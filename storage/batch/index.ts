/** The face of the batch room: headers, checks, building and reading. Decompressors are in `storage/compression`. */
export { buildBatch } from './batch-builder.ts';
export type { NewBatch, NewRecord } from './batch-builder.ts';
export { checkProduce, checkProduceSteps, intactHeader, nextBatch } from './batch-check.ts';
export type { AcceptedBatch, BatchFault, NextBatch, ProduceRules, RefusedBatch } from './batch-check.ts';
export {
  BATCH_HEADER_SIZE,
  BATCH_LENGTH_END,
  BATCH_MAGIC,
  batchBaseOffset,
  batchCrc,
  batchEndOffset,
  batchTerm,
  DELETE_HORIZON_BIT,
  IMPORTED_PRODUCER_MIN,
  isUnverified,
  readBatchHeader,
  stampBatch,
  stampProducerEpoch,
  stampProducerId,
  stampTimestamp,
  stampUnverified,
  writeBatchHeader,
} from './batch-header.ts';
export type { BatchHeader, TimestampType } from './batch-header.ts';
export { compressedBatch, compressedBatchSteps } from './compressed-batch.ts';
export {
  buildControlBatch,
  controlCode,
  isControlBatch,
  isTransactionMarker,
  markerBody,
  markerCoordinatorEpoch,
  readControlBatch,
} from './control-batch.ts';
export type { ControlRecord, ControlType, NewControlBatch } from './control-batch.ts';
export { crc32c, makeScriptCrc32c } from './crc32c.ts';
export type { Crc32c } from './crc32c.ts';
export { allocKept, KEPT_CHUNK_BYTES, keptCopy } from './kept-bytes.ts';
export { storedRecords, walkRawRecords } from './raw-records.ts';
export type { RawRecord } from './raw-records.ts';
export { readRecord, readRecords, refuseCompressed } from './records.ts';
export type { Decompress, LogRecord, ReadRecords, RecordHeader } from './records.ts';
export {
  clipEmptyBatch,
  emptyBatch,
  GAP_SEQUENCE,
  holeMark,
  isEmptyBatch,
  isGapBatch,
  isGapMark,
  isHoleMark,
  marksHole,
} from './empty-batch.ts';
export { ERASURE_MARK, isErasureMark } from './erasure-mark.ts';
export { isSyncBarrier, SYNC_BARRIER } from './sync-barrier.ts';
export { varintSize, VarintCursor, writeVarint } from './varint.ts';
export type { Compression } from '../compression/compression.ts';
