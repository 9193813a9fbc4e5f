/** A link that publishes: to its target, or without one to each message's `to`. `accepted` follows the commit in every queue. */
import { isUtf8 } from 'node:buffer';
import { keptCopy } from '../../../../storage/batch/index.ts';
import { hasWildcard, isTopic } from '../../../queue/activemq/index.ts';
import { memoryOf } from '../../../queue/routing/index.ts';
import type { RoutedMessage, RoutingError, RoutingResult } from '../../../queue/routing/index.ts';
import type { Unconfirmed } from '../../../queue/service/index.ts';
import { hasFailed } from '../../../server/index.ts';
import type { SendFailure } from '../../../server/index.ts';
import { MEMO_BYTES_MAX } from '../codec/command-reader.ts';
import { kindOf, parseAddress } from './addresses.ts';
import type { Address } from './addresses.ts';
import type { Composite, Draft } from './codec/composites.ts';
import { readSections } from './codec/sections.ts';
import type { BodyForm, Sections } from './codec/sections.ts';
import { caught, Fault, symbol } from './codec/values.ts';
import type { Value } from './codec/values.ts';
import { faultOf, quoted, unsupported } from './faults.ts';
import { IncomingLink } from './incoming-link.ts';
import type { Incoming } from './incoming-link.ts';
import type { Ending, Reply } from './link.ts';
import { ACCEPTED, RELEASED } from './outcomes.ts';
import { createNode } from './temporary-node.ts';
import { annotationOf, JMS_ANNOTATIONS, kindIn, mapMessage } from './to-record.ts';
import type { Mapped } from './to-record.ts';

/** Renewed when half is used. */
const CREDIT = 1024;
/** The link's own charge covers the message that it remembers. A few bytes can stand for large headers. */
const REMEMBERED_BYTES_MAX = 4 << 10;
/** Links with higher handles remember nothing, so that all 10,000 of a session fit into a small node. */
const REMEMBERING_LINKS = 1000;

/** The most memory that the link with this handle takes for the message that it remembers. */
export const rememberedBytesMax = (handle: number): number => (handle < REMEMBERING_LINKS ? REMEMBERED_BYTES_MAX : 0);

/** What follows from the bytes in front of a message's content. */
interface Prepared {
  readonly address: Address;
  readonly mapped: Mapped;
  readonly form: BodyForm;
  readonly contentStart: number;
  readonly contentEnd: number;
}

function startsWith(bytes: Buffer, front: Buffer): boolean {
  for (let at = front.length - 1; at >= 0; at -= 1) if (bytes[at] !== front[at]) return false;
  return true;
}

function parseTarget(text: string, kind: Parameters<typeof parseAddress>[1]): Address | Fault {
  const address = parseAddress(text, kind);
  const isWildcard = !(address instanceof Fault) && address.destination !== null && hasWildcard(address.routingKey);
  return isWildcard ? unsupported(`sending to the wildcard ${quoted(text)}`) : address;
}

export class PublisherLink extends IncomingLink {
  /** Null: each message has its own. */
  #address: Address | null = null;
  #temporaryQueue: string | null = null;
  /** Many publishers repeat everything but the body. */
  #last: { readonly front: Buffer; readonly prepared: Prepared } | null = null;
  #waitsForRoom = false;
  #sendsSettled = false;
  /** Why a pre-settled message was not stored. The client has been told, or is told by the detach. */
  #drop: Fault | null = null;
  readonly #unconfirmed: Unconfirmed = {
    sender: this.context.unconfirmed,
    onHeld: (outcome) => void outcome.then((result) => hasFailed(result) && this.#onDropped(result)),
  };

  protected open(): Reply | Fault | Promise<Reply | Fault> {
    const { target } = this.attach;
    if (target?.kind !== 'target') return this.#replyTo({ kind: 'target' });
    if (target.dynamic === true) return this.#openDynamic(target);
    if (target.address === null || target.address === '') return this.#replyTo(target);
    const address = parseTarget(target.address, kindOf(target.capabilities));
    if (address instanceof Fault) return address;
    this.#address = address;
    const denial = this.context.session.checkPublish(address.exchange, address.routingKey);
    if (denial !== null) return faultOf(denial);
    return this.#isMissing(address) ? this.#openMissing(address, target) : this.#replyTo(target);
  }

