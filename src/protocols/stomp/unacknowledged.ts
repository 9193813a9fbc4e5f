/** The messages that a connection has received and not yet acknowledged, by the id that ACK and NACK name. */
import { headerText } from '../../message/index.ts';
import type { QueueConsumer } from '../../queue/routing/index.ts';
import type { Delivery, Settlement, SourcedReceipt } from '../../queue/service/index.ts';
import { firstRefusal } from './step.ts';
import type { Outcome } from './step.ts';
import type { SubscriptionRequest } from './subscription-request.ts';

export interface Subscription extends SubscriptionRequest {
  readonly queue: string;
  readonly consumer: QueueConsumer;
  /** In the order of delivery. */
  pending: Set<Pending>;
  /** Acknowledged in open transactions. They do not count against the prefetch, or a transaction could never span more. */
  inTransactions: number;
  isClosed: boolean;
}

export interface Pending {
  readonly id: string;
  readonly sequence: number;
  readonly subscription: Subscription;
  readonly receipt: SourcedReceipt;
}

/** Nobody waits for it, so it may share a later commit. */
export const UNAWAITED_ACK: Settlement = { kind: 'ack', mayLinger: true };
export const REQUEUE: Settlement = { kind: 'release', delayMs: 0 };

/** Every version and client passes these characters unchanged. */
const PLAIN_ID = /^[!-[\]-~]{1,255}$/;

/** The producer's id if there is a usable one. */
export function messageIdOf({ headers, source, partition, offset, timestamp }: Delivery): string {
  const own = headerText(headers, 'message-id');
  return own !== null && PLAIN_ID.test(own) ? own : `${source.topic}-${partition}-${offset}-${timestamp.toString(36)}`;
}

export class Unacknowledged {
  readonly #byId = new Map<string, Pending>();
  #sequence = 0;

  /** Returns its id, which no other unacknowledged message of the connection has. */
  add(subscription: Subscription, delivery: Delivery): string {
    const { source, partition, offset, token } = delivery;
    const sequence = (this.#sequence += 1);
    let id = messageIdOf(delivery);
    while (this.#byId.has(id)) id += `~${sequence}`;
    const pending = { id, sequence, subscription, receipt: { source, partition, offset, token } };
    this.#byId.set(id, pending);
    subscription.pending.add(pending);
    return id;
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
      if (each.subscription.isClosed) void this.settle([each], REQUEUE);
      else each.subscription.pending.add(each);
    }
    for (const subscription of new Set(taken.map((each) => each.subscription)))
      subscription.pending = new Set([...subscription.pending].sort((left, right) => left.sequence - right.sequence));
  }

  settle(taken: readonly Pending[], settlement: Settlement): Promise<Outcome> {
    const settled = taken.map(({ id, subscription, receipt }) => {
      this.#byId.delete(id);
      return subscription.consumer.settle(receipt, settlement);
    });
    return (settled.length === 1 ? settled[0] : undefined) ?? firstRefusal(settled);
  }
}
