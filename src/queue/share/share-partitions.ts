/**
 * The partitions that this node serves to share groups.
 *
 * Queues and opt-in topics have subscriptions of their own. For a plain topic, a {@link PlainSubscription} exists while a member is
 * attached. Either way the group's coordinator is asked on every attach, so a reset or deletion is seen before anything is delivered.
 */
import { Buffer } from 'node:buffer';
import { queueMode, SHARE_LOCK_DURATION, shareConfig } from '../../cluster/metadata/index.ts';
import type { MetadataImage, QueueMode } from '../../cluster/metadata/index.ts';
import { errorCode, murmur2, SHARE_OPERATIONS } from '../../kafka-wire/index.ts';
import type { ErrorName, ManagedSharePartition, ShareProgress } from '../../kafka-wire/index.ts';
import type { Partition } from '../../partition/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { QUEUE_GROUP } from '../engine/partition/index.ts';
import type { QueueEngine, Subscription } from '../engine/partition/index.ts';
import { PlainSubscription } from './plain-subscription.ts';
import type { SkippedRecords } from './plain-subscription.ts';
import { resetOffset } from './progress.ts';
import { NOT_LEADER } from './share-consumer.ts';
import type { ShareConsumer, ShareError } from './share-consumer.ts';
import { StateClient } from './state-client.ts';
import type { StateClientOptions, UpdatedState } from './state-client.ts';
import { SubscriptionConsumer } from './subscription-consumer.ts';

export interface SharePartitionsOptions extends StateClientOptions {
  readonly image: () => MetadataImage;
  readonly engine: Pick<QueueEngine, 'whenLeader' | 'registry' | 'memory'>;
  readonly sink: LogSink;
}

const NO_PROGRESS: ShareProgress = { end: -1, unfinished: [], terms: [] };

const TOO_MANY: ShareError = {
  error: 'POLICY_VIOLATION',
  message: 'The partition has reached its limit of subscriptions. Delete a group that uses it.',
};

export class SharePartitions {
  /** Records of plain topics that were finished without being accepted, since this node started. */
  readonly skipped: SkippedRecords = { rejected: 0, attempts: 0, retention: 0 };
  readonly #options: SharePartitionsOptions;
  readonly #states: StateClient;
  readonly #plain = new Map<string, Promise<PlainSubscription | null>>();

  constructor(options: SharePartitionsOptions) {
    this.#options = options;
    this.#states = new StateClient(options);
  }

  async attach(partition: Partition, groupId: string, memberId: string): Promise<ShareConsumer | ShareError> {
    const term = await committedTerm(partition);
    if (term === null) return NOT_LEADER;
    if (this.#modeOf(partition) !== null) return this.#attachOwn(partition, term, groupId, holderOf(groupId, memberId));
    const { topicId, index } = partition.id;
    const key = `${topicId} ${index} ${term} ${groupId}`;
    const known = await this.#plain.get(key);
    // A subscription that fails the check has closed and left the map.
    const current = known && (await known.verify()) ? known : await this.#openPlain(key, partition, term, groupId);
    return current?.attach() ?? NOT_LEADER;
  }

  /** Serves the coordinator's call: see `manageSharePartitions`. */
  async manage(
    partition: Partition | null,
    groupId: string,
    operation: number,
    start: number,
  ): Promise<ManagedSharePartition> {
    if (partition === null || (await committedTerm(partition)) === null) return unmanaged('NOT_LEADER_OR_FOLLOWER');
    const { firstOffset, highWatermark } = partition;
    const bounds = { errorCode: 0, logStart: firstOffset, highWatermark, startOffset: -1, lag: -1 };
    const mode = this.#modeOf(partition);
    if (mode === null) return bounds;
    const leader = await this.#options.engine.whenLeader(partition);
    if (leader === null) return unmanaged('NOT_LEADER_OR_FOLLOWER');
    if (mode === 'subscriptions' && operation !== SHARE_OPERATIONS.describe) {
      const { registry } = this.#options.engine;
      if (operation === SHARE_OPERATIONS.delete)
        return (await registry.unsubscribe(leader, groupId)) === null ? unmanaged('NOT_LEADER_OR_FOLLOWER') : bounds;
      const created = subscribed(await registry.reset(leader, groupId, withinLog(partition, start)));
      if ('error' in created) return unmanaged(created.error);
    }
    const stats = leader.subscription(mode === 'queue' ? QUEUE_GROUP : groupId)?.stats();
    if (stats === undefined) return bounds;
    const lag = Object.values(stats.counts).reduce((sum, count) => sum + count, 0);
    return { ...bounds, startOffset: stats.oldest?.offset ?? partition.highWatermark, lag };
  }

  #openPlain(key: string, partition: Partition, term: number, groupId: string): Promise<PlainSubscription | null> {
    const opening = this.#plain.get(key) ?? this.#loadPlain(partition, term, groupId, () => this.#plain.delete(key));
    this.#plain.set(key, opening);
    return opening;
  }

