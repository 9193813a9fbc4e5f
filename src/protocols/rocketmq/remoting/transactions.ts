/**
 * Half messages as the remoting protocol names them, and their check-backs.
 *
 * Clients identify a half message by two numbers: its offset in the producer group's queue, and its packed location there.
 */
import { HALF_TOPIC_PREFIX } from '../../../cluster/metadata/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import type { CheckBack, Decision } from '../../../queue/message-service/index.ts';
import { OK, queueError } from '../../../queue/service/index.ts';
import type { Result } from '../../../queue/service/index.ts';
import type { NodeServices } from '../../index.ts';
import { fromRecord, PROPERTY } from '../message.ts';
import { BROKER_NAME, nameOf, topicOf } from '../names.ts';
import type { Client } from './client.ts';
import { REQUEST } from './codes.ts';
import type { Response } from './codes.ts';
import { MessageEncoder } from './message-codec.ts';
import { messageIds, packLocation, topicNumberOf, unpackLocation } from './message-id.ts';
import type { Location } from './message-id.ts';

const POLL = { max: 64, waitMs: 5000 };

export function halfLocation(id: string): Location {
  const [topicId = '', offset] = id.split(':');
  return { topicNumber: topicNumberOf({ id: topicId, name: '' }), partition: 0, offset: Number(offset) };
}

export class Transactions {
  readonly #node: NodeServices;
  readonly #storeHost: Buffer;
  readonly #encoder = new MessageEncoder();
  readonly #producers = new Map<string, Set<Client>>();
  readonly #polled = new Set<string>();

  constructor(node: NodeServices, storeHost: Buffer) {
    this.#node = node;
    this.#storeHost = storeHost;
  }

  /** For every heartbeat and half message. A group that has never sent one costs nothing. */
  join(group: string, client: Client): void {
    if (!client.isOpen || this.#halfTopic(group) === undefined) return;
    client.producerGroups.add(group);
    this.#producers.set(group, (this.#producers.get(group) ?? new Set<Client>()).add(client));
    if (!this.#polled.has(group)) void this.#poll(group);
  }

  leave(group: string, client: Client): void {
    client.producerGroups.delete(group);
    this.#producers.get(group)?.delete(client);
    if (this.#producers.get(group)?.size === 0) this.#producers.delete(group);
  }

  async decide(client: Client, group: string, offset: number, packed: bigint, decision: Decision): Promise<Result> {
    const half = this.#halfTopic(group);
    if (half === undefined || topicNumberOf(half) !== unpackLocation(packed).topicNumber)
      return queueError('invalid', 'commitLogOffset names no half message of this producer group');
    const decided = await client.sender.messages.decide(group, `${half.id}:${offset}`, decision);
    return decided.kind === 'error' ? decided : OK;
  }

  #halfTopic(group: string): Topic | undefined {
    return this.#node.image().topicsByName.get(HALF_TOPIC_PREFIX + topicOf(group));
  }

  /** Takes the permitted producers in turn, so that one which cannot answer does not use up all checks. */
  #nextProducer(group: string): Client | undefined {
    const producers = this.#producers.get(group) ?? new Set<Client>();
    const next = [...producers].find(({ topics }) => topics.access.allows('write', 'transactional-id', group));
    if (next !== undefined && producers.delete(next)) producers.add(next);
    return next;
  }

  /** After an error, the next heartbeat starts it again. */
  async #poll(group: string): Promise<void> {
    this.#polled.add(group);
    for (let client = this.#nextProducer(group); client !== undefined; client = this.#nextProducer(group)) {
      const checks = await client.sender.messages.checkBacks(group, POLL);
      if (checks.kind === 'error') break;
      for (const check of checks.value) this.#nextProducer(group)?.notify(this.#checkRequest(group, check));
    }
    this.#polled.delete(group);
  }

  #checkRequest(group: string, check: CheckBack): Response {
    const location = halfLocation(check.id);
    const topic = nameOf(check.topic) ?? check.topic;
    const stored = fromRecord(check);
    const properties = new Map(stored.properties)
      .set(PROPERTY.half, 'true')
      .set(PROPERTY.producerGroup, group)
      .set(PROPERTY.checks, String(check.check));
    const placed = { ...location, message: { ...stored, properties }, timestamp: check.timestamp };
    const offsetMsgId = messageIds(this.#storeHost, location, [location.offset]);
    const msgId = properties.get(PROPERTY.id) ?? offsetMsgId;
    const place = { tranStateTableOffset: String(location.offset), commitLogOffset: String(packLocation(location)) };
    return {
      code: REQUEST.checkTransaction,
      fields: { topic, bname: BROKER_NAME, ...place, msgId, transactionId: msgId, offsetMsgId },
      body: this.#encoder.encode({ topic, topicNumber: location.topicNumber, storeHost: this.#storeHost }, [placed]),
    };
  }
}
