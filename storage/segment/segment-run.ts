/** The result of a read from one segment: its batches in a pooled buffer, and where the next read begins. */
import { byteCount, offset, term } from '../../raft/index.ts';
import type { BatchPosition, Offset } from '../../raft/index.ts';
import type { BatchRun } from '../replica-log.ts';
import type { BatchHeader } from './batch-header.ts';
import type { SegmentSet } from './segment-set.ts';
import type { Segment } from './segment.ts';

export const EMPTY_RUN: BatchRun = { positions: [], buffers: [], bytes: byteCount(0), release: () => undefined };

/** The buffer of a read may be this many times larger than what was found; less is copied out, or little data would hold much memory. */
const PINNED_MOST = 4;

/** Where the batch that follows `offset` begins: lets a reader in sequence skip the index. */
export interface ReadHint {
  readonly segment: Segment;
  readonly offset: Offset;
  readonly position: number;
}

export interface SegmentRun {
  readonly run: BatchRun;
  readonly next: ReadHint | null;
}

export function positionOf(header: Pick<BatchHeader, 'base' | 'end' | 'term' | 'bytes'>): BatchPosition {
  return {
    base: offset(header.base),
    end: offset(header.end),
    term: term(header.term),
    bytes: byteCount(header.bytes),
    control: null,
  };
}

/** The batches of a buffer, which begin after `skipped` bytes. */
interface Picked {
  readonly positions: readonly BatchPosition[];
  readonly skipped: number;
  readonly bytes: number;
}

/** Takes over the pooled `buffer`, which was read from byte `position`. */
export function finishRun(
  set: SegmentSet,
  segment: Segment,
  buffer: Buffer,
  piece: Picked,
  position: number,
): SegmentRun {
  const last = piece.positions.at(-1);
  if (last === undefined) {
    set.ports.buffers.give(buffer);
    return { run: EMPTY_RUN, next: null };
  }
  const found = buffer.subarray(piece.skipped, piece.skipped + piece.bytes);
  const isCopied = found.length * PINNED_MOST < buffer.length;
  let isHeld = true;
  const release = (): void => {
    if (isHeld) set.ports.buffers.give(buffer);
    isHeld = false;
  };
  const buffers = [isCopied ? Buffer.from(found) : found];
  if (isCopied) release();
  const run = { positions: piece.positions, buffers, bytes: byteCount(found.length), release };
  return { run, next: { segment, offset: last.end, position: position + piece.skipped + piece.bytes } };
}
