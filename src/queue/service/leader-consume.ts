/**
 * The leader's side of a consume stream: one engine consumer, driven by the credit and the requests of a `ConsumerLane`.
 * If the stream breaks, its messages stay held for the grace period, in which the lane attaches again and reclaims them.
 */
import { millis } from '../../../raft/index.ts';
import { compileSqlFilter } from '../../message/index.ts';
import type { Filter } from '../../message/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import type * as engine from '../index.ts';
import { LEADERSHIP_LOST, withSubscription } from './leader-calls.ts';
import type { SubscriptionRef } from './leader-calls.ts';
import { payloadBytes, RESPONSE_BYTES_MAX } from './leader-read.ts';
import type { Delivery } from './messages.ts';
import type { LeaderListener, LeaderStream, StreamHandler } from './relay/relay.ts';
import { OK } from './result.ts';

export const CONSUME = 'consume';
/** After a `take` that got nothing although a message is ready, as happens to a standby consumer. */
const ANNOUNCE_AGAIN = millis(1000);

export interface ConsumeRequest extends SubscriptionRef {
  readonly holder: string;
  readonly lockMs: number | undefined;
  /** Checked by the consumer's node. */
  readonly selector?: string | undefined;
  readonly reclaim: readonly engine.Receipt[];
}

export type ConsumeCommand =
  /** Messages to push as they become ready. */
  | { readonly kind: 'credit'; readonly count: number }
  /** Up to `count` messages that are ready now. Also takes back the unused credit. */
  | { readonly kind: 'take'; readonly count: number }
  | { readonly kind: 'acquire'; readonly offset: number }
  /** Messages that are not among `seen` never reached the consumer. */
  | { readonly kind: 'close'; readonly seen: readonly number[]; readonly release: boolean };

export type RelayedDelivery = Omit<Delivery, 'source'>;

/** `priority` is that of the next ready message. After a null, `available` follows as soon as there is one. */
export type ConsumeEvent =
  | { readonly kind: 'deliveries'; readonly deliveries: readonly RelayedDelivery[] }
  | { readonly kind: 'taken'; readonly unused: number; readonly priority: number | null }
  | { readonly kind: 'available'; readonly priority: number }
  | { readonly kind: 'acquired'; readonly offset: number; readonly delivery: RelayedDelivery | null }
  | { readonly kind: 'revoked'; readonly receipts: readonly engine.Receipt[] };

function selectorOf({ selector }: ConsumeRequest): Filter['matches'] | undefined {
  if (selector == null) return undefined;
  const filter = compileSqlFilter(selector);
  return filter.kind === 'filter' ? filter.matches : () => false;
}

class RemoteConsumer implements LeaderListener<ConsumeCommand> {
  readonly #clock: Clock;
  readonly #subscription: engine.Subscription;
  readonly #stream: LeaderStream<ConsumeEvent>;
  readonly #consumer: engine.Consumer;
  #unwatch: (() => void) | null = null;
  #closed = false;

