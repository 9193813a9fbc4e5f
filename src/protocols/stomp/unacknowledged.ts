/** The messages that a connection has received and not yet acknowledged, by the id that ACK and NACK name. */
import { headerText } from '../../message/index.ts';
import type { QueueConsumer, RoutedTransaction } from '../../queue/routing/index.ts';
import type { Delivery, Settlement, SourcedReceipt } from '../../queue/service/index.ts';
import { UNACKNOWLEDGED_BYTES } from '../../server/index.ts';
import type { MemoryCharge } from '../../server/index.ts';
import { isRabbitMq } from './destination.ts';
import { endsGroup } from './message-mapping.ts';
import { firstRefusal } from './step.ts';
import type { Outcome } from './step.ts';
import type { SubscriptionRequest } from './subscription-request.ts';

export interface Subscription extends SubscriptionRequest {
  readonly queue: string;
  /** As in RabbitMQ, NACK with `requeue` does not count towards the delivery limit of a quorum queue. */
  readonly isQuorum: boolean;
  readonly consumer: QueueConsumer;
  readonly memory: number;
  /** In the order of delivery. */
  pending: Set<Pending>;
  /** Acknowledged in open transactions. They do not count against the prefetch, or a transaction could never span more. */
  inTransactions: number;
  isClosed: boolean;
}

export interface Pending {
  /** Its `message-id`, which a later message may have again. */
  readonly id: string;
  /** Its `ack` header, which names only this delivery. */
  readonly ackId: string;
  readonly endsGroup: boolean;
  readonly sequence: number;
  readonly subscription: Subscription;
  readonly receipt: SourcedReceipt;
}

/** It has no receipt, so it may linger to share a later commit. */
export const LINGERING_ACK = { kind: 'ack', mayLinger: true } as const;
export const REQUEUE: Settlement = { kind: 'release', delayMs: 0 };
/** Delivered again, without counting towards the delivery limit. */
export const RETURN = { kind: 'release', delayMs: 0, failed: false } as const;

/** Every version and client passes these characters unchanged. */
const PLAIN_ID = /^[!-[\]-~]{1,255}$/;

/** The producer's id if there is a usable one. */
export function messageIdOf({ headers, source, partition, offset, timestamp }: Delivery): string {
  const own = headerText(headers, 'message-id');
  return own !== null && PLAIN_ID.test(own) ? own : `${source.topic}-${partition}-${offset}-${timestamp.toString(36)}`;
}

const memoryOf = ({ id }: Pending): number => 2 * (UNACKNOWLEDGED_BYTES + id.length);

function settlementOf(pending: Pending, asked: Settlement): Settlement {
  if (asked.kind === 'ack' && pending.endsGroup) return { ...asked, endsGroup: true };
  return asked === REQUEUE && pending.subscription.isQuorum ? RETURN : asked;
}

export function settlementsOf(taken: readonly Pending[], asked: Settlement): RoutedTransaction['settlements'] {
  return taken.map((each) => ({
    consumer: each.subscription.consumer,
    receipt: each.receipt,
    settlement: settlementOf(each, asked),
  }));
}

export class Unacknowledged {
  readonly #byId = new Map<string, Pending>();
  readonly #memory: MemoryCharge;
  readonly #onRoom: () => void;
  #sequence = 0;

  /** @param onRoom overdrawn memory was freed */
  constructor(memory: MemoryCharge, onRoom: () => void) {
    this.#memory = memory;
    this.#onRoom = onRoom;
  }

  /** No other unacknowledged message of the connection has either of its ids. */
  add(subscription: Subscription, delivery: Delivery): Pending {
    const { source, partition, offset, token } = delivery;
    const sequence = (this.#sequence += 1);
    let id = messageIdOf(delivery);
    while (this.#byId.has(id)) id += `~${sequence}`;
    let ackId = `${id}~${sequence}`;
    while (this.#byId.has(ackId)) ackId += `~${sequence}`;
    const receipt = { source, partition, offset, token };
    const pending = { id, ackId, endsGroup: endsGroup(delivery), sequence, subscription, receipt };
    this.#byId.set(id, pending).set(ackId, pending);
    subscription.pending.add(pending);
    this.#memory.force(memoryOf(pending));
    return pending;
  }

  /** Whether the message came from one of RabbitMQ's destinations. */
  isRabbitMq(id: string): boolean {
    const pending = this.#byId.get(id);
    return pending !== undefined && isRabbitMq(pending.subscription.destination);
  }

  /** Takes the message, and in mode `client` with `isCumulative` all before it. Empty if the id is unknown or already taken. */
  take(id: string, isCumulative: boolean): readonly Pending[] {
    const last = this.#byId.get(id);
    if (last?.subscription.pending.has(last) !== true) return [];
    const { pending, ack } = last.subscription;
    const taken: Pending[] = [];
    for (const each of isCumulative && ack === 'client' ? pending : [last]) {
      pending.delete(each);
      taken.push(each);
      if (each === last) break;
    }
    return taken;
  }

  /** Counts taken messages as held by a transaction (1), or no longer (-1). */
  hold(taken: readonly Pending[], sign: 1 | -1): void {
    const subscription = taken[0]?.subscription;
    if (subscription === undefined) return;
    subscription.inTransactions += sign * taken.length;
    subscription.consumer.setPrefetch(subscription.prefetch + subscription.inTransactions);
  }

  /** After ABORT. As in ActiveMQ, the messages are not delivered again: the client still holds them. */
  restore(taken: readonly Pending[]): void {
    for (const each of taken) {
      if (each.subscription.isClosed) void this.settle([each], RETURN);
      else each.subscription.pending.add(each);
    }
    for (const subscription of new Set(taken.map((each) => each.subscription)))
      subscription.pending = new Set([...subscription.pending].sort((left, right) => left.sequence - right.sequence));
  }

  settle(taken: readonly Pending[], settlement: Settlement): Promise<Outcome> {
    const settled = taken.map((each) =>
      each.subscription.consumer.settle(each.receipt, settlementOf(each, settlement)),
    );
    this.forget(taken);
    return (settled.length === 1 ? settled[0] : undefined) ?? firstRefusal(settled);
  }

  forget(taken: readonly Pending[]): void {
    const wasOverdrawn = this.#memory.isOverdrawn;
    for (const pending of taken) {
      this.#memory.remove(memoryOf(pending));
      this.#byId.delete(pending.id);
      this.#byId.delete(pending.ackId);
    }
    if (wasOverdrawn) this.#onRoom();
  }
}
