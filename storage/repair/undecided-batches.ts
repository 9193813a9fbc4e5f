/**
 * Finds the transactional batches of one replica whose marker may be lost: that replica is damaged where the marker may have been,
 * and the others have compacted there. Beside their gap, such a batch would stay open or join its producer's next transaction.
 */
import { offset } from '../../raft/index.ts';
import { isEmptyBatch, readBatchHeader } from '../batch/index.ts';
import { intersection, sharesOffsets } from '../log-integrity.ts';
import type { Donor, OffsetRange } from '../log-integrity.ts';
import { without } from '../spans.ts';
import { askForReports } from './batch-reports.ts';
import type { Piece, PieceSource } from './donations.ts';
import type { RepairedLog } from './repaired-log.ts';

/** A marker's batch has a fixed size, until a delete horizon lengthens its timestamp delta. */
export const MARKER_BYTES = { least: 78, most: 88 } as const;

interface Undecided {
  readonly bases: ReadonlySet<number>;
  /** Where their markers may have been. Ascending. */
  readonly places: readonly OffsetRange[];
}

/** Reads its range once, when the first transactional batch is asked about. */
export class UndecidedBatches {
  readonly #find: () => Promise<Undecided>;
  #found: Promise<Undecided> | null = null;

  constructor(target: RepairedLog, source: PieceSource, others: readonly PieceSource[], range: OffsetRange) {
    this.#find = () => findUndecided(target, source, others, range);
  }

  async has(batch: Buffer): Promise<boolean> {
    const { transactional, control, recordCount, baseOffset } = readBatchHeader(batch);
    if (!transactional || control || recordCount === 0) return false;
    return (await (this.#found ??= this.#find())).bases.has(baseOffset);
  }

  /** The pieces that fill `hole`, with those left missing that may stand for a lost marker. */
  async *keepingMarkersMissing(pieces: AsyncIterable<Piece>, hole: OffsetRange): AsyncGenerator<Piece> {
    const { places } = await (this.#found ??= this.#find());
    const missingIn = (range: OffsetRange): readonly Piece[] =>
      intersections(places, range).map((place) => ({ ...place, bytes: null }));
    let { base } = hole;
    for await (const piece of pieces) {
      yield* missingIn({ base, end: piece.base });
      yield missingIn(piece).length > 0 ? { ...piece, bytes: null } : piece;
      base = piece.end;
    }
    yield* missingIn({ base, end: hole.end });
  }
}

async function findUndecided(
  target: RepairedLog,
  source: PieceSource,
  others: readonly PieceSource[],
  range: OffsetRange,
): Promise<Undecided> {
  const bases = new Set<number>();
  const places: OffsetRange[] = [];
  /** Each producer's batches since its last marker, other than those in `bases`. */
  const open = new Map<number, number[]>();
  const note = (batch: Buffer): void => {
    const { transactional, control, producerId, baseOffset } = readBatchHeader(batch);
    if (!transactional) return;
    if (control) open.delete(producerId);
    else if (open.get(producerId)?.push(baseOffset) === undefined) open.set(producerId, [baseOffset]);
  };
  for await (const piece of source.read(range)) {
    if (piece.bytes !== null) {
      note(piece.bytes);
      continue;
    }
    const possible = await possibleMarkers(target, source.donors?.[0], piece);
    const noteUnknown = (unknown: OffsetRange): void => {
      for (const place of open.size === 0 ? [] : intersections(possible, unknown)) {
        places.push(place);
        for (const batches of open.values()) for (const base of batches.splice(0)) bases.add(base);
      }
    };
    let known = piece.base;
    for await (const { base, end, bytes } of fromFirstThatHas(others, piece)) {
      if (bytes === null || mayHideMarker(bytes)) continue;
      noteUnknown({ base: known, end: base });
      note(bytes);
      known = end;
    }
    noteUnknown({ base: known, end: piece.end });
  }
  return { bases, places };
}

/** The parts of a replica's hole in which its list does not rule out a marker. Ascending. */
async function possibleMarkers(
  target: RepairedLog,
  donor: Donor | undefined,
  hole: OffsetRange,
): Promise<readonly OffsetRange[]> {
  const reports = (donor && (await askForReports(target, donor, hole))) ?? [];
  const ruledOut = reports
    .filter(({ hasAllEntries }) => hasAllEntries === true)
    .flatMap((report) =>
      without(
        report.listed.filter(
          ({ base, end, bytes }) => end === base + 1 && MARKER_BYTES.least <= bytes && bytes <= MARKER_BYTES.most,
        ),
      )(report),
    );
  return without(ruledOut)(hole).map(({ base, end }) => ({ base: offset(base), end: offset(end) }));
}

function intersections(ranges: readonly OffsetRange[], within: OffsetRange): readonly OffsetRange[] {
  return ranges.filter((range) => sharesOffsets(range, within)).map((range) => intersection(range, within));
}

/** Padding, or a marker that compaction has emptied. */
function mayHideMarker(batch: Buffer): boolean {
  const { control, recordCount } = readBatchHeader(batch);
  return control ? recordCount === 0 : isEmptyBatch(batch);
}

async function* fromFirstThatHas([first, ...rest]: readonly PieceSource[], range: OffsetRange): AsyncGenerator<Piece> {
  for await (const piece of first?.read(range) ?? []) {
    if (piece.bytes === null) yield* fromFirstThatHas(rest, piece);
    else yield piece;
  }
}
