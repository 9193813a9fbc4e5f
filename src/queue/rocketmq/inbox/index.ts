/**
 * Serves the long polls of one connection for one group, topic, selector and lock duration, with one consumer of the queue service.
 * Only RocketMQ's gRPC protocol loads this module.
 *
 * The consumer has credit only while a call waits. It stays attached between calls, so its locks survive a leader change.
 */
import { millis } from '../../../../raft/index.ts';
import type { Filter } from '../../../message/index.ts';
import type { Clock, Timer } from '../../../platform/ports/index.ts';
import { ok, queueError } from '../../service/index.ts';
import type {
  Congestion,
  CloseReport,
  Consumer,
  Delivery,
  QueueError,
  Queues,
  Receipt,
  Result,
  Settlement,
  Source,
  StartPosition,
} from '../../service/index.ts';

/** Most unsettled messages. */
const HELD_MAX = 20_000;
/** How long the first messages of a response wait for those of other partitions. */
const GATHER = millis(50);
const SKIP_CREDIT_MAX = 1024;
const REMEMBERED_ATTEMPTS = 16;
/** Most messages on their way at once, whatever the number of waiting calls. */
const CREDIT_MAX = 128;
/** The memory of a consumer for each partition, and for each unsettled message. */
const PARTITION_BYTES = 2048;
const HELD_BYTES = 256;
const NO_MEMORY = queueError(
  'full',
  "consumers and unacknowledged messages fill this user's share of memory.budget.bytes; acknowledge messages or close consumers",
);
const UNSEEN: Settlement = { kind: 'release', uncounted: true };

export interface InboxOptions {
  readonly connection: {
    /** Call {@link Inbox.updateCredit} when it changes. */
    readonly congestion: Congestion;
    retain(bytes: number): boolean;
    unretain(bytes: number): void;
  };
  readonly partitions: number;
  /** Asked again when the ACLs change. */
  readonly authorize: () => QueueError | null;
  readonly group: string;
  readonly source: Source;
  /** For a queue, which other groups and protocols share: messages that do not match stay for them. May be empty. */
  readonly selector: string;
  readonly start: StartPosition;
  readonly lockMs: number;
  /** For a push consumer: its messages are released when it goes away. Otherwise they stay locked. */
  readonly releasesOnClose: boolean;
}

export interface Receive {
  readonly max: number;
  readonly waitMs: number;
  /** A push consumer uses it again if it got no response. May be empty. */
  readonly attemptId: string;
  /** For the group's own subscription: messages that do not match are finished. The latest filter applies. */
  readonly filter: Filter | null;
  /** Called once, unless the receive is cancelled. */
  readonly respond: (result: Result<readonly Delivery[]>) => void;
}

const keyOf = ({ partition, offset, token }: Receipt): string => `${partition}:${offset}:${token}`;

export interface InboxClose {
  /** Whatever `releasesOnClose` says. A simple consumer's messages otherwise stay locked. */
  readonly releasesAll?: boolean;
  /** Absent if the client is lost. */
  readonly report?: CloseReport | undefined;
}

export class Inbox {
  readonly #clock: Clock;
  readonly #options: InboxOptions;
  readonly #consumer: Consumer | null = null;
  /** Oldest first. */
  readonly #waiting = new Map<Receive, Timer>();
  readonly #held = new Set<string>();
  /** What the latest responses carried, by attempt id. */
  readonly #attempts = new Map<string, readonly Receipt[]>();
  /** Further credit, which grows while the filter skips everything. */
  #skipCredit = 0;
  #gathered: Delivery[] = [];
  #gathering: Timer | null = null;
  #filter: Filter | null = null;
  #failure: QueueError | null = null;
  #closed = false;
  #retainedBytes = 0;

  constructor(queues: Queues, clock: Clock, options: InboxOptions) {
    this.#clock = clock;
    this.#options = options;
    const { source, start, lockMs, selector, authorize } = options;
    if (!this.#retain(0)) {
      this.#failure = NO_MEMORY;
      return;
    }
    const consumer = queues.consume({
      sources: [source],
      start,
      lockMs,
      authorize,
      mobility: options.releasesOnClose ? undefined : { kind: 'receipt' },
      prefetch: HELD_MAX,
      credit: 0,
      ...(selector !== '' && { selector }),
      onDeliveries: (deliveries) => this.#onDeliveries(deliveries),
      onRevoked: (receipts) => {
        for (const receipt of receipts) this.#consumer?.forget(receipt);
        const revoked = new Set(receipts.map(keyOf));
        for (const key of revoked) this.#held.delete(key);
        this.#gathered = this.#gathered.filter((each) => !revoked.has(keyOf(each)));
      },
      onEnd: (error) => {
        this.#failure = error;
        this.close();
      },
    });
    this.#consumer = consumer.kind === 'ok' ? consumer.value : null;
    if (consumer.kind === 'error') this.#failure = consumer;
  }

  /** It can deliver no more, and a new one could. Messages that were settled over other connections still count as held. */
  get isSpent(): boolean {
    return this.#closed || this.#failure !== null || (!this.#options.releasesOnClose && this.#held.size >= HELD_MAX);
  }

  get group(): string {
    return this.#options.group;
  }

