/** The queue service for one caller: checks each call's arguments and permissions, and sends it to the partitions concerned. */
import { millis } from '../../../raft/index.ts';
import {
  isHalfTopic,
  QUEUE_MODE,
  queueMode,
  subscriptionConfigs,
  subscriptionsOf,
} from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import { compileSqlFilter, withoutAsserted } from '../../message/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import { deniedForwarding, permittedSubscriptionConfigs } from '../../security/index.ts';
import type { Action, RequestAccess } from '../../security/index.ts';
import { QUEUE_GROUP } from '../engine/index.ts';
import { denied, deniedCreation } from './denials.ts';
import { refuseQuery } from './job-calls.ts';
import type { SubscriptionCalls } from './leader-calls.ts';
import { MESSAGES_MAX, outOfRange } from './limits.ts';
import type * as messages from './messages.ts';
import type { Delivery, MessageId, MessageState, PeekedMessage, Source } from './messages.ts';
import { NodeConsumer } from './node-consumer.ts';
import type { ConsumerContext } from './node-consumer.ts';
import type { Publisher } from './publisher.ts';
import { createQueue, deleteQueue, registerSubscription } from './queue-admin.ts';
import type { AdminContext } from './queue-admin.ts';
import type * as api from './queue-service.ts';
import { NEEDS_UPGRADE, REQUEST_TIMEOUT_MS } from './relay/router.ts';
import { OK, ok, queueError } from './result.ts';
import type { QueueError, Result } from './result.ts';

export interface ServiceParts extends AdminContext, ConsumerContext {
  readonly image: () => MetadataImage;
  readonly publisher: Publisher;
  readonly calls: SubscriptionCalls;
  /** Records an administrative change in the audit log. */
  readonly audit?: (operation: 'create' | 'delete' | 'purge' | 'configure', topic: string) => void;
}

type Configs = Readonly<Record<string, string | null>>;
type ByState<State> = { readonly state: State; readonly max: number };
type PartitionCall<Value> = (target: api.PartitionRef, ref: { readonly group: string }) => Promise<Result<Value>>;

const GROUP_BYTES_MAX = 255;
const NEEDS_LEVEL_3 = queueError(
  'unsupported',
  'the configs of a subscription need feature level 3: run `flotilla cluster upgrade`',
);
const NOT_HELD: readonly MessageState[] = ['ready', 'delayed', 'buried'];

const infoOf = ({ name, id, partitions, configs }: Topic): api.QueueInfo => ({
  topic: name,
  topicId: id,
  partitions: partitions.length,
  configs,
});
const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);

function map<From, To>(result: Result<From>, change: (value: From) => To): Result<To> {
  return result.kind === 'ok' ? ok(change(result.value)) : result;
}

const done = (result: Result<unknown>): Result => (result.kind === 'ok' ? OK : result);

function wrongMode(topic: Topic, group: string | undefined): QueueError | null {
  const mode = queueMode(topic);
  if (mode === (group === undefined ? 'queue' : 'subscriptions')) return null;
  const detail = {
    queue: 'is a queue, which has no groups',
    subscriptions: 'is not a queue: name a group',
    plain: `was not created with queue.mode=${group === undefined ? 'queue' : 'subscriptions'}`,
  }[mode ?? 'plain'];
  return queueError('conflict', `topic ${topic.name} ${detail}`);
}

function withoutGroup({ topic, group }: Required<Source>): QueueError | null {
  return group === QUEUE_GROUP ? queueError('invalid', `name the group of the subscription to topic ${topic}`) : null;
}

/** Merges the partitions of a peek. */
function leavingOrder(left: PeekedMessage, right: PeekedMessage): number {
  const byPriority = left.state === 'ready' ? left.priority - right.priority : 0;
  return byPriority || (left.dueAt ?? left.appendedAt) - (right.dueAt ?? right.appendedAt);
}

export class CallerQueues implements api.Queues {
  readonly #parts: ServiceParts;
  /** Null: everything is allowed. */
  readonly #access: RequestAccess | null;

  constructor(parts: ServiceParts, access: RequestAccess | null) {
    this.#parts = parts;
    this.#access = access;
  }

