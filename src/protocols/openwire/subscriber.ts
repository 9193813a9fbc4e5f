/** What a ConsumerInfo opens: a consumer, a browser, or the subscription to advisories. */
import type { ConsumerInfo } from '../../server/index.ts';
import type { CommandOf, ConsumerId, Destination } from './codec/index.ts';
import type { SessionContext } from './context.ts';
import type { Outcome, Step } from './outcome.ts';
import type { Redeliveries } from './redeliveries.ts';
import type { Transaction } from './transactions.ts';

const PREFETCH_MAX = 65_535;
export const validPrefetch = (prefetch: number): number => Math.max(0, Math.min(prefetch, PREFETCH_MAX));

export interface SubscriberContext extends SessionContext {
  /** For the next dispatch. The client names the last one that its application saw when it closes a consumer. */
  readonly nextSequence: () => number;
  /** Call it before dispatching a message with this reply address. */
  readonly announce: (replyTo: Destination) => void;
  readonly redeliveries: Redeliveries;
  /** Deliveries have taken or freed session memory. */
  readonly onMemory: () => void;
}

export interface Subscriber {
  readonly id: ConsumerId;
  readonly subscriptionName?: string | null;
  open(): Outcome | Promise<Outcome>;
  /** Also after a failed `open`. See `Unacknowledged.close`. */
  close(lastDelivered: number, hasReportedAll: boolean): Promise<unknown> | undefined;
  /** Before `close`, if the client may have crashed. */
  onLost?(): void;
  acknowledge?(ack: CommandOf<'MessageAck'>, transaction: Transaction | null): Step;
  /** With a prefetch of 0, asks for one message. A timeout of 0 never ends, and one of -1 does not wait. */
  pull?(timeoutMs: number): void;
  setPrefetch?(prefetch: number): void;
  /** `mayDeliver` or the connection's congestion has changed. */
  onFlow?(): void;
  list?(): ConsumerInfo[];
}
