/** Serves a request for the intact batches in a log's holes. */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import type { OffsetRange, Sighting } from '../log-integrity.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { Segment } from '../segment/segment.ts';
import { overlapping, searchForRequest } from './hole-search.ts';
import type { RepairedLog } from './repaired-log.ts';

/** Of the holes of other segments, a request searches this much. It must not time out. */
const OTHER_BYTES_MAX = 16 << 20;

/** The intact batches in the log's holes that end in `range`, for a replica whose list can judge them. Stops after about `bytesMax`. */
export async function readFound(
  target: RepairedLog,
  range: OffsetRange,
  bytesMax: number,
): Promise<{ readonly end: Offset; readonly bytes: Buffer }> {
  const { log } = target;
  const found: { readonly batch: Sighting; readonly path: string }[] = [];
  let budget = OTHER_BYTES_MAX;
  const isSearched = ({ base, end, holes }: Segment): boolean =>
    overlapping(range)({ base, end }) ||
    (holes.length > 0 && holes.every(({ from, to }) => (budget -= to - from) >= 0));
  let { end } = range;
  for (const segment of log.set.segments.filter(isSearched)) {
    const search = await searchForRequest(target, segment);
    end = search.requestEnd({ base: range.base, end });
    for (const batch of await search.near({ base: range.base, end }))
      if (batch.isIntact && range.base < batch.end) found.push({ batch, path: segment.path });
  }
  const byPath = new Map<string, Sighting[]>();
  let [bytes, reached] = [0, range.base];
  for (const { batch, path } of found.sort((left, right) => left.batch.end - right.batch.end)) {
    if (batch.end > end) break;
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
