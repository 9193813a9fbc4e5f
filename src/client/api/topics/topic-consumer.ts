/**
 * Calls a handler for the records of some topics, alone or as a member of a group.
 *
 * Fetching, each partition's handlers and committing run side by side, so none waits for a slow or failing handler.
 * An offset is committed only after the handler has succeeded, so a crash can repeat records but cannot skip any.
 * A long pause, a seek and a rebalance all cancel a partition's runner, which starts again from its position once it is idle.
 */
import { ClientError } from '../../client-error.ts';
import type { KnownTopic } from '../../cluster-metadata.ts';
import { Consumer } from '../../consumer.ts';
import type { ConsumerEvent } from '../../consumer.ts';
import { GroupAdmin } from '../../group-admin.ts';
import { GroupMembership } from '../../group-membership.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { partitionName, topicsOf } from '../../leader-requests.ts';
import type { PartitionOffset, TopicPartition } from '../../leader-requests.ts';
import { BackgroundTask } from '../background-task.ts';
import type { TaskHost } from '../background-task.ts';
import type { ConsumerPlan } from './consumer-plan.ts';
import { GroupPositions } from './group-positions.ts';
import type { CallSource } from './handler-call.ts';
import { HandlerSlots } from './handler-slots.ts';
import type { PartitionRunner, RunnerContext } from './partition-runner.ts';
import { seekOffsets, seekTarget } from './seek-offsets.ts';
import { MISSING_TOPIC_MS, selects } from './topic-selection.ts';
import type { ConsumerRunner, PartitionSelector, SeekTarget } from './topic-types.ts';

const IDLE_MS = 250;
/** How often it looks for new topics and partitions. */
const WATCH_MS = 5000;
/** A node that lags behind may deny that a topic exists, so the position in a missing topic is kept for this long. */
const FORGET_MS = 600_000;
const NO_GROUP = 'its consumer has no group, and so commits no position';
const PARALLEL_KEYS = 'its consumer runs keys in parallel; leave out concurrency, or use it with batch';

/** The partitions that the consumer reads until the group rebalances or its topics change. */
interface Assignment {
  readonly runners: readonly PartitionRunner[];
  /** Null without a group. */
  readonly positions: GroupPositions | null;
}

const shapeOf = (topics: readonly KnownTopic[]): string =>
  topics.map(({ id, partitions }) => `${id}:${partitions.length}`).join();

export class TopicConsumer extends BackgroundTask implements ConsumerRunner {
  readonly #plan: ConsumerPlan;
  /** A fetch that waits for records would delay heartbeats and commits on the same connection. */
  readonly #fetcher: KafkaClient;
  readonly #member: GroupMembership | null;
  readonly #context: RunnerContext;
  /** They outlive an assignment, because a handler may. */
  readonly #runners = new Map<string, PartitionRunner>();
  readonly #missingSince = new Map<PartitionRunner, number>();
  /** The topics that the assignment is for. One that is deleted and created again has a new id. */
  #topics: readonly KnownTopic[] = [];
  #reported: readonly string[] = [];
  #assignment: Assignment | null = null;
  #consumer: Consumer | null = null;
  #isOutdated = false;
  /** Of the last join. */
  #memberId = '';

