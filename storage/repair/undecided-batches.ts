/**
 * Finds the transactional batches of one replica whose marker may be lost: that replica is damaged before the marker, and the
 * others have compacted there. Beside the others' gap, such a batch would stay open or join its producer's next transaction.
 */
import { isEmptyBatch, readBatchHeader } from '../batch/index.ts';
import type { OffsetRange } from '../log-integrity.ts';
import type { Piece, PieceSource } from './donations.ts';

export type IsUndecided = (batch: Buffer) => Promise<boolean>;

type Reader = Pick<PieceSource, 'read'>;

/** Reads `range` once, when the first transactional batch is asked about. */
export function undecidedBatches(source: Reader, others: readonly Reader[], range: OffsetRange): IsUndecided {
  let found: Promise<ReadonlySet<number>> | undefined;
  return async (batch) => {
    const { transactional, control, recordCount, baseOffset } = readBatchHeader(batch);
    if (!transactional || control || recordCount === 0) return false;
    return (await (found ??= findUndecided(source, others, range))).has(baseOffset);
  };
}

/** Resolves to their base offsets. */
async function findUndecided(source: Reader, others: readonly Reader[], range: OffsetRange): Promise<Set<number>> {
  const undecided = new Set<number>();
  const open = new Map<number, number[]>();
  const note = (batch: Buffer): void => {
    const { transactional, control, producerId, baseOffset } = readBatchHeader(batch);
    if (!transactional) return;
    if (control) open.delete(producerId);
    else if (open.get(producerId)?.push(baseOffset) === undefined) open.set(producerId, [baseOffset]);
  };
  const doubtOpen = (): void => {
    for (const bases of open.values()) for (const base of bases) undecided.add(base);
    open.clear();
  };
  for await (const piece of source.read(range)) {
    if (piece.bytes !== null) {
      note(piece.bytes);
      continue;
    }
    let known = piece.base;
    for await (const { base, end, bytes } of fromFirstThatHas(others, piece)) {
      if (bytes === null || mayHideMarker(bytes)) continue;
      if (base > known) doubtOpen();
      note(bytes);
      known = end;
    }
    if (known < piece.end) doubtOpen();
  }
  return undecided;
}

/** Padding, or a marker that compaction has emptied. */
function mayHideMarker(batch: Buffer): boolean {
  const { control, recordCount } = readBatchHeader(batch);
  return control ? recordCount === 0 : isEmptyBatch(batch);
}

async function* fromFirstThatHas([first, ...rest]: readonly Reader[], range: OffsetRange): AsyncGenerator<Piece> {
  for await (const piece of first?.read(range) ?? []) {
    if (piece.bytes === null) yield* fromFirstThatHas(rest, piece);
    else yield piece;
  }
}
