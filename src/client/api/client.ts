/** The public client on top of a {@link KafkaClient}. It has no ports of its own, so it also runs in the virtual cluster. */
import type { NewTopic } from '../admin-client.ts';
import { ClientError } from '../client-error.ts';
import { describeMove } from '../cluster-binding.ts';
import { afterInput } from '../deadlines.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { Producer } from '../producer.ts';
import { sharedInTurn } from '../turn-batches.ts';
import { createIfMissing, declareQueue, ignoredLayout, overriddenConfigs } from '../queue/declare.ts';
import { policyConfigs, QUEUE_OPTIONS } from '../queue/policy-configs.ts';
import type { GroupLag, Health, QueueInfo, QueueListing, TopicInfo, TopicListing } from './admin-types.ts';
import * as admin from './administration.ts';
import { checkOptions, integer, text } from './arguments.ts';
import { AtomicCommits } from './atomic-commits.ts';
import type { AtomicTransaction } from './atomic-types.ts';
import { guarded, stopTimeout } from './background-task.ts';
import type { BackgroundTask } from './background-task.ts';
import type { Client } from './client-types.ts';
import { consumerPlan } from './topics/consumer-plan.ts';
import { DedupeSender } from './jobs/dedupe-sender.ts';
import { HealthProbe } from './health-probe.ts';
import { sendRecord, topicRecord } from './message.ts';
import { Pacer } from './pacer.ts';
import { FanoutHandle, QueueHandle } from './jobs/queue-handles.ts';
import { ChildJobs } from './jobs/child-jobs.ts';
import type { QueueContext } from './jobs/queue-handles.ts';
import type { Fanout, Queue, QueueOptions } from './jobs/queue-types.ts';
import { TopicConsumer } from './topics/topic-consumer.ts';
import type {
  BatchHandler,
  ConsumeOptions,
  ConsumerRunner,
  ErrorListener,
  Handler,
  ProduceOptions,
  Sent,
  StopOptions,
  TopicOptions,
  Topics,
} from './topics/topic-types.ts';
import { NO_TRACER } from './jobs/tracing.ts';
import type { FindTracer } from './jobs/tracing.ts';
import type { TransactionOptions, Transactions } from './jobs/transaction-types.ts';
import { senderPlan, TransactionalSender } from './jobs/transactional-sender.ts';
import { UnreadMessages } from './jobs/unread-messages.ts';
import { ValueEncoder } from './value-encoder.ts';
import { CLOCK } from './clock-of.ts';
import type { Clock } from '../../platform/ports/index.ts';
import { Wakeup } from './wakeup.ts';
import { ABANDON_MS, RETURN_WAIT_MS } from './jobs/worker.ts';

const INT32_MAX = 0x7fff_ffff;
/** Large enough that a node writes a full batch once instead of journaling it, and below the default `max.message.bytes`. */
const BATCH_BYTES_MAX = 512 << 10;
const FLUSH_MIN_MS = 30_000;

type WarningListener = (message: string) => void;

/** Takes over `kafka`: closing the result closes it. `onWarning` hears of options that have no effect, and of values that lose content. */
export function openClient(
  kafka: KafkaClient,
  onError: ErrorListener,
  onWarning: WarningListener = () => undefined,
  findTracer: FindTracer = NO_TRACER,
): Client {
  return new ClusterClient(kafka, onError, onWarning, findTracer);
}

function newTopic(name: string, { partitions, replicationFactor, config = {} }: TopicOptions): NewTopic {
  return {
    name: text('name', name),
    partitions: partitions === undefined ? null : integer('partitions', partitions, 1, INT32_MAX),
    replicationFactor:
      replicationFactor === undefined ? null : integer('replicationFactor', replicationFactor, 1, 0x7fff),
    configs: Object.fromEntries(Object.entries(config).map(([key, value]) => [key, String(value)])),
  };
}

