/** The manifest: the list of the objects that make up one backup. See docs/internals/backup.md. */
import { isJsonObject, isListOf, isName, isWhole } from '../../storage/index.ts';

/** An immutable object, named by the digest of its contents. */
export interface Blob {
  readonly digest: string;
  /** Before encryption. */
  readonly bytes: number;
}

/** Identifies a batch, so that a later backup can tell whether the log still holds it. */
export interface BatchMark {
  readonly offset: number;
  readonly term: number;
  readonly crc: number;
}

/** Whole batches of one partition, as the broker stores them. Offsets in `[start, end)` may have gaps. */
export interface LogChunk extends Blob {
  readonly start: number;
  readonly end: number;
}

export interface Chunk extends LogChunk {
  readonly last: BatchMark;
}

/** What a restore copies, from a backup or from tiered storage. */
export interface ChunkedLog {
  readonly index: number;
  readonly start: number;
  readonly end: number;
  readonly chunks: readonly LogChunk[];
}

export type ChunkOf<Log extends ChunkedLog> = Log['chunks'][number];

export interface PartitionBackup extends ChunkedLog {
  readonly topicId: string;
  readonly topic: string;
  /** The leader's term at the cut. No batch has a higher one. */
  readonly term: number;
  /** Log start offset at the cut. The first chunk may begin before it. */
  readonly start: number;
  /** High watermark at the cut. The last chunk ends earlier if the log ends in a gap. */
  readonly end: number;
  /** Ascending; each starts where the previous one ends. */
  readonly chunks: readonly Chunk[];
}

export interface OmittedPartition {
  readonly topic: string;
  readonly index: number;
  readonly reason: string;
}

export const MANIFEST_VERSION = 2;

/** Version 1 has none of the optional fields. */
export interface Manifest {
  readonly version?: number;
  /** `<timeMs>-<random>`, so ids sort by time. */
  readonly id: string;
  readonly clusterId: string;
  /** When the cut was taken, on the broker's clock. */
  readonly timeMs: number;
  /** The cluster's metadata at the cut, in the cluster's own versioned encoding. */
  readonly metadata: Blob;
  readonly partitions: readonly PartitionBackup[];
  /** Topics in the metadata that were deleted before they could be copied. They have no partitions here. */
  readonly deletedTopics: readonly string[];
  /** Topics in the metadata that the operator left out. They have no partitions here. */
  readonly excludedTopics?: readonly string[];
  /** Partitions that were unavailable. */
  readonly omitted?: readonly OmittedPartition[];
  /** Node settings that affect data or access. */
  readonly settings?: Readonly<Record<string, string>>;
}

export const isPartial = ({ omitted = [] }: Manifest): boolean => omitted.length > 0;

export const isBackupId = (text: string): boolean => /^\d{13}-[0-9a-f]{8}$/.test(text);
export const backupId = (timeMs: number, suffix: string): string => `${String(timeMs).padStart(13, '0')}-${suffix}`;
export const backupTime = (id: string): number => Number(id.slice(0, 13));

/** Every object that the backup needs. */
export function blobsOf(manifest: Manifest): readonly Blob[] {
  return [manifest.metadata, ...manifest.partitions.flatMap(({ chunks }) => chunks)];
}

export function totalBytes(blobs: readonly Blob[]): number {
  return blobs.reduce((sum, { bytes }) => sum + bytes, 0);
}

function isBlob(value: unknown): value is Blob {
  return (
    isJsonObject(value) && isName(value['digest']) && /^[0-9a-f]{64}$/.test(value['digest']) && isWhole(value['bytes'])
  );
}

function isChunk(value: unknown): value is Chunk {
  if (!isJsonObject(value) || !isJsonObject(value['last'])) return false;
  const { start, end, last } = value;
  return [start, end, last['offset'], last['term'], last['crc']].every(isWhole) && isBlob(value);
}

function isPartition(value: unknown): value is PartitionBackup {
  if (!isJsonObject(value)) return false;
  const { topicId, topic, index, term, start, end, chunks } = value;
  if (!isName(topicId) || !isName(topic) || !isWhole(index) || !isWhole(term)) return false;
  if (!isWhole(start) || !isWhole(end) || start > end || !isListOf(chunks, isChunk)) return false;
  return chunks.every(
    (chunk, at) =>
      chunk.start < chunk.end &&
      chunk.end <= end &&
      (at === 0 ? chunk.start <= start : chunk.start === chunks[at - 1]?.end),
  );
}

function isOmitted(value: unknown): value is OmittedPartition {
  return isJsonObject(value) && isName(value['topic']) && isWhole(value['index']) && isName(value['reason']);
}

export function isManifest(value: unknown): value is Manifest {
  if (!isJsonObject(value)) return false;
  const { id, clusterId, timeMs, metadata, partitions, deletedTopics } = value;
  const { excludedTopics = [], omitted = [], settings = {} } = value;
  if (!isListOf(deletedTopics, isName) || !isListOf(excludedTopics, isName) || !isListOf(omitted, isOmitted))
    return false;
  if (!isJsonObject(settings) || Object.values(settings).some((each) => typeof each !== 'string')) return false;
  return isName(id) && isName(clusterId) && isWhole(timeMs) && isBlob(metadata) && isListOf(partitions, isPartition);
}
