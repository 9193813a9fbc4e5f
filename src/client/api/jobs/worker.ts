/**
 * Runs a handler for the messages of a queue.
 *
 * ```
 *  long poll ─▶ waiting ─▶ handlers (up to `concurrency`) ─▶ settler ─▶ committed
 *               └─────── locks are renewed ────────┘
 * ```
 *
 * Long polls have their own connection, so they never delay a settlement. If the node fails, the worker opens a consumer on
 * another one and settles what it holds there: a receipt is valid on every node.
 *
 * When the handlers slow down, the next poll lowers the prefetch, and the worker then returns the waiting messages beyond it.
 */
import { millis } from '../../../../raft/index.ts';
import { QUEUE_LIMITS } from '../../../kafka-wire/index.ts';
import { decodeReport } from '../../../message/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import type { BrokerLink } from '../../broker-link.ts';
import { ClientError } from '../../client-error.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { BackupRenewals } from '../../queue/backup-renewals.ts';
import type { CommitAck } from '../../queue/commit-call.ts';
import { applyConfigs } from '../../queue/declare.ts';
import { LeaderCheck } from '../../queue/leader-check.ts';
import { pollMessages, settleMessages } from '../../queue/queue-requests.ts';
import type { Interruption, QueueSource, Receipt, ReceivedMessage } from '../../queue/queue-requests.ts';
import { queueNode } from '../../queue/queue-route.ts';
import { Settler } from '../../queue/settler.ts';
import type { ConsumerSession, PendingSettlement, Report, SettleOutcome } from '../../queue/settler.ts';
import { describeError } from '../../queue/thrown-error.ts';
import { WorkerResults } from '../../queue/worker-results.ts';
import { THREAD_LOST } from '../../threads/handler-thread.ts';
import { ThreadPool, THREADS_MAX } from '../../threads/thread-pool.ts';
import type { HandlerModule } from '../../threads/thread-pool.ts';
import { integer } from '../arguments.ts';
import { BackgroundTask } from '../background-task.ts';
import type { TaskHost } from '../background-task.ts';
import { HeldMessage } from './held-message.ts';
import type { Holder, Settle } from './held-message.ts';
import { JobAbortedError } from '../job-aborted-error.ts';
import { withTimeout } from '../job-timeout.ts';
import { AdaptivePrefetch } from './prefetch.ts';
import type { QueueMessage } from './queue-types.ts';
import type { ErrorListener, Handler } from '../topics/topic-types.ts';
import type { FindTracer } from './tracing.ts';
import { WorkerListeners } from './worker-listeners.ts';
import type { JobWorker } from './worker-types.ts';

const POLL_WAIT_MS = 2000;
/** While messages wait for a handler, so that the node soon hears of a lower prefetch; and while a listener awaits `drained`. */
const BACKLOG_POLL_WAIT_MS = 200;
/** Messages beyond the prefetch are returned once the next one has waited this long. */
const HOARD_MS = 500;
/** For handlers to react to their signal, after the timeout of `stop`. */
const ABORT_GRACE_MS = 1000;
/** For a node to confirm the last settlements, after that. */
export const RETURN_WAIT_MS = 2000;
/** A worker ends at most this long after the timeout of `stop`. */
export const ABANDON_MS = ABORT_GRACE_MS + RETURN_WAIT_MS;
/** A job whose handler cannot be stopped waits this long for the process to exit. */
const EXIT_MS = 3000;
/** A stop this soon after an uncaught error is a crash, and not a deploy. */
const CRASH_MS = 60_000;
/** A lock is looked at this often during its duration, and renewed once that fraction has passed. */
const RENEWALS_PER_LOCK = 8;
/** Renewals at other nodes start this long before half of a lock has passed. Earlier ones would only add to an overload. */
const FAILOVER_MS = 5000;
/** After a new thread has failed to load the handler. */
const RELOAD_PAUSE_MS = 1000;
/** A worker that has died tells `onError` if its running jobs keep `done` from rejecting for this long. */
const DEATH_REPORT_MS = 2000;
const NOT_STARTED = Symbol('not started');

