/**
 * Which part of its checkpoint a failed log has truncated since. If its journal records are lost, a rebuild must not bring that back.
 * Two logs with the same term at an offset are equal up to there.
 */
import { offset } from '../../../raft/index.ts';
import type { LogPosition, Offset } from '../../../raft/index.ts';
import { LISTS_FORMAT, REBUILD_FORMAT } from '../../formats.ts';
import { termBefore } from '../../segment/batch-place.ts';
import type { LogFacts } from '../log-state.ts';
import { reachedBy } from './group-record.ts';
import type { GroupRecord } from './group-record.ts';

/** What a failed log's record keeps of `facts`, which are newer than its checkpoint. */
export function reachedSince(
  record: GroupRecord,
  facts: LogFacts,
  formatVersion: number,
): Pick<GroupRecord, 'reached' | 'highWatermark'> {
  const truncatedTo = commonEnd(record.facts, facts);
  const reached = formatVersion < LISTS_FORMAT ? reachedBy(facts) : { ...reachedBy(facts), truncatedTo };
  return {
    reached: formatVersion < REBUILD_FORMAT ? undefined : reached,
    // An unclean election truncates committed records too.
    highWatermark: offset(Math.min(record.highWatermark, truncatedTo)),
  };
}

/** Where the checkpoint's untruncated records end. Null if the record does not show it: then only the high watermark is certain. */
export function untruncatedEnd({ facts, reached }: GroupRecord): Offset | null {
  if (reached === undefined) return null;
  const { truncatedTo, position } = reached;
  return truncatedTo ?? (agrees(facts, position) ? offset(Math.min(position.end, facts.logEnd)) : null);
}

function commonEnd(checkpoint: LogFacts, facts: LogFacts): Offset {
  const from = offset(Math.max(checkpoint.logStart, facts.logStart));
  // The terms below a log start are gone, and a truncation may lie anywhere among them.
  if (from > facts.logEnd || !agrees(checkpoint, { end: from, term: termBefore(facts, from) }))
    return checkpoint.logStart;
  return [from, ...[...checkpoint.terms, ...facts.terms].map(({ start }) => start)]
    .filter((at) => at >= from && termBefore(facts, at + 1) !== termBefore(checkpoint, at + 1))
    .reduce((end, at) => (at < end ? at : end), offset(Math.min(checkpoint.logEnd, facts.logEnd)));
}

/** Whether a log that ends at this position is a prefix of the checkpoint, or continues its last term. */
function agrees(checkpoint: LogFacts, { end, term }: LogPosition): boolean {
  return end >= checkpoint.logStart && termBefore(checkpoint, Math.min(end, checkpoint.logEnd)) === term;
}
