/**
 * The messages from `receive` that the application has not read. `close` returns them without using an attempt.
 *
 * A message that was read keeps its lock until that expires. It may be the reason for the close, as in `finally { client.close() }`,
 * and must still end as a dead letter.
 */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import type { ReceivedMessage } from '../../queue/queue-requests.ts';
import { HeldMessage } from './held-message.ts';
import type { Holder } from './held-message.ts';

const PRUNE_MIN = 64;

class WatchedMessage extends HeldMessage {
  readonly #onRead: () => void;

  constructor(topic: string, received: ReceivedMessage, holder: Holder, onRead: () => void) {
    super(topic, received, holder);
    this.#onRead = onRead;
  }

  override get id(): string {
    this.#onRead();
    return super.id;
  }

  override get value(): Buffer | null {
    this.#onRead();
    return super.value;
  }

  override get rawKey(): Buffer | null {
    this.#onRead();
    return super.rawKey;
  }

  override get rawHeaders(): readonly RecordHeader[] {
    this.#onRead();
    return super.rawHeaders;
  }
}

export class UnreadMessages {
  readonly #clock: Clock;
  readonly #unread = new Map<ReceivedMessage, { readonly holder: Holder; readonly lockedUntil: number }>();
  readonly #pollers = new Set<KafkaClient>();
  #pruneAt = PRUNE_MIN;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs a poll that `close` ends, so that it cannot take the returned messages. */
  poll<T>(poller: KafkaClient, poll: () => Promise<T>): Promise<T> {
    if (this.#isClosed) poller.close();
    this.#pollers.add(poller);
    return poll().finally(() => this.#pollers.delete(poller));
  }

  add(topic: string, received: ReceivedMessage, holder: Holder): HeldMessage {
    if (this.#unread.size >= this.#pruneAt) this.#prune();
    this.#unread.set(received, { holder, lockedUntil: this.#clock.now() + received.lockMs });
    return new WatchedMessage(topic, received, holder, () => this.delete(received));
  }

  delete(received: ReceivedMessage): void {
    this.#unread.delete(received);
  }

  close(): void {
    this.#isClosed = true;
    this.#prune();
    if (this.#unread.size > 0) for (const poller of this.#pollers) poller.close();
    // If this fails, their locks expire instead.
    for (const [received, { holder }] of this.#unread) holder.settle(received, 'return', undefined, () => undefined);
  }

  #prune(): void {
    const now = this.#clock.now();
    for (const [received, { lockedUntil }] of this.#unread) if (lockedUntil <= now) this.#unread.delete(received);
    this.#pruneAt = PRUNE_MIN + 2 * this.#unread.size;
  }
}