export interface WorkerPlan {
  readonly source: QueueSource;
  readonly handler: Handler<QueueMessage> | HandlerModule;
  readonly concurrency: number;
  readonly prefetch: number | undefined;
  readonly lockMs: number | undefined;
  readonly timeoutMs: number | undefined;
  /** Applied before the first message is taken. */
  readonly configs: Readonly<Record<string, string>>;
  readonly onError: ErrorListener;
  readonly findTracer: FindTracer;
}

interface Lease {
  readonly received: ReceivedMessage;
  readonly message: HeldMessage;
  readonly receivedAt: number;
  /** When the lock was last confirmed, and when it was last asked for. */
  lockedAt: number;
  renewedAt: number;
  /** Renewals without a response. */
  renewals: number;
  /** Its lock may have expired before it was read, so it starts only after a renewal. */
  isDoubtful: boolean;
  /** A node has said so. The message's `lockLost` is also set when no node responds. */
  isLost: boolean;
}

/** One of the `concurrency` loops that run handlers. */
interface Slot {
  message: HeldMessage | null;
}

interface Session extends ConsumerSession {
  readonly poller: KafkaClient;
  /** Messages so far. */
  received: number;
}

export function concurrencyMax(handler: WorkerPlan['handler']): number {
  return typeof handler === 'function' ? QUEUE_LIMITS.messages : THREADS_MAX;
}

export class QueueWorker extends BackgroundTask implements JobWorker<QueueMessage> {
  readonly #plan: WorkerPlan;
  readonly #handler: Handler<HeldMessage>;
  readonly #threads: ThreadPool | null = null;
  readonly #settler: Settler;
  readonly #backup: BackupRenewals;
  readonly #holder: Holder;
  readonly #results: WorkerResults;
  readonly #prefetch: AdaptivePrefetch;
  readonly #listeners = new WorkerListeners(this.onError);
  readonly #death = Promise.withResolvers<unknown>();
  /** For a supervisor: the error that has ended this worker, if its running jobs hold up `done`. `onError` has got it. */
  readonly death = this.#death.promise;
  #concurrency: number;
  #isPaused = false;
  /** From a `pause` until the worker polls again. Resolves once the node has been told. */
  #leaving: Promise<void> | null = null;
  /** Waiting or running, and not settled yet. */
  readonly #leases = new Map<ReceivedMessage, Lease>();
  #waiting: Lease[] = [];
  #nextWaiting = 0;
  readonly #slots = new Set<Slot>();
  /** A new slot waits for its first turn. It starts the next one, so slots are made only while the others are busy. */
  #isStarting = false;
  #polledAt = Number.POSITIVE_INFINITY;
  #settling = 0;
  /** Until the last poll has ended, and the jobs that were not started are returned. */
  #isPolling = false;
  #session: Session | null = null;
  /** Starts the id of each session, so that leaders know when this worker is back. */
  #id: string | null = null;
  #sessionCount = 0;
  /** The last uncaught error of the process, and the jobs that may have caused it. */
  #crash: { readonly at: number; readonly running: WeakSet<HeldMessage> } | null = null;
  #failedNode: number | null = null;
  #renewal: { readonly timer: Timer; readonly intervalMs: number } | null = null;

