/** Searches the damaged bytes of a segment for headers. What it finds is not known to belong to the log. */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { firstAbove } from '../batch-list/list-entries.ts';
import type { ListEntry } from '../batch-list/list-entries.ts';
import { isHoleMark } from '../batch/index.ts';
import type { OffsetRange, SearchedHole, Sighting } from '../log-integrity.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../segment/header-search.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';
import { reportOf } from './batch-table.ts';
import type { RepairedLog } from './repaired-log.ts';

/** The rest is searched once a rewrite has taken these out. */
export const SIGHTINGS_MAX = 1 << 20;
/** Of the holes of other segments, a request searches this much. It must not time out. */
const OTHER_BYTES_MAX = 16 << 20;

/** In the order of the file. A batch whose term does not fit its offset counts as damaged. */
async function searchBytes(log: RepairedLog['log'], segment: Segment, hole: SegmentHole): Promise<readonly Sighting[]> {
  const [from, to] = [hole.from, hole.to === segment.bytes ? Infinity : hole.to];
  const window = await FileWindow.open(log.set.ports, segment.path);
  return window.use(async () => {
    const found: Sighting[] = [];
    let payloadEnd = from;
    let markEdge: number | undefined;
    const markEnds: number[] = [];
    for await (const position of headerLookalikes(window, from, Math.min(to, window.size))) {
      const header = position < payloadEnd ? null : await headerAt(window, position);
      if (header === null) continue;
      const next = position + header.bytes;
      while ((markEnds.at(-1) ?? Infinity) <= position) markEdge = markEnds.pop();
      if (isHoleMark(window.view(position, BATCH_HEADER_BYTES))) {
        markEdge = position;
        markEnds.push(Math.min(next, markEnds.at(-1) ?? next));
        continue;
      }
      const hasValidCrc = typeof (await window.batchAt(position, to)) !== 'string';
      if (hasValidCrc || (await headerAt(window, next))?.base === header.end) payloadEnd = next;
      const isIntact = hasValidCrc && misnamed(header, log.facts) === null;
      const sighting = Object.assign(reportOf(header), { from: position, to: next, isIntact, markEdge });
      if (found.push(sighting) === SIGHTINGS_MAX) break;
    }
    return found;
  });
}

/** Valid until a survey replaces the holes. A large hole takes many requests. */
const SEARCHES = new WeakMap<readonly SegmentHole[], Promise<readonly Sighting[]>>();

/** {@link searchBytes} for all holes. */
export function searchHoles(log: RepairedLog['log'], segment: Segment): Promise<readonly Sighting[]> {
  const { holes } = segment;
  const search = async (): Promise<readonly Sighting[]> => {
    let found: readonly Sighting[] = [];
    for (const hole of holes) found = found.concat(await searchBytes(log, segment, hole));
    return found;
  };
  const searched = SEARCHES.get(holes) ?? search();
  SEARCHES.set(holes, searched);
  searched.catch(() => SEARCHES.delete(holes));
  return searched;
}

/** The part of {@link searchHoles} that lies in one hole. */
export function foundIn(found: readonly Sighting[], segment: Segment, { from, to }: SegmentHole): readonly Sighting[] {
  const indexAt = (position: number): number => firstAbove(found.length, (at) => found[at]?.from ?? 0, position - 1);
  return found.slice(indexAt(from), to === segment.bytes ? found.length : indexAt(to));
}

/** Which edges of the hole are those of a batch. */
export function describeHole(segment: Segment, { kind, base, end, from, to }: SegmentHole): SearchedHole {
  const startsExactly = kind === 'bytes';
  // A truncation inside a hole keeps all its bytes, and ends the segment.
  return {
    base,
    end,
    from,
    to,
    startsExactly,
    endsExactly: startsExactly && (to < segment.bytes || segment.lastCrc !== null),
  };
}

/** An intact batch with offsets that the segment lacks, and the entry for its first offset. */
export interface Candidate {
  readonly batch: Sighting;
  readonly entry: ListEntry;
}

/** None if the segment has no list. */
export async function candidatesIn(log: RepairedLog['log'], segment: Segment): Promise<readonly Candidate[]> {
  const { list, holes } = segment;
  if (list === null) return [];
  const candidates: Candidate[] = [];
  let entry: ListEntry | undefined;
  for (const batch of await searchHoles(log, segment)) {
    if (!batch.isIntact || !isInHole({ holes }, batch) || batch.end <= log.facts.logStart) continue;
    if (entry === undefined || batch.base < entry.base || batch.base >= entry.end)
      [entry] = await list.find('end', batch.base);
    if (entry !== undefined) candidates.push({ batch, entry });
  }
  return candidates;
}

/** Whether the segment is known to lack the offsets of the batch. */
export function isInHole({ holes }: Pick<Segment, 'holes'>, batch: Sighting): boolean {
  return holes.some(({ base, end }) => base <= batch.base && batch.end <= end);
}

/** The list does not know the batches at its offset. */
export function isUnproven({ entry }: Candidate): boolean {
  return entry.term < 0;
}

export function isListed({ batch, entry }: Candidate): boolean {
  return entry.term >= 0 && entry.base === batch.base && entry.crc === batch.crc;
}

/** The intact batches in the log's holes that end in `range`, for a replica whose list can judge them. Stops after about `bytesMax`. */
export async function readFound(
  log: RepairedLog['log'],
  range: OffsetRange,
  bytesMax: number,
): Promise<{ readonly end: Offset; readonly bytes: Buffer }> {
  const found: { readonly batch: Sighting; readonly path: string }[] = [];
  let budget = OTHER_BYTES_MAX;
  const isSearched = ({ base, end, holes }: Segment): boolean =>
    (base < range.end && range.base < end) ||
    (holes.length > 0 && holes.every(({ from, to }) => (budget -= to - from) >= 0));
  for (const segment of log.set.segments.filter(isSearched))
    for (const batch of await searchHoles(log, segment))
      if (batch.isIntact && range.base < batch.end && batch.end <= range.end) found.push({ batch, path: segment.path });
  const byPath = new Map<string, Sighting[]>();
  let [bytes, reached, end] = [0, range.base, range.end];
  for (const { batch, path } of found.sort((left, right) => left.batch.end - right.batch.end)) {
    if (bytes >= bytesMax && batch.end > reached) {
      end = reached;
      break;
    }
    if (byPath.get(path)?.push(batch) === undefined) byPath.set(path, [batch]);
    [bytes, reached] = [bytes + batch.bytes, offset(batch.end)];
  }
  const batches: Buffer[] = [];
  for (const [path, places] of byPath) {
    const window = await FileWindow.open(log.set.ports, path);
    await window.use(async () => {
      for (const { from, to } of places) {
        const header = await window.batchAt(from, to);
        if (typeof header !== 'string') batches.push(Buffer.from(window.view(from, header.bytes)));
      }
    });
  }
  return { end, bytes: Buffer.concat(batches) };
}
