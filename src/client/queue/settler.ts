/** Sends the settlements of one turn in one request, and retries those without a definite result on other nodes. */
import { keptCopy } from '../../../storage/batch/index.ts';
import { QUEUE_LIMITS } from '../../kafka-wire/index.ts';
import { REPORT_LIMITS } from '../../message/index.ts';
import type { ErrorDetails } from '../../message/index.ts';
import { ClientError } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { isFromFormerCluster, settleMessages } from './queue-requests.ts';
import type { QueueSource, Receipt, ResultsListener, Settlement, SettleResult } from './queue-requests.ts';
import { queueNode } from './queue-route.ts';

/** `superseded`: a retry found the receipt stale, most likely because the first attempt was applied. */
export type SettleOutcome = SettleResult | 'superseded';

/** A result or progress is encoded already. */
export type Report = Uint8Array | ErrorDetails;

export interface PendingSettlement<Form = Uint8Array> extends Omit<Settlement, 'report'> {
  readonly report?: Form | undefined;
  readonly done: (outcome: SettleOutcome) => void;
}

/** A consumer on a node. Its prefetch is freed only by settlements that go to that node. */
export interface ConsumerSession {
  readonly id: string;
  readonly node: number;
  /** The node may have missed a settlement, so the consumer must be replaced. */
  drop(): void;
}

/** Messages whose settlements or renewals wait for these nodes. */
export interface Overdue {
  readonly nodes: readonly number[];
  readonly receipts: readonly Receipt[];
}

interface Batch {
  readonly sentAt: number;
  /** Those without a definite result. */
  open: readonly PendingSettlement[];
  /** Of the latest attempt. */
  node: number | null;
}

const IN_FLIGHT_MAX = 4;

export class Settler {
  session: ConsumerSession | null = null;
  results: ResultsListener | null = null;
  /** Moving average of the successful requests. */
  roundTripMs = 0;
  readonly #kafka: KafkaClient;
  readonly #source: QueueSource;
  readonly #waiting: PendingSettlement[] = [];
  readonly #inFlight = new Set<Batch>();
  #isScheduled = false;

  constructor(kafka: KafkaClient, source: QueueSource) {
    this.#kafka = kafka;
    this.#source = source;
  }

  push(settlement: PendingSettlement<Report>): void {
    const { report } = settlement;
    if (report === undefined || report instanceof Uint8Array) this.#waiting.push(settlement as PendingSettlement);
    else {
      const stack = this.#kafka.ports.sendsStacks === true ? report.stack : null;
      this.#waiting.push({ ...settlement, report: keptCopy(JSON.stringify({ ...report, stack })) });
    }
    this.#schedule();
  }

  /** Sends what waits at once. While handlers block the event loop, the turn does not end and no response is read. */
  flush(): void {
    while (this.#waiting.length > 0) this.#sendNext();
  }

  /** Null unless a request from `sentBy` or earlier is still open. Then all later ones wait too. */
  overdue(sentBy: number): Overdue | null {
    const batches = [...this.#inFlight];
    const late = batches.filter(({ sentAt }) => sentAt <= sentBy);
    if (late.length === 0) return null;
    const pending = [...batches.flatMap(({ open }) => open), ...this.#waiting];
    const receipts = [...new Set(pending.map(({ receipt }) => receipt))].slice(0, QUEUE_LIMITS.messages);
    return { nodes: late.flatMap(({ node }) => node ?? []), receipts };
  }

  #sendNext(): void {
    void this.#send(this.#waiting.splice(0, this.#countThatFits()));
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0 || this.#inFlight.size >= IN_FLIGHT_MAX) return;
    this.#isScheduled = true;
    this.#kafka.ports.clock.defer(() => {
      this.#isScheduled = false;
      if (this.#waiting.length > 0) this.#sendNext();
      this.#schedule();
    });
  }

  #countThatFits(): number {
    let bytes = 0;
    const over = this.#waiting.findIndex(
      ({ report }, at) => at === QUEUE_LIMITS.messages || (bytes += report?.length ?? 0) > REPORT_LIMITS.request,
    );
    return over < 0 ? this.#waiting.length : over;
  }

  async #send(settlements: readonly PendingSettlement[]): Promise<void> {
    const batch: Batch = { sentAt: this.#kafka.ports.clock.now(), open: settlements, node: null };
    const attempt = async (): Promise<void> => {
      const { session } = this;
      const isRetry = batch.node !== null;
      batch.node = session?.node ?? (await queueNode(this.#kafka, this.#source.topic, batch.node));
      const results = await this.#request(batch.node, batch.open, session);
      const retriable = results.find((result) => result instanceof ClientError && result.retriable);
      batch.open = batch.open.filter(({ receipt, done }, at) => {
        const result = results[at] ?? 'stale';
        if (result instanceof ClientError && result.retriable) return true;
        done(isRetry && result === 'stale' && !isFromFormerCluster(this.#kafka, receipt) ? 'superseded' : result);
        return false;
      });
      if (retriable instanceof ClientError) throw retriable;
    };
    this.#inFlight.add(batch);
    try {
      // A settlement frees memory, and its job would run again without it.
      await this.#kafka.retry(attempt, undefined, () => false);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      for (const { done } of batch.open) done(error);
    }
    this.#inFlight.delete(batch);
    this.#schedule();
  }

  async #request(
    node: number,
    settlements: readonly Settlement[],
    session: ConsumerSession | null,
  ): Promise<readonly SettleResult[]> {
    const { clock } = this.#kafka.ports;
    const sentAt = clock.now();
    try {
      const results = await settleMessages(this.#kafka, node, this.#source, settlements, {
        consumerId: session?.id,
        results: this.results,
      });
      this.roundTripMs += (clock.now() - sentAt - this.roundTripMs) / 4;
      return results;
    } catch (error) {
      session?.drop();
      throw error;
    }
  }
}
