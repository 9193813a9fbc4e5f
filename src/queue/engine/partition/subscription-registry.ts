/**
 * Keeps the subscriptions of each led partition in line with those in the topic's metadata.
 *
 * A leader does this before its first turn, so a new partition has its subscriptions before retention runs. Each subscription in the
 * log carries a note with its generation. One without the note predates the registry, and its leader registers it.
 */
import { millis } from '../../../../raft/index.ts';
import type { Clock, Timer } from '../../../../storage/index.ts';
import type { ChangeSubscription, CommandPort } from '../../../cluster/controller/index.ts';
import { subscriptionsOf } from '../../../cluster/metadata/index.ts';
import type { MetadataImage, SubscriptionStart, TopicSubscription } from '../../../cluster/metadata/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { LogSink } from '../../../platform/ports/index.ts';
import type { QueueLeader, Subscribed, SubscribeFrom, Subscription, SubscriptionRegistry } from './api.ts';

const GENERATION_NOTE = 'registered';
const TIMEOUT = millis(10_000);
const RETRY_MS = millis(1000);

export interface RegistryOptions {
  readonly clock: Clock;
  readonly sink: LogSink;
  readonly image: () => MetadataImage;
  readonly commands: CommandPort;
  readonly untilApplied: (applied: (image: MetadataImage) => boolean, timeoutMs: number) => Promise<boolean>;
  /** Null unless this node leads the partition. */
  readonly leaderOf: (partition: Partition) => QueueLeader | null;
}

type Registration = 'done' | 'too-many' | null;

const noteOf = ({ generation }: TopicSubscription): Uint8Array => Buffer.from(String(generation));

export function generationOf({ notes }: Pick<Subscription, 'notes'>): number | null {
  const note = notes.get(GENERATION_NOTE);
  return note === undefined ? null : Number(Buffer.from(note).toString());
}

function offsetOf(partition: Partition, start: SubscribeFrom): number {
  if (typeof start === 'number') return start;
  if (start === 'earliest') return partition.localStart;
  // A new leader's high watermark is too low until its term has begun to commit.
  return Math.max(partition.highWatermark, partition.leading?.termStart ?? 0);
}

const keyOf = ({ partition }: QueueLeader, group: string): string => `${partition.id.topicId} ${group}`;

export class NodeSubscriptionRegistry implements SubscriptionRegistry {
  readonly #options: RegistryOptions;
  /** One command serves all partitions that this node leads. */
  readonly #registering = new Map<string, Promise<Registration>>();
  readonly #retries = new Map<Partition, Timer>();
  /** The groups that `reconcile` leaves alone until a removal or reset has ended. */
  readonly #busy = new WeakMap<QueueLeader, Map<string, Promise<unknown>>>();
  #closed = false;

  constructor(options: RegistryOptions) {
    this.#options = options;
  }