  protected renewCredit(): void {
    if (this.credit > CREDIT / 2 || this.#waitsForRoom || this.state !== 'attached') return;
    const { session, unconfirmed } = this.context;
    const room = (this.#sendsSettled ? unconfirmed.backpressure() : null) ?? session.backpressure();
    if (room === null) return this.grant(CREDIT);
    this.#waitsForRoom = true;
    void room.then(() => {
      this.#waitsForRoom = false;
      this.renewCredit();
    });
  }

  protected onMessage({ deliveryId, isSettled, txnId, bytes }: Incoming): void {
    const { session, queues, connection, pause } = this.context;
    const prepared = this.#prepare(bytes);
    if (txnId !== null) return this.#enlist(txnId, isSettled ? null : deliveryId, prepared, bytes);
    if (prepared instanceof Fault) return this.#refuse(isSettled ? null : deliveryId, prepared);
    const { address } = prepared;
    const message = this.#messageOf(prepared, bytes, isSettled ? this.#unconfirmed : undefined);
    const createsQueue = address.destination?.kind === 'queue';
    const isHeld = createsQueue && queues.holdsSends(address.routingKey);
    const sent = createsQueue ? queues.send(address.routingKey, message) : session.publish(message);
    if (isHeld) pause(sent);
    this.#sendsSettled = isSettled;
    this.running += 1;
    connection.work.started += 1;
    connection.countPublished();
    void sent.then((result) => {
      connection.work.finished += 1;
      this.#onResult(result, isSettled ? null : deliveryId, address);
      this.finish();
    });
  }

  protected override onDiscarded({ settled, more }: Composite<'transfer'>): void {
    if (settled === true && more !== true) this.context.unconfirmed.countFailure({ message: 'its link has failed' });
  }

  protected override async release(ending: Ending): Promise<Fault | null> {
    await super.release(ending);
    const queue = this.#temporaryQueue;
    const deleted = queue === null ? null : await this.context.session.deleteQueue(queue);
    return this.#drop ?? (deleted?.kind === 'error' ? faultOf(deleted) : null);
  }

  #replyTo(target: Draft): Reply {
    return { target, maxMessageSize: this.context.bodyBytesMax };
  }

  async #openDynamic(target: Composite<'target'>): Promise<Reply | Fault> {
    const created = await createNode(this.context, target);
    if (created instanceof Fault) return created;
    this.#temporaryQueue = created.queue;
    const address = parseAddress(created.address, 'queue');
    if (address instanceof Fault) return address;
    this.#address = address;
    return this.#replyTo({ ...target, address: created.address });
  }