  constructor(host: TaskHost, plan: ConsumerPlan) {
    super(host, plan.onError);
    const { selection, group, handle } = plan;
    const { kafka, onError, pacer, wakeup } = this;
    this.#plan = plan;
    this.#fetcher = kafka.fork();
    const names = (): readonly string[] => this.#topics.map(({ name }) => name);
    this.#member = group === null ? null : new GroupMembership(kafka, group, names, onError);
    this.#context = {
      host,
      handle,
      onError,
      pacer,
      wakeup,
      slots: new HandlerSlots(plan.concurrency),
      bufferedBytes: 0,
      isInterrupted: () => this.#interrupted(),
      isPaused: (place) => selection.isPaused(place),
      onDrained: () => this.#wake(),
    };
    kafka.onClose(pacer.betweenHandlers(() => this.#member?.heartbeatIfDue()));
  }

  pause(partitions: PartitionSelector = {}): void {
    this.#plan.selection.setPaused(this.#plan.selection.selector('pause', partitions), true);
    this.#wake();
  }

  resume(partitions: PartitionSelector = {}): void {
    this.#plan.selection.setPaused(this.#plan.selection.selector('resume', partitions), false);
    this.#wake();
  }

  /** If a rebalance comes before the commit, it starts over with the next assignment. */
  async seek(to: SeekTarget, partitions: PartitionSelector = {}): Promise<PartitionOffset[]> {
    const { kafka, wakeup } = this;
    const selector = this.#plan.selection.selector('seek', partitions);
    const target = seekTarget(to, selector);
    const deadline = kafka.ports.clock.now() + (kafka.callTimeoutMs || kafka.requestTimeoutMs);
    const until = async (holds: () => boolean): Promise<void> => {
      await wakeup.until(() => holds() || kafka.closed, deadline - kafka.ports.clock.now());
      if (holds()) return;
      throw kafka.closed
        ? new ClientError('closed', 'the consumer has stopped')
        : kafka.timeoutError(kafka.callTimeoutMs);
    };
    for (;;) {
      await until(() => this.#assignment !== null && !kafka.closed);
      const assignment = this.#assignment;
      const runners = assignment?.runners.filter((runner) => selects(selector, runner)) ?? [];
      if (runners.length === 0 && selector.partition !== undefined) {
        const message = `cannot seek in partition ${selector.partition}: it is not assigned to this consumer`;
        throw new ClientError('refused', message, { code: 'INVALID_RECORD_STATE' });
      }
      const offsets = await kafka.within(seekOffsets(kafka, runners, target));
      if (this.#assignment !== assignment) continue;
      for (const [at, runner] of runners.entries()) {
        runner.moveTo(offsets[at]?.offset ?? runner.position);
        assignment?.positions?.onSought(runner);
      }
      this.#wake();
      const isDone = (): boolean => runners.every((runner) => assignment?.positions?.isSeekCommitted(runner) ?? true);
      await until(() => isDone() || this.#assignment !== assignment);
      if (isDone()) return [...offsets];
    }
  }

  protected async run(): Promise<void> {
    void this.#watch();
    try {
      await this.repeat(() => this.#readOnce());
    } finally {
      this.stopping = true;
      while ([...this.#runners.values()].some(({ isIdle }) => !isIdle)) await this.wakeup.wait();
    }
    // Leaving only speeds up the rebalance: without it the session expires.
    if (!this.kafka.closed) await this.#member?.leave().catch(this.onError);
  }

  #wake(): void {
    this.wakeup.notify();
    this.#consumer?.wake();
  }

  #interrupted(): boolean {
    return this.stopping || this.#member?.mustRejoin === true;
  }

  /** After a failure that cannot be retried, the next assignment meets it again and ends the consumer. */
  async #watch(): Promise<void> {
    const { kafka } = this;
    const { selection } = this.#plan;
    for (let watchedAt = kafka.ports.clock.now(); !kafka.closed;) {
      await kafka.sleep(MISSING_TOPIC_MS);
      if (this.#reported.length === 0 && kafka.ports.clock.now() - watchedAt < WATCH_MS) continue;
      watchedAt = kafka.ports.clock.now();
      try {
        await selection.refresh(kafka);
        this.#isOutdated ||= shapeOf(selection.topics(kafka)) !== shapeOf(this.#topics);
      } catch (error) {
        this.#isOutdated ||= !(error instanceof ClientError && error.retriable);
      }
      if (this.#isOutdated) this.#wake();
    }
  }

  async #findTopics(): Promise<void> {
    const { kafka } = this;
    const { selection } = this.#plan;
    await kafka.retry(() => selection.refresh(kafka));
    this.#topics = selection.topics(kafka);
    this.#isOutdated = false;
    const missing = selection.missing(kafka);
    for (const message of missing)
      if (!this.#reported.includes(message))
        this.onError(new ClientError('refused', message, { code: 'UNKNOWN_TOPIC_OR_PARTITION' }));
    this.#reported = missing;
    const now = kafka.ports.clock.now();
    for (const [name, runner] of this.#runners) {
      const since = this.#missingSince.get(runner) ?? now;
      this.#missingSince.delete(runner);
      if (kafka.metadata.topics.has(runner.topic)) continue;
      if (runner.isIdle && now - since > FORGET_MS) this.#runners.delete(name);
      else this.#missingSince.set(runner, since);
    }
  }

  async #readOnce(): Promise<void> {
    await this.#findTopics();
    const member = this.#member;
    const assignment = member === null ? this.#assignAll() : await this.#join(member);
    if (assignment === null) return;
    this.#assignment = assignment;
    try {
      const reading = this.#read(assignment);
      const committing = assignment.positions?.commitUntilHandover().catch((error: unknown) => {
        this.stopping = true;
        throw error;
      });
      for (const result of await Promise.allSettled([reading, committing]))
        if (result.status === 'rejected') throw result.reason as unknown;
    } finally {
      this.#assignment = null;
      this.wakeup.notify();
    }
  }

  #startOf(topicId: string, partition: number): number {
    return this.#plan.starts.get(topicId)?.[partition] ?? 0;
  }

  /** If nobody has moved the group's offset, what this member handled but could not commit is not repeated. */
  #assign(place: TopicPartition, topicId: string, committed: number | null): PartitionRunner {
    const runner = this.#runners.get(partitionName(place)) ?? this.#plan.newRunner(this.#context, place);
    this.#runners.set(partitionName(place), runner);
    if (runner.topicId !== topicId || committed !== runner.committed)
      runner.moveTo(committed ?? this.#startOf(topicId, place.partition));
    runner.topicId = topicId;
    runner.committed = committed;
    return runner;
  }

  #assignAll(): Assignment {
    const runners = this.#topics.flatMap(({ name, id, partitions }) =>
      partitions.map(({ index }) => this.#assign({ topic: name, partition: index }, id, null)),
    );
    return { runners, positions: null };
  }

  /** Null if the group or the topics have changed again. */
  async #join(member: GroupMembership): Promise<Assignment | null> {
    const { kafka, wakeup, onError } = this;
    const ids = new Map(this.#topics.map(({ name, id }) => [name, id]));
    const assigned = (await member.join()).map((place) => ({ ...place, topicId: ids.get(place.topic) ?? '' }));
    this.#forgetLost(assigned, member.credentials.memberId);
    const committed = await new GroupAdmin(kafka).offsets(member.credentials.group, assigned);
    const offsets = new Map(committed.map((each) => [partitionName(each), each.offset]));
    // Without this commit, the next owner of a partition would look up "latest" again and skip records.
    const starts = assigned.flatMap((place) =>
      offsets.has(partitionName(place)) ? [] : { ...place, offset: this.#startOf(place.topicId, place.partition) },
    );
    if (starts.length > 0 && !(await member.commit(starts))) return null;
    for (const start of starts) offsets.set(partitionName(start), start.offset);
    const runners = assigned.map((place) =>
      this.#assign(place, place.topicId, offsets.get(partitionName(place)) ?? null),
    );
    const states = { isReading: () => this.#consumer !== null, isStopping: () => this.stopping };
    return { runners, positions: new GroupPositions({ kafka, member, wakeup, onError, ...states }, runners) };
  }

  /** Another owner may repeat a key's earlier messages, so its later ones must be repeated too. */
  #forgetLost(assigned: readonly TopicPartition[], memberId: string): void {
    const kept = new Set(memberId === this.#memberId ? assigned.map(partitionName) : []);
    this.#memberId = memberId;
    for (const [name, runner] of this.#runners) if (!kept.has(name)) runner.onLost();
  }

  /** Feeds the runners until a stop, a rebalance, a change of the topics or an error. Their last handlers may still run afterwards. */
  async #read(assignment: Assignment): Promise<void> {
    const { runners } = assignment;
    const runnerOf = (place: TopicPartition): PartitionRunner | undefined => this.#runners.get(partitionName(place));
    const onEvent = ({ kind, topic, partition, from, to }: ConsumerEvent): void =>
      this.onError(new Error(`${topic}-${partition}: offset ${from} is ${kind}; continuing at ${to}`));
    const takesNothing = (runner: PartitionRunner | undefined): boolean =>
      runner !== undefined && (runner.isFull || this.#plan.selection.isPaused(runner));
    const consumer = new Consumer(this.#fetcher, {
      assignments: [],
      isolation: 'committed',
      onEvent,
      isPaused: (partition, topic) => takesNothing(runnerOf({ topic, partition })),
      onOutage: this.onError,
    });
    const hasOtherTopic = (): boolean =>
      runners.some(({ topic, topicId }) => this.#fetcher.metadata.topics.get(topic)?.id !== topicId);
    const active = new Set<PartitionRunner>();
    this.#consumer = consumer;
    this.wakeup.notify();
    try {
      await this.#fetcher.retry(() => this.#fetcher.refresh(topicsOf(runners)));
      // Two nodes disagree about a topic, and one of them will soon catch up.
      if (hasOtherTopic()) return await this.kafka.sleep(IDLE_MS);
      while (!this.#interrupted() && !this.#isOutdated) {
        this.#restart(assignment, consumer, active);
        const isFull = [...active].every(takesNothing);
        if (isFull) await this.wakeup.wait(IDLE_MS);
        const polled = isFull ? [] : await consumer.poll();
        if (hasOtherTopic()) return;
        for (const each of polled) runnerOf(each)?.push(each.records);
        for (const runner of active) runner.skipTo(consumer.position(runner.topic, runner.partition) ?? 0);
      }
    } finally {
      this.#consumer = null;
      for (const runner of runners) runner.cancel();
      this.wakeup.notify();
    }
  }

  /** Stops fetching for the cancelled and paused runners, and starts those that have become idle. */
  #restart({ runners, positions }: Assignment, consumer: Consumer, active: Set<PartitionRunner>): void {
    for (const runner of runners) {
      const { topic, partition, isIdle } = runner;
      const isPaused = this.#plan.selection.isPaused(runner);
      if (isPaused && isIdle) runner.cancel();
      if (runner.isCancelled && active.delete(runner)) consumer.remove(topic, partition);
      if (!runner.isCancelled || !isIdle || isPaused) continue;
      const owner: CallSource['owner'] = positions?.ownerOf(runner) ?? NO_GROUP;
      runner.start(this.#plan.isKeyed ? PARALLEL_KEYS : owner);
      active.add(runner);
      consumer.add({ topic, partition, from: { offset: runner.position } });
    }
  }
}
