/** Where a truncation ends a listed segment. The list knows that also where the batches are damaged. */
import { offset, present } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { DamageError } from '../segment/damage.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerAt } from '../segment/header-search.ts';
import type { Segment, SegmentCut } from '../segment/segment.ts';
import type { SurveyedLog } from '../segment/survey.ts';
import type { BatchList } from './batch-list.ts';
import { ListCursor, whyNoBatch } from './list-cursor.ts';
import { UNKNOWN_CRC, UNKNOWN_TERM } from './list-entries.ts';
import type { ListedBatch, ListEntry, ListPrefix } from './list-entries.ts';

type CutLog = SurveyedLog & { readonly isRepairable: () => boolean };

export interface ListedCut extends Omit<SegmentCut, 'largest'> {
  readonly kept: ListPrefix;
  readonly isInHole?: true;
  /** The entry of a hole that reached beyond the truncation, shortened. */
  readonly hole: ListedBatch | null;
}

/**
 * An offset inside a hole mark or unknown bytes has no known byte. The segment then ends with that hole, or before it.
 * Rejects with {@link DamageError} if a batch spans `to`.
 */
export async function findListedCut(
  set: CutLog,
  segment: Segment,
  list: BatchList,
  to: Offset,
  inHole: 'keep' | 'drop',
): Promise<ListedCut> {
  const cursor = new ListCursor(list);
  const entry = present(await cursor.seek(to - 1), 'an entry above the truncation');
  const { previous } = entry;
  if (entry.end === to) return cutAfter(entry, entry);
  if (entry.base >= to || (entry.term === UNKNOWN_TERM && (await isCutInGap(set, segment, previous.to, to))))
    return cutAfter(previous, previous.count === 0 ? undefined : await cursor.at(previous.to - 1));
  const reason = whyNoBatch(entry);
  if (reason === null || !set.isRepairable())
    throw new DamageError(segment.path, previous.to, reason ?? `a batch spans the truncation offset ${to}`);
  const before: ListedCut = { ...cutAfter(previous), lastBatch: previous.to, isInHole: true };
  return inHole === 'drop'
    ? before
    : { ...before, end: to, bytes: entry.to, hole: { ...entry, end: to, crc: UNKNOWN_CRC } };
}

function cutAfter(kept: ListPrefix, last?: ListEntry): ListedCut {
  const lastCrc = last === undefined || last.term === UNKNOWN_TERM ? null : last.crc;
  return { end: offset(kept.end), bytes: kept.to, lastBatch: last?.previous.to ?? 0, lastCrc, kept, hole: null };
}

/** Recovery repeats a truncation, whose removed entries may be gone already. Only the first of them showed that `to` lies in a gap. */
async function isCutInGap(
  { ports, hasGaps }: CutLog,
  segment: Segment,
  position: number,
  to: Offset,
): Promise<boolean> {
  if (!hasGaps) return false;
  const window = await FileWindow.open(ports, segment.path);
  return window.use(async () => window.size === position || ((await headerAt(window, position))?.base ?? 0) >= to);
}
