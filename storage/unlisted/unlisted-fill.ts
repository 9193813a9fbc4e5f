/** Fills a hole of a log without gaps in place. Without a list, the donor's batches must fit it exactly. */
import { offset } from '../../raft/index.ts';
import type { Donations } from '../repair/donations.ts';
import { noteTimestamp, overwrite, WRITE_BYTES } from '../repair/fill-in-place.ts';
import { RepairAbandoned } from '../repair/repaired-log.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import type { Boundary } from '../segment/batch-boundaries.ts';
import { BATCH_HEADER_BYTES, isOriginal, readBatchHeader } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerLookalikes } from '../segment/header-search.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';

/** A hole without a near anchor is mostly intact, so the first step is small. */
const FIRST_STEP_BYTES = 256 * 1024;

/** Fills the hole from its start, as far as the batches fit and read back. */
export async function fillUnlisted(
  target: RepairedLog,
  segment: Segment,
  first: SegmentHole,
  donations: Donations,
): Promise<void> {
  let hole: SegmentHole | undefined = first;
  for (let bytesMax = FIRST_STEP_BYTES; hole?.kind === 'bytes'; bytesMax *= 4) {
    const reached: Boundary = await writeStep(target, segment, hole, donations, bytesMax);
    if (reached.position === hole.from) return;
    const from = { position: hole.from, offset: hole.base };
    const survey = await target.holes.survey(segment, {
      from,
      isUncached: true,
      anchors: [reached],
      visit: () => false,
    });
    if (survey === null) return;
    hole = segment.holes.find((each) => each.from >= reached.position && each.from < first.to);
  }
}

async function writeStep(
  target: RepairedLog,
  segment: Segment,
  hole: SegmentHole,
  donations: Donations,
  bytesMax: number,
): Promise<Boundary> {
  const { cuts } = target.holes;
  let at: Boundary = { position: hole.from, offset: hole.base };
  let written = hole.from;
  let unwritten: Buffer[] = [];
  const flush = async (): Promise<void> => {
    await requireNoStray(target, segment, hole, written, at);
    await overwrite(target, segment, cuts, Buffer.concat(unwritten), written);
    [written, unwritten] = [at.position, []];
  };
  for await (const { bytes } of donations.read(hole)) {
    if (bytes === null) break;
    const header = readBatchHeader(bytes, 0);
    if (!fits(segment, hole, at, header)) break;
    noteTimestamp(segment, header);
    unwritten.push(bytes);
    at = { position: at.position + bytes.length, offset: offset(header.end) };
    if (at.position - hole.from >= bytesMax) break;
    if (at.position - written >= WRITE_BYTES) await flush();
  }
  if (unwritten.length > 0) await flush();
  return at;
}

/** A misdirected write may have put the last copy of another damaged batch here. Only a rewrite would keep it. */
async function requireNoStray(
  { log }: RepairedLog,
  segment: Segment,
  hole: SegmentHole,
  from: number,
  to: Boundary,
): Promise<void> {
  const remaining = segment.holes.map((each) => (each.from === hole.from ? { ...each, base: to.offset } : each));
  if (remaining.every(({ base, end }) => base === end)) return;
  const window = await FileWindow.open(log.set.ports, segment.path);
  await window.use(async () => {
    for await (const position of headerLookalikes(window, from, to.position + BATCH_HEADER_BYTES - 1)) {
      const header = await window.batchAt(position, hole.to);
      if (typeof header === 'string' || misnamed(header, log.facts) !== null) continue;
      if (remaining.some(({ base, end }) => base < header.end && header.end <= end))
        throw new RepairAbandoned('the hole may contain the last copy of another batch');
    }
  });
}

function fits(segment: Segment, hole: SegmentHole, at: Boundary, header: BatchHeader): boolean {
  const to = at.position + header.bytes;
  if (header.base !== at.offset || !isOriginal(header)) return false;
  if (to === segment.bytes && header.crc !== segment.lastCrc) return false;
  return header.end === hole.end ? to === hole.to : to < hole.to;
}
