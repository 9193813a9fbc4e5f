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
 */
import { millis } from '../../../raft/index.ts';
import type { Timer } from '../../platform/ports/index.ts';
import { ClientError } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { applyConfigs } from '../queue/declare.ts';
import { receiveMessages, settleMessages } from '../queue/queue-requests.ts';
import type { QueueSource, ReceivedMessage } from '../queue/queue-requests.ts';
import { queueNode } from '../queue/queue-route.ts';
import { Settler } from '../queue/settler.ts';
import type { ConsumerSession, SettleOutcome } from '../queue/settler.ts';
import { BackgroundTask } from './background-task.ts';
import { HeldMessage } from './held-message.ts';
import type { Settle } from './held-message.ts';
import { AdaptivePrefetch } from './prefetch.ts';
import type { QueueMessage } from './queue-types.ts';
import type { ErrorListener, Handler } from './topic-types.ts';

const POLL_WAIT_MS = 2000;
/** A lock is looked at this often during its duration, and renewed once that fraction has passed. */
const RENEWALS_PER_LOCK = 4;

export interface WorkerPlan {
  readonly source: QueueSource;
  readonly handler: Handler<QueueMessage>;
  readonly concurrency: number;
  readonly prefetch: number | undefined;
  readonly lockMs: number | undefined;
  /** Applied before the first message is taken. */
  readonly configs: Readonly<Record<string, string>>;
  readonly onError: ErrorListener;
}

interface Lease {
  readonly received: ReceivedMessage;
  readonly message: HeldMessage;
  lockedAt: number;
  isRenewing: boolean;
}

interface Session extends ConsumerSession {
  readonly poller: KafkaClient;
}

export class QueueWorker extends BackgroundTask {
  readonly #plan: WorkerPlan;
  readonly #settler: Settler;
  readonly #prefetch: AdaptivePrefetch;
  /** Waiting or running, and not settled yet. */
  readonly #leases = new Map<ReceivedMessage, Lease>();
  #waiting: Lease[] = [];
  #nextWaiting = 0;
  #running = 0;
  #settling = 0;
  #session: Session | null = null;
  #failedNode: number | null = null;
  #renewal: { readonly timer: Timer; readonly intervalMs: number } | null = null;

