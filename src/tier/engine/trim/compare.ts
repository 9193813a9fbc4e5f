/** Compares a chunk from the store with the same offsets of a replica's log. */
import { isGapMark } from '../../../../storage/batch/index.ts';
import type { Steps } from '../../../../storage/index.ts';
import { chunkBatches } from '../../format/index.ts';
import type { ChunkBatch } from '../../format/index.ts';

const STEP_BATCHES = 512;

/** Replicas may split a batch without records differently. */
const hasRecords = ({ header }: ChunkBatch): boolean => header.recordCount > 0 && !isGapMark(header);

/**
 * The first offset from `from` on at which the copies differ; null if none. Where the replica has an accepted gap, the store may
 * still have the records.
 */
export function* firstDifference(stored: Buffer, local: Buffer, from: number): Steps<number | null> {
  if (stored.subarray(positionOf(stored, from)).equals(local)) return null;
  const ours = chunkBatches(local);
  let mine = ours.next().value as ChunkBatch | undefined;
  let count = 0;
  for (const theirs of chunkBatches(stored)) {
    if ((count += 1) % STEP_BATCHES === 0) yield;
    if (theirs.end <= from || !hasRecords(theirs)) continue;
    const base = Math.max(from, theirs.header.baseOffset);
    for (; mine !== undefined && mine.end <= base; mine = ours.next().value as ChunkBatch | undefined)
      if (hasRecords(mine)) return mine.header.baseOffset;
    if (mine === undefined) return base;
    if (isGapMark(mine.header)) continue;
    if (!bytesOf(stored, theirs).equals(bytesOf(local, mine))) return base;
    mine = ours.next().value as ChunkBatch | undefined;
  }
  return [...(mine === undefined ? [] : [mine]), ...ours].find(hasRecords)?.header.baseOffset ?? null;
}

function positionOf(contents: Buffer, offset: number): number {
  for (const { at, end } of chunkBatches(contents)) if (end > offset) return at;
  return contents.length;
}

const bytesOf = (contents: Buffer, { at, header }: ChunkBatch): Buffer => contents.subarray(at, at + header.size);
