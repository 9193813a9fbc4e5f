/** For a salvage: finds the chunks of offsets whose index is lost. Their keys give each end and digest, and their batches the rest. */
import { chunkBatches, undisputedChunks } from '../../tier/format/index.ts';
import type { RangeIndex, TierPlace, Undisputed } from '../../tier/format/index.ts';
import { BackupError } from '../backup-error.ts';
import { orDamage, readChunk } from './objects.ts';
import type { StoredChunk, TierSource } from './objects.ts';

export interface UnindexedSpan {
  readonly start: number;
  readonly end: number;
  /** The terms that its records can have. */
  readonly terms: readonly [least: number, most: number];
}

export interface FoundChunk extends StoredChunk {
  /** By producer id, whether its last transactional batch here leaves a transaction open. */
  readonly leavesOpen: ReadonlyMap<number, boolean>;
}

export type ListedChunk = Pick<StoredChunk, 'key' | 'end' | 'digest' | 'bytes'>;

export type Unindexed = Undisputed<FoundChunk>;

export async function findUnindexed(
  source: TierSource,
  place: TierPlace,
  listed: readonly ListedChunk[],
  { start, end, terms: [least, most] }: UnindexedSpan,
): Promise<Unindexed> {
  const found: FoundChunk[] = [];
  for (const name of listed.filter((each) => each.end > start && each.end <= end).toSorted((a, b) => a.end - b.end)) {
    const chunk = { ...name, place, start, maxTimestamp: -1, logStart: 0 };
    const contents = await orDamage(readChunk(source, chunk));
    if (contents instanceof BackupError) continue;
    const headers = Array.from(chunkBatches(contents), ({ header }) => header);
    const first = headers[0]?.baseOffset ?? -1;
    if (first < start || headers.some(({ term }) => term < least || term > most)) continue;
    const transactional = headers.filter((header) => header.transactional);
    found.push({
      ...chunk,
      start: first,
      maxTimestamp: headers.reduce((latest, { maxTimestamp }) => Math.max(latest, maxTimestamp), -1),
      leavesOpen: new Map(transactional.map(({ producerId, control }) => [producerId, !control])),
    });
  }
  return undisputedChunks(found, end, (chunk) => readChunk(source, chunk));
}

/** The first of them that follow `newest` without a gap, up to an offset at which no transaction is open. */
export function decidedTail(
  newest: Pick<RangeIndex, 'end' | 'spanning'>,
  chunks: readonly FoundChunk[],
): readonly FoundChunk[] {
  const open = new Map(newest.spanning.map(({ producerId }) => [producerId, true]));
  let count = 0;
  for (const [at, chunk] of chunks.entries()) {
    if (chunk.start !== (chunks[at - 1] ?? newest).end) break;
    for (const [producerId, isOpen] of chunk.leavesOpen) open.set(producerId, isOpen);
    if (!open.values().some(Boolean)) count = at + 1;
  }
  return chunks.slice(0, count);
}
