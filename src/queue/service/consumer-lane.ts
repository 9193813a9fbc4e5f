/** One partition of a consumer, on the consumer's node: what it holds there, and what it has asked the leader for. */
import type * as engine from '../index.ts';
import { CONSUME } from './leader-consume.ts';
import type { ConsumeCommand, ConsumeEvent, ConsumeRequest, RelayedDelivery } from './leader-consume.ts';
import type { Source } from './messages.ts';
import type { PartitionRef } from './queue-service.ts';
import { Attachment } from './relay/router.ts';
import type { Router } from './relay/router.ts';
import { ok } from './result.ts';
import type { QueueError, Result } from './result.ts';
import type { SettlementOwner } from './settler.ts';

export interface LaneOwner {
  onDeliveries(lane: ConsumerLane, deliveries: readonly RelayedDelivery[]): void;
  onRevoked(lane: ConsumerLane, receipts: readonly engine.Receipt[]): void;
  /** Its credit or what it knows of ready messages has changed. */
  onChange(): void;
  onEnd(lane: ConsumerLane, error: QueueError): void;
}

export class ConsumerLane implements SettlementOwner {
  readonly source: Source;
  readonly target: PartitionRef;
  /** Tokens by offset of the deliveries that count against the prefetch. */
  readonly held = new Map<number, number>();
  /** Deliveries whose settlement is not confirmed yet. They are reclaimed too, or a failover would release them. */
  readonly settling = new Set<readonly engine.Receipt[]>();
  /** False: it gets no credit, and is kept only for what it holds. */
  isActive = true;
  /** Messages that may still arrive. */
  granted = 0;
  /** Whether the leader may have unused credit. */
  hasCredit = false;
  /** `take` commands without a response. */
  taking = 0;
  /** Of the next ready message. Null: there is none, and the leader will announce one. */
  priority: number | null | 'unknown' = 'unknown';
  readonly #owner: LaneOwner;
  readonly #attachment: Attachment<ConsumeCommand, ConsumeEvent>;
  readonly #acquiring = new Map<number, (result: Result<RelayedDelivery | null>) => void>();
  #closed = false;

  constructor(
    router: Router,
    place: { readonly source: Source; readonly target: PartitionRef },
    request: Omit<ConsumeRequest, 'reclaim'>,
    owner: LaneOwner,
  ) {
    this.source = place.source;
    this.target = place.target;
    this.#owner = owner;
    this.#attachment = new Attachment(router, CONSUME, place.target, {
      request: (): ConsumeRequest => ({ ...request, reclaim: this.#receipts() }),
      onReopened: () => {
        for (const offset of this.#acquiring.keys()) this.#attachment.send({ kind: 'acquire', offset });
        owner.onChange();
      },
      onMessage: (event) => this.#onEvent(event),
      onInterrupted: () => this.#onInterrupted(),
      onEnd: (result) => {
        if (result.kind === 'error' && !this.#closed) owner.onEnd(this, result);
      },
    });
  }

  get isOpen(): boolean {
    return this.#attachment.isOpen;
  }

  get isUnused(): boolean {
    return this.held.size + this.settling.size + this.granted + this.#acquiring.size === 0;
  }

  onSettled(): void {
    if (!this.isActive) this.#owner.onChange();
  }

  addCredit(count: number): void {
    this.granted += count;
    this.hasCredit = true;
    this.#attachment.send({ kind: 'credit', count });
  }

  /** With 0 it only takes the credit back and learns the priority. */
  take(count: number): void {
    this.granted += count;
    this.hasCredit = false;
    this.taking += 1;
    this.#attachment.send({ kind: 'take', count });
  }

  /** One call per offset at a time. */
  acquire(offset: number): Promise<Result<RelayedDelivery | null>> {
    if (this.#acquiring.has(offset)) return Promise.resolve(ok(null));
    this.#attachment.send({ kind: 'acquire', offset });
    return new Promise((resolve) => this.#acquiring.set(offset, resolve));
  }

  abandonAcquire(offset: number, error: QueueError): void {
    this.#acquiring.get(offset)?.(error);
    this.#acquiring.delete(offset);
  }

  close(release: boolean, error: QueueError): void {
    this.#closed = true;
    for (const offset of this.#acquiring.keys()) this.abandonAcquire(offset, error);
    if (!this.isOpen) return this.#attachment.stop();
    this.#attachment.send({ kind: 'close', seen: this.#receipts().map(({ offset }) => offset), release });
  }

  #receipts(): engine.Receipt[] {
    return [...[...this.held].map(([offset, token]) => ({ offset, token })), ...[...this.settling].flat()];
  }

  #onInterrupted(): void {
    if (this.#closed) return this.#attachment.stop();
    this.granted = 0;
    this.taking = 0;
    this.hasCredit = false;
    this.priority = 'unknown';
    this.#owner.onChange();
  }

  #onEvent(event: ConsumeEvent): void {
    if (this.#closed) return;
    switch (event.kind) {
      case 'deliveries':
        this.granted -= event.deliveries.length;
        this.#owner.onDeliveries(this, event.deliveries);
        break;
      case 'taken':
        this.granted -= event.unused;
        this.taking -= 1;
        this.priority = event.priority;
        break;
      case 'available':
        this.priority = event.priority;
        break;
      case 'acquired':
        this.#onAcquired(event.offset, event.delivery);
        break;
      case 'revoked':
        this.#owner.onRevoked(this, event.receipts);
    }
    this.#owner.onChange();
  }

  /** If the caller has timed out, the lock is left to expire. */
  #onAcquired(offset: number, delivery: RelayedDelivery | null): void {
    const resolve = this.#acquiring.get(offset);
    this.#acquiring.delete(offset);
    if (resolve !== undefined && delivery !== null) this.held.set(offset, delivery.token);
    resolve?.(ok(delivery));
  }
}
