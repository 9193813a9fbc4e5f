/** At the leader of a producer group's queue: erases the half messages of deleted topics. */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import type { Subscription } from '../../engine/index.ts';
import { eraseOrphans, isOrphanedHalf, ORPHAN_CHECK_MS, pauseAfterSweep, unwrapHalf } from '../../forwarding/index.ts';
import type { OperationContext } from '../../operations/index.ts';

const ERASE_NOTE = 'half/erase';

export async function watchOrphans(
  { clock, engine, image }: Pick<OperationContext, 'clock' | 'engine' | 'image'>,
  subscription: Subscription,
): Promise<void> {
  const isOrphan = (headers: readonly RecordHeader[]): boolean => isOrphanedHalf(image(), unwrapHalf(headers));
  for (let checked: unknown = null; !subscription.closed;) {
    const { topicsById } = image();
    // Messages that were prepared before a deletion arrive meanwhile.
    await sleep(clock, ORPHAN_CHECK_MS);
    if (topicsById === checked || subscription.closed) continue;
    const startedAt = clock.now();
    if (await eraseOrphans(engine, subscription, ERASE_NOTE, isOrphan)) checked = topicsById;
    await pauseAfterSweep(clock, startedAt);
  }
}
