/** Repairs a list that its own segment cannot rebuild, by correcting a header or with the other replicas' headers. */
import { offset } from '../../raft/index.ts';
import type { BatchList } from '../batch-list/batch-list.ts';
import { correctOneHeader } from '../batch-list/header-correction.ts';
import { ListCursor } from '../batch-list/list-cursor.ts';
import { UNKNOWN_TERM } from '../batch-list/list-entries.ts';
import type { ListedBatch, ListEntry } from '../batch-list/list-entries.ts';
import { headerToList } from '../batch-list/list-rebuild.ts';
import { findLostEntries } from '../batch-list/list-search.ts';
import type { Donor, ReportedBatch, Sighting } from '../log-integrity.ts';
import { termBefore } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerLookalikes } from '../segment/header-search.ts';
import type { Segment } from '../segment/segment.ts';
import { askForReports } from './batch-reports.ts';
import { searchHoles } from './hole-search.ts';
import { withoutIntactEnds } from './intact-ends.ts';
import type { RepairedLog } from './repaired-log.ts';

/** With more lost entries from the first damaged batch to the last, their batches are copied instead. */
const LOST_MAX = 20_000;

type Placed = Pick<Sighting, 'base' | 'end' | 'bytes' | 'from'>;
/** The headers of each replica. */
type Sources = readonly (readonly ListedBatch[])[];

/** Resolves to whether the list matches its hash again. */
export async function repairList(
  target: RepairedLog,
  segment: Segment,
  list: BatchList,
  donors: readonly Donor[],
): Promise<boolean> {
  const { log } = target;
  const found = new Map<number, ListedBatch>();
  const cursor = new ListCursor(list, true);
  for (let entry = await cursor.at(0); entry !== undefined; entry = await cursor.at(entry.to)) {
    if (entry.term !== UNKNOWN_TERM) continue;
    let lost = entry;
    const window = await FileWindow.open(log.set.ports, segment.path);
    const corrected = await window.use(async () => {
      const batches = await correctOneHeader(window, segment, lost, log.facts);
      if (batches === null && isTooLong(lost)) lost = await withoutIntactEnds(target, segment, window, lost);
      return batches;
    });
    const batches = corrected ?? (await searchHeaders(target, segment, lost, donors));
    for (const [at, batch] of batches?.entries() ?? []) found.set(lost.previous.count + at, batch);
  }
  if (found.size > 0) await list.rebuildWith(found);
  return !list.isDamaged;
}

function isTooLong({ count, previous }: ListEntry): boolean {
  return count - previous.count > LOST_MAX;
}

async function searchHeaders(
  target: RepairedLog,
  segment: Segment,
  entry: ListEntry,
  donors: readonly Donor[],
): Promise<readonly ListedBatch[] | null> {
  const { log } = target;
  if (isTooLong(entry)) return null;
  const sources = [await ownHeaders(target, segment, entry)];
  const range = { base: offset(entry.base), end: offset(entry.end) };
  const own = await (await searchHoles(target, segment)).near(range);
  const intact: (readonly ReportedBatch[])[] = [own.filter(({ isIntact }) => isIntact)];
  for (const donor of donors) {
    const reports = (await askForReports(target, donor, range)) ?? [];
    for (const { listed, found } of reports)
      intact.push(
        listed,
        found.filter(({ isIntact }) => isIntact),
      );
    const batches = reports.flatMap((report) => [...report.listed, ...withCorrections(report.found, log.set.hasGaps)]);
    sources.push(batches.map((batch) => ({ ...batch, term: termBefore(log.facts, batch.end) })));
  }
  // Each damaged header beside an intact one multiplies the sequences, and is rarely the right one.
  const likely = withoutDamagedRivals(sources, intact.flat());
  const search = (among: Sources): readonly ListedBatch[] | null =>
    findLostEntries(segment, entry, among, log.set.hasGaps);
  return search(likely) ?? (likely.flat().length < sources.flat().length ? search(sources) : null);
}

function withoutDamagedRivals(sources: Sources, intact: readonly ReportedBatch[]): Sources {
  const bases = new Set(intact.map(({ base }) => base));
  const names = new Set(intact.map(({ base, crc }) => `${base} ${crc}`));
  return sources.map((batches) => batches.filter(({ base, crc }) => !bases.has(base) || names.has(`${base} ${crc}`)));
}

async function ownHeaders(
  { log }: RepairedLog,
  segment: Segment,
  { previous, to }: ListEntry,
): Promise<readonly ListedBatch[]> {
  const window = await FileWindow.open(log.set.ports, segment.path);
  return window.use(async () => {
    const headers: (ListedBatch & Placed)[] = [];
    for await (const position of headerLookalikes(window, previous.to, to)) {
      const header = await headerToList(window, position);
      if (header === null) continue;
      if (headers.push({ ...header, from: position }) === 2 * LOST_MAX) break;
    }
    // Above its start, the log knows the term.
    return withCorrections(headers, log.set.hasGaps).map((header) =>
      header.term >= 0 && header.end > log.facts.logStart
        ? { ...header, term: termBefore(log.facts, header.end) }
        : header,
    );
  });
}

/** Where a header does not lead to the next one, adds the versions that would. The hash decides among them. */
function withCorrections<Header extends Placed>(headers: readonly Header[], hasGaps: boolean): readonly Header[] {
  return headers.flatMap((header, at) => {
    const next = headers[at + 1];
    if (next === undefined) return header;
    const [bytes, end] = [next.from - header.from, next.base];
    if (end === header.end) return bytes > 0 && bytes !== header.bytes ? [header, { ...header, bytes }] : header;
    if (hasGaps || bytes !== header.bytes) return header;
    const bases = [header.base, header.base + end - header.end].filter((base) => base >= 0 && base < end);
    return [header, ...bases.map((base) => ({ ...header, base, end }))];
  });
}
