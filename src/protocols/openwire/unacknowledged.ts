/** The messages that one consumer has been sent and has not finished, in the order of dispatch. */
import type { ErrorDetails } from '../../message/index.ts';
import type { QueueConsumer } from '../../queue/routing/index.ts';
import type { Settlement, SourcedReceipt } from '../../queue/service/index.ts';
import { UNACKNOWLEDGED_BYTES } from '../../server/index.ts';
import type { MemoryCharge } from '../../server/index.ts';
import { ACK } from './codec/index.ts';
import type { CommandOf, Destination } from './codec/index.ts';
import { idKey } from './message-mapping.ts';
import type { Outcome } from './outcome.ts';

/** One of the queues that a consumer reads. */
export interface Feed {
  readonly destination: Destination;
  readonly queue: string;
  /** Differs from that of an earlier queue with the same name. */
  readonly queueId: string;
  readonly consumer: QueueConsumer;
  /** Messages that the application has. They do not count against the prefetch, or a transaction could never span more. */
  seen: number;
}

export interface Pending {
  readonly owner: Unacknowledged;
  readonly key: string;
  readonly sequence: number;
  readonly feed: Feed;
  readonly receipt: SourcedReceipt;
  readonly endsGroup: boolean;
  /** `enlisted`: an open transaction has acknowledged it. */
  state: 'sent' | 'seen' | 'enlisted' | 'committing' | 'finished';
}

export const UNSEEN: Settlement = { kind: 'release', uncounted: true };
const REDELIVER: Settlement = { kind: 'release', delayMs: 0 };
/** As the last delivered sequence: the application may have seen any message. */
export const UNKNOWN_SEQUENCE = -2;

const memoryOf = ({ key }: Pending): number => 2 * (UNACKNOWLEDGED_BYTES + key.length);
export const isInTransaction = ({ state }: Pending): boolean => state === 'enlisted' || state === 'committing';

export class Unacknowledged {
  readonly #byKey = new Map<string, Pending>();
  readonly #memory: MemoryCharge;
  readonly #onChange: (feed: Feed) => void;
  #isClosed = false;

  /** @param onChange a message of the feed was seen or finished */
  constructor(memory: MemoryCharge, onChange: (feed: Feed) => void) {
    this.#memory = memory;
    this.#onChange = onChange;
  }

  has(key: string): boolean {
    return this.#byKey.has(key);
  }

  values(): Pending[] {
    return [...this.#byKey.values()];
  }

  add(fields: Omit<Pending, 'owner' | 'state'>): void {
    const pending: Pending = { owner: this, state: 'sent', ...fields };
    this.#byKey.set(pending.key, pending);
    this.#memory.force(memoryOf(pending));
  }

  /**
   * The messages that an ack names. After a reconnect, or if the client sorts by priority, its order may not be ours. A range of
   * another length than the client has counted could then hold messages that it never saw, so only its two ends are taken.
   */
  named({ ackType, first, last, count }: CommandOf<'MessageAck'>): {
    readonly messages: Pending[];
    readonly isExact: boolean;
  } {
    const to = this.#byKey.get(idKey(last));
    if (to === undefined) return { messages: [], isExact: false };
    const from = first && this.#byKey.get(idKey(first));
    const isSingle = ackType === ACK.individual || from === to || (from === null && count === 1);
    if (isSingle) return { messages: [to], isExact: true };
    const range: Pending[] = [];
    for (const each of this.#byKey.values()) {
      if (each.sequence >= (from?.sequence ?? 0)) range.push(each);
      if (each === to) break;
    }
    const isExact = ackType === ACK.delivered || (from !== undefined && range.length === count);
    return { messages: isExact ? range : from ? [from, to] : [to], isExact };
  }

  markSeen(pending: Pending): void {
    if (pending.state !== 'sent') return;
    pending.state = 'seen';
    pending.feed.seen += 1;
    this.#onChange(pending.feed);
  }

  settle(pending: Pending, settlement: Settlement, report?: ErrorDetails): Promise<Outcome> {
    this.forget(pending);
    return pending.feed.consumer.settle(report ? { ...pending.receipt, report } : pending.receipt, settlement);
  }

  forget(pending: Pending): void {
    if (pending.state === 'finished') return;
    if (pending.state !== 'sent') pending.feed.seen -= 1;
    pending.state = 'finished';
    this.#byKey.delete(pending.key);
    this.#memory.remove(memoryOf(pending));
    this.#onChange(pending.feed);
  }

  /** After a rollback. The client redelivers by itself, so the message stays with a consumer that is open. */
  restore(pending: Pending): void {
    if (!isInTransaction(pending)) return;
    pending.state = 'seen';
    if (this.#isClosed) void this.settle(pending, REDELIVER);
  }

  /** Returns all that no transaction holds. What cannot be released now is released when the queue's consumer closes. */
  close(lastDelivered: number): Promise<unknown> {
    this.#isClosed = true;
    const wasSeen = ({ state, sequence }: Pending): boolean =>
      state === 'seen' || sequence <= lastDelivered || lastDelivered === UNKNOWN_SEQUENCE;
    const free = this.values().filter((each) => !isInTransaction(each));
    return Promise.all(free.map((each) => this.settle(each, wasSeen(each) ? REDELIVER : UNSEEN)));
  }
}
