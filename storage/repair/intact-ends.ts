/**
 * Narrows a long run of lost entries to the part whose batches are damaged.
 *
 * ```
 *  valid entries │ intact batches ──▶ │ damage │ ◀── intact batches │ valid entries, or the recorded hash
 * ```
 * The hash chain is followed from both ends. If one of those batches is not the listed one, no search of the rest finds the hash.
 */
import { EntryBuffer, hashBefore, unknownEntry } from '../batch-list/list-entries.ts';
import type { ListEntry, ListKey, ListPrefix } from '../batch-list/list-entries.ts';
import { termBefore } from '../segment/batch-place.ts';
import type { FileWindow } from '../segment/file-window.ts';
import { headerAt } from '../segment/header-search.ts';
import type { Segment } from '../segment/segment.ts';
import type { Steps } from '../steps.ts';
import { Scheduler } from '../scheduler.ts';
import { searchHoles } from './hole-search.ts';
import type { Extent } from './hole-search.ts';
import type { RepairedLog } from './repaired-log.ts';

/** This many intact batches on each side stay in the search, because a misplaced block can look intact. */
const MARGIN = 512;
const STEP_ENTRIES = 4096;

/** The part of `lost` that a search must find. It may still be long. */
export async function withoutIntactEnds(
  target: RepairedLog,
  segment: Segment,
  window: FileWindow,
  lost: ListEntry,
): Promise<ListEntry> {
  const { log, environment } = target;
  const head = new EntryBuffer(segment, lost.previous);
  const overlaps = ({ from, to }: Extent): boolean => from < lost.to && lost.previous.to < to;
  let run = head;
  for await (const found of (await searchHoles(target, segment)).sections(overlaps))
    for (const batch of found) {
      const { base, end, bytes, crc, from } = batch;
      if (!batch.isIntact || !overlaps(batch) || base < lost.base || end > lost.end) continue;
      const follows = from === run.last.to && (log.set.hasGaps ? base >= run.last.end : base === run.last.end);
      if (!follows) run = new EntryBuffer(segment, { count: 0, to: from, end: base, hash: 0 });
      const term = end > log.facts.logStart ? termBefore(log.facts, end) : (await headerAt(window, from))?.term;
      if (term !== undefined) run.add({ base, end, bytes, crc, term });
    }
  const previous = head.length > MARGIN ? head.at(head.length - MARGIN).previous : lost.previous;
  const isTail = run !== head && run.last.to === lost.to && run.last.end === lost.end;
  return unknownEntry(
    previous,
    isTail ? await Scheduler.of(environment.clock).replication.run(rewind(segment, lost, run)) : lost,
  );
}

/** The prefix that the entries of `tail` after its margin extend to `last`. */
function* rewind(key: ListKey, last: ListPrefix, tail: EntryBuffer): Steps<ListPrefix> {
  let prefix = last;
  for (let at = tail.length - 1; at >= MARGIN; at -= 1) {
    const entry = tail.at(at);
    const before = { count: prefix.count - 1, to: entry.previous.to, end: entry.previous.end };
    prefix = { ...before, hash: hashBefore(key, before, entry, prefix.hash) };
    if (at % STEP_ENTRIES === 0) yield;
  }
  return prefix;
}