  constructor(
    clock: Clock,
    subscription: engine.Subscription,
    request: ConsumeRequest,
    stream: LeaderStream<ConsumeEvent>,
  ) {
    this.#clock = clock;
    this.#subscription = subscription;
    this.#stream = stream;
    this.#consumer = subscription.attach({
      holder: request.holder,
      lockMs: request.lockMs,
      selector: selectorOf(request),
      reclaim: request.reclaim,
      onDeliveries: (deliveries) => this.#deliver(deliveries),
      onRevoked: (receipts) => stream.send({ kind: 'revoked', receipts }),
      // The next attempt finds out whether the subscription still exists.
      onClosed: () => {
        this.#stop();
        stream.end(LEADERSHIP_LOST);
      },
    });
    if (this.#consumer.lost.length > 0) stream.send({ kind: 'revoked', receipts: this.#consumer.lost });
  }

  onMessage(command: ConsumeCommand): void {
    if (this.#closed) return;
    switch (command.kind) {
      case 'credit':
        return this.#consumer.addCredit(command.count);
      case 'take':
        return void this.#take(command.count);
      case 'acquire':
        return void this.#acquire(command.offset);
      case 'close':
        return this.#close(new Set(command.seen), command.release);
    }
  }

  onAbort(): void {
    if (!this.#closed) this.#consumer.detach('grace');
    this.#stop();
  }

  #stop(): void {
    this.#closed = true;
    this.#unwatch?.();
  }

  #close(seen: ReadonlySet<number>, release: boolean): void {
    this.#consumer.drainCredit();
    const unseen = this.#consumer.held().filter(({ offset }) => !seen.has(offset));
    if (unseen.length > 0) void this.#subscription.settle(unseen, { kind: 'return' });
    this.#consumer.detach(release ? 'release' : 'keep');
    this.#stop();
    this.#stream.end(OK);
  }

  async #take(count: number): Promise<void> {
    const drained = this.#consumer.drainCredit();
    const taken = count === 0 ? [] : await this.#consumer.take(count, RESPONSE_BYTES_MAX);
    if (taken === null || this.#closed) return this.#fail();
    this.#deliver(taken);
    const head = this.#subscription.head();
    const wasRefused = head !== null && count > 0 && taken.length === 0;
    const priority = wasRefused ? null : (head?.priority ?? null);
    this.#stream.send({ kind: 'taken', unused: drained + count - taken.length, priority });
    if (priority === null) this.#watch(wasRefused);
  }

  #watch(wasRefused: boolean): void {
    this.#unwatch?.();
    const unwatch = this.#subscription.watch(() => this.#announce());
    const timer = wasRefused ? this.#clock.setTimer(ANNOUNCE_AGAIN, () => this.#announce()) : null;
    this.#unwatch = () => {
      unwatch();
      timer?.cancel();
    };
  }

  #announce(): void {
    const head = this.#subscription.closed ? null : this.#subscription.head();
    if (head === null) return;
    this.#unwatch?.();
    this.#unwatch = null;
    this.#stream.send({ kind: 'available', priority: head.priority });
  }

  async #acquire(offset: number): Promise<void> {
    const taken = await this.#consumer.takeOffset(offset);
    if (taken === null) return this.#fail();
    this.#stream.send({ kind: 'acquired', offset, delivery: taken[0] ? this.#relayed(taken[0]) : null });
  }

  #fail(): void {
    this.onAbort();
    this.#stream.end(LEADERSHIP_LOST);
  }

  #deliver(all: readonly engine.Delivery[]): void {
    let deliveries: RelayedDelivery[] = [];
    let bytes = 0;
    for (const delivery of all) {
      deliveries.push(this.#relayed(delivery));
      bytes += payloadBytes(delivery.record);
      if (bytes < RESPONSE_BYTES_MAX) continue;
      this.#stream.send({ kind: 'deliveries', deliveries });
      deliveries = [];
      bytes = 0;
    }
    if (deliveries.length > 0) this.#stream.send({ kind: 'deliveries', deliveries });
  }

  #relayed({ record, token, attempts, priority, lockMs }: engine.Delivery): RelayedDelivery {
    const { offset, timestamp, key, value, headers } = record;
    const partition = this.#subscription.partition.id.index;
    return { partition, offset, timestamp, key, value, headers, token, attempts, priority, lockMs };
  }
}

export function serveConsume(
  clock: Clock,
  queues: () => engine.QueueEngine,
): StreamHandler<ConsumeRequest, ConsumeCommand, ConsumeEvent> {
  return (partition, request, stream) => {
    let consumer: RemoteConsumer | null = null;
    /** What arrives while the subscription is loading; null after an abort. */
    let early: ConsumeCommand[] | null = [];
    withSubscription(queues(), partition, request, (found) => {
      if ('kind' in found) return stream.end(found);
      if (early === null) return;
      consumer = new RemoteConsumer(clock, found, request, stream);
      for (const command of early.splice(0)) consumer.onMessage(command);
    });
    return {
      onMessage: (command) => (consumer === null ? void early?.push(command) : consumer.onMessage(command)),
      onAbort: () => {
        early = null;
        consumer?.onAbort();
      },
    };
  };
}
