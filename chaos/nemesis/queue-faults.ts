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

/** A node fails while a transaction's sends wait for their marker. It may run the commit, coordinate it or lead a partition of it. */
function failInCommit(context: FaultContext): void {
  const { cluster, random, act, later } = context;
  const isCommitting = (): boolean =>
    ledQueues(cluster).some(({ subscription }) => subscription.stats().counts.uncommitted > 0);
  const fail = (): void => {
    const node = pick(random, running(cluster));
    const harm = pick(random, [kill, kill, losePower, isolate, null]);
    if (node === null) return;
    if (harm === null) act({ kind: 'stop', node });
    else harm(context, node);
  };
  once(context, isCommitting, 1000, () => later(duration(random, 0, 5), fail));
}

export const QUEUE_FAULTS = {
  'fail-in-commit': failInCommit,
  'uncommitted-sends': uncommittedSends,
  'lose-queue-index': loseQueueIndex,
} as const;
