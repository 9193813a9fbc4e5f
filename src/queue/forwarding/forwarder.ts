/**
 * Routes the forwarding messages of one subscription into lanes, for one term.
 *
 * Memory is bounded by a window of waiting bytes. Messages for a stalled lane or a pending topic are postponed: only the lowest of
 * their offsets is remembered, and the subscription is scanned from there when the obstacle is gone.
 */
import { present } from '../../../raft/index.ts';
import type { RecordHeader } from '../../../storage/batch/index.ts';
import type { Topic } from '../../cluster/metadata/index.ts';
import { partitionOfKey } from '../../kafka-wire/index.ts';
import type { PeekedMessage, Subscription } from '../index.ts';
import type { PartitionRef } from '../service/index.ts';
import type { SourceContext } from './context.ts';
import { FanOuts } from './fan-outs.ts';
import { forwardedHeaders, routeOf } from './forward-plan.ts';
import type { ExchangeRoute, ForwardSource } from './forward-plan.ts';
import { allIntents, intentKey } from './intent.ts';
import { Lane } from './lane.ts';
import type { LaneOwner, Outgoing } from './lane.ts';
import { TargetTopics } from './target-topics.ts';

const PAGE_MESSAGES = 1000;
const PAGE_BYTES = 1 << 20;
const WINDOW_BYTES = 4 << 20;
/** Keeps the intents of many stalled lanes within the limit on notes. */
const HELD_MAX = 100_000;
const EXCHANGE_TARGETS_MAX = 1000;
/** Stands for all temporary queues among the targets of a message. */
const TEMPORARY = 'temporary';
/** More than the lengths and deltas of a record, and the lengths of a header, can take. */
const RECORD_OVERHEAD = 32;
const HEADER_OVERHEAD = 8;

/** A view would keep its whole batch in memory. */
const copy = (bytes: Uint8Array | null): Uint8Array | null => bytes && Buffer.from(bytes);

export class Forwarder implements LaneOwner {
  readonly context: SourceContext;
  readonly subscription: Subscription;
  readonly term: number;
  readonly #topics: TargetTopics;
  readonly #fanOuts: FanOuts;
  readonly #lanes = new Map<string, Lane>();
  /** Offsets in a lane or in {@link #unread}. */
  readonly #held = new Set<number>();
  #unread: readonly number[] = [];
  #postponedFrom = Infinity;
  #scanFrom = Infinity;
  #running = true;
  #rotation = 0;
  #lastRefusal = '';

  constructor(context: SourceContext, subscription: Subscription) {
    this.context = context;
    this.subscription = subscription;
    const { id, leading } = subscription.partition;
    this.term = present(leading, 'leadership').term;
    const replicationFactor = (): number | undefined => {
      const source = context.image().topicsById.get(id.topicId)?.partitions[id.index];
      return (source?.reassignment?.target ?? source?.replicas)?.length;
    };
    this.#fanOuts = new FanOuts(subscription);
    this.#topics = new TargetTopics(context, replicationFactor, () => this.onProgress(true));
  }