class ClusterClient implements Client {
  readonly #kafka: KafkaClient;
  readonly #onError: ErrorListener;
  readonly #onWarning: WarningListener;
  readonly #producer: Producer;
  readonly #queues: QueueContext;
  readonly #commits: AtomicCommits;
  readonly #tasks = new Set<BackgroundTask>();
  /** Settlements of messages from `receive` that have no outcome yet. */
  #settling = 0;
  readonly #settled: Wakeup;
  readonly #topicList: () => Promise<readonly TopicListing[]>;
  readonly #queueList: () => Promise<readonly QueueListing[]>;
  #health: HealthProbe | null = null;
  #closing: Promise<void> | null = null;

  constructor(kafka: KafkaClient, onError: ErrorListener, onWarning: WarningListener, findTracer: FindTracer) {
    this.#kafka = kafka;
    this.#onError = onError;
    this.#onWarning = onWarning;
    this.#settled = new Wakeup(kafka.ports.clock);
    this.#topicList = sharedInTurn(kafka, () => kafka.within(admin.listTopics(kafka)));
    this.#queueList = sharedInTurn(kafka, () => kafka.within(admin.listQueues(kafka)));
    const sending = { deliveryTimeoutMs: kafka.callTimeoutMs, batchBytesMax: BATCH_BYTES_MAX, splitsBatches: true };
    this.#producer = new Producer(kafka.fork(), { ...sending, createTopics: true });
    const producer = new Producer(kafka.fork(), sending);
    this.#queues = {
      kafka,
      producer,
      dedupe: new DedupeSender(kafka, producer),
      senders: new WeakSet(),
      idlePollers: [],
      pacer: new Pacer(kafka.ports),
      values: new ValueEncoder(kafka.ports.clock, onWarning),
      unread: new UnreadMessages(kafka.ports.clock),
      beginSettling: () => this.#beginSettling(),
      onWarning,
      onError,
      findTracer,
      start: (create) => this.#start(create),
      childJobs: () => new ChildJobs(this.#queues, this.#commits),
    };
    this.#commits = new AtomicCommits(this.#queues);
    const report = guarded(onError, this.#queues);
    kafka.onMove((move) => report(new ClientError('refused', describeMove(move), { code: 'INCONSISTENT_CLUSTER_ID' })));
  }

  get [CLOCK](): Clock {
    return this.#kafka.ports.clock;
  }

  async createTopic(name: string, options: TopicOptions = {}): Promise<boolean> {
    checkOptions('createTopic', options, ['partitions', 'replicationFactor', 'config']);
    return this.#kafka.within(createIfMissing(this.#kafka, newTopic(name, options)));
  }

  async queue<Data, Result>(name: string, options: QueueOptions = {}): Promise<Queue<Data, Result>> {
    await this.#kafka.within(this.#declare('queue', name, options));
    return this.#own(new QueueHandle(this.#queues, { topic: name })) as Queue<Data, Result>;
  }

  async fanout<Data, Result>(name: string, options: QueueOptions = {}): Promise<Fanout<Data, Result>> {
    await this.#kafka.within(this.#declare('subscriptions', name, options));
    return this.#own(new FanoutHandle(this.#queues, name)) as Fanout<Data, Result>;
  }

  produce(topic: string, value: unknown, options: ProduceOptions = {}): Promise<Sent> {
    // Not `async`, which would add a promise for each message.
    try {
      return sendRecord(this.#producer, topicRecord(topic, value, options, this.#queues.values));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  atomically<Value>(build: (tx: AtomicTransaction) => Value | PromiseLike<Value>): Promise<Value> {
    return this.#commits.run(build);
  }

  async consume(
    topics: Topics,
    handler: Handler<never> | BatchHandler<never>,
    options: ConsumeOptions = {},
  ): Promise<ConsumerRunner> {
    const plan = await consumerPlan(this.#kafka, topics, handler, options, this.#onError);
    const consumer = this.#start(() => new TopicConsumer(this.#queues, plan));
    await consumer.whenStarted();
    return consumer;
  }

  async listTopics(): Promise<TopicListing[]> {
    return (await this.#topicList()).map((topic) => ({ ...topic }));
  }

  describeTopic(name: string): Promise<TopicInfo | null> {
    return this.#kafka.within(admin.describeTopic(this.#kafka, name));
  }

  deleteTopic(name: string): Promise<boolean> {
    return this.#kafka.within(this.#deleting(name, admin.deleteTopic(this.#kafka, name)));
  }

  async listQueues(): Promise<QueueListing[]> {
    return (await this.#queueList()).map((queue) => ({ ...queue }));
  }

  describeQueue(name: string): Promise<QueueInfo | null> {
    return this.#kafka.within(admin.describeQueue(this.#kafka, name));
  }

  deleteQueue(name: string): Promise<boolean> {
    return this.#kafka.within(this.#deleting(name, admin.deleteQueue(this.#kafka, name)));
  }

  groupLag(group: string): Promise<GroupLag | null> {
    return this.#kafka.within(admin.lagOf(this.#kafka, group));
  }

  health(): Promise<Health> {
    return (this.#health ??= new HealthProbe(this.#kafka)).check();
  }

  transactions(group: string, options: TransactionOptions): Transactions {
    const plan = senderPlan(group, options, this.#onError);
    return this.#start(() => new TransactionalSender(this.#queues, plan));
  }

  async close(options: StopOptions = {}): Promise<void> {
    const timeout = stopTimeout(options);
    // A later call can shorten the wait of an earlier one.
    const stopped = Promise.all([...this.#tasks].map((task) => task.stop({ timeout })));
    if (options.timeout !== undefined) this.#disconnectAfter(timeout);
    await (this.#closing ??= this.#close(stopped));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Pending calls then reject as `closed`. */
  #disconnectAfter(timeoutMs: number): void {
    const kafka = this.#kafka;
    if (kafka.closed) return;
    const timer = afterInput(kafka.ports.clock, timeoutMs + ABANDON_MS, () => kafka.close());
    kafka.onClose(() => timer.cancel());
  }

  #beginSettling(): () => void {
    this.#settling += 1;
    return () => {
      this.#settling -= 1;
      if (this.#settling === 0) this.#settled.notify();
    };
  }

  async #close(stopped: Promise<unknown>): Promise<void> {
    await stopped;
    // The calls so far end within this time, but the application may never stop making more.
    this.#disconnectAfter(Math.max(this.#kafka.callTimeoutMs, FLUSH_MIN_MS));
    await Promise.all([this.#producer.close(), this.#queues.producer.close()]);
    await this.#queues.dedupe.flush();
    await this.#commits.flush();
    while (this.#settling > 0) await this.#settled.wait();
    this.#queues.unread.close();
    if (this.#settling > 0) await this.#settled.until(() => this.#settling === 0, RETURN_WAIT_MS);
    this.#kafka.close();
  }

  async #declare(mode: 'queue' | 'subscriptions', name: string, options: QueueOptions): Promise<void> {
    checkOptions(mode === 'queue' ? 'queue' : 'fanout', options, QUEUE_OPTIONS);
    const { partitions, configs, ...topic } = newTopic(name, options);
    const policy = policyConfigs(options);
    const wanted = { ...topic, partitions: partitions ?? 1, configs: { ...policy, ...configs } };
    const created = await declareQueue(this.#kafka, wanted, mode);
    const warnings = [
      ...overriddenConfigs(policy, configs),
      ...overriddenConfigs(configs, { 'queue.mode': mode }),
      ...(created ? [] : await ignoredLayout(this.#kafka, { ...topic, partitions })),
    ];
    for (const warning of warnings) this.#onWarning(warning);
  }

  /** A later send must not go to the partitions of the deleted topic. */
  async #deleting(name: string, deletion: Promise<boolean>): Promise<boolean> {
    const isDeleted = await deletion;
    this.#kafka.forget(name);
    return isDeleted;
  }

  #own<Handle extends object>(handle: Handle): Handle {
    this.#queues.senders.add(handle);
    return handle;
  }

  #start<Task extends BackgroundTask>(create: () => Task): Task {
    if (this.#closing !== null) throw new ClientError('closed', 'the client was closed');
    const task = create();
    this.#tasks.add(task);
    void task.ended.then(() => this.#tasks.delete(task));
    return task;
  }
}
