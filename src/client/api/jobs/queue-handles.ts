/** The objects that `client.queue`, `client.fanout` and `subscribe` return. */
import { QUEUE_LIMITS } from '../../../kafka-wire/index.ts';
import { finishedCounts, invalidHeaders, needsVerdict, optionHeaders } from '../../../message/index.ts';
import { ClientError } from '../../client-error.ts';
import { Deadlines } from '../../deadlines.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import type { OutgoingRecord, Producer } from '../../producer.ts';
import { setPaused } from '../../queue/declare.ts';
import { backoffText } from '../../queue/flow-configs.ts';
import { policyConfigs, SUBSCRIBE_OPTIONS } from '../../queue/policy-configs.ts';
import { QueueAdmin } from '../../queue/queue-admin.ts';
import type { QueueDescription, SubscriptionCounts } from '../../queue/queue-admin.ts';
import { sourceName } from '../../queue/queue-requests.ts';
import type { QueueSource } from '../../queue/queue-requests.ts';
import { receiveWithin } from '../../queue/queue-route.ts';
import { Settler } from '../../queue/settler.ts';
import { sharedInTurn } from '../../turn-batches.ts';
import type { TurnBatches } from '../../turn-batches.ts';
import { handlerModule } from '../../threads/thread-pool.ts';
import { checkOptions, durationWithin, flag, integer, invalid, milliseconds, oneOf, text } from '../arguments.ts';
import { guarded } from '../background-task.ts';
import type { BackgroundTask, TaskHost } from '../background-task.ts';
import { onlyIdHeaders } from './dedupe-sender.ts';
import type { DedupeSender } from './dedupe-sender.ts';
import { listen } from './event-listener.ts';
import type { ListenOptions, QueueEvent } from './event-types.ts';
import type { Holder, Settle } from './held-message.ts';
import type { FinishedMessage, HistoryOptions, Replayed, ReplayOptions } from './history-types.ts';
import { readHistory, replayHistory } from './history.ts';
import { checkedJobId } from './job-ids.ts';
import { listJobs } from './job-list.ts';
import { ResultWaiter } from './job-results.ts';
import type { MessagePlace } from '../message.ts';
import { encodeHeaders, encodeKey, parseMessageId, sendRecord } from '../message.ts';
import { peek } from './peek.ts';
import { kick, purge } from './purge.ts';
import type {
  BulkMessage,
  CancelOptions,
  Fanout,
  FinishedCounts,
  KickOptions,
  PeekedMessage,
  PeekOptions,
  PurgeOptions,
  Queue,
  QueueCounts,
  QueueMessage,
  ReceiveOptions,
  Receiver,
  RedriveOptions,
  RedriveResult,
  ScheduleOptions,
  SendOptions,
  SubscribeOptions,
  Subscription,
  WorkOptions,
} from './queue-types.ts';
import { holdersFor, redrive } from './redrive.ts';
import type { JobInTree, JobPage, JobRef, ListOptions, ResultOptions } from './result-types.ts';
import type { Schedule, When } from './schedule-types.ts';
import { deleteSchedule, listSchedules, setSchedule } from './schedules.ts';
import type { ScheduleTarget } from './schedules.ts';
import { sendBulk } from './send-bulk.ts';
import { SharedReceives } from './shared-receives.ts';
import { SingleJobs } from './single-jobs.ts';
import type { ErrorListener, Handler, Runner, Sent } from '../topics/topic-types.ts';
import type { FindTracer } from './tracing.ts';
import type { UnreadMessages } from './unread-messages.ts';
import type { JobWorker } from './worker-types.ts';
import { concurrencyMax, QueueWorker } from './worker.ts';

/** What the handles of one client share. */
export interface QueueContext extends TaskHost {
  /** Never creates a topic: a deleted queue must not come back as a plain one. */
  readonly producer: Producer;
  readonly dedupe: DedupeSender;
  /** Its queues and fanouts. Those of another client may be in another cluster. */
  readonly senders: WeakSet<object>;
  /** Connections that no long poll is using. */
  readonly idlePollers: KafkaClient[];
  readonly unread: UnreadMessages;
  /** Call it for a settlement that `close` has to wait for, and its result once that has ended. */
  readonly beginSettling: () => () => void;
  readonly onError: ErrorListener;
  readonly findTracer: FindTracer;
  readonly childJobs: Holder['host']['childJobs'];
  start<Task extends BackgroundTask>(create: () => Task): Task;
}

const SEND_OPTIONS = [
  'key',
  'headers',
  'delay',
  'deliverAt',
  'delayLevel',
  'priority',
  'ttl',
  'lock',
  'attempts',
  'backoff',
  'tag',
  'orderKey',
  'keys',
  'dedupeId',
  'dedupeWindow',
  'debounce',
  'jobId',
];
const IDLE_POLLERS_MAX = 4;