  /** Null once it has ended. */
  get usage(): { readonly topic: string; readonly unacknowledged: number } | null {
    if (this.#closed || this.#consumer === null) return null;
    return { topic: this.#options.source.topic, unacknowledged: this.#held.size };
  }

  get isIdle(): boolean {
    return this.#waiting.size === 0 && this.#held.size === 0;
  }

  /** Returns a function that cancels it. */
  receive(receive: Receive): () => void {
    const refusal = this.#failure ?? (this.#retain(this.#missing() + receive.max) ? null : NO_MEMORY);
    if (refusal !== null) {
      receive.respond(refusal);
      return () => undefined;
    }
    for (const lost of this.#attempts.get(receive.attemptId) ?? []) void this.settle(lost, UNSEEN);
    this.#filter = receive.filter;
    const timer = this.#clock.setTimer(millis(receive.waitMs), () => {
      this.#distribute();
      if (this.#remove(receive)) receive.respond(ok([]));
    });
    this.#waiting.set(receive, timer);
    this.updateCredit();
    return () => void this.#remove(receive);
  }

  /** Null if it does not hold the message. */
  settle(receipt: Receipt, settlement: Settlement): Promise<Result> | null {
    if (this.#consumer === null || this.#closed || !this.#held.has(keyOf(receipt))) return null;
    if (settlement.kind !== 'renew') this.#held.delete(keyOf(receipt));
    return this.#consumer.settle({ ...receipt, source: this.#options.source }, settlement);
  }

  close({ releasesAll = false, report }: InboxClose = {}): void {
    if (this.#closed) return;
    if (report !== undefined) this.#consumer?.reportClose?.(report);
    this.#closed = true;
    this.#options.connection.unretain(this.#retainedBytes);
    for (const receive of this.#waiting.keys()) if (this.#remove(receive)) receive.respond(this.#failure ?? ok([]));
    this.#distribute();
    this.#consumer?.close(releasesAll || this.#options.releasesOnClose ? 'release' : 'keep');
  }

  updateCredit(): void {
    const missing = Math.min(this.#missing(), CREDIT_MAX);
    const credit = missing === 0 ? 0 : missing + this.#skipCredit;
    if (!this.#closed) this.#consumer?.setCredit(credit, this.#options.connection.congestion);
  }

  #remove(receive: Receive): boolean {
    this.#waiting.get(receive)?.cancel();
    const wasWaiting = this.#waiting.delete(receive);
    if (wasWaiting) this.updateCredit();
    return wasWaiting;
  }

  #missing(): number {
    let wanted = 0;
    for (const { max } of this.#waiting.keys()) wanted += max;
    return Math.max(0, wanted - this.#gathered.length);
  }

  /** Charges the held messages and those that are asked for. */
  #retain(wanted: number): boolean {
    const { connection, partitions, selector } = this.#options;
    const bytes = (partitions + 1) * PARTITION_BYTES + 8 * selector.length + (this.#held.size + wanted) * HELD_BYTES;
    const fits = connection.retain(bytes - this.#retainedBytes);
    if (fits) this.#retainedBytes = bytes;
    return fits;
  }

  #onDeliveries(deliveries: readonly Delivery[]): void {
    for (const delivery of deliveries) {
      if (this.#filter?.matches(delivery.headers) !== false) this.#gathered.push(delivery);
      // If this fails, the message comes again and is skipped then.
      else void this.#consumer?.settle(delivery, { kind: 'ack', filtered: true, mayLinger: true });
    }
    this.#skipCredit = this.#gathered.length > 0 ? 0 : Math.min(this.#skipCredit + deliveries.length, SKIP_CREDIT_MAX);
    // Gathered messages do not count as unsent, so a congested connection would get credit for one after the other.
    const gatheredMax = this.#options.connection.congestion === 'none' ? CREDIT_MAX : 1;
    if (this.#missing() === 0 || this.#gathered.length >= gatheredMax) return this.#distribute();
    this.updateCredit();
    if (this.#gathered.length === 0 || this.#gathering !== null) return;
    const gathering = this.#clock.setTimer(GATHER, () => this.#distribute());
    this.#gathering = gathering;
    void this.#consumer?.drain().then(() => {
      if (this.#gathering === gathering) this.#distribute();
      this.updateCredit();
    });
  }

  #distribute(): void {
    this.#gathering?.cancel();
    this.#gathering = null;
    for (const receive of this.#waiting.keys()) {
      if (this.#gathered.length === 0) return;
      const deliveries = this.#gathered.splice(0, receive.max);
      for (const delivery of deliveries) this.#held.add(keyOf(delivery));
      this.#remember(receive, deliveries);
      this.#remove(receive);
      receive.respond(ok(deliveries));
    }
    for (const unsent of this.#gathered.splice(0)) void this.#consumer?.settle(unsent, UNSEEN);
  }

  #remember({ attemptId }: Receive, deliveries: readonly Delivery[]): void {
    if (attemptId === '') return;
    const [oldest = ''] = this.#attempts.keys();
    if (this.#attempts.size >= REMEMBERED_ATTEMPTS) this.#attempts.delete(oldest);
    this.#attempts.set(
      attemptId,
      deliveries.map(({ partition, offset, token }) => ({ partition, offset, token })),
    );
  }
}
