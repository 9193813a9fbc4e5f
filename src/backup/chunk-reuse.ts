/**
 * Decides which chunks of an earlier copy a new backup may keep. Pure.
 *
 * The copier then checks the choice against the log: the last kept batch must still be there, and no record after it may
 * have been compacted away, since that could have been a tombstone or a transaction marker that the kept chunks need.
 */
import type { CutPartition } from '../client/index.ts';
import { totalBytes } from './manifest.ts';
import type { Chunk, PartitionBackup } from './manifest.ts';

/** Each backup adds a small chunk to a quiet partition. This many in a row are read again and merged. */
export const SMALL_CHUNKS_MAX = 32;

export interface Reuse {
  readonly chunks: readonly Chunk[];
  /** The chunks are the whole partition, and nothing needs to be read. */
  readonly isUnchanged: boolean;
}

export const NO_REUSE: Reuse = { chunks: [], isUnchanged: false };

export function reusableChunks(
  earlier: PartitionBackup | undefined,
  partition: CutPartition,
  isStored: (chunk: Chunk) => boolean,
  chunkBytes: number,
): Reuse {
  if (partition.logStart >= partition.end) return { chunks: [], isUnchanged: true };
  const needed = earlier?.chunks.filter(({ end }) => end > partition.logStart) ?? [];
  if (needed[0] === undefined || needed[0].start > partition.logStart) return NO_REUSE;
  const firstUnusable = needed.findIndex((chunk) => chunk.end > partition.end || !isStored(chunk));
  const usable = firstUnusable < 0 ? needed : needed.slice(0, firstUnusable);
  const isWhole = firstUnusable < 0 && usable.at(-1)?.end === earlier?.end;
  const tail = usable.at(-1);
  if (isWhole && tail?.end === partition.end && tail.last.term === partition.lastTerm)
    return { chunks: usable, isUnchanged: true };
  const smallFrom = usable.findLastIndex(({ bytes }) => bytes >= chunkBytes / 2) + 1;
  const chunks = usable.length - smallFrom >= SMALL_CHUNKS_MAX ? usable.slice(0, smallFrom) : usable;
  if (!partition.compacted) return { chunks, isUnchanged: false };
  // A part of a compacted copy lacks records that later ones superseded, and a truncation may have removed those.
  const isMostlySuperseded = totalBytes(chunks) > 2 * partition.sizeBytes + chunkBytes;
  return isWhole && chunks === usable && !isMostlySuperseded ? { chunks, isUnchanged: false } : NO_REUSE;
}