/** Throws for options that the broker would refuse, which would also fail the other messages of the batch. */
export function queueRecord(
  topic: string,
  value: unknown,
  options: SendOptions,
  { kafka, values }: TaskHost,
): OutgoingRecord {
  checkOptions('send', options, SEND_OPTIONS);
  const onlyId = onlyIdHeaders(options);
  if (onlyId !== null)
    return { topic, key: encodeKey(options.key), value: values.message(topic, value), headers: onlyId };
  if (options.jobId !== undefined) checkedJobId(options.jobId);
  const headers = encodeHeaders(options.headers);
  if (Object.keys(options).some((name) => name !== 'key' && name !== 'headers'))
    headers.push(...optionHeaders(withBackoffText(options)));
  const fault = headers.length === 0 ? null : invalidHeaders(headers, kafka.ports.clock.wallNow());
  if (fault !== null) throw new TypeError(fault);
  return { topic, key: encodeKey(options.key), value: values.message(topic, value), headers };
}

/** A spread that adds a field would give each message a hidden class of its own. */
function withBackoffText(options: SendOptions): Parameters<typeof optionHeaders>[0] {
  const others: Omit<SendOptions, 'backoff'> = options;
  return options.backoff === undefined ? others : { ...options, backoff: backoffText(options.backoff) };
}

/** Every message of `send` and `sendBulk` passes through here. */
function store(context: QueueContext, record: OutgoingRecord): Promise<Sent> {
  return record.headers?.some(needsVerdict) === true
    ? context.dedupe.send(record)
    : sendRecord(context.producer, record);
}

function storeTraced(context: QueueContext, record: OutgoingRecord): Promise<Sent> {
  return context.findTracer()?.send(record, (traced) => store(context, traced)) ?? store(context, record);
}

function send(context: QueueContext, topic: string, value: unknown, options: SendOptions = {}): Promise<Sent> {
  // Not `async`, which would add a promise for each message.
  try {
    return storeTraced(context, queueRecord(topic, value, options, context));
  } catch (error) {
    return Promise.reject(error);
  }
}

function sendAll(context: QueueContext, topic: string, messages: readonly BulkMessage[]): Promise<Sent[]> {
  const encode = ({ value, options = {} }: BulkMessage): OutgoingRecord => queueRecord(topic, value, options, context);
  return sendBulk(messages, encode, (record) => storeTraced(context, record));
}

function scheduleTarget(context: QueueContext, topic: string): ScheduleTarget {
  const encode: ScheduleTarget['encode'] = (value, options) => queueRecord(topic, value, options, context);
  return { kafka: context.kafka, topic, sendOptions: SEND_OPTIONS, encode };
}

class SourceHandle implements Receiver {
  readonly name: string;
  protected readonly context: QueueContext;
  readonly #source: QueueSource;
  readonly #holder: Holder;
  #waiter: ResultWaiter | null = null;
  #receives: SharedReceives<QueueMessage> | null = null;
  #singleJobs: SingleJobs | null = null;
  #holders: (() => ReturnType<typeof holdersFor>) | null = null;
  #description: (() => Promise<QueueDescription>) | null = null;

  constructor(context: QueueContext, source: QueueSource) {
    this.name = source.topic;
    this.context = context;
    this.#source = source;
    const settler = new Settler(context.kafka, source);
    const deadlines = new Deadlines(context.kafka.ports.clock, context.kafka.strictTimeoutMs);
    const settle: Settle = (receipt, action, durationMs, settled, report) => {
      context.unread.delete(receipt);
      const endSettling = context.beginSettling();
      const done: typeof settled = (outcome) => {
        if (!deadlines.end(pending)) return;
        settled(outcome);
        endSettling();
      };
      const pending = deadlines.start(() => done(context.kafka.timeoutError()));
      settler.push({ receipt, action, durationMs, report, done });
    };
    const ackOf: Holder['ackOf'] = (receipt, report) => {
      context.unread.delete(receipt);
      return { source, receipt, session: null, report };
    };
    this.#holder = { host: context, settle, ackOf };
  }

