/**
 * Checks the engine's state on every replica of every queue, whoever created it.
 *
 *   Q12  after each event that changed it, a replica's tables, counters and locks agree with each other
 *   Q13  a follower's state, and one rebuilt from each new log start, equal a replay of the whole committed log
 */
import type { BatchPosition } from '../../raft/index.ts';
import type { ClusterNode } from '../../src/node/index.ts';
import type { Partition, PartitionId } from '../../src/partition/index.ts';
import { unlessDamaged } from '../../src/queue/engine/index-store/index.ts';
import { MESSAGE_STATES } from '../../src/queue/engine/machine/index.ts';
import { LedSubscription } from '../../src/queue/engine/partition/led-subscription.ts';
import { MessageBatch } from '../../src/queue/engine/partition/message-batch.ts';
import { PartitionState } from '../../src/queue/engine/partition/partition-state.ts';
import { readBatchHeader, readControlBatch } from '../../storage/batch/index.ts';
import { checked } from '../activity.ts';
import { violated } from '../workload/history.ts';
import { CommittedBatches } from './committed-batches.ts';
import type { CommittedLogs } from './committed-logs.ts';
import type { MarkerSink } from './marker-table.ts';
import { differenceOf, emptyState, replay } from './queue-replay.ts';
import type { Horizon, ReplayedLog } from './queue-replay.ts';

interface FollowedQueue extends ReplayedLog {
  readonly name: string;
  readonly pending: CommittedBatches;
  /** The batches of open transactions, by producer id. */
  readonly undecided: Map<number, readonly MessageBatch[]>;
  /** Never reclaimed, checkpointed or rebuilt. */
  readonly whole: PartitionState;
  /** The highest log start of any replica, and the latest timestamp of any batch. */
  start: number;
  time: number;
}

interface SeenState {
  changes: number;
  /** Steps since it was last verified. */
  steps: number;
  comparedAt: number;
}

/** A backlog is verified every so many steps, so that a step costs about this many messages. */
const MESSAGES_PER_STEP = 16;
/** A follower is compared when it has first caught up, and then after this many offsets. */
const COMPARE_OFFSETS = 100;

function madeVisible({ undecided }: FollowedQueue, batch: Buffer): readonly MessageBatch[] {
  const header = readBatchHeader(batch);
  if (!header.transactional) return header.control ? [] : [new MessageBatch(batch, header)];
  const earlier = undecided.get(header.producerId) ?? [];
  const marker = header.control ? readControlBatch(batch)?.[0]?.type : undefined;
  if (!header.control) undecided.set(header.producerId, [...earlier, new MessageBatch(batch, header)]);
  else if (marker === 'commit' || marker === 'abort') undecided.delete(header.producerId);
  return marker === 'commit' ? earlier : [];
}

export class QueueStates {
  /** Called once for each committed batch of messages; for one in a transaction, at its commit marker. */
  onMessages: ((id: PartitionId, batch: MessageBatch) => void) | null = null;
  readonly #markers: MarkerSink;
  /** By replication group. */
  readonly #queues = new Map<string, FollowedQueue>();
  readonly #seen = new WeakMap<PartitionState, SeenState>();

  constructor(markers: MarkerSink) {
    this.#markers = markers;
  }

