/**
 * Where the next batch begins after a damaged one.
 *
 * A payload can contain a valid batch, so a header alone proves nothing. A boundary comes from an *anchor* (an index entry that
 * matches its batch, or a recorded position), from the damaged batch's CRC, or from its length where offsets confirm it.
 */
import { offset } from '../../raft/index.ts';
import type { Boundary } from '../segment/batch-boundaries.ts';
import { BATCH_HEADER_BYTES, checksum, readBatchHeader, UNCOVERED_BYTES } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import type { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes, MAGIC_AT } from '../segment/header-search.ts';
import type { Segment, SegmentHole, SegmentSummary } from '../segment/segment.ts';

/** How far the true end of a batch with a damaged length is looked for. */
const PROOF_BYTES_MAX = 16 * 1024 * 1024;

/** The first anchor after byte `position`. The segment's index must be loaded. */
export async function nextAnchor(
  window: FileWindow,
  segment: Segment,
  known: SegmentSummary,
  position: number,
  proven: readonly Boundary[],
): Promise<Boundary> {
  let best: Boundary = { position: known.bytes, offset: known.end };
  for (const each of [...proven, ...segment.holes.map(({ to, end }) => ({ position: to, offset: end }))])
    if (each.position > position && each.position < best.position) best = each;
  const confirm = async (at: number, end: number): Promise<Boundary | null> => {
    const header = at > position && at < best.position ? await headerAt(window, at) : null;
    return header?.end === end ? { position: at, offset: offset(header.base) } : null;
  };
  for (const entry of segment.offsets.between(position, Math.min(best.position, window.size))) {
    const found = await confirm(entry.position, segment.base + entry.relative + 1);
    if (found !== null) return found;
  }
  return (await confirm(known.lastBatch, known.end)) ?? best;
}

/** The boundary after the damaged batch at `at`, at the latest `anchor`. With gaps, its offset is a lower bound. */
export async function nextBoundary(
  window: FileWindow,
  at: Boundary,
  anchor: Boundary,
  hasGaps: boolean,
): Promise<Boundary> {
  const bytes = await window.read(at.position, BATCH_HEADER_BYTES);
  if (typeof bytes === 'string') return anchor;
  const header = readBatchHeader(bytes, 0);
  const span = bytes.readInt32BE(23) + 1;
  const hasLength = bytes[MAGIC_AT] === 2 && (hasGaps ? header.base >= at.offset : header.base === at.offset);
  const proven = await endByCrc(window, at.position, header, anchor.position);
  const position = proven ?? (hasLength ? at.position + header.bytes : anchor.position);
  if (position < at.position + BATCH_HEADER_BYTES || position >= anchor.position) return anchor;
  // Either the span or the record count may be the damaged field.
  const next = await headerAt(window, position);
  const taken = hasGaps ? 1 : next?.base === at.offset + header.count ? header.count : span;
  return taken > 0 && at.offset + taken <= anchor.offset ? { position, offset: offset(at.offset + taken) } : anchor;
}

/** Where the batch's CRC matches. That is its end if only its offset, length, term or magic is damaged. */
async function endByCrc(window: FileWindow, from: number, header: BatchHeader, limit: number): Promise<number | null> {
  let sum = 0;
  let summed = from + UNCOVERED_BYTES;
  const matchesAt = async (position: number): Promise<boolean> => {
    const bytes = await window.read(summed, position - summed);
    if (typeof bytes === 'string') return false;
    sum = checksum(bytes, sum);
    summed = position;
    return sum === header.crc;
  };
  const last = Math.min(limit, from + PROOF_BYTES_MAX);
  const stated = from + header.bytes;
  const matchesStated = async (below: number): Promise<boolean> =>
    stated > summed && stated < below && (await matchesAt(stated));
  for await (const position of headerLookalikes(window, from + BATCH_HEADER_BYTES, last)) {
    if (await matchesStated(position)) return stated;
    if (await matchesAt(position)) return position;
  }
  if (await matchesStated(last)) return stated;
  return last === limit && last > summed && (await matchesAt(last)) ? last : null;
}

/**
 * Searches a hole for the first of an unbroken chain of headers that leads exactly to the end of the hole or the file. A batch that a
 * payload happens to contain is followed by the rest of that payload, so its chain breaks.
 */
export async function searchHole(window: FileWindow, hole: SegmentHole, hasGaps: boolean): Promise<Boundary | null> {
  // The next link of each chain that is known to break.
  const broken = new Set<number>();
  for await (const start of headerLookalikes(window, hole.from + BATCH_HEADER_BYTES, hole.to)) {
    const first = await headerAt(window, start);
    if (first === null || first.base <= hole.base || first.end > hole.end) continue;
    let [position, end] = [start + first.bytes, first.end];
    const follows = (next: BatchHeader): boolean => (hasGaps ? next.base >= end : next.base === end);
    const isBroken = broken.delete(start);
    for (let link = 0; position < hole.to && !(isBroken && link > 0); link += 1) {
      const next = await headerAt(window, position);
      if (next === null || !follows(next)) break;
      if (link === 0) broken.add(position);
      [position, end] = [position + next.bytes, next.end];
    }
    const isWhole = position === hole.to ? hasGaps || end >= hole.end : position === window.size && position < hole.to;
    if (!isBroken && isWhole) return firstPlaced(window, hole, start, first);
  }
  return null;
}

/** Between damage and a gap, nothing shows whether a batch's offset is too low. The next batch has a neighbour on each side. */
async function firstPlaced(
  window: FileWindow,
  hole: SegmentHole,
  start: number,
  first: BatchHeader,
): Promise<Boundary | null> {
  const position = start + first.bytes;
  const nextBase = position === hole.to ? hole.end : (await headerAt(window, position))?.base;
  if (nextBase === first.end) return { position: start, offset: offset(first.base) };
  return nextBase === undefined || position === hole.to ? null : { position, offset: offset(nextBase) };
}
