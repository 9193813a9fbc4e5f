/** Where a segment ends after a truncation that meets damage. */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { DamageError } from '../segment/damage.ts';
import type { Segment, SegmentCut } from '../segment/segment.ts';
import type { SurveyedLog } from '../segment/survey.ts';
import { surveyUnlisted } from './unlisted-survey.ts';

/**
 * An offset inside a hole has no known byte. The segment then ends with that hole, shortened to `to`, or before it.
 * Rejects with {@link DamageError} if a batch spans `to`.
 */
export async function findDamagedCut(
  log: SurveyedLog,
  segment: Segment,
  to: Offset,
  inHole: 'keep' | 'drop',
): Promise<SegmentCut> {
  // An upper bound of the timestamps is enough for retention and searches.
  const largest = segment.largest && { ...segment.largest, offset: offset(Math.min(segment.largest.offset, to - 1)) };
  let cut: SegmentCut = { end: segment.base, bytes: 0, lastBatch: 0, lastCrc: null, largest: null };
  if (segment.isDoubted) return inHole === 'keep' ? { ...segment.summary(), end: to, largest } : cut;
  const survey = await surveyUnlisted(log, segment, {
    from: to - 1,
    terms: null,
    visit: ({ base, end, bytes, crc }, position) => {
      if (base < to && to < end)
        throw new DamageError(segment.path, position, `a batch spans the truncation offset ${to}`);
      if (end <= to) cut = { end: offset(end), bytes: position + bytes, lastBatch: position, lastCrc: crc, largest };
      return end < to;
    },
  });
  segment.setHoles(survey);
  const hole = segment.holes.findLast(({ base, from }) => base < to && from >= cut.bytes);
  if (hole === undefined) return cut;
  const bounds = inHole === 'keep' ? { end: to, bytes: hole.to } : { end: hole.base, bytes: hole.from };
  return { ...bounds, lastBatch: hole.from, lastCrc: null, largest };
}
