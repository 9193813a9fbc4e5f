/**
 * While a compacted log is aligned with a donor's, a batch seems to be one that the donor has dropped. Without a list, only the
 * donor's copy at another offset shows that its own offset has rotted instead.
 */
import { readBatchHeader } from '../batch/index.ts';
import type { Piece } from '../repair/donations.ts';

/** One per run of good batches, which it sees in order. */
export class RottedOffsets {
  #dropped: Piece | null = null;
  #twin: Piece | null = null;

  /** Whether the donor's piece is the batch that was just dropped, at a higher offset. */
  wasDropped(piece: Piece): boolean {
    return areCopies(piece, this.#dropped);
  }

  /** The donor's piece may be `own`, at a lower offset. */
  compare(piece: Piece, own: Piece): void {
    if (piece.end < own.end && areCopies(piece, own)) this.#twin = piece;
  }

  /** What takes the place of `own`, if the alignment alone would leave `kept`. */
  settle(own: Piece, kept: Piece | null): Piece | null {
    const result = kept ?? this.#twin;
    [this.#dropped, this.#twin] = [result === null ? own : null, null];
    return result;
  }
}

function areCopies(one: Piece, other: Piece | null): boolean {
  return (
    one.bytes !== null && other?.bytes != null && readBatchHeader(one.bytes).crc === readBatchHeader(other.bytes).crc
  );
}