  /** Call when a leader starts, when it begins to serve a subscription, and when the topic's subscriptions change. */
  reconcile(leader: QueueLeader): void {
    const { partition } = leader;
    const topic = this.#options.image().topicsById.get(partition.id.topicId);
    if (topic === undefined || !this.#applies(leader)) return;
    const { version, byGroup } = subscriptionsOf(topic);
    const isBusy = (group: string): boolean => this.#busy.get(leader)?.has(group) === true;
    for (const subscription of leader.subscriptions()) {
      const { group } = subscription;
      if (isBusy(group)) continue;
      const generation = generationOf(subscription);
      const wanted = byGroup.get(group);
      if (generation === null && wanted === undefined) void this.#adopt(leader, group);
      else if (generation === null && wanted !== undefined) subscription.putNote(GENERATION_NOTE, noteOf(wanted));
      // Above `version`, this node's metadata is behind that of an earlier leader.
      else if (generation !== wanted?.generation && Number(generation) <= version)
        void this.#exclusively(leader, group, () => leader.unsubscribe(group));
    }
    const present = new Set(leader.groups());
    for (const [group, { partitions, start }] of byGroup) {
      const from = partition.id.index >= partitions ? 0 : start;
      if (!present.has(group) && !isBusy(group) && from !== 'on-attach') void this.#create(leader, group, from);
    }
  }

  async subscribe(leader: QueueLeader, group: string, start: SubscribeFrom): Promise<Subscribed> {
    const registration = await this.#register(leader, group, typeof start === 'number' ? 'on-attach' : start);
    return registration === 'done' ? this.#open(leader, group, start) : registration;
  }

  async follow(
    leader: QueueLeader,
    group: string,
    start: SubscribeFrom,
    version: number,
  ): Promise<Subscribed | 'removed'> {
    if (!(await this.#reached(leader, version))) return null;
    return this.#registered(leader, group) === undefined ? 'removed' : this.#open(leader, group, start);
  }

  async reset(leader: QueueLeader, group: string, offset: number): Promise<Subscribed> {
    const registration = await this.#register(leader, group, 'on-attach');
    if (registration !== 'done') return registration;
    return this.#exclusively(leader, group, async () =>
      (await leader.unsubscribe(group)) === null ? null : this.#create(leader, group, offset),
    );
  }

  unsubscribe(leader: QueueLeader, group: string): Promise<boolean | null> {
    if (!this.#applies(leader)) return leader.unsubscribe(group);
    return this.#exclusively(leader, group, async () => {
      await this.#registering.get(keyOf(leader, group));
      if ((await this.#submit(leader, group, null)) !== 'done') return null;
      // If the group has subscribed again meanwhile, `reconcile` replaces the old generation.
      return this.#registered(leader, group) === undefined ? leader.unsubscribe(group) : true;
    });
  }

  /** Whether the metadata lacks this subscription, and so its configs: it is being deleted, or this node's metadata is behind. */
  isUnlisted(subscription: Subscription): boolean {
    const generation = generationOf(subscription);
    return generation !== null && generation !== this.#registered(subscription, subscription.group)?.generation;
  }

  close(): void {
    this.#closed = true;
    for (const timer of this.#retries.values()) timer.cancel();
  }

  #applies({ partition }: QueueLeader): boolean {
    return partition.settings.queue === 'subscriptions';
  }

  #registered({ partition }: Pick<QueueLeader, 'partition'>, group: string): TopicSubscription | undefined {
    return subscriptionsOf(this.#options.image().topicsById.get(partition.id.topicId)).byGroup.get(group);
  }

  #create(leader: QueueLeader, group: string, start: SubscribeFrom): Promise<Subscribed> {
    const registered = this.#registered(leader, group);
    const notes = new Map(registered === undefined ? [] : [[GENERATION_NOTE, noteOf(registered)]]);
    return leader.subscribe(group, offsetOf(leader.partition, start), notes);
  }

  async #open(leader: QueueLeader, group: string, start: SubscribeFrom): Promise<Subscribed> {
    this.reconcile(leader);
    await this.#busy.get(leader)?.get(group);
    if (this.#applies(leader) && this.#registered(leader, group) === undefined) return null;
    const found = await this.#create(leader, group, start);
    // If its index was being built, its generation is known only now.
    this.reconcile(leader);
    return this.#busy.get(leader)?.has(group) === true ? null : found;
  }

  #exclusively<T>(leader: QueueLeader, group: string, work: () => Promise<T>): Promise<T> {
    const busy = this.#busy.get(leader) ?? new Map<string, Promise<unknown>>();
    const done: Promise<T> = (busy.get(group)?.then(work) ?? work()).finally(() => {
      if (busy.get(group) === done) busy.delete(group);
      this.reconcile(leader);
    });
    this.#busy.set(leader, busy.set(group, done));
    return done;
  }

  /** Partitions that lack it take all that they still have: they were added after it was made. */
  async #adopt(leader: QueueLeader, group: string): Promise<void> {
    const { partition } = leader;
    const { clock, sink, leaderOf } = this.#options;
    const registration = await this.#register(leader, group, 'earliest');
    if (registration === 'too-many') {
      const fields = { topic: partition.id.topic, group, reason: 'the topic has reached its limit of subscriptions' };
      sink.log('warn', 'a subscription will not cover new partitions', fields);
    }
    if (registration !== null || this.#closed || this.#retries.has(partition)) return;
    const timer = clock.setTimer(RETRY_MS, () => {
      this.#retries.delete(partition);
      const current = leaderOf(partition);
      if (current !== null) this.reconcile(current);
    });
    this.#retries.set(partition, timer);
  }

  #register(leader: QueueLeader, group: string, start: SubscriptionStart): Promise<Registration> {
    if (!this.#applies(leader) || this.#registered(leader, group) !== undefined) return Promise.resolve('done');
    const key = keyOf(leader, group);
    const pending =
      this.#registering.get(key) ??
      this.#submit(leader, group, { start, configs: [] }).finally(() => this.#registering.delete(key));
    this.#registering.set(key, pending);
    return pending;
  }

  async #submit(leader: QueueLeader, group: string, change: ChangeSubscription['change']): Promise<Registration> {
    const { topicId } = leader.partition.id;
    const command = { kind: 'change-subscription', topicId, group, change } as const;
    const outcome = await this.#options.commands.submit(command, TIMEOUT);
    if (outcome.kind !== 'answer') return null;
    if (outcome.answer.kind === 'error') return outcome.answer.code === 'full' ? 'too-many' : null;
    return (await this.#reached(leader, outcome.answer.version)) ? 'done' : null;
  }

  async #reached({ partition }: QueueLeader, version: number): Promise<boolean> {
    const { image, untilApplied } = this.#options;
    const { topicId } = partition.id;
    const isOver = ({ topicsById }: MetadataImage): boolean =>
      !topicsById.has(topicId) || subscriptionsOf(topicsById.get(topicId)).version >= version;
    return (await untilApplied(isOver, TIMEOUT)) && image().topicsById.has(topicId);
  }
}
