/** The terms of an open log, and which of them begin with a forced voters entry. */
import { byteCount, offset } from '../../../raft/index.ts';
import { RangeDamaged } from '../../../storage/index.ts';
import type { ReplicaLog } from '../../../storage/index.ts';
import { positionOf } from '../../replication/replica/index.ts';
import { termStartOf } from './history.ts';
import type { TermStart } from './history.ts';

/** Reads only the voters entries that begin a term. */
export async function readTerms(log: ReplicaLog): Promise<readonly TermStart[]> {
  const { logStart, logStartTerm, logEnd, terms, voters } = log.recovered;
  const found: TermStart[] = logStart > 0 ? [{ term: logStartTerm, start: logStart - 1 }] : [];
  for (const { term, start } of terms) {
    const isVotersEntry = start < logEnd && voters.some(({ base }) => base === start);
    found.push(isVotersEntry ? await readStart(log, { term, start }) : { term, start, isForced: false });
  }
  return found;
}

async function readStart(log: ReplicaLog, known: TermStart): Promise<TermStart> {
  // The voters of a trimmed log are listed at its start, where any batch may be.
  const limit = { end: log.logEnd, bytesMax: byteCount(1), atLeastOne: true, failsAtHole: true };
  try {
    const run = await log.read(offset(known.start), limit);
    const bytes = Buffer.concat(run.buffers);
    run.release();
    return { ...termStartOf({ position: positionOf(bytes), bytes }), ...known };
  } catch (error) {
    if (error instanceof RangeDamaged) return known;
    throw error;
  }
}
