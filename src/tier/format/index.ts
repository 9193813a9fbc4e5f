/** The objects that tiered storage keeps in a store. The engine and the CLI share it. */
export { CHUNK_BYTES_MAX, chunkBatches, widestCover } from './chunk.ts';
export type { ChunkBatch, TierChunk } from './chunk.ts';
export { compareBatches, compareBefore, relationOf } from './histories.ts';
export type { Comparison, Conflict, History, PartitionObjects, Relation } from './histories.ts';
export { chunkKey, indexKeys, isDigest, offsetPrefix, parseKey, partitionPrefix, tierPrefix } from './keys.ts';
export type { ObjectName, TierKey, TierPlace } from './keys.ts';
export { digestOf, loadBothCopies, loadChunk, loadIndex, loadIndexCopy } from './load.ts';
export type { BadObject, IndexName, LoadedIndex, LoadedObject, ObjectSource } from './load.ts';
export {
  CLOCK_KEY,
  decodeNotice,
  encodeNotice,
  mergeTiers,
  NOTICE_FOLDER,
  NOTICE_MS,
  noticedTier,
  noticeKey,
  readNotices,
} from './notice.ts';
export type { NoticedTier, Notice, StoredNotice, Notices } from './notice.ts';
export {
  chunkAt,
  decodeIndex,
  encodeIndex,
  INDEX_BYTES_MAX,
  INDEX_VERSION,
  rangeBytes,
  uploadTime,
} from './range-index.ts';
export type { IndexedAbort, IndexedOutcome, IndexedTerm, IndexedTopic, RangeIndex } from './range-index.ts';
export { describeUnlinked, digestSum, runWithSum, undisputedChunks, UNLINKED_ADVICE } from './unlinked.ts';
export type { Undisputed, UnlinkedChoice } from './unlinked.ts';