  constructor(parent: KafkaClient, plan: WorkerPlan) {
    super(parent, plan.onError);
    this.#plan = plan;
    this.#settler = new Settler(this.kafka, plan.source);
    this.#prefetch = new AdaptivePrefetch(plan.concurrency, this.#now());
    this.kafka.onClose(() => this.#renewal?.timer.cancel());
  }

  protected async run(): Promise<void> {
    let isConfigured = false;
    const polling = this.repeat(async () => {
      if (!isConfigured) await applyConfigs(this.kafka, this.#plan.source, this.#plan.configs);
      isConfigured = true;
      await this.kafka.retry(() => this.#poll()).catch(failIfDeleted);
    });
    await this.untilStopping(polling);
    await this.#leave();
    await Promise.allSettled([polling]);
    // The last poll may have brought more.
    if (this.#nextWaiting < this.#waiting.length) await this.#leave();
    while (this.#running + this.#settling > 0) await this.wakeup.wait();
    await polling;
  }

  #now(): number {
    return this.kafka.ports.clock.now();
  }

  async #poll(): Promise<void> {
    const { source, prefetch = this.#prefetch.current(this.#now(), this.#settler.roundTripMs), lockMs } = this.#plan;
    if (this.stopping) return;
    const inherited = this.#session === null ? [...this.#leases.values()] : [];
    const session = this.#session ?? this.#open(await queueNode(this.kafka, source.topic, this.#failedNode));
    try {
      const request = { consumerId: session.id, max: prefetch, waitMs: POLL_WAIT_MS, lockMs };
      if (!this.stopping) this.#accept(await receiveMessages(session.poller, session.node, source, request));
      // A renewal makes the new consumer their holder, so they are released at once if this worker dies.
      for (const lease of inherited) if (this.#leases.has(lease.received)) this.#renew(lease);
    } catch (error) {
      // The settler has dropped the session, which closed its connection.
      if (this.#session !== session) return;
      session.drop();
      throw error;
    }
  }

  #open(node: number): Session {
    const id = Buffer.from(this.kafka.ports.random.bytes(16)).toString('hex');
    const session: Session = { id, node, poller: this.kafka.fork(), drop: () => this.#drop(session) };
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
    if (this.#leases.size === 0) return;
    // If the node is alive, this stops it from releasing what is still being worked on.
    const closer = this.kafka.fork();
    const closing = settleMessages(closer, session.node, this.#plan.source, [], {
      consumerId: session.id,
      close: true,
    });
    void Promise.allSettled([closing]).then(() => closer.close());
    for (const lease of this.#leases.values()) this.#renew(lease);
  }

  /** Ends deliveries, and in the same request returns the messages that were not started. */
  async #leave(): Promise<void> {
    const unstarted = this.#waiting.slice(this.#nextWaiting).map(({ received }) => received);
    [this.#waiting, this.#nextWaiting] = [[], 0];
    for (const received of unstarted) this.#leases.delete(received);
    const session = this.#session;
    if (session !== null) {
      const returns = unstarted.map((receipt) => ({ receipt, action: 'return' as const }));
      const closing = { consumerId: session.id, close: true, untilDisconnect: true };
      const [result] = await Promise.allSettled([
        settleMessages(this.kafka, session.node, this.#plan.source, returns, closing),
      ]);
      if (result.status === 'fulfilled' && !result.value.some((each) => each instanceof ClientError)) return;
      session.drop();
    }
    for (const received of unstarted) this.#settle(received, 'return', undefined, () => undefined);
  }

  #accept(messages: readonly ReceivedMessage[]): void {
    if (messages.length === 0) return;
    const lockedAt = this.#now();
    [this.#waiting, this.#nextWaiting] = [this.#waiting.slice(this.#nextWaiting), 0];
    for (const received of messages) {
      const message = new HeldMessage(this.#plan.source.topic, received, this.#settle);
      const lease = { received, message, lockedAt, isRenewing: false };
      this.#leases.set(received, lease);
      this.#waiting.push(lease);
      this.#scheduleRenewal(received.lockMs);
    }
    while (!this.stopping && this.#running < this.#plan.concurrency && this.#nextWaiting < this.#waiting.length)
      void this.#work();
  }

  async #work(): Promise<void> {
    this.#running += 1;
    while (!this.stopping) {
      const lease = this.#waiting[this.#nextWaiting];
      if (lease === undefined) break;
      this.#nextWaiting += 1;
      const { received, message, lockedAt } = lease;
      if (message.lockLost || this.#now() - lockedAt >= received.lockMs) {
        this.#settle(received, 'return', undefined, () => undefined);
        continue;
      }
      let hasFailed = false;
      try {
        await this.#plan.handler(message);
      } catch (error) {
        hasFailed = true;
        this.onError(error, message);
      }
      this.#prefetch.finished(received.value?.length ?? 0);
      if (this.#leases.has(received))
        this.#settle(received, hasFailed ? 'retry' : 'ack', undefined, (outcome) => this.#report(outcome, message));
    }
    this.#running -= 1;
    if (this.stopping) this.wakeup.notify();
  }

  readonly #settle: Settle = (receipt, action, durationMs, done) => {
    if (action !== 'renew') this.#leases.delete(receipt);
    this.#settling += 1;
    const settled = (outcome: SettleOutcome): void => {
      this.#settling -= 1;
      done(outcome);
      if (this.stopping) this.wakeup.notify();
    };
    this.#settler.push({ receipt, action, durationMs, done: settled });
  };

  #report(outcome: SettleOutcome, message: HeldMessage): void {
    if (outcome === 'ok' || outcome === 'superseded' || this.kafka.closed) return;
    const lost = 'the lock was lost before the handler finished, so the message may be processed again';
    this.onError(
      outcome === 'stale' ? new ClientError('refused', lost, { code: 'INVALID_RECORD_STATE' }) : outcome,
      message,
    );
  }

  #scheduleRenewal(lockMs: number): void {
    const intervalMs = lockMs / RENEWALS_PER_LOCK;
    if (this.kafka.closed || (this.#renewal !== null && this.#renewal.intervalMs <= intervalMs)) return;
    this.#renewal?.timer.cancel();
    const timer = this.kafka.ports.clock.setTimer(millis(intervalMs), () => {
      this.#renewal = null;
      const now = this.#now();
      for (const lease of this.#leases.values()) {
        if (now - lease.lockedAt >= lease.received.lockMs / RENEWALS_PER_LOCK) this.#renew(lease);
        this.#scheduleRenewal(lease.received.lockMs);
      }
    });
    this.#renewal = { timer, intervalMs };
  }

  #renew(lease: Lease): void {
    if (lease.isRenewing || lease.message.lockLost) return;
    lease.isRenewing = true;
    this.#settle(lease.received, 'renew', undefined, (outcome) => {
      lease.isRenewing = false;
      if (outcome === 'ok') lease.lockedAt = this.#now();
      else if (!(outcome instanceof ClientError) && this.#leases.has(lease.received)) lease.message.lockLost = true;
    });
  }
}

/** A topic that stays unknown for a whole call timeout was deleted. */
function failIfDeleted(error: unknown): never {
  if (!(error instanceof ClientError) || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error;
  throw new ClientError('refused', `the queue was deleted: ${error.message}`, { code: 'RESOURCE_NOT_FOUND' });
}
