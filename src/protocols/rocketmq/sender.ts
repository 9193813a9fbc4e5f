/**
 * Stores messages: at once, after a delay, or as half messages.
 *
 * A delayed message waits in an internal queue that forwards it when it is due, so no consumer of the topic can see it earlier.
 */
import type { Topic } from '../../cluster/metadata/index.ts';
import { DELAY_LEVELS_MS, DURATION_MAX_MS, HEADERS, textHeader } from '../../message/index.ts';
import type { Messages } from '../../queue/message-service/index.ts';
import { ok, queueError } from '../../queue/service/index.ts';
import type { MessageId, QueueError, Result } from '../../queue/service/index.ts';
import type { Caller } from '../../security/index.ts';
import type { NodeServices } from '../index.ts';
import { reportProperties } from './ignored.ts';
import { PROPERTY, toRecord } from './message.ts';
import type { RocketMessage, RocketRecord } from './message.ts';
import { rocketSettings } from './settings.ts';
import { delayQueueOf, recordBytesMax } from './topics.ts';

const TIMERS = [PROPERTY.delaySeconds, PROPERTY.delayMs, PROPERTY.deliverAt] as const;

/** Levels above the last one count as the last one. */
export function delayOfLevel(level: number): number {
  return DELAY_LEVELS_MS[Math.min(level, DELAY_LEVELS_MS.length) - 1] ?? 0;
}

/** The delay in milliseconds that the properties ask for; 0 for none. As in RocketMQ, a level above 0 overrides a timer. */
export function delayOf({ properties }: RocketMessage, now: number): Result<number> {
  const hasLevel = !/^(0+|-\d+)$/.test(properties.get(PROPERTY.delayLevel) ?? '0');
  const name = hasLevel ? PROPERTY.delayLevel : TIMERS.find((each) => properties.has(each));
  if (name === undefined) return ok(0);
  const text = properties.get(name) ?? '';
  if (!/^-?\d{1,18}$/.test(text)) return queueError('invalid', `property ${name} must be an integer`);
  const value = Number(text);
  const delayMs = {
    [PROPERTY.delayLevel]: delayOfLevel(value),
    [PROPERTY.delaySeconds]: value * 1000,
    [PROPERTY.delayMs]: value,
    [PROPERTY.deliverAt]: Math.ceil(value - now),
  }[name];
  return delayMs > DURATION_MAX_MS
    ? queueError('invalid', `property ${name} asks for a delay of more than ${DURATION_MAX_MS} ms`)
    : ok(Math.max(delayMs, 0));
}

export class Sender {
  /** For `decide` and `checkBacks`. */
  readonly messages: Messages;
  readonly #node: NodeServices;
  readonly #bodyBytesMax: number;
  readonly #declaring = new Map<string, Promise<Result<{ readonly created: boolean }>>>();

  /** Make one per connection. */
  constructor(node: NodeServices, caller: Caller, request: string) {
    this.#node = node;
    this.#bodyBytesMax = rocketSettings(node).messageBytesMax;
    this.messages = node.messages.as(caller, request);
  }

  /**
   * Resolves once committed. `topic` must come from `Topics.find` or `ensure` with `write`, which is the authorization.
   * Without a partition, the key decides. A delayed message always goes by its key, and the result is its place in the delay queue.
   */
  send(topic: Topic, partition: number | null, message: RocketMessage, delayMs = 0): Promise<Result<MessageId>> {
    reportProperties(this.#node, topic.name, message);
    const refusal = this.#oversized(message);
    return refusal === null ? this.store(topic, partition, toRecord(message), delayMs) : Promise.resolve(refusal);
  }

  /** Why the topic would refuse one of these messages whatever its state. Call it before sending any of a batch. */
  refuseBatch(topic: Topic, messages: readonly RocketMessage[]): QueueError | null {
    for (const message of messages) {
      const refusal = this.#refusedByTopic(topic, toRecord(message));
      if (refusal !== null) return refusal;
    }
    return null;
  }

  /** Like `send`, for a record. */
  store(topic: Topic, partition: number | null, record: RocketRecord, delayMs: number): Promise<Result<MessageId>> {
    if (delayMs > 0) return this.#sendLater(topic, record, delayMs);
    const { key, value, headers } = record;
    return this.#node.queues.internal.publish(
      topic.name,
      partition === null ? record : { key, value, headers, partition },
    );
  }

  /** Stores a half message of the producer group, and returns the id for `messages.decide`. */
  async prepare(
    group: string,
    topic: Topic,
    partition: number | null,
    message: RocketMessage,
  ): Promise<Result<string>> {
    reportProperties(this.#node, topic.name, message);
    const seconds = message.properties.get(PROPERTY.checkAfterSeconds) ?? '';
    const checkAfterMs = /^\d{1,8}$/.test(seconds) ? Number(seconds) * 1000 : undefined;
    const record = { ...toRecord(message), ...(partition !== null && { partition }) };
    const refusal = this.#oversized(message);
    return refusal ?? (await this.messages.prepare(group, topic.name, record, { checkAfterMs }));
  }

  #oversized({ body }: RocketMessage): QueueError | null {
    return body.length > this.#bodyBytesMax
      ? queueError(
          'too-large',
          `a body of ${body.length} bytes exceeds rocketmq.max.message.bytes (${this.#bodyBytesMax})`,
        )
      : null;
  }

  #refusedByTopic(topic: Topic, record: RocketRecord): QueueError | null {
    const refusal = this.#node.queueEngine.forwardCheck.refuseMessage(topic.name, record);
    return refusal && queueError(refusal.code, refusal.message);
  }

  async #sendLater(topic: Topic, record: RocketRecord, delayMs: number): Promise<Result<MessageId>> {
    // Once the record is due, the producer could not be told.
    const refusal = this.#refusedByTopic(topic, record);
    if (refusal !== null) return refusal;
    const queue = delayQueueOf(topic.name);
    const { internal } = this.#node.queues;
    if (!this.#node.image().topicsByName.has(queue)) {
      const configs = { 'queue.forward.topic': topic.name, 'max.message.bytes': String(recordBytesMax(this.#node)) };
      const declaring = this.#declaring.get(queue) ?? internal.declare(queue, { configs, internal: true });
      this.#declaring.set(queue, declaring);
      const declared = await declaring;
      this.#declaring.delete(queue);
      if (declared.kind === 'error') return declared;
      if (!this.#node.image().topicsByName.has(topic.name)) {
        const deleted = declared.value.created ? await internal.delete(queue) : null;
        return deleted?.kind === 'error' ? deleted : queueError('not-found', `topic ${topic.name} was deleted`);
      }
    }
    if (this.#node.image().topicsByName.get(queue)?.internal !== true)
      return queueError('conflict', `the name of topic ${queue} is needed for delayed messages: delete it`);
    return await internal.publish(queue, {
      ...record,
      headers: [...record.headers, textHeader(HEADERS.delay, delayMs)],
    });
  }
}
