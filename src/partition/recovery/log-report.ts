/** What a node tells the controller about a log, when it registers and while it runs. */
import { offset, term } from '../../../raft/index.ts';
import type { Term } from '../../../raft/index.ts';
import type { ReplicaLog } from '../../../storage/index.ts';
import type { LogReport } from '../../cluster/controller/index.ts';

export function offlineReport(lossy: boolean): LogReport {
  return { lastTerm: term(0), end: offset(0), lossy, failed: true };
}

export function positionReport({ logEnd, lossy, rebuildTo, settings }: ReplicaLog, lastTerm: Term): LogReport {
  // No crash makes such a log lossy, so the controller already knows of the loss behind the mark.
  const isRebuilding = rebuildTo !== undefined || (lossy && settings.flush === 'always');
  return { lastTerm, end: logEnd, lossy, failed: false, ...(isRebuilding && { rebuilding: true }) };
}
