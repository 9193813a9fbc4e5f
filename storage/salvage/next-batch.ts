/** Where a segment goes on after a damaged batch, whose payload may contain valid batches of another log. */
import { BATCH_HEADER_BYTES, checksum, readBatchHeader, UNCOVERED_BYTES } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import type { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../segment/header-search.ts';

/** How far a proven boundary is looked for. */
const PROOF_BYTES_MAX = 16 << 20;

export interface SegmentFacts {
  /** Whether the segment can hold these offsets. */
  readonly mayHold: (header: BatchHeader) => boolean;
  readonly isListed: (header: BatchHeader) => boolean;
}

/**
 * The damaged batch's CRC proves a boundary, and so does its length if the offsets continue there. Otherwise the result is the first
 * batch that is listed, or that lies beyond a credible length and is followed by a header.
 */
export async function nextBatch(file: FileWindow, at: number, { mayHold, isListed }: SegmentFacts): Promise<number> {
  if (at + BATCH_HEADER_BYTES > file.size) return file.size;
  const damaged = readBatchHeader(await file.salvage(at, at + BATCH_HEADER_BYTES), 0);
  const stated = at + Math.max(damaged.bytes, BATCH_HEADER_BYTES);
  const credibleEnd = (await headerAt(file, at)) !== null && mayHold(damaged) ? stated : at;
  if (credibleEnd > at && (await headerAt(file, stated))?.base === damaged.end) return stated;
  let [sum, summed] = [0, at + UNCOVERED_BYTES];
  const matchesCrc = async (end: number): Promise<boolean> => {
    if (end < at + BATCH_HEADER_BYTES || end - at > PROOF_BYTES_MAX) return false;
    sum = checksum(await file.salvage(summed, end), sum);
    summed = end;
    return sum === damaged.crc;
  };
  let guess: number | null = null;
  for await (const position of headerLookalikes(file, at + 1, file.size)) {
    if (guess !== null && position - at > PROOF_BYTES_MAX) break;
    if (await matchesCrc(position)) return position;
    const header = await file.batchAt(position, file.size);
    if (typeof header === 'string') continue;
    if (isListed(header) || (position === stated && guess !== null))
      return guess !== null && (await leadsTo(file, guess, position)) ? guess : position;
    if (guess === null && position >= credibleEnd && (await hasSuccessor(file, position, header))) guess = position;
  }
  return guess === null || (await matchesCrc(file.size)) ? file.size : guess;
}

async function hasSuccessor(file: FileWindow, position: number, { bytes, end }: BatchHeader): Promise<boolean> {
  return position + bytes === file.size || ((await headerAt(file, position + bytes))?.base ?? -1) >= end;
}

/** Batches inside a payload are followed by the rest of their record, so their chain breaks. */
async function leadsTo(file: FileWindow, from: number, to: number): Promise<boolean> {
  let position = from;
  while (position < to) position += (await headerAt(file, position))?.bytes ?? Infinity;
  return position === to;
}
