/** Whether a file that does not end in the recorded batch is a damaged copy of its segment, or another file. */
import { isDistinctive } from '../segment/batch-header.ts';
import type { FileWindow, ReadPorts } from '../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../segment/header-search.ts';
import type { Segment, SegmentSummary } from '../segment/segment.ts';

/**
 * An undamaged one is, or may be, another log's, unless its checksums list one of its batches. A short or damaged file is another one
 * only if it came with checksums of its own. Damage beyond the recorded size counts too.
 */
export async function doubtAbout(
  { ports, hasGaps }: { readonly ports: ReadPorts; readonly hasGaps: boolean },
  segment: Segment,
  known: SegmentSummary,
  window: FileWindow,
): Promise<'foreign' | 'short' | null> {
  if (known.lastCrc === null || (await headerAt(window, known.lastBatch))?.crc === known.lastCrc) return null;
  const checksums = segment.checksums.cursor(ports, known);
  const isShort = window.size <= known.lastBatch;
  let isListed = false;
  for (let position = 0, end = 0; position < window.size;) {
    const header = await window.batchAt(position, window.size);
    if (typeof header === 'string' || header.base < end || (position > 0 && !hasGaps && header.base > end))
      return !isListed && (await cameWithChecksums(ports, segment, known, window)) ? 'foreign' : null;
    // The file from before a repair's rewrite has the recorded last batch at another position.
    const isLast = !hasGaps && header.end === known.end && header.crc === known.lastCrc;
    isListed ||= isDistinctive(header) && (isLast || (await checksums.lists(header)));
    if (isListed && !isShort) return null;
    position += header.bytes;
    end = header.end;
  }
  if (window.size === 0) return null;
  return isShort && (isListed || !checksums.hasMetForeignEntry) ? 'short' : 'foreign';
}

/** Only invalid entries list the file's batches, and no entry lists the recorded last one, as another replica's would. */
async function cameWithChecksums(
  ports: ReadPorts,
  segment: Segment,
  known: SegmentSummary,
  window: FileWindow,
): Promise<boolean> {
  let hasEntries = false;
  for await (const entries of segment.checksums.read(ports)) {
    if (entries.some(({ end, crc }) => end === known.end && crc === known.lastCrc)) return false;
    hasEntries ||= entries.length > 0;
  }
  const checksums = segment.checksums.cursor(ports, { ...known, lastCrc: null });
  for await (const position of headerLookalikes(window, 0, hasEntries ? window.size : 0)) {
    const header = await headerAt(window, position);
    if (header !== null && (await checksums.lists(header)) && isDistinctive(header)) return false;
  }
  return checksums.hasMetForeignEntry;
}
