/** Recognizes another log's file without the segment's list. The group record still describes the first and the last batch. */
import { overlapping, searchForRequest } from '../repair/hole-search.ts';
import type { Candidate } from '../repair/hole-search.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { Segment } from '../segment/segment.ts';

/** The file serves no batch and lacks the recorded last one. It is also undamaged, or differs from the record at both ends. */
export async function isForeignFile(target: RepairedLog, segment: Segment): Promise<boolean> {
  const { holes, bytes, end, lastCrc } = segment;
  if (holes[0]?.from !== 0 || holes[0].to !== bytes) return false;
  if (!segment.isDoubted && !(await differsAtBothEnds(target, segment))) return false;
  const isLast = ({ batch }: Candidate): boolean => batch.isDistinctive && batch.end === end && batch.crc === lastCrc;
  const search = await searchForRequest(target, segment);
  return !(await search.hasCandidate(isLast, overlapping({ base: end - 1, end })));
}

/** One misdirected write changes neither the size nor both batches. */
async function differsAtBothEnds({ log }: RepairedLog, segment: Segment): Promise<boolean> {
  const { path, bytes, firstTimestamp, lastBatch, lastCrc } = segment;
  if (firstTimestamp === null) return false;
  const window = await FileWindow.open(log.set.ports, path);
  return window.use(async () => {
    const first = await window.batchAt(0, window.size);
    if (typeof first === 'string' || first.maxTimestamp === firstTimestamp) return false;
    if (window.size !== bytes) return true;
    const last = await window.batchAt(lastBatch, bytes);
    return typeof last !== 'string' && last.crc !== lastCrc;
  });
}
