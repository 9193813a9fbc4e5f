/** Searches the damaged bytes of a listed segment for headers. */
import type { BatchList } from '../batch-list/batch-list.ts';
import { isHoleMark } from '../batch/index.ts';
import type { ReportedBatch, Sighting } from '../log-integrity.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes, MAGIC_AT } from '../segment/header-search.ts';
import type { Segment } from '../segment/segment.ts';
import { reportOf } from './batch-table.ts';
import type { RepairedLog } from './repaired-log.ts';

/** The rest is searched once a rewrite has taken these out. */
const SIGHTINGS_MAX = 1 << 20;

/** In the order of the file. A batch whose term does not fit its offset counts as damaged. */
export async function searchBytes(
  log: RepairedLog['log'],
  segment: Segment,
  from: number,
  to: number,
): Promise<readonly Sighting[]> {
  const window = await FileWindow.open(log.set.ports, segment.path);
  return window.use(async () => {
    const found: Sighting[] = [];
    let payloadEnd = from;
    for await (const position of headerLookalikes(window, from, Math.min(to, window.size))) {
      const header = position < payloadEnd ? null : await headerAt(window, position);
      if (header === null || isHoleMark(window.view(position, BATCH_HEADER_BYTES))) continue;
      const next = position + header.bytes;
      const hasValidCrc = typeof (await window.batchAt(position, to)) !== 'string';
      if (hasValidCrc || (await headerAt(window, next))?.base === header.end) payloadEnd = next;
      const isIntact = hasValidCrc && misnamed(header, log.facts) === null;
      if (found.push({ ...reportOf(header), from: position, to: next, isIntact }) === SIGHTINGS_MAX) break;
    }
    return found;
  });
}

/**
 * A hole mark has no entries for the batches that it stands for. So in its remains, which begin at byte `from` of the segment, the
 * batches that the list has ruled out lose their magic byte, and no later search finds them.
 */
export async function hideRuledOut(
  log: RepairedLog['log'],
  segment: Segment,
  list: BatchList,
  remains: Buffer,
  from: number,
): Promise<void> {
  // The others keep their entries, and go on discrediting the batches beside them.
  const isInHole = ({ base }: Sighting): boolean => segment.holes.some((hole) => hole.base <= base && base < hole.end);
  for (const batch of await searchBytes(log, segment, from, from + remains.length))
    if (batch.isIntact && isInHole(batch) && (await isInOwnList(list, batch)) === false)
      remains[batch.from - from + MAGIC_AT] = 0;
}

/** Null: the list does not know the batches at this offset. */
export async function isInOwnList(list: BatchList, { base, crc }: ReportedBatch): Promise<boolean | null> {
  const [entry] = await list.find('end', base);
  return entry === undefined || entry.term < 0 ? null : entry.base === base && entry.crc === crc;
}