  async #loadPlain(
    partition: Partition,
    term: number,
    groupId: string,
    onClosed: () => void,
  ): Promise<PlainSubscription | null> {
    const claim = await this.#claim(partition, term, groupId);
    const start = claim === null ? null : await this.#startOf(partition, groupId, claim.progress);
    if (claim === null || start === null || partition.leading?.term !== term) {
      onClosed();
      return null;
    }
    const { clock, image } = this.#options;
    const { topicId, index } = partition.id;
    const { incarnation } = claim;
    const subscription = new PlainSubscription({
      partition,
      groupId,
      term,
      clock,
      memory: this.#options.engine.memory,
      progress: { ...claim.progress, end: start },
      config: () => shareConfig(image(), groupId),
      skipped: this.skipped,
      onClosed,
      write: async (progress, sequence, wanted) => {
        const update = { topicId, partition: index, claim: false, incarnation, leaderTerm: term, sequence, progress };
        return (await this.#states.update(groupId, update, wanted)) !== null;
      },
    });
    // The start must be committed before a delivery, or a successor would choose a later one.
    return (await subscription.verify()) ? subscription : null;
  }

  async #attachOwn(
    partition: Partition,
    term: number,
    groupId: string,
    holder: string,
  ): Promise<ShareConsumer | ShareError> {
    const { engine, image } = this.#options;
    const claim = await this.#claim(partition, term, groupId);
    const leader = claim === null ? null : await engine.whenLeader(partition);
    if (claim === null || leader === null) return NOT_LEADER;
    const isQueue = this.#modeOf(partition) === 'queue';
    let subscription: Subscription | ShareError | null = leader.subscription(isQueue ? QUEUE_GROUP : groupId);
    if (subscription === null && !isQueue) {
      const start = await this.#startOf(partition, groupId, claim.progress);
      subscription =
        start === null
          ? null
          : subscribed(await engine.registry.subscribe(leader, groupId, withinLog(partition, start)));
    }
    if (subscription === null || 'error' in subscription) return subscription ?? NOT_LEADER;
    if (subscription.closed) return NOT_LEADER;
    const hasOwnLock = image().groupConfigs.get(groupId)?.has(SHARE_LOCK_DURATION) === true;
    return new SubscriptionConsumer(
      subscription,
      this.#options.clock,
      holder,
      hasOwnLock ? shareConfig(image(), groupId).lockMs : undefined,
    );
  }

  #claim(partition: Partition, leaderTerm: number, groupId: string): Promise<UpdatedState | null> {
    const { topicId, index } = partition.id;
    const update = {
      topicId,
      partition: index,
      claim: true,
      incarnation: 0,
      leaderTerm,
      sequence: 0,
      progress: NO_PROGRESS,
    };
    return this.#states.update(groupId, update, () => partition.leading?.term === leaderTerm);
  }

  /** The stored end, or the one that `share.auto.offset.reset` chooses. Null if the log cannot be read. */
  async #startOf(partition: Partition, groupId: string, { end }: ShareProgress): Promise<number | null> {
    const { clock, image, sink } = this.#options;
    if (end >= 0) return end;
    const start = await resetOffset(partition, shareConfig(image(), groupId).offsetReset, clock.wallNow());
    if (typeof start === 'number') return start;
    const { topic, index } = partition.id;
    const reason = 'reason' in start ? start.reason : start.kind;
    sink.log('warn', 'cannot find the start offset of a share group', { topic, index, reason });
    return null;
  }

  #modeOf(partition: Partition): QueueMode | null {
    const topic = this.#options.image().topicsById.get(partition.id.topicId);
    return topic === undefined ? null : queueMode(topic);
  }
}

/** The term in which this node leads, once the records of earlier terms are committed; null if it does not lead. */
function committedTerm(partition: Partition): Promise<number | null> {
  const { leading } = partition;
  if (leading === null) return Promise.resolve(null);
  return new Promise((resolve) =>
    partition.whenCommitted(leading.termStart, (result) => resolve(result === 'reached' ? leading.term : null)),
  );
}

function withinLog({ firstOffset, highWatermark }: Partition, offset: number): number {
  return Math.max(firstOffset, Math.min(offset, highWatermark));
}

function subscribed(subscription: Subscription | 'too-many' | null): Subscription | ShareError {
  return subscription === 'too-many' ? TOO_MANY : (subscription ?? NOT_LEADER);
}

/** Fits the engine's limit of 255 bytes, and differs between groups that share a queue. */
function holderOf(groupId: string, memberId: string): string {
  return `share:${memberId.slice(0, 64)}:${murmur2(Buffer.from(`${groupId}\0${memberId}`)) >>> 0}`;
}

function unmanaged(error: ErrorName): ManagedSharePartition {
  return { errorCode: errorCode(error), logStart: -1, highWatermark: -1, startOffset: -1, lag: -1 };
}
