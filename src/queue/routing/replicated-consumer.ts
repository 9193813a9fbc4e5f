/** A consumer of a replicated queue, or a single get from one. After a cancel it stays attached until what it holds is settled. */
import { OK, ok } from '../service/index.ts';
import type { Consumer, QueueError, Queues, Result, Settlement, SourcedReceipt } from '../service/index.ts';
import type { ConsumeOptions, QueueConsumer } from './api.ts';
import type { Presence } from './presence.ts';
import type { RoutingError, RoutingResult } from './result.ts';

export interface ConsumerParts {
  /** Null for a get. */
  readonly presence: Presence | null;
  readonly explain: (error: QueueError) => RoutingError;
  readonly onSettling: (settled: Promise<unknown>) => void;
  /** It is cancelled and holds nothing. */
  readonly onDone: () => void;
}

export class ReplicatedConsumer implements QueueConsumer {
  readonly #parts: ConsumerParts;
  /** Null once it is closed. A receipt must not reach a later queue of the same name. */
  #consumer: Consumer | null = null;
  #unsettled = 0;
  #cancelled = false;

  constructor(parts: ConsumerParts) {
    this.#parts = parts;
  }

  start(queues: Queues, topic: string, options: ConsumeOptions): Result<this> {
    const onEnd = (error: QueueError): void => {
      const wasCancelled = this.#cancelled;
      void this.close();
      if (!wasCancelled) options.onEnd(this.#parts.explain(error));
    };
    const started = queues.consume({
      ...options,
      sources: [{ topic }],
      onDeliveries: (deliveries) => {
        this.#unsettled += deliveries.length;
        options.onDeliveries(deliveries);
      },
      onEnd,
    });
    if (started.kind === 'error') return started;
    this.#consumer = started.value;
    if (this.#parts.presence !== null) this.#parts.presence.onLost = onEnd;
    return ok(this);
  }

  /** Delivers what is ready now, within the prefetch. False if a leader did not respond in time. */
  async drain(): Promise<boolean> {
    return (await this.#consumer?.drain()) ?? true;
  }

  settle(delivery: SourcedReceipt, settlement: Settlement): Promise<RoutingResult> {
    if (this.#consumer === null) return Promise.resolve(OK);
    const settled = this.#consumer.settle(delivery, settlement);
    // A lingering ack makes no message ready, so later calls need not wait for it.
    if (settlement.kind !== 'ack' || settlement.mayLinger !== true) this.#parts.onSettling(settled);
    if (settlement.kind !== 'renew') this.#unsettled -= 1;
    if (this.#cancelled && this.#unsettled <= 0) this.#release();
    return settled;
  }

  setPrefetch(prefetch: number): void {
    this.#consumer?.setPrefetch(prefetch);
  }

  setCredit(credit: number): void {
    this.#consumer?.setCredit(credit);
  }

  cancel(): Promise<void> {
    this.#cancelled = true;
    if (this.#unsettled > 0) this.#consumer?.setSources([]);
    else this.#release();
    return this.#parts.presence?.leave() ?? Promise.resolve();
  }

  close(): Promise<void> {
    this.#unsettled = 0;
    return this.cancel();
  }

  #release(): void {
    this.#consumer?.close();
    this.#consumer = null;
    this.#parts.onDone();
  }
}
