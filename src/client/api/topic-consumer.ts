/**
 * Calls a handler for each record of a topic, in order within a partition, alone or as a member of a group.
 *
 * Fetching, each partition's handler and committing run side by side, so none waits for a slow or failing handler.
 * An offset is committed only after the handler has succeeded, so a crash can repeat records but cannot skip any.
 */
import { ClientError } from '../client-error.ts';
import type { KnownTopic } from '../cluster-metadata.ts';
import { Consumer } from '../consumer.ts';
import type { ConsumerEvent } from '../consumer.ts';
import { GroupAdmin } from '../group-admin.ts';
import { GroupMembership, REBALANCE_TIMEOUT_MS } from '../group-membership.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { resolveOffsets } from '../log-offsets.ts';
import type { OffsetPlace } from '../log-offsets.ts';
import { BackgroundTask } from './background-task.ts';
import type { TaskHost } from './background-task.ts';
import { PartitionRunner } from './partition-runner.ts';
import type { RunnerContext } from './partition-runner.ts';
import type { ErrorListener, Handler } from './topic-types.ts';

const IDLE_MS = 250;
const MISSING_TOPIC_MS = 1000;
const COMMIT_INTERVAL_MS = 250;
/** Of fetched records that wait for the handler. Below the first, a busy partition is fetched once ahead. */
const READ_AHEAD_BYTES = 16 << 20;
const BUFFERED_BYTES_MAX = 128 << 20;

export interface ConsumerPlan {
  readonly topic: string;
  readonly group: string | null;
  /** By partition: where to start without a committed offset. Partitions that are added later start at their beginning. */
  readonly starts: readonly number[];
  readonly handler: Handler;
  readonly onError: ErrorListener;
}

/** Empty if the topic does not exist. One that was just created may not be known on every node, so that is asked twice. */
export async function startOffsets(kafka: KafkaClient, topic: string, from: OffsetPlace): Promise<readonly number[]> {
  const find = async (): Promise<KnownTopic | undefined> =>
    kafka.metadata.topics.get(topic) ?? (await kafka.retry(() => kafka.refresh([topic]))).topics.get(topic);
  const { partitions = [] } = (await find()) ?? (await kafka.sleep(MISSING_TOPIC_MS).then(find)) ?? {};
  if (partitions.length === 0) return [];
  const all = partitions.map(({ index }) => ({ topic, partition: index }));
  return (await resolveOffsets(kafka, all, from, { isolation: 'committed' })).map(({ offset }) => offset);
}

export class TopicConsumer extends BackgroundTask {
  readonly #plan: ConsumerPlan;
  /** A fetch that waits for records would delay heartbeats and commits on the same connection. */
  readonly #fetcher: KafkaClient;
  readonly #member: GroupMembership | null;
  readonly #context: RunnerContext;
  /** They outlive an assignment, because a handler may. */
  readonly #runners = new Map<number, PartitionRunner>();
  /** The partitions that are read under the current assignment. */
  readonly #active = new Set<PartitionRunner>();
  #consumer: Consumer | null = null;
  /** A topic that is deleted and created again has a new id, and is read from its beginning. */
  #topicId: string | null = null;
  #firstTopicId: string | null = null;
  #isOutdated = false;