  async start(): Promise<void> {
    this.subscription.watch(() => this.#wake());
    for (const intent of allIntents(this.subscription)) {
      for (const offset of intent.offsets) this.#held.add(offset);
      const messages = await this.subscription.peek(intent.offsets, Infinity);
      if (messages === null) return;
      this.#lane(intent.target).resume(
        intent,
        messages.map((message) => this.#inherited(message, intent.target)),
      );
    }
    this.#running = false;
    this.#wake();
  }

  finish(offsets: readonly number[], refusal: string | null, { topicId }: PartitionRef): void {
    const copies = offsets.filter((offset) => this.#fanOuts.has(offset));
    const others = offsets.filter((offset) => !this.#fanOuts.has(offset));
    if (others.length > 0 && refusal !== null) this.#bury(others, refusal);
    else if (others.length > 0) this.#settle(others, 'forwarded');
    // An exchange owes nothing to a queue that was deleted.
    const isRefused = refusal !== null && this.context.image().topicsById.has(topicId);
    if (isRefused && copies.length > 0) this.#logRefusal(copies, refusal);
    for (const offset of copies) this.#fanOuts.finish(offset, topicId, isRefused);
    this.#settleComplete(copies);
  }

  postpone(offsets: readonly number[], target: PartitionRef | null): void {
    for (const offset of offsets) {
      if (target !== null) this.#fanOuts.postpone(offset, target.topicId);
      this.#held.delete(offset);
      this.#postponedFrom = Math.min(this.#postponedFrom, offset);
    }
  }

  onProgress(recovered: boolean): void {
    if (this.#fanOuts.unblock() || recovered) {
      this.#scanFrom = Math.min(this.#scanFrom, this.#postponedFrom);
      this.#postponedFrom = Infinity;
    }
    this.#wake();
  }

  #logRefusal(offsets: readonly number[], reason: string): void {
    if (reason === this.#lastRefusal) return;
    const { topic, partition, group } = this.#source();
    const fields = { topic, partition, group, offset: offsets[0] ?? -1, reason };
    this.context.log.log('warn', 'cannot forward a message; it is buried', fields);
    this.#lastRefusal = reason;
  }

  #bury(offsets: readonly number[], reason: string): void {
    this.#logRefusal(offsets, reason);
    this.#settle(offsets, 'refused');
  }

  #settleComplete(copies: readonly number[]): void {
    for (const result of ['forwarded', 'refused'] as const) {
      const complete = copies.filter((offset) => this.#fanOuts.result(offset) === result);
      if (complete.length > 0) this.#settle(complete, result);
    }
  }

  #settle(offsets: readonly number[], result: 'forwarded' | 'dropped' | 'refused'): void {
    for (const offset of offsets) {
      this.#held.delete(offset);
      this.#fanOuts.forget(offset);
    }
    void this.subscription.settleForwarded(offsets, result);
  }

  #wake(): void {
    if (!this.#running && this.#fill()) void this.#run();
  }

  async #run(): Promise<void> {
    this.#running = true;
    do {
      const messages = await this.subscription.peek(this.#unread, PAGE_BYTES);
      if (messages === null || this.subscription.closed) return;
      this.#routePage(messages);
    } while (this.#fill());
    this.#running = false;
  }

  /** Whether there are messages to read, and room for them. */
  #fill(): boolean {
    if (this.subscription.closed || this.#held.size >= HELD_MAX) return false;
    let waitingBytes = 0;
    for (const lane of this.#lanes.values()) waitingBytes += lane.waitingBytes;
    if (waitingBytes >= WINDOW_BYTES) return false;
    while (this.#unread.length === 0) {
      const offsets = this.#nextOffsets();
      if (offsets.length === 0) return false;
      this.#unread = offsets.filter((offset) => !this.#held.has(offset));
      for (const offset of this.#unread) this.#held.add(offset);
    }
    return true;
  }

  #nextOffsets(): readonly number[] {
    const scanned =
      this.#scanFrom === Infinity ? [] : this.subscription.list('forwarding', this.#scanFrom, PAGE_MESSAGES);
    this.#scanFrom = (scanned.at(-1)?.offset ?? Infinity) + 1;
    return (scanned.length > 0 ? scanned : this.subscription.takeForwarding(PAGE_MESSAGES)).map(({ offset }) => offset);
  }

  /** `messages` is a prefix of the unread ones, without those that are gone. */
  #routePage(messages: readonly PeekedMessage[]): void {
    const last = messages.at(-1);
    const count = last === undefined ? this.#unread.length : this.#unread.indexOf(last.offset) + 1;
    for (const offset of this.#unread.slice(0, count)) this.#held.delete(offset);
    this.#unread = this.#unread.slice(count);
    this.#rotation += 1;
    for (const message of messages) if (message.state === 'forwarding') this.#route(message);
    if (this.#fanOuts.unblock()) this.onProgress(true);
    const { topicsById } = this.context.image();
    for (const [key, lane] of this.#lanes) {
      lane.start();
      if (lane.idle && !topicsById.has(lane.target.topicId)) this.#lanes.delete(key);
    }
  }

  #route(message: PeekedMessage): void {
    const { offset } = message;
    const routed = this.#exchangeRoute(message);
    if (routed !== null || this.#fanOuts.has(offset)) return this.#fanOut(message, routed);
    const route = routeOf(this.#source(), message);
    if (route.kind === 'cycle') return this.#settle([offset], 'dropped');
    if (route.kind === 'refused') return this.#bury([offset], route.reason);
    const topic = this.#topics.resolve(route);
    if (topic === 'pending') return this.postpone([offset], null);
    if ('refusal' in topic) return this.#bury([offset], topic.refusal);
    this.#held.add(offset);
    const partition = this.#partitionOf(topic, route.partition, message.record.key);
    this.#lane({ topicId: topic.id, partition }).add(this.#outgoing(message, this.#carried(message)));
  }

  /** Without a route, the exchange was removed meanwhile, and the message ends with the copies that are under way. */
  #fanOut(message: PeekedMessage, route: ExchangeRoute | null): void {
    const { offset, record } = message;
    // Its last lane may have finished it while it was being read.
    if (this.subscription.info(offset)?.state !== 'forwarding') return;
    const { topicsByName, topicsById } = this.context.image();
    const ids = route?.topics.flatMap((name) => topicsByName.get(name)?.id ?? []) ?? [];
    const targets = route?.sendTemporary ? [TEMPORARY, ...ids] : ids;
    if (!this.#fanOuts.has(offset)) {
      if (targets.length === 0) return this.#settle([offset], 'dropped');
      if (ids.length > EXCHANGE_TARGETS_MAX)
        return this.#bury([offset], `it matches more than ${EXCHANGE_TARGETS_MAX} queues`);
    }
    const fresh = this.#fanOuts.begin(offset, targets.slice(0, EXCHANGE_TARGETS_MAX + 1));
    if (fresh === null) return this.postpone([offset], null);
    this.#held.add(offset);
    for (const topicId of fresh) {
      const topic = topicsById.get(topicId);
      if (topic === undefined || route === null) {
        route?.sendTemporary?.();
        this.#fanOuts.finish(offset, topicId, false);
      } else {
        const partition = this.#partitionOf(topic, null, record.key);
        this.#lane({ topicId, partition }).add(this.#outgoing(message, route.headersFor(topic.name)));
      }
    }
    this.#settleComplete([offset]);
  }

  /** A message from an exchange is routed again, because it may have other targets than that of its intent. */
  #inherited(message: PeekedMessage, { topicId }: PartitionRef): Outgoing {
    const route = this.#exchangeRoute(message);
    if (route !== null || this.#fanOuts.has(message.offset)) {
      this.#fanOuts.resume(message.offset, topicId);
      this.#held.delete(message.offset);
    }
    const topic = this.context.image().topicsById.get(topicId)?.name ?? '';
    return this.#outgoing(message, route?.headersFor(topic) ?? this.#carried(message));
  }

  #exchangeRoute(message: PeekedMessage): ExchangeRoute | null {
    return this.context.exchanges(this.#source(), message, () => this.#carried(message));
  }

  #carried(message: PeekedMessage): readonly RecordHeader[] {
    return forwardedHeaders(this.#source(), message, this.context.clock.wallNow());
  }

  /** By key as Kafka's clients choose it. Messages without a key share a partition for one page. */
  #partitionOf({ partitions: { length } }: Topic, partition: number | null, key: Uint8Array | null): number {
    if (partition !== null && partition < length) return partition;
    return key === null ? this.#rotation % length : partitionOfKey(key, length);
  }

  #lane(target: PartitionRef): Lane {
    const key = intentKey(target);
    const lane = this.#lanes.get(key) ?? new Lane(this, target);
    this.#lanes.set(key, lane);
    return lane;
  }

  #source(): ForwardSource {
    const { partition, group, policy } = this.subscription;
    return { topic: partition.id.topic, partition: partition.id.index, group, policy };
  }

  #outgoing(message: PeekedMessage, headers: readonly RecordHeader[]): Outgoing {
    const { key, value } = message.record;
    const bytes = headers.reduce(
      (sum, header) => sum + Buffer.byteLength(header.key) + (header.value?.length ?? 0) + HEADER_OVERHEAD,
      (key?.length ?? 0) + (value?.length ?? 0) + RECORD_OVERHEAD,
    );
    const copies = headers.map((header) => ({ key: header.key, value: copy(header.value) }));
    return { offset: message.offset, record: { key: copy(key), value: copy(value), headers: copies }, bytes };
  }
}