  constructor(host: TaskHost & Holder['host'], plan: WorkerPlan) {
    super(host, plan.onError);
    this.#plan = plan;
    this.#concurrency = plan.concurrency;
    if (typeof plan.handler === 'function') this.#handler = this.#timed(plan.handler);
    else {
      const threads = new ThreadPool(plan.handler, this.kafka.ports.clock, this.onError);
      this.#threads = threads;
      this.#handler = (message): Promise<unknown> => this.#runInThread(threads, message);
    }
    this.#settler = new Settler(this.kafka, plan.source);
    this.#backup = new BackupRenewals(this.kafka, plan.source);
    this.#results = new WorkerResults(
      this.#settler,
      () => this.#now(),
      (value) => host.values.returned(plan.source.topic, value),
    );
    this.#settler.results = this.#results;
    this.#holder = {
      host,
      settle: this.#settleHeld,
      onFailure: this.#report,
      onLockLost: (message) => this.#onLockLost(message),
      isHeld: (received) => this.#isHeld(received),
      ackOf: (received, result) => this.#ackOf(received, result),
      onCommitted: (received, ack, node) => this.#onCommitted(received, ack, node),
    };
    this.#prefetch = new AdaptivePrefetch(this.#now());
    this.kafka.onClose(this.pacer.betweenHandlers(() => this.#sendDue()));
    this.kafka.onMove(() => this.#leases.forEach((lease) => this.#lose(lease)));
    const unlisten = this.#threads === null ? this.kafka.ports.onUncaughtError?.(() => this.#noteCrash()) : undefined;
    this.kafka.onClose(() => {
      unlisten?.();
      this.#renewal?.timer.cancel();
      this.#abortRunning();
      this.#threads?.close();
    });
  }

  on(event: string, listener: (...args: never) => unknown): this {
    this.#listeners.add(event, listener);
    return this;
  }

  off(event: string, listener: (...args: never) => unknown): this {
    this.#listeners.remove(event, listener);
    return this;
  }

  get concurrency(): number {
    return this.#concurrency;
  }

  set concurrency(count: number) {
    const { handler, prefetch = Number.POSITIVE_INFINITY } = this.#plan;
    const field = prefetch < concurrencyMax(handler) ? 'concurrency, which cannot exceed prefetch,' : 'concurrency';
    this.#concurrency = integer(field, count, 1, Math.min(prefetch, concurrencyMax(handler)));
    this.#startHandlers();
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  async pause(): Promise<void> {
    this.#isPaused = true;
    // The jobs that are running must outlast the consumer's connection.
    if (!this.stopping) await (this.#leaving ??= this.#leave(false));
    const isBusy = (): boolean => !this.#isIdle() || (this.#session !== null && !this.stopping);
    while (this.#isPaused && isBusy() && !this.kafka.closed) await this.wakeup.wait();
  }

  resume(): void {
    this.#isPaused = false;
    this.wakeup.notify();
    this.#startHandlers();
  }

  protected async run(): Promise<void> {
    // A module that cannot be loaded stops the worker before it costs any job an attempt.
    if (!this.kafka.closed) this.#threads?.release(await this.#threads.acquire());
    this.#isPolling = true;
    let isConfigured = false;
    const leaders = new LeaderCheck(this.kafka, this.#plan.source.topic, this.onError);
    const polling = this.repeat(async () => {
      if (this.#leaving !== null) return this.#sitOutPause();
      if (!isConfigured) await applyConfigs(this.kafka, this.#plan.source, this.#plan.configs);
      isConfigured = true;
      if (this.#session !== null) leaders.runIfDue(this.#session.node);
      const { moves } = this.kafka;
      await this.kafka
        .retry(() => this.#poll(leaders))
        // A new cluster gets a whole timeout for the queue to appear.
        .catch((error: unknown) => (this.kafka.moves === moves ? failIfDeleted(error) : Promise.reject(error)));
    });
    await this.untilStopping(polling);
    if (this.#crash !== null && this.#now() - this.#crash.at > CRASH_MS) this.#crash = null;
    await this.#leave(true);
    const [polled] = await Promise.allSettled([polling]);
    // The last poll may have brought more.
    if (this.#nextWaiting < this.#waiting.length) await this.#leave(true);
    this.#isPolling = false;
    this.wakeup.notify();
    if (polled.status === 'rejected') {
      const isOver = (): boolean => this.#slots.size === 0 || this.kafka.closed;
      if (!(await this.wakeup.until(isOver, DEATH_REPORT_MS))) {
        this.onError(polled.reason);
        this.#death.resolve(polled.reason);
      }
    }
    while (!this.#isIdle()) await this.wakeup.wait();
    await polling;
  }

  /** A paused worker has no consumer, like one whose node has failed. Any node takes its renewals and settlements. */
  async #sitOutPause(): Promise<void> {
    await this.#leaving;
    // The last poll may have brought more.
    if (this.#nextWaiting < this.#waiting.length) await this.#leave(false);
    this.#session?.drop();
    this.#failedNode = null;
    this.wakeup.notify();
    while (this.#isPaused && !this.stopping) await this.wakeup.wait();
    this.#leaving = null;
  }

  /** Returns every job before it disconnects, because a node counts an attempt for what a lost consumer held. */
  protected override async abandon(): Promise<void> {
    this.#abortRunning();
    const mayGiveUp = (): boolean => [...this.#slots].some(({ message }) => message?.usesSignal);
    await this.wakeup.until(() => !mayGiveUp(), ABORT_GRACE_MS);
    this.#returnRunning();
    await this.wakeup.until(() => this.kafka.closed || (!this.#isPolling && this.#settling === 0), RETURN_WAIT_MS);
    await super.abandon();
  }

  /** A job that was not started is returned without an event. */
  #onLockLost(message: HeldMessage): void {
    if ([...this.#slots].some((slot) => slot.message === message)) this.#listeners.lost(message);
  }

  #noteCrash(): void {
    if (this.stopping) return;
    this.#crash = { at: this.#now(), running: new WeakSet([...this.#slots].flatMap(({ message }) => message ?? [])) };
  }

  /** Such a job is not returned, so the node counts it as that of a lost consumer. */
  #mayHaveCrashed(message: HeldMessage): boolean {
    return this.stopping && this.#crash?.running.has(message) === true;
  }

  #returnRunning(): void {
    const running = new Set([...this.#slots].map(({ message }) => message));
    if (running.size > 0) this.#threads?.close();
    for (const { received, message } of this.#leases.values()) {
      if (!running.has(message) || message.transaction?.state === 'committing' || this.#mayHaveCrashed(message))
        continue;
      if (this.#threads === null) this.#interrupt(received, 'shutdown', EXIT_MS);
      else this.#interrupt(received, 'terminated');
    }
  }

  #timed(handler: Handler<HeldMessage>): Handler<HeldMessage> {
    const { timeoutMs } = this.#plan;
    return timeoutMs === undefined ? handler : withTimeout(handler, timeoutMs, this.kafka.ports.clock, this.onError);
  }

  /**
   * The start of a thread does not count towards the timeout, and its failure is not the job's. Neither is a crash by what an earlier
   * job left running: the job starts again in a new thread, where a crash can only be its own.
   */
  async #runInThread(threads: ThreadPool, message: HeldMessage, isRerun = false): Promise<unknown> {
    const [thread] = await Promise.allSettled([isRerun ? threads.start() : threads.acquire()]);
    if (thread.status === 'rejected') {
      if (!message.isAborted) this.onError(thread.reason);
    } else if (message.isAborted) threads.release(thread.value);
    else {
      const value = await this.#timed((job) => threads.run(thread.value, job))(message);
      if (value !== THREAD_LOST) return value;
      const isHeld = [...this.#leases.values()].some((lease) => lease.message === message);
      if (!isHeld || message.isAborted) return NOT_STARTED;
      if (!isRerun) return this.#runInThread(threads, message, true);
    }
    await this.wakeup.until(() => this.stopping || message.isAborted, RELOAD_PAUSE_MS);
    return NOT_STARTED;
  }

  #abortRunning(): void {
    for (const { message } of this.#slots)
      message?.abort(new JobAbortedError('shutdown', 'the worker was stopped before the handler finished'));
  }

  #isIdle(): boolean {
    return this.#slots.size + this.#settling === 0;
  }

  #now(): number {
    return this.kafka.ports.clock.now();
  }

  async #poll(leaders: LeaderCheck): Promise<void> {
    const adaptive = this.#prefetch.current(this.#concurrency, this.#now(), this.#settler.roundTripMs);
    const { source, prefetch = adaptive, lockMs } = this.#plan;
    if (!this.#takesJobs()) return;
    const inherited = this.#session === null ? [...this.#leases.values()] : [];
    const session = this.#session ?? this.#open(await queueNode(this.kafka, source.topic, this.#failedNode));
    let link: BrokerLink | undefined;
    try {
      // Between busy handlers a renewal can be written, but no connection can be opened.
      link = await this.kafka.link(session.node);
      const mayHoard = this.#plan.prefetch === undefined && this.#nextWaiting < this.#waiting.length;
      const wasIdle = this.#isIdle();
      const waitMs = mayHoard || this.#listeners.awaitsDrain ? BACKLOG_POLL_WAIT_MS : POLL_WAIT_MS;
      const limitedPrefetch = adaptive < prefetch ? adaptive : 0;
      const request = {
        consumerId: session.id,
        max: prefetch,
        limitedPrefetch,
        waitMs,
        lockMs,
        results: this.#results,
        wantsFailedParents: this.#listeners.hearsFailures,
      };
      if (this.#takesJobs()) {
        // A response brings what the node has locked since it answered the previous poll.
        const lockedSince = Math.min(this.#polledAt, this.#now());
        this.#polledAt = this.#now();
        const polled = await pollMessages(session.poller, session.node, source, request);
        const { messages, revoked, errorMessage } = polled;
        for (const { error, ...parent } of polled.failedParents) {
          const origin = { topicId: polled.topicId, moves: this.kafka.moves };
          const received = { ...parent, token: 0, lockMs: 0, isLastAttempt: true, origin };
          this.#listeners.waitFailed(new HeldMessage(source.topic, received, this.#holder), error);
        }
        // The node returns these, since the session was dropped without them.
        if (this.#session !== session) return;
        session.received += messages.length;
        if (messages.length === 0) leaders.shortage = errorMessage;
        this.#accept(messages, Math.max(0, this.pacer.activeAt - lockedSince));
        if (revoked.length > 0) this.#revoke(revoked);
        // After an empty response the node has nothing on its way here that could overtake what is returned.
        if (mayHoard && messages.length === 0) this.#returnSurplus(prefetch);
        if (wasIdle && this.#leases.size === 0 && !errorMessage && this.#takesJobs()) this.#listeners.drained();
        this.#startHandlers();
      }
      // A renewal makes the new consumer their holder, so they are released at once if this worker dies.
      for (const lease of inherited) if (this.#leases.has(lease.received)) this.#renew(lease);
    } catch (error) {
      // The settler has dropped the session, which closed its connection.
      if (this.#session !== session) return;
      session.drop();
      // Settlements that wait for the silent node must reach the leader soon after the next session does.
      if (error instanceof ClientError && error.kind === 'timeout') link?.close(error);
      throw error;
    }
  }

  #takesJobs(): boolean {
    return !this.stopping && this.#leaving === null;
  }

  #open(node: number): Session {
    this.#id ??= Buffer.from(this.kafka.ports.random.bytes(16)).toString('hex');
    const id = `${this.#id}.${(this.#sessionCount += 1)}`;
    const session: Session = { id, node, poller: this.kafka.fork(), received: 0, drop: () => this.#drop(session) };
    this.#session = session;
    this.#settler.session = session;
    return session;
  }

  #drop(session: Session): void {
    if (this.#session !== session) return;
    this.#session = null;
    this.#settler.session = null;
    this.#failedNode = session.node;
    session.poller.close();
    // If the node is alive, it returns the jobs of a lost response. Closing stops it from releasing what is still being worked on.
    const closer = this.kafka.fork();
    const closing = settleMessages(closer, session.node, this.#plan.source, [], {
      consumerId: session.id,
      close: this.#leases.size > 0,
      received: session.received,
    });
    void Promise.allSettled([closing]).then(() => closer.close());
    for (const lease of this.#leases.values()) this.#renew(lease);
  }

  /** Ends deliveries, and in the same request returns the messages that were not started. */
  async #leave(untilDisconnect: boolean): Promise<void> {
    const unstarted = this.#waiting.slice(this.#nextWaiting).map(({ received }) => received);
    [this.#waiting, this.#nextWaiting] = [[], 0];
    for (const received of unstarted) this.#leases.delete(received);
    const session = this.#session;
    if (session !== null) {
      const returns = unstarted.map((receipt) => ({ receipt, action: 'return' as const }));
      const closing = { consumerId: session.id, close: true, untilDisconnect };
      const [result] = await Promise.allSettled([
        settleMessages(this.kafka, session.node, this.#plan.source, returns, closing),
      ]);
      if (result.status === 'fulfilled' && !result.value.some((each) => each instanceof ClientError)) return;
      session.drop();
    }
    for (const received of unstarted) this.#return(received);
  }

  /** For a job that was not started. */
  #return(received: ReceivedMessage): void {
    this.#settle(received, 'return', undefined, () => undefined);
  }

  /** Returns a job that was started. The leader decides whether that uses an attempt. */
  #interrupt(receipt: ReceivedMessage, interruptedBy: Interruption, durationMs = 0): void {
    const action = durationMs === 0 ? 'return' : 'postpone';
    this.#push({
      receipt,
      action,
      durationMs,
      interruptedBy,
      done: (outcome) => this.#settled(() => undefined, outcome),
    });
  }

  #returnSurplus(prefetch: number): void {
    const next = this.#waiting[this.#nextWaiting];
    if (next === undefined || this.#now() - next.receivedAt < HOARD_MS) return;
    const surplus = Math.max(0, this.#leases.size - prefetch);
    for (const { received } of this.#waiting.splice(Math.max(this.#nextWaiting, this.#waiting.length - surplus)))
      this.#return(received);
  }

  #revoke(receipts: readonly Receipt[]): void {
    const keyOf = ({ partition, offset, token }: Receipt): string => `${partition}:${offset}:${token}`;
    const revoked = new Set(receipts.map(keyOf));
    for (const lease of this.#leases.values()) if (revoked.has(keyOf(lease.received))) this.#lose(lease);
  }

  #lose(lease: Lease): void {
    lease.isLost ||= lease.message.transaction?.state !== 'committing';
    lease.message.loseLock();
  }

  /** @param unreadMs how long handlers may have delayed these messages, whose locks were running meanwhile */
  #accept(messages: readonly ReceivedMessage[], unreadMs: number): void {
    if (messages.length === 0) return;
    const lockedAt = this.#now();
    [this.#waiting, this.#nextWaiting] = [this.#waiting.slice(this.#nextWaiting), 0];
    for (const received of messages) {
      const message = new HeldMessage(this.#plan.source.topic, received, this.#holder);
      const lease = {
        received,
        message,
        receivedAt: lockedAt,
        lockedAt,
        renewedAt: lockedAt - unreadMs,
        renewals: 0,
        isDoubtful: unreadMs >= received.lockMs,
        isLost: false,
      };
      this.#leases.set(received, lease);
      this.#waiting.push(lease);
      this.#scheduleRenewal(received.lockMs);
    }
    if (messages.some(({ lockMs }) => unreadMs >= lockMs / RENEWALS_PER_LOCK)) this.#sendDue();
  }

  #startHandlers(): void {
    if (!this.#isStarting && this.#slots.size < this.#concurrency && this.#hasWork()) void this.#work();
  }

  #hasWork(): boolean {
    return !this.stopping && !this.#isPaused && this.#waiting[this.#nextWaiting]?.isDoubtful === false;
  }

  async #work(): Promise<void> {
    const slot: Slot = { message: null };
    this.#slots.add(slot);
    this.#isStarting = true;
    await this.pacer.turn(slot);
    this.#isStarting = false;
    while (this.#hasWork()) {
      if (!this.pacer.hasTurn(slot)) await this.pacer.turn(slot);
      const lease = this.#waiting[this.#nextWaiting];
      if (lease === undefined || !this.#hasWork() || this.#slots.size > this.#concurrency) break;
      this.#nextWaiting += 1;
      const { received, message, lockedAt } = lease;
      if (message.isLockLost || this.#now() - lockedAt >= received.lockMs) {
        this.#return(received);
        continue;
      }
      this.#startHandlers();
      let hasFailed = false;
      let value: unknown;
      slot.message = message;
      this.#listeners.started(message);
      try {
        value = await this.#handle(message);
      } catch (error) {
        hasFailed = true;
        value = error;
        if (!message.hasReported(error)) this.onError(error, message);
      }
      if (message.transaction !== null) await untilDecided(message, hasFailed);
      slot.message = null;
      this.#prefetch.finished(received.value?.length ?? 0);
      if (this.#leases.has(received)) this.#finish(lease, hasFailed, value);
      this.pacer.finished();
    }
    this.#slots.delete(slot);
    if (this.stopping || this.#isPaused) this.wakeup.notify();
  }

  #finish(lease: Lease, hasFailed: boolean, value: unknown): void {
    const { received, message } = lease;
    const interruptedBy = message.isLockLost ? 'lock-lost' : 'shutdown';
    if (value === NOT_STARTED) this.#return(received);
    else if (message.wasInterrupted && this.#mayHaveCrashed(message)) this.#leases.delete(received);
    else if (message.wasInterrupted) this.#interrupt(received, interruptedBy);
    else if (hasFailed && message.isInterruption(value)) this.#interrupt(received, interruptedBy);
    // An ack without its transaction would lose the sends.
    else if (!hasFailed && message.transaction !== null) this.#finish(lease, true, message.transaction.error);
    else {
      const report = hasFailed ? describeError(value) : this.#resultOf(lease, value);
      const action = hasFailed ? 'retry' : 'ack';
      const done = (outcome: SettleOutcome): void => {
        this.#report(outcome, message);
        this.#listeners.settled(message, action, outcome, value);
      };
      this.#settle(received, action, undefined, done, report);
    }
  }

  #handle(message: HeldMessage): unknown {
    const { source, findTracer } = this.#plan;
    const handler = this.#handler;
    const tracer = findTracer();
    return tracer === null ? handler(message) : tracer.process(source, message, () => handler(message));
  }

  /** A job that this worker has lost gets no result from it: the node would take that for the late result of an acknowledged job. */
  #resultOf(lease: Lease | undefined, value: unknown, given?: Report): Report | undefined {
    if (lease === undefined || lease.isLost) return undefined;
    return given ?? this.#results.report(lease.received, value, lease.message.isChild);
  }

  #ackOf(receipt: ReceivedMessage, report: Uint8Array | undefined): CommitAck | null {
    if (!this.#leases.has(receipt)) return null;
    return { source: this.#plan.source, receipt, session: this.#session, report, isHeld: () => this.#isHeld(receipt) };
  }

  #isHeld(receipt: ReceivedMessage): boolean {
    return !this.kafka.closed && this.#leases.get(receipt)?.isLost === false;
  }

  /** A consumer that the commit did not reach needs an ordinary ack to free its prefetch. */
  #onCommitted(received: ReceivedMessage, { session, report, wait }: CommitAck, node: number): void {
    const message = this.#leases.get(received)?.message;
    this.#leases.delete(received);
    const result = decodeReport(report ?? null);
    if (message !== undefined)
      this.#listeners.settled(
        message,
        wait === undefined ? 'ack' : 'postpone',
        'ok',
        'value' in result ? result.value : undefined,
      );
    // Not before the commit: a remembered job is acknowledged again when results are turned on.
    if (report === undefined && wait === undefined) this.#results.report(received, undefined);
    if (this.#session !== null && (this.#session !== session || session.node !== node))
      this.#settle(received, 'ack', undefined, () => undefined);
  }

  /** For the calls of a handler, which may also come after its job was settled. */
  readonly #settleHeld: Settle = (receipt, action, durationMs, done, report) => {
    const lease = this.#leases.get(receipt);
    if (action === 'renew' && report !== undefined && lease === undefined) return done('stale');
    // One response answers many handlers, which may all compute next.
    const resume = (outcome: SettleOutcome): void => {
      // A stop waits for this, so that a failure is still reported.
      this.#settling += 1;
      if (lease !== undefined && action !== 'renew')
        this.#listeners.settled(lease.message, action, outcome, lease.message.settledWith);
      else if (lease !== undefined && report instanceof Uint8Array && outcome === 'ok')
        this.#listeners.progressed(lease.message, report);
      void this.pacer.turn(receipt).then(() => this.#settled(done, outcome));
    };
    this.#settle(
      receipt,
      action,
      durationMs,
      resume,
      action === 'ack' ? this.#resultOf(lease, undefined, report) : report,
    );
  };

  readonly #settle: Settle = (receipt, action, durationMs, done, report) =>
    this.#push({ receipt, action, durationMs, report, done: (outcome) => this.#settled(done, outcome) });

  #push(settlement: PendingSettlement<Report> & { readonly receipt: ReceivedMessage }): void {
    if (settlement.action !== 'renew') this.#leases.delete(settlement.receipt);
    this.#settling += 1;
    this.#settler.push(settlement);
  }

  #settled(done: (outcome: SettleOutcome) => void, outcome: SettleOutcome): void {
    this.#settling -= 1;
    done(outcome);
    if (this.stopping || this.#isPaused) this.wakeup.notify();
  }

  readonly #report = (outcome: SettleOutcome, message: HeldMessage): void => {
    if (outcome === 'ok' || outcome === 'superseded' || this.kafka.closed) return;
    const lost =
      'the lock was lost before the handler finished, so the message may be processed again unless it was cancelled';
    this.onError(
      outcome === 'stale' ? new ClientError('refused', lost, { code: 'INVALID_RECORD_STATE' }) : outcome,
      message,
    );
  };

  #scheduleRenewal(lockMs: number): void {
    const intervalMs = lockMs / RENEWALS_PER_LOCK;
    if (this.kafka.closed || (this.#renewal !== null && this.#renewal.intervalMs <= intervalMs)) return;
    this.#renewal?.timer.cancel();
    const timer = this.kafka.ports.clock.setTimer(millis(intervalMs), () => {
      this.#renewal = null;
      if (this.#leases.size + this.#settling === 0) return;
      if (this.#leases.size === 0) this.#scheduleRenewal(lockMs);
      this.#sendDue(1);
      for (const { received } of this.#leases.values()) this.#scheduleRenewal(received.lockMs);
      // Confirmations may be waiting in the socket.
      const now = this.#now();
      this.kafka.ports.clock.defer(() => {
        this.#abortUnconfirmed(now);
        void this.#renewElsewhere(now - Math.max(intervalMs / 2, lockMs / 2 - FAILOVER_MS));
      });
    });
    this.#renewal = { timer, intervalMs };
  }

  async #renewElsewhere(sentBy: number): Promise<void> {
    const overdue = this.#settler.overdue(sentBy);
    if (overdue === null) return this.#backup.reset();
    const renewed = await this.#backup.renew(overdue);
    for (const lease of this.#leases.values()) if (renewed.has(lease.received)) lease.lockedAt = this.#now();
  }

  /** A handler without a signal runs on anyway, so its worker keeps trying. */
  #abortUnconfirmed(now: number): void {
    for (const { message, received, lockedAt } of this.#leases.values())
      if (now - lockedAt >= received.lockMs && message.usesSignal) message.loseLock();
  }

  /** Between handlers a renewal does not wait for the previous one, whose response may be unread. */
  #sendDue(inFlightMax = Number.POSITIVE_INFINITY): void {
    const now = this.#now();
    for (const lease of this.#leases.values())
      if (now - lease.renewedAt >= lease.received.lockMs / RENEWALS_PER_LOCK) this.#renew(lease, inFlightMax);
    // Without a session each request would look for a node by itself.
    if (this.#session !== null) this.#settler.flush();
  }

  #renew(lease: Lease, inFlightMax = 1): void {
    if (lease.renewals >= inFlightMax || lease.message.isLockLost) return;
    lease.renewals += 1;
    lease.renewedAt = this.#now();
    this.#settle(lease.received, 'renew', undefined, (outcome) => {
      lease.renewals -= 1;
      if (outcome === 'ok') lease.lockedAt = this.#now();
      else if (!(outcome instanceof ClientError) && this.#leases.has(lease.received)) this.#lose(lease);
      lease.isDoubtful = false;
      this.#startHandlers();
    });
  }
}

/** For a handler that has not awaited its transaction. If it has failed, a transaction that was not sent yet fails with it. */
async function untilDecided(message: HeldMessage, hasFailed: boolean): Promise<void> {
  while (message.transaction?.state === 'committing' || (!hasFailed && message.transaction?.state === 'open'))
    await message.transaction.ended;
}

/** A topic that stays unknown for a whole call timeout was deleted. */
function failIfDeleted(error: unknown): never {
  if (!(error instanceof ClientError) || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error;
  throw new ClientError('refused', `the queue was deleted: ${error.message}`, { code: 'RESOURCE_NOT_FOUND' });
}
