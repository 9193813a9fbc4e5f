/** Tells whoever plans a handover whether this node's queue indexes are still catching up with their logs. */
import type { Clock } from '../../../storage/index.ts';
import { IS_BUILDING_INDEX } from '../../cluster/controller/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import type { Partition } from '../partition.ts';
import type { Hosting } from './hosting.ts';

/** A new leader indexes about this many records in one turn. */
const LAG_MAX = 10_000;
/** An index that gains nothing for this long may never catch up, as at a hole, so nobody waits for it. */
const STALL_MS = 10_000;

export function serveIndexProgress(rpc: Pick<Rpc, 'serve'>, hosting: Pick<Hosting, 'partition'>, clock: Clock): void {
  const closest = new WeakMap<Partition, { readonly lag: number; readonly at: number }>();
  const isCatchingUp = (partition: Partition): boolean => {
    const { queueHooks, highWatermark, localStart } = partition;
    const lag = queueHooks === null ? 0 : highWatermark - (queueHooks.indexedEnd ?? localStart);
    if (lag <= LAG_MAX) {
      closest.delete(partition);
      return false;
    }
    const last = closest.get(partition);
    if (last !== undefined && lag >= last.lag) return clock.now() - last.at < STALL_MS;
    closest.set(partition, { lag, at: clock.now() });
    return true;
  };
  rpc.serve(IS_BUILDING_INDEX, ({ partitions }) => {
    const hosted = partitions.flatMap(({ topicId, index }) => hosting.partition(topicId, index) ?? []);
    return hosted.filter(isCatchingUp).length > 0;
  });
}
