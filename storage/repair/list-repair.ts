/** Repairs a list that its own segment cannot rebuild, by correcting a header or with the other replicas' headers. */
import { offset } from '../../raft/index.ts';
import type { BatchList } from '../batch-list/batch-list.ts';
import { correctOneHeader } from '../batch-list/header-correction.ts';
import { ListCursor } from '../batch-list/list-cursor.ts';
import { UNKNOWN_TERM } from '../batch-list/list-entries.ts';
import type { ListedBatch, ListEntry } from '../batch-list/list-entries.ts';
import { headerToList } from '../batch-list/list-rebuild.ts';
import { findLostEntries } from '../batch-list/list-search.ts';
import type { Donor } from '../log-integrity.ts';
import { termBefore } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerLookalikes } from '../segment/header-search.ts';
import type { Segment } from '../segment/segment.ts';
import { askForReports } from './batch-reports.ts';
import type { RepairedLog } from './repaired-log.ts';

/** With more lost entries in a row, their batches are copied instead. */
const LOST_MAX = 20_000;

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
    const [lost, window] = [entry, await FileWindow.open(log.set.ports, segment.path)];
    const batches =
      (await window.use(() => correctOneHeader(window, segment, lost, log.facts))) ??
      (await searchWithPeers(target, segment, lost, donors));
    for (const [at, batch] of batches?.entries() ?? []) found.set(entry.previous.count + at, batch);
  }
  if (found.size > 0) await list.rebuildWith(found);
  return !list.isDamaged;
}

async function searchWithPeers(
  target: RepairedLog,
  segment: Segment,
  entry: ListEntry,
  donors: readonly Donor[],
): Promise<readonly ListedBatch[] | null> {
  const { log } = target;
  if (donors.length === 0 || entry.count - entry.previous.count > LOST_MAX) return null;
  const sources = [await ownHeaders(target, segment, entry)];
  for (const donor of donors) {
    const reports = (await askForReports(target, donor, { base: offset(entry.base), end: offset(entry.end) })) ?? [];
    const batches = reports.flatMap((report) => [...report.listed, ...report.found]);
    sources.push(batches.map((batch) => ({ ...batch, term: termBefore(log.facts, batch.end) })));
  }
  return findLostEntries(segment, entry, sources, log.set.hasGaps);
}

async function ownHeaders(
  { log }: RepairedLog,
  segment: Segment,
  { previous, to }: ListEntry,
): Promise<readonly ListedBatch[]> {
  const window = await FileWindow.open(log.set.ports, segment.path);
  return window.use(async () => {
    const headers: ListedBatch[] = [];
    for await (const position of headerLookalikes(window, previous.to, to)) {
      const header = await headerToList(window, position);
      if (header === null) continue;
      // Above its start, the log knows the term.
      const isKnown = header.term >= 0 && header.end > log.facts.logStart;
      if (headers.push(isKnown ? { ...header, term: termBefore(log.facts, header.end) } : header) === 2 * LOST_MAX)
        break;
    }
    return headers;
  });
}
