/** `LogIntegrity.replace`: gives up a range, one segment at a time. */
import { offset } from '../../raft/index.ts';
import { batchBaseOffset, batchEndOffset, clipEmptyBatch, isEmptyBatch } from '../batch/index.ts';
import { asBuffer } from '../int64.ts';
import { covers, intersection, sharesOffsets } from '../log-integrity.ts';
import type { OffsetRange } from '../log-integrity.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import type { Segment } from '../segment/segment.ts';
import type { Piece } from './donations.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';
import { ownBatches, rewriteSegment, stretchesOf, surveyWhole } from './segment-rewrite.ts';
import type { Stretch } from './segment-rewrite.ts';

/** If it rejects, earlier segments stay replaced. */
export async function replaceRange(
  target: RepairedLog,
  range: OffsetRange,
  batches: readonly Uint8Array[],
): Promise<void> {
  const { log, cleaner } = target;
  const pieces = batches.map((bytes) => ({
    base: batchBaseOffset(bytes),
    end: batchEndOffset(bytes),
    bytes: asBuffer(bytes),
  }));
  await cleaner.exclusively(async (files) => {
    await files.settled();
    for (const segment of log.set.segments.filter(
      (each) => sharesOffsets(each, range) && each.end > log.facts.logStart,
    )) {
      await surveyWhole(target, segment);
      const part = intersection(segment, range);
      const wanted = pieces.flatMap((piece) => clipped(target, piece, part));
      const givenUp = await differingBytes(target, segment, part, wanted);
      if (givenUp.length === 0) continue;
      // The other holes lose their damaged bytes in the rewrite too.
      const others = stretchesOf(segment).filter((each) => hasDamagedBytes(each) && !sharesOffsets(each, part));
      const lost = [...givenUp, ...others.filter(({ base, end }) => base < end)];
      const effects = { compactedEnd: offset(0), changedFrom: part.base };
      await rewriteSegment(target, files, segment, contents(target, segment, part, wanted), () => effects, lost);
    }
  });
}

function hasDamagedBytes({ hole, from, to }: Stretch): boolean {
  return hole !== null && (hole.kind !== 'mark' || to - from > BATCH_HEADER_BYTES);
}

/** The part of `piece` in `range`. Only holes and empty batches can be split. */
function clipped({ log }: RepairedLog, piece: Piece, range: OffsetRange): readonly Piece[] {
  if (!sharesOffsets(piece, range)) return [];
  const part = intersection(piece, range);
  const { bytes } = piece;
  if (bytes !== null && part.base === piece.base && part.end === piece.end) return [piece];
  if (part.end <= log.facts.logStart) return [];
  if (bytes === null || isEmptyBatch(bytes)) return [{ ...part, bytes: bytes && clipEmptyBatch(bytes, part) }];
  throw new RepairAbandoned(`the batch [${piece.base}, ${piece.end}) lies only partly in the range`);
}

/** The holes in `part`, and its batches that are not the wanted ones. */
async function differingBytes(
  target: RepairedLog,
  segment: Segment,
  part: OffsetRange,
  wanted: readonly Piece[],
): Promise<readonly Stretch[]> {
  const { logStart } = target.log.facts;
  const found: Stretch[] = [];
  for (const stretch of stretchesOf(segment).filter((each) => sharesOffsets(each, part) && each.end > logStart)) {
    let differing = stretch.hole === null ? null : stretch;
    let to = stretch.from;
    for await (const own of stretch.hole === null ? ownBatches(target, segment, stretch) : []) {
      to += own.bytes.length;
      if (!sharesOffsets(own, part) || own.end <= logStart) continue;
      const twin = wanted.find((piece) => covers(piece, own))?.bytes;
      if (twin != null && own.bytes.equals(isEmptyBatch(twin) ? clipEmptyBatch(twin, own) : twin)) continue;
      differing = { ...(differing ?? { base: own.base, from: to - own.bytes.length, hole: null }), end: own.end, to };
    }
    if (differing !== null) found.push(differing);
  }
  return found;
}

async function* contents(
  target: RepairedLog,
  segment: Segment,
  part: OffsetRange,
  wanted: readonly Piece[],
): AsyncGenerator<Piece> {
  let unwritten = wanted;
  for (const stretch of stretchesOf(segment)) {
    for await (const own of stretch.hole === null
      ? ownBatches(target, segment, stretch)
      : [{ ...stretch, bytes: null }]) {
      yield* clipped(target, own, { base: segment.base, end: part.base });
      if (own.end <= part.base) continue;
      yield* unwritten;
      unwritten = [];
      yield* clipped(target, own, { base: part.end, end: segment.end });
    }
  }
}
