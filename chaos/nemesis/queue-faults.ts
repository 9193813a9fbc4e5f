/** Faults that are aimed at queues. They do nothing in a run without queues. */
import type { Subscription } from '../../src/queue/engine/index.ts';
import { PartitionState } from '../../src/queue/engine/partition/partition-state.ts';
import type { SimCluster } from '../cluster/index.ts';
import { block, duration, isolate, kill, losePower, nameOf, pick, running } from './harm.ts';
import type { FaultContext } from './harm.ts';
import { once } from './recipe-steps.ts';

export const QUEUE_INDEX = '/data/queue-index';

export interface LedQueue {
  readonly leader: number;
  readonly subscription: Subscription;
  readonly hasIds: boolean;
}

export function ledQueues(cluster: SimCluster): readonly LedQueue[] {
  return cluster.nodes().flatMap(({ node }) =>
    node.queueEngine.subscriptions().map((subscription) => {
      const state = node.queueEngine.inspect(subscription.partition);
      const hasIds = state instanceof PartitionState && state.dedupe !== null;
      return { leader: node.options.config.node, subscription, hasIds };
    }),
  );
}

/** A leader, if possible one with ids, takes sends that it cannot commit, and dies. Its followers have them in half of the cases. */
function uncommittedSends(context: FaultContext): void {
  const { cluster, random, later } = context;
  const queues = ledQueues(cluster);
  const withIds = queues.filter(({ hasIds }) => hasIds);
  const queue = pick(random, withIds.length > 0 ? withIds : queues);
  if (queue === null) return;
  const milliseconds = duration(random, 150, 700);
  const areReplicated = random.below(2) === 0;
  const others = cluster.numbers().filter((node) => node !== queue.leader);
  // With one follower cut off, the other node still relays sends.
  for (const node of random.below(2) === 0 ? others : others.slice(random.below(2)).slice(0, 1)) {
    const [from, to] = areReplicated ? [node, queue.leader] : [queue.leader, node];
    block(context, nameOf(from), nameOf(to), milliseconds + 1);
  }
  later(milliseconds, () => kill(context, queue.leader));
}

/** A node restarts without its queue index. */
function loseQueueIndex({ cluster, random, act, restart }: FaultContext): void {
  const node = pick(random, ledQueues(cluster))?.leader;
  if (node === undefined || !act({ kind: 'kill', node })) return;
  act({ kind: 'damage-store', node, path: QUEUE_INDEX });
  restart(node, duration(random, 20, 1000));
}

const hasPreparedAcks = ({ subscription }: LedQueue): boolean =>
  [...subscription.notes.keys()].some((key) => key.startsWith('transaction/'));

const hasPreparedSends = ({ subscription }: LedQueue): boolean => subscription.stats().counts.uncommitted > 0;

/** A commit in one partition shows as a plain batch with a raised epoch. */
function hasUnreplicatedCommit({ subscription: { partition } }: LedQueue): boolean {
  if (partition.highWatermark === partition.logEnd) return false;
  return partition.producers.state
    .describe()
    .some(
      ({ producerEpoch, openFrom, batches }) =>
        producerEpoch > 0 && openFrom === null && batches.some(({ end }) => end > partition.highWatermark),
    );
}

/** A node fails during a commit: the leader of one of its partitions, or any node, which may run the commit or coordinate it. */
function failInCommit(context: FaultContext): void {
  const { cluster, random, act, later } = context;
  const phase =
    pick(random, [hasPreparedAcks, hasPreparedAcks, hasPreparedSends, hasUnreplicatedCommit]) ?? hasPreparedAcks;
  const fail = (): void => {
    const node = random.below(3) === 0 ? pick(random, running(cluster)) : ledQueues(cluster).find(phase)?.leader;
    const harm = pick(random, [kill, kill, losePower, isolate, null]);
    if (node === null || node === undefined) return;
    later(duration(random, 0, 2), () => (harm === null ? act({ kind: 'stop', node }) : harm(context, node)));
  };
  once(context, () => ledQueues(cluster).some(phase), 1000, fail);
}

export const QUEUE_FAULTS = {
  'fail-in-commit': failInCommit,
  'uncommitted-sends': uncommittedSends,
  'lose-queue-index': loseQueueIndex,
} as const;
