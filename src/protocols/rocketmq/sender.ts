/** Stores messages: at once, after a delay, or as half messages. */
import type { Topic } from '../../cluster/metadata/index.ts';
import { DELAY_LEVELS_MS, DURATION_MAX_MS } from '../../message/index.ts';
import { DelayQueues } from '../../queue/delay/index.ts';
import type { Messages } from '../../queue/message-service/index.ts';
import { ok, queueError } from '../../queue/service/index.ts';
import type { MessageId, QueueError, Result } from '../../queue/service/index.ts';
import type { Caller } from '../../security/index.ts';
import type { NodeServices } from '../index.ts';
import { reportProperties } from './ignored.ts';
import { PROPERTY, toRecord } from './message.ts';
import type { RocketMessage, RocketRecord } from './message.ts';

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
  readonly delays: DelayQueues;
  readonly #node: NodeServices;

  /** Make one per connection. */
  constructor(node: NodeServices, caller: Caller, request: string) {
    this.#node = node;
    this.delays = new DelayQueues(node);
    this.messages = node.messages.as(caller, request);
  }

  /**
   * Resolves once committed. `topic` must come from `Topics.find` or `ensure` with `write`, which is the authorization.
   * Without a partition, the key decides. A delayed message always goes by its key, and the result is its place in the delay queue.
   */
  send(topic: Topic, partition: number | null, message: RocketMessage, delayMs = 0): Promise<Result<MessageId>> {
    reportProperties(this.#node, topic.name, message);
    return this.store(topic, partition, toRecord(message), delayMs);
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
    if (delayMs > 0) {
      // Once the record is due, the producer could not be told.
      const refusal = this.#refusedByTopic(topic, record);
      return refusal === null ? this.delays.publish(topic.name, record, delayMs) : Promise.resolve(refusal);
    }
    const { key, value, headers } = record;
    return this.#node.queues.internal.publish(
      topic.name,
      partition === null ? record : { key, value, headers, partition },
    );
  }

  /** Stores a half message of the producer group, and returns the id for `messages.decide`. */
  prepare(group: string, topic: Topic, partition: number | null, message: RocketMessage): Promise<Result<string>> {
    reportProperties(this.#node, topic.name, message);
    const seconds = message.properties.get(PROPERTY.checkAfterSeconds) ?? '';
    const checkAfterMs = /^\d{1,8}$/.test(seconds) ? Number(seconds) * 1000 : undefined;
    const record = { ...toRecord(message), ...(partition !== null && { partition }) };
    return this.messages.prepare(group, topic.name, record, { checkAfterMs });
  }

  #refusedByTopic(topic: Topic, record: RocketRecord): QueueError | null {
    const refusal = this.#node.queueEngine.forwardCheck.refuseMessage(topic.name, record);
    return refusal && queueError(refusal.code, refusal.message);
  }
}
