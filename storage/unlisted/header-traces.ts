/** Searches a segment's holes for known CRCs. A damaged copy of a batch still shows that the batch belongs to this log. */
import { isHoleMark } from '../batch/index.ts';
import type { HeaderTrace } from '../log-integrity.ts';
import type { LogFacts } from '../log/log-state.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../segment/header-search.ts';
import type { SegmentHole } from '../segment/segment.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';

/** Of the CRCs in a request, and of the traces in a response. */
export const TRACES_MAX = 128;
/** Searched for one request. */
const SEARCH_BYTES_MAX = 64 * 1024 * 1024;

/** `path` names the segment. A file that may be another log's proves nothing. */
export async function findTraces(
  { set, facts }: RepairedLog['log'],
  path: string,
  crcs: readonly number[],
): Promise<readonly HeaderTrace[]> {
  const segment = set.segments.find((each) => each.path === path);
  if (segment === undefined || segment.isDoubted) return [];
  const wanted = new Set(crcs.slice(0, TRACES_MAX));
  const window = await FileWindow.open(set.ports, path);
  return window.use(async () => {
    const traces: HeaderTrace[] = [];
    let bytesLeft = SEARCH_BYTES_MAX;
    for (const hole of segment.holes) {
      const to = Math.min(hole.to, hole.from + bytesLeft);
      bytesLeft -= to - hole.from;
      for await (const trace of tracesIn(window, hole, to, wanted, facts))
        if (traces.push(trace) === TRACES_MAX) return traces;
    }
    return traces;
  });
}

async function* tracesIn(
  window: FileWindow,
  hole: SegmentHole,
  limit: number,
  crcs: ReadonlySet<number>,
  terms: LogFacts,
): AsyncGenerator<HeaderTrace> {
  // Where the headers lead from the start of the hole. Either the span or the record count of one may be damaged.
  let next: { position: number; bases: readonly number[] } = { position: hole.from, bases: [hole.base] };
  for await (const position of headerLookalikes(window, hole.from, limit)) {
    const header = await headerAt(window, position);
    if (header === null) continue;
    const { base, end, count, crc } = header;
    const to = position + header.bytes;
    const isInPlace = position === next.position && next.bases.includes(base);
    if (isHoleMark(window.view(position, BATCH_HEADER_BYTES)))
      next = { position: position + BATCH_HEADER_BYTES, bases: [base] };
    else if (isInPlace) next = { position: to, bases: [end, base + count] };
    if (!crcs.has(crc)) continue;
    const hasBadCrc = typeof (await window.batchAt(position, hole.to)) === 'string';
    // Both replicas may have the same misplaced block. Its batches look intact, except for the last, which nothing follows.
    const hasRotted = hasBadCrc
      ? to === hole.to || (await headerAt(window, to))?.base === end
      : end > terms.logEnd || misnamed(header, terms) !== null;
    if (isInPlace || hasRotted) yield { crc, base };
  }
}
