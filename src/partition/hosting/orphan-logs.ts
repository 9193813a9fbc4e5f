/**
 * A log that metadata does not know normally belongs to a deleted topic. If this node has just lost metadata records to
 * a leader that lacked them, it may instead belong to a topic whose creation was lost.
 */
import { lastingFailure } from '../../../storage/index.ts';
import type { ReplicaLog } from '../../../storage/index.ts';

/** Moves all records to the quarantine. False: the log is unreadable, and its files must stay. */
export async function quarantineRecords(log: ReplicaLog): Promise<boolean> {
  await log.check();
  if (lastingFailure(log) !== null) return false;
  if (log.logEnd === log.logStart) return true;
  const change = { hardState: null, reset: null, openTerms: [], append: [], logStart: null };
  await new Promise<void>((durable) => log.persist({ ...change, truncateTo: log.logStart, quarantine: true }, durable));
  return true;
}
