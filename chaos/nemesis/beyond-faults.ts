/** Fault sequences that exceed the budget, for `--profile beyond`. */
import { DiskLog } from '../../storage/log/disk-log.ts';
import { segmentFileName } from '../../storage/segment/segment-name.ts';
import type { Partition } from '../../src/cluster/metadata/index.ts';
import type { Deed } from '../schedule/index.ts';
import { duration, pick } from './harm.ts';
import type { FaultContext } from './harm.ts';
import { once, trio } from './recipe-steps.ts';

const PATIENCE_MS = 10_000;

function logOf({ cluster }: FaultContext, node: number, { topicId, index }: Partition): DiskLog | null {
  const log = cluster.node(node)?.node.hosting.partition(topicId, index)?.replica.log;
  return log instanceof DiskLog ? log : null;
}

/** Truncates the last checkpointed segment if that can hide later batches. Otherwise it removes the directory. */
function lossOfLog({ random }: FaultContext, node: number, { record, set, logEnd }: DiskLog): Deed {
  const last = record.segments.at(-1);
  if (last === undefined || last.bytes === 0 || logEnd <= last.end)
    return { kind: 'delete-tree', node, path: set.directory };
  const path = `${set.directory}/${segmentFileName(last.base, 'log')}`;
  return { kind: 'cut-file', node, path, size: random.below(last.bytes) };
}

/** A follower is down while the others commit. Then they crash, and their logs are damaged so that they fail. */
function staleSurvivor(context: FaultContext): void {
  const { cluster, random, act, restart } = context;
  const found = trio(context);
  const stale = found && pick(random, found.followers);
  if (found === null || stale === null) return;
  const { partition, leader } = found;
  const others = partition.replicas.filter((node) => node !== stale);
  const end = logOf(context, stale, partition)?.logEnd ?? 0;
  if (!act({ kind: 'kill', node: stale })) return;
  restart(stale, PATIENCE_MS);
  const committed = (): number =>
    cluster.node(leader)?.node.hosting.partition(partition.topicId, partition.index)?.highWatermark ?? 0;
  const isDue = (): boolean => committed() > end;
  once(context, isDue, PATIENCE_MS, () => {
    const deeds = others.flatMap((node) => {
      const log = logOf(context, node, partition);
      return log === null ? [] : lossOfLog(context, node, log);
    });
    for (const node of others) act({ kind: 'kill', node });
    for (const deed of deeds) act(deed);
    for (const node of partition.replicas) restart(node, duration(random, 20, 1000));
  });
}

export const BEYOND_FAULTS = { 'stale-survivor': staleSurvivor } as const;