  get #admin(): KafkaClient {
    return this.context.kafka.admin;
  }

  get #jobs(): SingleJobs {
    return (this.#singleJobs ??= new SingleJobs(this.#admin, this.#source));
  }

  work(handler: Handler<QueueMessage> | URL, options: WorkOptions = {}): JobWorker<QueueMessage> {
    checkOptions('work', options, ['concurrency', 'prefetch', 'orderBy', 'lock', 'timeout', 'onError']);
    const { concurrency = 1, prefetch, orderBy, onError = this.context.onError } = options;
    const code = typeof handler === 'function' ? handler : handlerModule(handler, this.context.kafka.ports);
    const plan = {
      source: this.#source,
      handler: code,
      concurrency: integer('concurrency', concurrency, 1, concurrencyMax(code)),
      prefetch: prefetch === undefined ? undefined : integer('prefetch', prefetch, concurrency, QUEUE_LIMITS.messages),
      lockMs: durationWithin('lock', options.lock),
      timeoutMs: durationWithin('timeout', options.timeout),
      configs: orderBy === undefined ? {} : policyConfigs({ orderBy: oneOf('orderBy', orderBy, ['key', 'strict']) }),
      onError,
      findTracer: this.context.findTracer,
    };
    return this.context.start(() => new QueueWorker(this.context, plan));
  }

  listen(handler: (event: QueueEvent) => unknown, options: ListenOptions = {}): Promise<Runner> {
    return listen(this.context, this.#source, handler, options);
  }

  async receive(options: ReceiveOptions = {}): Promise<QueueMessage[]> {
    checkOptions('receive', options, ['max', 'wait', 'lock']);
    const max = integer('max', options.max ?? 1, 1, QUEUE_LIMITS.messages);
    const lockMs = durationWithin('lock', options.lock);
    const waitMs = milliseconds('wait', options.wait ?? 0);
    const { kafka, unread } = this.context;
    this.#receives ??= new SharedReceives(kafka, async (request) => {
      const received = await this.#withPoller((poller) =>
        unread.poll(poller, () => receiveWithin(poller, this.#source, request)),
      );
      return received.map((each) => unread.add(this.name, each, this.#holder));
    });
    return this.#receives.receive({ max, waitMs, lockMs });
  }

  async get(job: JobRef): Promise<JobInTree | null> {
    return this.#onJob('job', job, this.#jobs.get);
  }

  async result(job: JobRef, options: ResultOptions = {}): Promise<unknown> {
    this.#waiter ??= new ResultWaiter(
      this.context.kafka,
      this.#source,
      (poll) => this.#withPoller(poll),
      (jobId) => this.#jobs.findWithFailed.add(jobId),
      guarded(this.context.onError, this.context),
    );
    return this.#waiter.wait(this.#parse('job', job), options);
  }

  /** Null for an unknown job id. Finding the job and the call share one timeout. */
  #onJob<T>(
    field: string,
    job: JobRef,
    calls: Pick<TurnBatches<MessagePlace, T>, 'add'>,
    finder = this.#jobs.findWithFailed,
  ): Promise<T | null> {
    const { kafka } = this.context;
    const parsed = this.#parse(field, job);
    if (typeof parsed !== 'string') return calls.add(parsed);
    return kafka.within(finder.add(parsed).then((place) => place && calls.add(place)));
  }

  /** A position, or a caller's own job id. */
  #parse(field: string, message: JobRef): MessagePlace | string {
    if (typeof message === 'object' && message !== null && !('id' in message)) {
      checkOptions('the first argument', message, ['jobId']);
      return checkedJobId(message.jobId);
    }
    const id = typeof message === 'string' ? message : (message?.id ?? null);
    const place = id === null ? null : parseMessageId(id);
    if (place?.topic !== this.name) throw invalid(field, `the id of a message that was sent to ${this.name}`, id);
    return place;
  }

  async #withPoller<T>(poll: (poller: KafkaClient) => Promise<T>): Promise<T> {
    const { kafka, idlePollers } = this.context;
    const poller = idlePollers.pop() ?? kafka.fork();
    try {
      return await poll(poller);
    } finally {
      if (idlePollers.length < IDLE_POLLERS_MAX) idlePollers.push(poller);
      else poller.close();
    }
  }

  async cancel(message: JobRef, options: CancelOptions = {}): Promise<boolean> {
    // `ids.map(queue.cancel, queue)` passes an index.
    if (typeof options !== 'number') checkOptions('cancel', options, ['running']);
    const running = flag('running', options.running ?? false);
    return (
      (await this.#onJob(
        'message',
        message,
        running ? this.#jobs.cancelRunning : this.#jobs.cancel,
        this.#jobs.find,
      )) ?? false
    );
  }

  async promote(job: JobRef): Promise<boolean> {
    return (await this.#onJob('job', job, this.#jobs.promote, this.#jobs.find)) ?? false;
  }

  async retry(job: JobRef): Promise<boolean> {
    return (await this.#onJob('job', job, this.#jobs.retry)) ?? false;
  }

  async remove(job: JobRef): Promise<boolean> {
    return (await this.#onJob('job', job, this.#jobs.remove)) ?? false;
  }

  peek(options: PeekOptions = {}): Promise<PeekedMessage[]> {
    return peek(this.#admin, this.#source, options);
  }

  list(options: ListOptions = {}): Promise<JobPage> {
    return listJobs(this.#admin, this.#source, options);
  }

  purge(options: PurgeOptions = {}): Promise<number> {
    return purge(this.#admin, this.#source, options);
  }

  kick(options: KickOptions = {}): Promise<number> {
    return kick(this.#admin, this.#source, options);
  }

  history(options?: HistoryOptions): Promise<FinishedMessage[]> {
    return readHistory(this.#admin, this.#source, options);
  }

  replay(options: ReplayOptions): Promise<Replayed> {
    return replayHistory(this.#admin, this.#source, options);
  }

  redrive(options: RedriveOptions = {}): Promise<RedriveResult> {
    this.#holders ??= sharedInTurn(this.#admin, () => holdersFor(this.#admin, this.#source, () => this.#describe()));
    return redrive(this.#admin, this.#source, this.#holders, options);
  }

  pause(): Promise<void> {
    return setPaused(this.context.kafka, this.#source, true);
  }

  resume(): Promise<void> {
    return setPaused(this.context.kafka, this.#source, false);
  }

  counts(options?: { readonly finished?: false | undefined }): Promise<QueueCounts>;
  counts(options: { readonly finished: true }): Promise<QueueCounts & FinishedCounts>;
  async counts(options: { readonly finished?: boolean | undefined } = {}): Promise<QueueCounts> {
    checkOptions('counts', options, ['finished']);
    const withFinished = flag('finished', options.finished ?? false);
    const described = await this.#describe();
    const { ready, delayed, acquired, buried, waiting, hasLoss } = described;
    const finished = withFinished && { ...finishedCounts(described), ...(hasLoss && { hasLoss }) };
    return { ready, delayed, acquired, buried, waiting, ...finished };
  }

  async #describe(): Promise<SubscriptionCounts> {
    this.#description ??= sharedInTurn(this.#admin, () => new QueueAdmin(this.#admin).describe(this.name));
    const { subscriptions } = await this.#description();
    const found = subscriptions.find(({ group }) => group === (this.#source.group ?? null));
    if (found === undefined)
      throw new ClientError('refused', `no subscription to ${sourceName(this.#source)}`, {
        code: 'RESOURCE_NOT_FOUND',
      });
    return found;
  }
}

export class QueueHandle extends SourceHandle implements Queue {
  send(value: unknown, options?: SendOptions): Promise<Sent> {
    return send(this.context, this.name, value, options);
  }

  sendBulk(messages: readonly BulkMessage[]): Promise<Sent[]> {
    return sendAll(this.context, this.name, messages);
  }

  schedule(name: string, when: When, value: unknown, options?: ScheduleOptions): Promise<Schedule> {
    return setSchedule(scheduleTarget(this.context, this.name), name, when, value, options);
  }

  schedules(): Promise<Schedule[]> {
    return listSchedules(this.context.kafka, this.name);
  }

  unschedule(name: string): Promise<boolean> {
    return deleteSchedule(this.context.kafka, this.name, name);
  }
}

class SubscriptionHandle extends SourceHandle implements Subscription {
  readonly group: string;

  constructor(context: QueueContext, topic: string, group: string) {
    super(context, { topic, group });
    this.group = group;
  }

  unsubscribe(): Promise<void> {
    return new QueueAdmin(this.context.kafka).unsubscribe({ topic: this.name, group: this.group });
  }
}

export class FanoutHandle implements Fanout {
  readonly name: string;
  readonly #context: QueueContext;

  constructor(context: QueueContext, name: string) {
    this.name = name;
    this.#context = context;
  }

  send(value: unknown, options?: SendOptions): Promise<Sent> {
    return send(this.#context, this.name, value, options);
  }

  sendBulk(messages: readonly BulkMessage[]): Promise<Sent[]> {
    return sendAll(this.#context, this.name, messages);
  }

  schedule(name: string, when: When, value: unknown, options?: ScheduleOptions): Promise<Schedule> {
    return setSchedule(scheduleTarget(this.#context, this.name), name, when, value, options);
  }

  schedules(): Promise<Schedule[]> {
    return listSchedules(this.#context.kafka, this.name);
  }

  unschedule(name: string): Promise<boolean> {
    return deleteSchedule(this.#context.kafka, this.name, name);
  }

  async subscribe(group: string, options: SubscribeOptions = {}): Promise<Subscription> {
    checkOptions('subscribe', options, SUBSCRIBE_OPTIONS);
    const { kafka } = this.#context;
    const source = { topic: this.name, group: text('group', group) };
    const from = oneOf('from', options.from ?? 'earliest', ['earliest', 'latest']);
    await kafka.within(new QueueAdmin(kafka).subscribe(source, from, policyConfigs(options)));
    return new SubscriptionHandle(this.#context, this.name, group);
  }
}