  /** Call it when a node begins to host a replica. */
  follow({ id, replica, settings }: Partition, node: ClusterNode, commits: CommittedLogs): void {
    const isNew = replica.log.logEnd === 0 && (commits.of(replica.group)?.end ?? 0) === 0;
    if (!settings.queue || !isNew || this.#queues.has(replica.group)) return;
    const name = `${id.topic}-${id.index}`;
    const deduplicates = node.image().topicsById.get(id.topicId)?.internal !== true;
    const log = { isQueue: settings.queue === 'queue', deduplicates, batches: [] };
    const pending = new CommittedBatches(name);
    this.#queues.set(replica.group, {
      ...log,
      name,
      pending,
      undecided: new Map(),
      whole: emptyState(log, 0),
      start: 0,
      time: 0,
    });
  }

  onAppend(group: string, position: BatchPosition, bytes: Uint8Array): void {
    this.#queues.get(group)?.pending.onAppend(position, bytes);
  }

  /** A log that lost committed records has no single history to compare with. */
  forget(group: string): void {
    this.#queues.delete(group);
  }

  /** After a step of a replica. */
  checkLog({ id, replica, failed }: Partition, commits: CommittedLogs): void {
    const queue = this.#queues.get(replica.group);
    const committed = queue && commits.of(replica.group);
    if (!queue || !committed) return;
    for (const [, batch] of queue.pending.take(committed)) {
      const header = readBatchHeader(batch);
      while (queue.batches.length < queue.pending.end) queue.batches.push(batch);
      queue.time = Math.max(queue.time, header.maxTimestamp);
      if (this.onMessages !== null) for (const each of madeVisible(queue, batch)) this.onMessages(id, each);
    }
    if (failed !== null || replica.log.logStart <= queue.start) return;
    queue.start = replica.log.logStart;
    this.#compare(queue, replay(emptyState(queue, queue.start), queue), `rebuilt from the log start ${queue.start}`);
  }

  /** After an event of the node. */
  checkState(partition: Partition, node: ClusterNode, clock: { wallNow(): number }): void {
    const state = partition.settings.queue ? node.queueEngine.inspect(partition) : null;
    if (!(state instanceof PartitionState)) return;
    const seen = this.#seen.get(state) ?? this.#begin(state, partition);
    if (seen.changes === state.pager.changes) return;
    seen.changes = state.pager.changes;
    const check = (): void => {
      this.#verify(state, seen, partition, node);
      const queue = this.#queues.get(partition.replica.group);
      if (queue === undefined || partition.leading !== null || state.applied < seen.comparedAt + COMPARE_OFFSETS)
        return;
      const isCurrent = state.applied === queue.batches.length && state.end === state.applied;
      if (!isCurrent || [...state.subscriptions.values()].some(({ cursor }) => cursor !== null)) return;
      seen.comparedAt = state.applied;
      // A former leader has dropped expired reports by its clock, without logging that.
      const time = Math.max(queue.time, clock.wallNow());
      this.#compare({ ...queue, time }, state, `on node ${node.options.config.node}`);
    };
    // The node must find a damaged page by itself.
    unlessDamaged(
      () => state.pager.withoutCaching(check),
      () => undefined,
    );
  }

  #begin(state: PartitionState, { localStart }: Partition): SeenState {
    const seen = { changes: -1, steps: 0, comparedAt: -Infinity };
    this.#seen.set(state, seen);
    if (localStart > 0 && state.applied === localStart) this.#markers.reach('queue-rebuilt-after-reclaim');
    return seen;
  }

  #verify(state: PartitionState, seen: SeenState, partition: Partition, node: ClusterNode): void {
    const stored = [...state.subscriptions.values()].map((each) => each.state);
    const unfinished = stored.flatMap((each) => MESSAGE_STATES.map((name) => each.count(name)));
    seen.steps += 1;
    if (seen.steps * MESSAGES_PER_STEP < unfinished.reduce((sum, count) => sum + count, 0)) return;
    seen.steps = 0;
    const led = node.queueEngine.leader(partition)?.subscriptions() ?? [];
    for (const each of [...stored, ...led.filter((one) => one instanceof LedSubscription)]) {
      const problem = each.inconsistency();
      checked('Q12');
      if (problem !== null)
        violated('Q12', `${partition.id.topic}-${partition.id.index} on node ${node.options.config.node}: ${problem}`);
    }
  }

  #compare(queue: FollowedQueue, state: PartitionState, where: string): void {
    const horizon: Horizon = { time: queue.time, retainedFrom: queue.isQueue ? 0 : queue.start };
    const difference = differenceOf(state, replay(queue.whole, queue), horizon);
    checked('Q13');
    if (difference !== null) violated('Q13', `${queue.name} at offset ${state.applied}, ${where}: ${difference}`);
  }
}
