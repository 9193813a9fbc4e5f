/** What a node tells the controller about a log, when it registers and while it runs. */
import { offset, term } from '../../../raft/index.ts';
import type { LogPosition, Term } from '../../../raft/index.ts';
import type { ReplicaLog } from '../../../storage/index.ts';
import type { LogReport } from '../../cluster/controller/index.ts';

export function offlineReport(lossy: boolean): LogReport {
  return { lastTerm: term(0), end: offset(0), lossy, failed: true };
}

/** @param matched of the log's hard state */
export function positionReport(
  { logEnd, lossy, rebuildTo, settings }: Pick<ReplicaLog, 'logEnd' | 'lossy' | 'rebuildTo' | 'settings'>,
  lastTerm: Term,
  matched: LogPosition | null | undefined,
): LogReport {
  // No crash makes such a log lossy, so the controller already knows of the loss behind the mark.
  const isRebuilding = rebuildTo !== undefined || (lossy && settings.flush === 'always');
  const report = { lastTerm, end: logEnd, lossy, failed: false, ...(isRebuilding && { rebuilding: true as const }) };
  if (matched == null) return report;
  const matchedTerm = term(Math.max(matched.term, lastTerm));
  return logEnd < matched.end ? { ...report, matchedTerm, isShortened: true } : { ...report, matchedTerm };
}
