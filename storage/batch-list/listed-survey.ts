/** Finds the holes of a listed segment: they are the entries whose bytes differ. */
import { offset } from '../../raft/index.ts';
import type { Boundary } from '../segment/batch-boundaries.ts';
import { isDistinctive } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import type { KnownTerms } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerAt } from '../segment/header-search.ts';
import type { Segment, SegmentHole, SegmentSummary } from '../segment/segment.ts';
import type { Survey, SurveyedLog, SurveyOptions } from '../segment/survey.ts';
import type { BatchList } from './batch-list.ts';
import { ListCursor, listFault, whyNoBatch } from './list-cursor.ts';
import { MARK_TERM } from './list-entries.ts';
import type { ListEntry } from './list-entries.ts';

/** See `surveySegment`. */
export async function surveyListed(
  { ports }: SurveyedLog,
  segment: Segment,
  list: BatchList,
  options: SurveyOptions,
): Promise<Survey> {
  const known = segment.summary();
  const window = await FileWindow.open(ports, segment.path, options.isUncached);
  return window.use(async () => {
    const survey = await walk(window, segment, known, list, options);
    const last = survey.holes.at(-1);
    if (last?.to !== known.bytes || options.terms === null || !(await isAnotherFile(window, known, list)))
      return survey;
    const whole = { from: 0, to: known.bytes };
    const reason = 'the last batch differs from the one that was written';
    return { ...whole, holes: [{ kind: 'foreign', ...whole, base: known.base, end: known.end, reason }] };
  });
}

/** @param known the segment as the walk began: appends go on meanwhile */
async function walk(
  window: FileWindow,
  segment: Segment,
  known: SegmentSummary,
  list: BatchList,
  options: SurveyOptions,
): Promise<Survey> {
  let cursor = new ListCursor(list, options.isUncached);
  const start = await startOf(segment, known, cursor, options.from);
  window.readAheadUntil = start.position + (options.bytesWanted ?? Infinity);
  const holes: SegmentHole[] = [];
  let open: Omit<SegmentHole, 'to' | 'end'> | null = null;
  let { position, offset: base } = start;
  let isWanted = true;
  while (position < known.bytes && (isWanted || open !== null || holeAround(segment, position) !== undefined)) {
    const found = cursor.at(position);
    const entry = found instanceof Promise ? await found : found;
    // The segment was truncated meanwhile.
    if (entry === undefined) break;
    const read = whyNoBatch(entry) ?? window.batchAt(position, entry.to);
    const header = checked(entry, read instanceof Promise ? await read : read, options.terms);
    if (typeof header !== 'string') {
      const hole = open && { ...open, to: position, end: offset(entry.base) };
      if (hole !== null) holes.push(hole);
      open = null;
      isWanted &&= options.visit?.(header, position, hole) ?? true;
    } else if (await list.checkHash()) {
      cursor = new ListCursor(list, options.isUncached);
      continue;
    } else {
      open ??= { kind: 'bytes', from: position, base, reason: header };
      if (entry.term === MARK_TERM) open = { from: open.from, base: open.base, reason: open.reason, kind: 'mark' };
    }
    [position, base] = [Math.min(entry.to, known.bytes), offset(entry.end)];
  }
  if (open !== null) holes.push({ ...open, to: known.bytes, end: known.end });
  return { from: start.position, to: position, holes };
}

function checked(entry: ListEntry, read: BatchHeader | string, terms: KnownTerms | null): BatchHeader | string {
  return typeof read === 'string' ? read : (listFault(entry, read) ?? (terms && misnamed(read, terms)) ?? read);
}

export function holeAround({ holes }: Segment, position: number): SegmentHole | undefined {
  return holes.find(({ from, to }) => from < position && position < to);
}

/** A survey replaces whole holes, so it never begins inside one. */
async function startOf(
  segment: Segment,
  known: SegmentSummary,
  cursor: ListCursor,
  from: number | Boundary,
): Promise<Boundary> {
  if (typeof from !== 'number') return from;
  const { to, end } = (await cursor.seek(from))?.previous ?? { to: known.bytes, end: known.end };
  const hole = segment.holes.find((each) => each.from < to && (to < each.to || from < each.end));
  return { position: hole?.from ?? to, offset: hole?.base ?? offset(end) };
}

/**
 * Whether the file is undamaged, but has none of the listed batches. It may be another log's only copy, so it is not cut, extended
 * or overwritten in place.
 */
async function isAnotherFile(window: FileWindow, known: SegmentSummary, list: BatchList): Promise<boolean> {
  if (known.lastCrc === null || (await headerAt(window, known.lastBatch))?.crc === known.lastCrc) return false;
  const cursor = new ListCursor(list);
  let differs = window.size > known.lastBatch;
  for (let position = 0, end = 0; position < window.size;) {
    const header = await window.batchAt(position, window.size);
    if (typeof header === 'string' || header.base < end) return false;
    const entry = await cursor.at(position);
    if (entry?.crc === header.crc && isDistinctive(header)) return false;
    differs ||= entry !== undefined && entry.term >= 0 && entry.crc !== header.crc;
    [position, end] = [position + header.bytes, header.end];
  }
  return differs;
}