  async declare(name: string, declaration: api.QueueDeclaration = {}): ReturnType<api.Queues['declare']> {
    const image = this.#parts.image();
    // A queue that the caller may not describe is refused like a missing one.
    if (image.topicsByName.has(name) && this.#access?.allows('describe', 'topic', name) !== false)
      return map(this.describe(name), (info) => ({ ...info, created: false }));
    const refusal = deniedCreation(this.#access, name);
    if (refusal !== null) return refusal;
    const configs = new Map(Object.entries({ ...declaration.configs, [QUEUE_MODE]: 'queue' }));
    const denial = this.#access && deniedForwarding(this.#access, image, { type: 'topic', name, configs });
    if (denial !== null) return queueError('denied', denial);
    if (image.featureLevel < FeatureLevel.V2) return NEEDS_UPGRADE;
    const created = await createQueue(this.#parts, name, declaration);
    if (created.kind === 'error') return created;
    if (created.value) this.#parts.audit?.('create', name);
    return map(this.#source({ topic: name }, created.value ? null : 'describe'), (topic) => ({
      ...infoOf(topic),
      created: created.value,
    }));
  }

  describe(topic: string): Result<api.QueueInfo> {
    return map(this.#source({ topic }, 'describe'), infoOf);
  }

  list(): readonly api.QueueInfo[] {
    return [...this.#parts.image().topicsByName.values()]
      .filter(
        (topic) => queueMode(topic) === 'queue' && this.#access?.allows('describe', 'topic', topic.name) !== false,
      )
      .sort((left, right) => (left.name < right.name ? -1 : 1))
      .map(infoOf);
  }

  async delete(name: string): Promise<Result> {
    const topic = this.#source({ topic: name }, 'delete');
    const result = topic.kind === 'ok' ? await deleteQueue(this.#parts, topic.value) : topic;
    if (result.kind === 'ok') this.#parts.audit?.('delete', name);
    return result;
  }

  async subscribe(source: Required<Source>, start: messages.StartPosition, configs: Configs = {}): Promise<Result> {
    const topic = withoutGroup(source) ?? this.#source(source, 'read');
    if (topic.kind === 'error') return topic;
    const { calls } = this.#parts;
    const image = this.#parts.image();
    if (image.featureLevel < FeatureLevel.V3) {
      if (Object.keys(configs).length > 0) return NEEDS_LEVEL_3;
      return done(await this.#onAll(topic, source, (at, ref) => calls.stats(at, { ...ref, start })));
    }
    const { group } = source;
    const permitted =
      this.#access === null ? configs : permittedSubscriptionConfigs(this.#access, image, topic.value, group, configs);
    if (typeof permitted === 'string') return queueError('denied', permitted);
    const registered = await registerSubscription(this.#parts, topic.value, group, start, permitted);
    if (registered.kind === 'error') return registered;
    const own = subscriptionConfigs(topic.value, group);
    if (Object.entries(permitted).some(([key, value]) => (own.get(key) ?? null) !== value))
      this.#parts.audit?.('configure', `${source.topic} for group ${group}`);
    const { version } = subscriptionsOf(registered.value);
    return done(await this.#onAll(registered, source, (at) => calls.subscribe(at, { group, start, version })));
  }

  async unsubscribe(source: Required<Source>): Promise<Result> {
    const topic =
      withoutGroup(source) ?? denied(this.#access, 'delete', source.group, 'group') ?? this.#source(source, 'describe');
    return done(await this.#onAll(topic, source, (at, { group }) => this.#parts.calls.unsubscribe(at, group)));
  }

  async groups(name: string): Promise<Result<readonly string[]>> {
    const topic = this.#topic(name, 'describe');
    if (topic.kind === 'ok' && queueMode(topic.value) !== 'subscriptions') return ok([]);
    const groups = await this.#onAll(topic, { topic: name }, (at) => this.#parts.calls.groups(at, null));
    const isVisible = (group: string): boolean => this.#access?.allows('describe', 'group', group) !== false;
    return map(groups, (all) => [...new Set(all.flat())].filter(isVisible).sort());
  }

  async purge(source: Source): Promise<Result<number>> {
    const purged = await this.#onAll(this.#source(source, 'purge'), source, this.#parts.calls.purge);
    if (purged.kind === 'ok') this.#parts.audit?.('purge', source.topic);
    return map(purged, sum);
  }

  /** A share group has no subscription on a partition until a member attaches there. */
  async counts(source: Source): Promise<Result<readonly messages.Counts[]>> {
    let missing: QueueError | null = null;
    const all = await this.#onAll(this.#source(source, 'describe'), source, async (at, ref) => {
      const stats = await this.#parts.calls.stats(at, ref);
      if (stats.kind === 'ok' || stats.code !== 'not-found' || ref.group === QUEUE_GROUP)
        return map(stats, (one) => [one]);
      missing = stats;
      return ok([]);
    });
    const found = map(all, (each) => each.flat());
    return found.kind === 'ok' && found.value.length === 0 ? (missing ?? found) : found;
  }

  publish(name: string, message: messages.NewMessage, user = this.#access?.user ?? null): Promise<Result<MessageId>> {
    const topic = this.#topic(name, 'write');
    if (topic.kind === 'error') return Promise.resolve(topic);
    if (topic.value.internal && this.#access !== null)
      return Promise.resolve(queueError('invalid', `topic ${name} is internal`));
    const headers = message.headers && withoutAsserted(message.headers);
    const own = headers === undefined || headers === message.headers ? message : { ...message, headers };
    return this.#parts.publisher.publish(name, own, user);
  }

  backpressure(): Promise<void> | null {
    return this.#parts.publisher.buffer.backpressure(this.#access?.user ?? null);
  }

  consume(options: api.ConsumerOptions): Result<api.Consumer> {
    const invalid = outOfRange({ lockMs: options.lockMs }) ?? options.authorize?.() ?? null;
    if (invalid !== null) return invalid;
    const selector = compileSqlFilter(options.selector ?? '');
    if (selector.kind === 'invalid') return queueError('invalid', `selector: ${selector.reason}`);
    const consumer = new NodeConsumer(this.#parts, options, (source) =>
      this.#deliverable(this.#source(source, 'read')),
    );
    const started = consumer.setSources(options.sources);
    if (started.kind === 'error') consumer.close();
    return map(started, () => consumer);
  }

  async receive(source: Source, { max, waitMs, ...options }: api.ReceiveOptions): Promise<Result<readonly Delivery[]>> {
    const invalid = outOfRange({ max, waitMs });
    if (invalid !== null) return invalid;
    // A lock can end while other partitions are still being asked. The message may then arrive again.
    const received = new Map<string, Delivery>();
    const keyOf = ({ partition, offset }: MessageId): string => `${partition} ${offset}`;
    let failure: Result<never> | null = null;
    let wake = (): void => undefined;
    const woken = new Promise<void>((resolve) => {
      wake = resolve;
    });
    const consumer = this.consume({
      ...options,
      sources: [source],
      prefetch: Math.min(max, MESSAGES_MAX),
      onDeliveries: (deliveries) => {
        for (const delivery of deliveries) received.set(keyOf(delivery), delivery);
        wake();
      },
      onEnd: (error) => {
        failure = error;
        wake();
      },
    });
    if (consumer.kind === 'error') return consumer;
    if (waitMs > 0) {
      const timer = this.#parts.router.context.clock.setTimer(millis(waitMs), wake);
      await woken;
      timer.cancel();
    }
    if (received.size < max) await consumer.value.drain();
    consumer.value.close('keep');
    return failure ?? ok([...received.values()]);
  }

  settle(source: Source, receipt: messages.Receipt, settlement: messages.Settlement): Promise<Result> {
    const topic = (settlement.kind === 'ack' ? null : outOfRange(settlement)) ?? this.#source(source, 'read');
    if (topic.kind === 'error') return Promise.resolve(topic);
    if (!Number.isSafeInteger(receipt.offset) || receipt.offset < 0)
      return Promise.resolve(queueError('invalid', 'offset must be an integer of at least 0'));
    return this.#parts.settler.settle(topic.value.id, source.group ?? QUEUE_GROUP, receipt, settlement);
  }

  async cancel(source: Source, id: MessageId, states = NOT_HELD): Promise<Result> {
    const { offset } = id;
    const result = await this.#onOne(source, id, (at, ref) => this.#parts.calls.cancel(at, { ...ref, offset, states }));
    if (result.kind === 'error') return result;
    return result.value[0] === 'ok'
      ? OK
      : queueError('not-found', `no message at offset ${offset} is ${states.join(' or ')}`);
  }

  async kick(source: Source, which: MessageId | ByState<'buried' | 'delayed'>): Promise<Result<number>> {
    const { kick } = this.#parts.calls;
    if ('offset' in which) return this.#onOne(source, which, (at, ref) => kick(at, { ...ref, offset: which.offset }));
    const topic = outOfRange(which) ?? this.#source(source, 'read');
    if (topic.kind === 'error') return topic;
    let kicked = 0;
    for (const { topicId, index: partition } of topic.value.partitions) {
      const request = { group: source.group ?? QUEUE_GROUP, state: which.state, max: which.max - kicked };
      const result = await kick({ topicId, partition }, request);
      if (result.kind === 'error') return result;
      kicked += result.value;
    }
    return ok(kicked);
  }

  async pause(source: Source, durationMs: number): Promise<Result> {
    const topic = outOfRange({ durationMs }) ?? this.#source(source, 'read');
    return done(await this.#onAll(topic, source, (at, ref) => this.#parts.calls.pause(at, { ...ref, durationMs })));
  }

  async peek(source: Source, which: MessageId | ByState<MessageState>): Promise<Result<readonly PeekedMessage[]>> {
    const { peek } = this.#parts.calls;
    if ('offset' in which) return this.#onOne(source, which, (at, ref) => peek(at, { ...ref, offset: which.offset }));
    const topic = outOfRange(which) ?? this.#source(source, 'read');
    const max = Math.min(which.max, MESSAGES_MAX);
    const peeked = await this.#onAll(topic, source, (at, ref) => peek(at, { ...ref, state: which.state, max }));
    return map(peeked, (all) => (all.length === 1 ? all.flat() : all.flat().sort(leavingOrder).slice(0, max)));
  }

  async jobs(...[source, partition, query]: Parameters<api.Queues['jobs']>): ReturnType<api.Queues['jobs']> {
    const topic = refuseQuery(this.#parts.image(), query) ?? this.#source(source, 'read');
    if (topic.kind === 'error') return topic;
    const request = { group: source.group ?? QUEUE_GROUP, ...query };
    return this.#parts.calls.jobs(
      { topicId: topic.value.id, partition },
      request,
      REQUEST_TIMEOUT_MS + (query.waitMs ?? 0),
    );
  }

  async read(name: string, partition: number, range: api.ReadOptions): Promise<Result<messages.RecordRange>> {
    const topic = outOfRange(range) ?? this.#deliverable(this.#topic(name, 'read'));
    return topic.kind === 'error' ? topic : this.#parts.calls.read({ topicId: topic.value.id, partition }, range);
  }

  /** An operator may peek at half messages, but they reach clients only as check-backs. */
  #deliverable(topic: Result<Topic>): Result<Topic> {
    const isHidden = this.#access !== null && topic.kind === 'ok' && isHalfTopic(topic.value);
    return isHidden ? queueError('invalid', `topic ${topic.value.name} holds undecided half messages`) : topic;
  }

  #topic(name: string, operation: Action | null): Result<Topic> {
    const topic = this.#parts.image().topicsByName.get(name);
    const denial = operation && denied(this.#access, operation, name);
    return denial ?? (topic === undefined ? queueError('not-found', `no queue or topic is named ${name}`) : ok(topic));
  }

  /** With a group, the operation applies to the group, and the topic needs READ unless it is only described. */
  #source({ topic: name, group: given }: Source, operation: Action | null): Result<Topic> {
    const group = given === QUEUE_GROUP ? undefined : given;
    // A share group may have a longer name. Its subscription must still be described and deleted.
    if (operation === 'read' && group !== undefined && Buffer.byteLength(group) > GROUP_BYTES_MAX)
      return queueError('invalid', `group must have at most ${GROUP_BYTES_MAX} bytes`);
    const denial = group === undefined ? null : operation && denied(this.#access, operation, group, 'group');
    const topic =
      denial ??
      this.#topic(name, group !== undefined && (operation === 'delete' || operation === 'purge') ? 'read' : operation);
    return topic.kind === 'error' ? topic : (wrongMode(topic.value, group) ?? topic);
  }

  async #onAll<Value>(topic: Result<Topic>, source: Source, call: PartitionCall<Value>): Promise<Result<Value[]>> {
    if (topic.kind === 'error') return topic;
    const ref = { group: source.group ?? QUEUE_GROUP };
    const results = await Promise.all(
      topic.value.partitions.map(({ topicId, index }) => call({ topicId, partition: index }, ref)),
    );
    const failed = results.find((result) => result.kind === 'error');
    return failed ?? ok(results.flatMap((result) => (result.kind === 'ok' ? [result.value] : [])));
  }

  async #onOne<Value>(
    source: Source,
    { partition, offset }: MessageId,
    call: PartitionCall<Value>,
  ): Promise<Result<Value>> {
    const topic = outOfRange({ offset }) ?? this.#source(source, 'read');
    return topic.kind === 'error'
      ? topic
      : call({ topicId: topic.value.id, partition }, { group: source.group ?? QUEUE_GROUP });
  }
}