  constructor(host: TaskHost, plan: ConsumerPlan) {
    super(host, plan.onError);
    const { topic, group, handler } = plan;
    const { kafka, onError, pacer, wakeup } = this;
    this.#plan = plan;
    this.#fetcher = kafka.fork();
    this.#member = group === null ? null : new GroupMembership(kafka, group, topic, onError);
    const isInterrupted = (): boolean => this.#interrupted();
    const onDrained = (): void => {
      wakeup.notify();
      this.#consumer?.wake();
    };
    this.#context = { topic, handler, onError, pacer, wakeup, bufferedBytes: 0, isInterrupted, onDrained };
    kafka.onClose(pacer.betweenHandlers(() => this.#member?.heartbeatIfDue()));
  }

  protected async run(): Promise<void> {
    const member = this.#member;
    try {
      await this.repeat(() => (member === null ? this.#readAll() : this.#readAssigned(member)));
    } finally {
      while ([...this.#runners.values()].some(({ backlog }) => backlog > 0)) await this.wakeup.wait();
    }
    // Leaving only speeds up the rebalance: without it the session expires.
    if (!this.kafka.closed) await member?.leave().catch(this.onError);
  }

  #interrupted(): boolean {
    return this.stopping || this.#member?.mustRejoin === true;
  }

  #idKnownTo(kafka: KafkaClient): string | null {
    return kafka.metadata.topics.get(this.#plan.topic)?.id ?? null;
  }

  #follow(topicId: string | null): void {
    this.#topicId = topicId;
    this.#firstTopicId ??= topicId;
    this.#isOutdated = false;
  }

  /** Once true it stays so until the next read, because reading and committing must end together. */
  #hasNewTopic(): boolean {
    const clients = this.#member === null ? [this.#fetcher] : [this.#fetcher, this.kafka];
    return (this.#isOutdated ||= clients.some((kafka) => (this.#idKnownTo(kafka) ?? this.#topicId) !== this.#topicId));
  }

  #startOf(partition: number): number {
    return this.#topicId === this.#firstTopicId ? (this.#plan.starts[partition] ?? 0) : 0;
  }

  async #readAll(): Promise<void> {
    const { topic } = this.#plan;
    const known = (): Promise<KnownTopic> => this.#fetcher.topic(topic);
    await this.#fetcher.retry(() => this.#fetcher.refresh([topic]));
    if (this.#idKnownTo(this.#fetcher) === null) return this.#untilTopicExists(this.#fetcher);
    this.#follow((await known()).id);
    await this.#read(async () => (await known()).partitions.map(({ index }) => index), null);
  }

  /** Joining again meanwhile would rebalance the members that read other topics. */
  async #untilTopicExists(kafka: KafkaClient): Promise<void> {
    const message = `topic ${this.#plan.topic} does not exist; the consumer waits until it is created`;
    this.onError(new ClientError('refused', message, { code: 'UNKNOWN_TOPIC_OR_PARTITION' }));
    while (!this.#interrupted() && this.#idKnownTo(kafka) === null) {
      await this.wakeup.wait(MISSING_TOPIC_MS);
      await kafka.refresh([this.#plan.topic]);
    }
  }

  async #readAssigned(member: GroupMembership): Promise<void> {
    const { topic, group } = this.#plan;
    const assigned = await member.join();
    this.#follow(this.#idKnownTo(this.kafka));
    if (this.#topicId === null) return this.#untilTopicExists(this.kafka);
    const offsets = new Map<number, number>();
    for (const committed of await new GroupAdmin(this.kafka).offsets(group ?? '', true))
      if (committed.topic === topic) offsets.set(committed.partition, committed.offset);
    await this.#fetcher.refresh([topic]);
    // Without this commit, the next owner of a partition would look up "latest" again and skip records.
    const starts = assigned.flatMap((partition) =>
      offsets.has(partition) ? [] : { topic, partition, offset: this.#startOf(partition) },
    );
    if (starts.length > 0 && !(await member.commit(starts))) return;
    for (const { partition, offset } of starts) {
      offsets.set(partition, offset);
      this.#runner(partition).committed = null;
    }
    const reading = this.#read(() => assigned, offsets);
    for (const result of await Promise.allSettled([reading, this.#commitUntilHandover(member)]))
      if (result.status === 'rejected') throw result.reason as unknown;
  }

  /** Feeds the runners until a stop, a rebalance, a new topic or an error. Their last handlers may still run afterwards. */
  async #read(
    partitions: () => Promise<readonly number[]> | readonly number[],
    offsets: ReadonlyMap<number, number> | null,
  ): Promise<void> {
    const onEvent = ({ kind, topic, partition, from, to }: ConsumerEvent): void =>
      this.onError(new Error(`${topic}-${partition}: offset ${from} is ${kind}; continuing at ${to}`));
    const isPaused = (partition: number): boolean => this.#isFull(this.#runner(partition));
    const consumer = new Consumer(this.#fetcher, {
      assignments: [],
      isolation: 'committed',
      onEvent,
      isPaused,
      onOutage: this.onError,
    });
    this.#consumer = consumer;
    this.#active.clear();
    try {
      while (!this.#interrupted()) {
        for (const partition of await partitions())
          this.#activate(consumer, partition, offsets?.get(partition) ?? null);
        const isFull = [...this.#active].every((runner) => this.#isFull(runner));
        if (isFull) await this.wakeup.wait(IDLE_MS);
        const polled = isFull ? [] : await consumer.poll();
        if (this.#hasNewTopic()) return;
        for (const { partition, records } of polled) this.#runner(partition).push(records);
        for (const runner of this.#active) runner.skipTo(consumer.position(this.#plan.topic, runner.partition) ?? 0);
      }
    } finally {
      this.#consumer = null;
      for (const runner of this.#active) runner.cancel();
      this.wakeup.notify();
    }
  }

  #runner(partition: number): PartitionRunner {
    const runner = this.#runners.get(partition) ?? new PartitionRunner(this.#context, partition);
    this.#runners.set(partition, runner);
    return runner;
  }

  /** Starts to read a partition, unless a handler from an earlier assignment still runs in it. */
  #activate(consumer: Consumer, partition: number, committed: number | null): void {
    const runner = this.#runner(partition);
    if (this.#active.has(runner) || runner.backlog > 0) return;
    if (runner.topicId !== this.#topicId) runner.position = committed ?? this.#startOf(partition);
    runner.topicId = this.#topicId;
    // If nobody has moved the group's offset, what this member handled but could not commit is not repeated.
    if (committed !== null && committed !== runner.committed) runner.position = committed;
    runner.committed = committed;
    runner.restart();
    this.#active.add(runner);
    consumer.add({ topic: this.#plan.topic, partition, from: { offset: runner.position } });
  }

  #isFull({ backlog }: PartitionRunner): boolean {
    return backlog > 1 || this.#context.bufferedBytes >= (backlog === 0 ? BUFFERED_BYTES_MAX : READ_AHEAD_BYTES);
  }

  /** Commits by time and when a partition has caught up, until reading has ended and the last handlers are committed. */
  async #commitUntilHandover(member: GroupMembership): Promise<void> {
    const { clock } = this.kafka.ports;
    let readAt = clock.now();
    const isOver = (): boolean =>
      this.#consumer === null &&
      ([...this.#active].every(({ backlog }) => backlog === 0) ||
        (!this.stopping && clock.now() - readAt > REBALANCE_TIMEOUT_MS));
    const isDue = (): boolean =>
      isOver() || [...this.#active].some(({ backlog, position, committed }) => backlog === 0 && position !== committed);
    for (let isLast = false; !isLast;) {
      await this.wakeup.until(isDue, COMMIT_INTERVAL_MS);
      if (!member.isMember || this.kafka.closed) return;
      // A position in a deleted topic would skip records of its successor.
      if (this.#hasNewTopic()) return;
      if (this.#consumer !== null) readAt = clock.now();
      isLast = isOver();
      await this.#commit(member);
    }
  }

  async #commit(member: GroupMembership): Promise<void> {
    const moved = [...this.#active].flatMap(({ partition, position, committed }) =>
      position === committed ? [] : { topic: this.#plan.topic, partition, offset: position },
    );
    try {
      if (moved.length === 0 || !(await member.commit(moved))) return;
      for (const { partition, offset } of moved) this.#runner(partition).committed = offset;
    } catch (error) {
      if (!(error instanceof ClientError) || !error.retriable) {
        this.stopping = true;
        throw error;
      }
      this.onError(error);
      await this.wakeup.wait(COMMIT_INTERVAL_MS);
    }
  }
}
