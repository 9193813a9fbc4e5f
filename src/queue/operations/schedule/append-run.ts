/** Appends a schedule's run at a partition's leader, for the scheduler and for the target of a relay. */
import type { ProduceOutcome } from '../../../partition/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import type { QueueLeader } from '../../engine/index.ts';

const INDEX_POLL_MS = 10;
/** Runs are checked like batches of this Produce version. */
const PRODUCE_VERSION = 11;

/**
 * A run meets every check of a client's publish: the length limit, free space, in-sync replicas and a deletion's seal.
 * Resolves once the notes tell whether it is in the log, to the reason in case it is not.
 */
export async function appendRun(
  leader: QueueLeader,
  clock: Clock,
  batch: Buffer,
  placedAmong?: number,
): Promise<string> {
  const origin = {
    internal: false,
    version: PRODUCE_VERSION,
    isVerified: true,
    placedAmong,
    isWithdrawn: () => leader.closed,
  };
  const outcome = await new Promise<ProduceOutcome>((resolve) =>
    leader.partition.produce(batch, 'all', origin, resolve),
  );
  // Even a refused run may be in the log, waiting for disk space.
  for (const end = leader.partition.logEnd; !leader.closed && leader.applied < end;) await sleep(clock, INDEX_POLL_MS);
  return 'reason' in outcome ? outcome.reason : outcome.kind.replaceAll('-', ' ');
}
