/**
 * Knows the consumers of a replicated queue on all nodes, at the leader of its first partition. It enforces exclusive consumers and
 * deletes the queue when auto-delete or `x-expires` says so. Consumers register again after a leader change, within the grace period.
 */
import { millis } from '../../../raft/index.ts';
import { queueSettings } from '../../cluster/metadata/routing/index.ts';
import type { DeclaredQueue } from '../../cluster/metadata/routing/index.ts';
import type { Timer } from '../../platform/ports/index.ts';
import type { Subscription } from '../index.ts';
import { LEADERSHIP_LOST } from '../service/leader-calls.ts';
import type { LeaderStream } from '../service/relay/relay.ts';
import type { QueueCounts } from './api.ts';
import { TIMER_MAX_MS } from './context.ts';
import type { RoutingContext } from './context.ts';
import type { TableWriter } from './table-writer.ts';

/** Replicated, so that a later leader knows that the queue has had a consumer. */
const CONSUMED_NOTE = 'routing/consumed';
const LEADER_NOTE = 'routing/leader';
const RETRY_DELETION_MS = 1000;

export class QueueKeeper {
  readonly #context: RoutingContext;
  readonly #writer: TableWriter;
  readonly #subscription: Subscription;
  /** The value says whether the consumer is exclusive. */
  readonly #consumers = new Map<LeaderStream, boolean>();
  #usedAt: number;
  /** Until then, a consumer whose stream broke may return. */
  #graceUntil = 0;
  #timer: Timer | null = null;
  #deletion: Promise<void> | null = null;

  constructor(context: RoutingContext, writer: TableWriter, subscription: Subscription) {
    this.#context = context;
    this.#writer = writer;
    this.#subscription = subscription;
    this.#usedAt = context.ports.clock.now();
    this.#graceUntil = subscription.notes.has(CONSUMED_NOTE) ? this.#usedAt + subscription.policy.graceMs : 0;
    subscription.watch(() => {
      if (!subscription.closed) return;
      this.#timer?.cancel();
      for (const stream of this.#consumers.keys()) stream.end(LEADERSHIP_LOST);
    });
  }

  /** Not null while the queue is being deleted. */
  get deletion(): Promise<void> | null {
    return this.#deletion;
  }

  counts(): QueueCounts {
    const { ready, acquired } = this.#subscription.stats().counts;
    return { messages: ready, unacknowledged: acquired, consumers: this.#consumers.size };
  }

  touch(): void {
    this.#usedAt = this.#context.ports.clock.now();
  }

  /** False if exclusive use forbids it. */
  join(stream: LeaderStream, exclusive: boolean): boolean {
    const [first] = this.#consumers.values();
    if (first !== undefined && (first || exclusive)) return false;
    this.#consumers.set(stream, exclusive);
    if (this.#entry()?.autoDelete === true && !this.#subscription.notes.has(CONSUMED_NOTE)) {
      this.#subscription.putNote(CONSUMED_NOTE, Uint8Array.of(1));
      void this.#subscription.commit();
    }
    return true;
  }

  /** Resolves after the deletion that it causes, if any. */
  leave(stream: LeaderStream, mayReturn: boolean): Promise<void> {
    if (!this.#consumers.delete(stream)) return Promise.resolve();
    this.touch();
    if (mayReturn) this.#graceUntil = this.#usedAt + this.#subscription.policy.graceMs;
    this.review();
    return this.#deletion ?? Promise.resolve();
  }

  /** Deletes the queue if that is due, or sets the timer. */
  review(): void {
    const { clock } = this.#context.ports;
    this.#timer?.cancel();
    const wait = this.#deletion === null ? this.#deletionDueAt() - clock.now() : Infinity;
    if (wait <= 0) this.#deletion = this.#delete();
    else if (wait < Infinity) this.#timer = clock.setTimer(millis(Math.min(wait, TIMER_MAX_MS)), () => this.#onTimer());
  }

  /** Consumers of other protocols attach to the engine only. */
  #onTimer(): void {
    if (this.#subscription.stats().consumers > 0) this.touch();
    this.review();
  }

  #entry(): DeclaredQueue | undefined {
    const { routing, topicsById } = this.#context.image();
    const { topic, topicId, index } = this.#subscription.partition.id;
    const entry = index === 0 && topicsById.has(topicId) ? routing.queues.get(topic) : undefined;
    return entry?.home === null ? entry : undefined;
  }

  #deletionDueAt(): number {
    const entry = this.#entry();
    if (entry === undefined || this.#subscription.closed || this.#consumers.size > 0) return Infinity;
    if (entry.autoDelete && this.#subscription.notes.has(CONSUMED_NOTE)) return this.#graceUntil;
    const { expiresMs } = queueSettings(this.#context.image().routing, entry);
    return Math.max(this.#graceUntil, this.#usedAt + (expiresMs ?? Infinity));
  }

  /** It commits a note first, because a deposed leader sees no consumers either. */
  async #delete(): Promise<void> {
    const { topic, topicId } = this.#subscription.partition.id;
    this.#subscription.putNote(LEADER_NOTE, Uint8Array.of(1));
    if (await this.#subscription.commit())
      await this.#writer.apply({ kind: 'delete-queue', topic }, { instance: topicId });
    this.#deletion = null;
    this.#graceUntil = this.#context.ports.clock.now() + RETRY_DELETION_MS;
    this.review();
  }
}
