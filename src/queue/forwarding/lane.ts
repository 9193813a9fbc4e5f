/**
 * Sends the messages of one subscription to one target partition, one batch at a time.
 *
 * ```
 *  commit the intent ─▶ append at the target ─▶ finish the messages and delete the intent
 *          ▲                  │ other term            (commits with the next intent)
 *          └──────────────────┘
 * ```
 * Until the target has appended or definitely refused a batch, the lane sends nothing else.
 */
import type { NewRecord } from '../../../storage/batch/index.ts';
import { buildForwardedBatch } from '../../message/index.ts';
import type { Subscription } from '../index.ts';
import type { PartitionRef } from '../service/index.ts';
import { sleep, wasDeleted } from './context.ts';
import type { AppendResponse, SourceContext } from './context.ts';
import { encodeIntent, intentKey } from './intent.ts';
import type { Intent } from './intent.ts';

export interface Outgoing {
  readonly offset: number;
  readonly record: Omit<NewRecord, 'timestamp'>;
  /** Not less than its size in a batch. */
  readonly bytes: number;
  /** Its batch was refused. Sent by itself, it takes no other message down with it. */
  readonly alone?: boolean;
}

export interface LaneOwner {
  readonly context: SourceContext;
  readonly subscription: Subscription;
  readonly term: number;
  /** These messages have left the lane: settled, or to be routed again. */
  finish(offsets: readonly number[], refusal: string | null, target: PartitionRef): void;
  postpone(offsets: readonly number[], target: PartitionRef): void;
  onProgress(recovered: boolean): void;
}

const BATCH_MESSAGES_MAX = 1000;
const BATCH_BYTES_MAX = 512 * 1024;
/** Room for the batch header and the forward id. */
const BATCH_OVERHEAD = 512;
/** After this long without a response, the lane gives back its waiting messages, so that they hold up no other lane. */
const STALL_MS = 1000;
const CALL_TIMEOUT_MS = 10_000;
const RETRY_MS = 100;

export class Lane {
  readonly #owner: LaneOwner;
  readonly target: PartitionRef;
  #waiting: Outgoing[] = [];
  #waitingBytes = 0;
  #targetTerm = -1;
  #batchBytesMax = BATCH_BYTES_MAX;
  #busy = false;
  #stalled = false;

  constructor(owner: LaneOwner, target: PartitionRef) {
    this.#owner = owner;
    this.target = target;
  }

  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  get idle(): boolean {
    return !this.#busy && this.#waiting.length === 0;
  }

  add(message: Outgoing): void {
    if (this.#stalled) return this.#owner.postpone([message.offset], this.target);
    this.#waiting.push(message);
    this.#waitingBytes += message.bytes;
  }

  start(): void {
    if (!this.#busy && this.#waiting.length > 0) void this.#run(null);
  }

  /** Continues the intent of an earlier leader. */
  resume(intent: Intent, messages: readonly Outgoing[]): void {
    this.#targetTerm = intent.targetTerm;
    void this.#run({ intent, messages });
  }

  async #run(resumed: { readonly intent: Intent; readonly messages: readonly Outgoing[] } | null): Promise<void> {
    this.#busy = true;
    if (resumed !== null) await this.#forward(resumed.intent, resumed.messages);
    const { context, subscription, term } = this.#owner;
    while (this.#waiting.length > 0 && !subscription.closed) {
      const messages = this.#takeBatch();
      const intent: Intent = {
        target: this.target,
        targetTerm: this.#targetTerm,
        metadataOffset: context.image().end,
        term,
        sequence: context.nextSequence(),
        offsets: messages.map(({ offset }) => offset),
      };
      await this.#forward(intent, messages);
    }
    this.#busy = false;
  }

  #takeBatch(): readonly Outgoing[] {
    let [count, bytes] = [0, 0];
    for (const message of this.#waiting) {
      if (count > 0 && (count === BATCH_MESSAGES_MAX || bytes + message.bytes > this.#batchBytesMax)) break;
      count += 1;
      bytes += message.bytes;
      if (message.alone === true) break;
    }
    this.#waitingBytes -= bytes;
    return this.#waiting.splice(0, count);
  }

  async #forward(intent: Intent, messages: readonly Outgoing[]): Promise<void> {
    const response = await this.#send(intent, messages);
    if (response === null) return;
    if (response.kind !== 'refused') this.#owner.finish(intent.offsets, null, this.target);
    else if (messages.length === 1) this.#owner.finish(intent.offsets, response.reason, this.target);
    else this.#split(messages, response.bytesMax ?? Infinity);
    this.#owner.subscription.putNote(intentKey(this.target), null);
    const recovered = this.#stalled;
    this.#stalled = false;
    this.#owner.onProgress(recovered);
  }

  /** Queues a refused batch again: in smaller batches if it was too large, otherwise one by one. */
  #split(messages: readonly Outgoing[], targetBytesMax: number): void {
    const bytes = messages.reduce((sum, message) => sum + message.bytes, 0);
    this.#batchBytesMax = Math.min(BATCH_BYTES_MAX, targetBytesMax - BATCH_OVERHEAD);
    const alone = bytes <= this.#batchBytesMax;
    this.#waiting.unshift(...messages.map((message) => ({ ...message, alone })));
    this.#waitingBytes += bytes;
  }

  /** Null if the subscription closed first. */
  async #send(intent: Intent, messages: readonly Outgoing[]): Promise<AppendResponse | null> {
    const { context, subscription } = this.#owner;
    // Every message of an inherited intent has been removed, for example by retention.
    if (messages.length === 0) return { kind: 'appended' };
    if (!(await this.#commit(intent))) return null;
    for (;;) {
      const response = await this.#append(intent, messages);
      if (subscription.closed) return null;
      if (response?.kind === 'other-term' && response.term > this.#targetTerm) {
        this.#targetTerm = response.term;
        if (!(await this.#commit(intent))) return null;
      } else if (response !== null && response.kind !== 'other-term') {
        return response;
      } else {
        this.#stall();
        await sleep(context.clock, RETRY_MS);
      }
    }
  }

  #commit(intent: Intent): Promise<boolean> {
    const { subscription } = this.#owner;
    subscription.putNote(intentKey(this.target), encodeIntent({ ...intent, targetTerm: this.#targetTerm }));
    return subscription.commit();
  }

  /** Null if the outcome is unknown. */
  async #append(intent: Intent, messages: readonly Outgoing[]): Promise<AppendResponse | null> {
    const { context, subscription } = this.#owner;
    const { term, sequence, metadataOffset, target } = intent;
    if (wasDeleted(context.image(), target.topicId, metadataOffset))
      return { kind: 'refused', reason: 'the target topic was deleted' };
    const { topicId, index: partition } = subscription.partition.id;
    const id = { topicId, partition, group: subscription.group, metadataOffset, term, sequence };
    const timestamp = Math.floor(context.clock.wallNow());
    const batch = buildForwardedBatch(
      id,
      messages.map(({ record: { key, value, headers = [] } }) => ({ key, value, headers, timestamp })),
    );
    const hasKeylessRecord = messages.some(({ record }) => record.key === null);
    const request = { targetTerm: this.#targetTerm, batch, hasKeylessRecord };
    const result = await context.append(target, request, this.#stalled ? CALL_TIMEOUT_MS : STALL_MS);
    return result.kind === 'ok' ? result.value : null;
  }

  #stall(): void {
    this.#stalled = true;
    this.#owner.postpone(
      this.#waiting.map(({ offset }) => offset),
      this.target,
    );
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#owner.onProgress(false);
  }
}