  /** Whether it needs a queue that this node's table does not have. */
  #isMissing({ exchange, routingKey, destination }: Address): boolean {
    if (exchange !== '' && destination?.kind !== 'temp-topic') return false;
    const { node, queues } = this.context;
    const [{ topicsByName, routing }, topic] = [node.image(), queues.topicOf(routingKey)];
    return !topicsByName.has(topic) && !routing.queues.has(topic);
  }

  /** The table may be behind, and lacks most reply queues. One that exists may be locked or hidden, and still takes messages. */
  async #openMissing({ routingKey, destination }: Address, target: Composite<'target'>): Promise<Reply | Fault> {
    const { session, queues } = this.context;
    const creates = destination?.kind === 'queue';
    const found = await (creates ? queues.replicated(routingKey) : session.checkQueue(routingKey));
    const isRefused = found.kind === 'error' && (creates || found.code === 'not-found' || found.code === 'unavailable');
    return isRefused ? faultOf(found) : this.#replyTo(target);
  }

  #addressOf(sections: Sections): Address | Fault {
    if (this.#address !== null) return this.#address;
    const to = sections.properties?.to ?? null;
    if (to === null)
      return new Fault('precondition-failed', "a link without a target needs the property 'to' in each message");
    return parseTarget(to, kindIn(sections, JMS_ANNOTATIONS.destination));
  }

  #prepare(bytes: Buffer): Prepared | Fault {
    const last = this.#last;
    const isRepeat = last !== null && bytes.length === last.prepared.contentEnd && startsWith(bytes, last.front);
    const prepared = isRepeat ? last.prepared : this.#map(bytes);
    if (prepared instanceof Fault || prepared.form !== 'string') return prepared;
    const isValid = isUtf8(bytes.subarray(prepared.contentStart, prepared.contentEnd));
    return isValid ? prepared : new Fault('decode-error', 'the body is a string, but not UTF-8');
  }

  #map(bytes: Buffer): Prepared | Fault {
    const { user, clock } = this.context;
    const sections = caught(() => readSections(bytes));
    if (sections instanceof Fault) return sections;
    const address = this.#addressOf(sections);
    if (address instanceof Fault) return address;
    const mapped = mapMessage(bytes, sections, address, user, clock.wallNow());
    if (mapped instanceof Fault) return mapped;
    this.#reportIgnored(sections, address);
    const { form, contentStart, contentEnd, properties } = sections;
    const prepared = { address, mapped, form, contentStart, contentEnd };
    const mayRepeat = mapped.isTimeless && form !== 'encoded' && properties?.messageId == null;
    const isSmall =
      mayRepeat &&
      contentStart <= MEMO_BYTES_MAX &&
      memoryOf({ ...mapped, value: null }) <= rememberedBytesMax(this.handle);
    if (isSmall && contentEnd === bytes.length)
      this.#last = { front: keptCopy(bytes.subarray(0, contentStart)), prepared };
    return prepared;
  }

  #reportIgnored(sections: Sections, { exchange, destination }: Address): void {
    const { queues, reportIgnored } = this.context;
    const { header, properties } = sections;
    const isJms = annotationOf(sections, JMS_ANNOTATIONS.type) !== undefined;
    const isGrouped = isJms && Boolean(properties?.groupId);
    if (destination === null && !isJms && (properties?.absoluteExpiryTime ?? 0) > 0 && header?.ttl == null)
      reportIgnored(
        'absolute-expiry-time',
        `exchange '${exchange}'`,
        'as in RabbitMQ, only ttl makes the message expire',
      );
    if (isGrouped && destination?.kind === 'queue' && queues.ignoresGroups(destination.name))
      reportIgnored(
        'JMSXGroupID',
        `queue '${destination.name}'`,
        "a group's messages go to any consumer; it needs a replicated queue with queue.order=group",
      );
  }

  #messageOf(prepared: Prepared, bytes: Buffer, unconfirmed: Unconfirmed | undefined): RoutedMessage {
    const { exchange, routingKey, destination } = prepared.address;
    const { key, headers, cc, bcc, userId, priority, ttlMs, delayMs, amqp1 } = prepared.mapped;
    const value = prepared.form === 'none' ? null : bytes.subarray(prepared.contentStart, prepared.contentEnd);
    const message = {
      exchange,
      routingKey,
      value,
      key,
      headers,
      cc,
      bcc,
      userId,
      priority,
      ttlMs,
      delayMs,
      unconfirmed,
      amqp1,
    };
    const { tag } = this.context.noLocal;
    return tag !== '' && destination !== null && isTopic(destination) ? { ...message, jmsTag: tag } : message;
  }

  /** A client waits only for the commit, so a refused send makes that fail. */
  #enlist(txnId: Buffer, deliveryId: number | null, prepared: Prepared | Fault, bytes: Buffer): void {
    const { outcomes, output } = this.context;
    const transaction = this.transactions.find(txnId);
    if (transaction instanceof Fault) return this.#refuse(deliveryId, transaction);
    const fault =
      prepared instanceof Fault
        ? transaction.fail(prepared)
        : transaction.addSend(this.#messageOf(prepared, bytes, undefined), prepared.address);
    const outcome: Draft = fault === null ? ACCEPTED : { kind: 'rejected', error: output.error(fault) };
    if (deliveryId !== null) outcomes.settle(deliveryId, { kind: 'transactional-state', txnId, outcome });
  }

  /** @param deliveryId null if it was pre-settled */
  #refuse(deliveryId: number | null, fault: Fault): void {
    const { outcomes, output } = this.context;
    if (deliveryId === null) this.#onDropped({ message: fault.message }, fault);
    else outcomes.settle(deliveryId, { kind: 'rejected', error: output.error(fault) });
  }

  #onResult(result: RoutingResult<'routed' | 'unroutable'>, deliveryId: number | null, address: Address): void {
    const { outcomes } = this.context;
    if (result.kind === 'error') return this.#onError(result, deliveryId, address);
    if (result.value === 'unroutable') return this.#onUnroutable(deliveryId, address);
    if (deliveryId !== null) outcomes.accept(deliveryId);
  }

  /** A topic without subscribers takes the message. */
  #onUnroutable(deliveryId: number | null, address: Address): void {
    const { outcomes } = this.context;
    const { destination, routingKey } = address;
    const isMissing = this.#isMissing(address);
    if (destination !== null && isMissing)
      return this.#refuse(
        deliveryId,
        new Fault('not-found', `the destination ${quoted(destination.name)} has been deleted`),
      );
    if (deliveryId !== null) outcomes.settle(deliveryId, destination === null ? RELEASED : ACCEPTED);
    if (isMissing && address === this.#address)
      this.fail(new Fault('resource-deleted', `queue ${quoted(routingKey)} has been deleted`));
  }

  #onError(error: RoutingError, deliveryId: number | null, address: Address): void {
    const { code, message, isLengthLimit } = error;
    const info = new Map<string, Value>([['reason', symbol(isLengthLimit === true ? 'maxlen' : 'unavailable')]]);
    if (address.exchange === '') info.set('queue', address.routingKey);
    const isPassing = code === 'full' || code === 'unavailable';
    const fault = new Fault(faultOf(error).condition, message, isPassing ? info : null);
    const endsLink = address === this.#address && (code === 'not-found' || code === 'denied');
    if (deliveryId === null) this.#onDropped(error, fault);
    else if (endsLink && code === 'not-found') this.context.outcomes.settle(deliveryId, RELEASED);
    else this.#refuse(deliveryId, fault);
    if (endsLink) this.fail(fault);
  }

  /** Only a length limit drops a message in silence. If its link has gone meanwhile, the connection gets the error. */
  #onDropped(failure: Pick<SendFailure, 'message' | 'isLengthLimit'>, cause?: Fault): void {
    const { unconfirmed, failConnection } = this.context;
    unconfirmed.countFailure(failure);
    if (failure.isLengthLimit === true || this.#drop !== null) return;
    this.#drop = new Fault(cause?.condition ?? 'internal-error', `a message was not stored: ${failure.message}`);
    if (this.state === 'detached') failConnection(this.#drop);
    else this.fail(this.#drop);
  }
}
