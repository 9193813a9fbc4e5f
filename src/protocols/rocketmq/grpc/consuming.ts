/**
 * The consumer calls of one connection: ReceiveMessage, AckMessage, ChangeInvisibleDuration and ForwardMessageToDeadLetterQueue.
 *
 * The invisible duration is a lock, and a receipt handle holds the lock's token. A push consumer asks for automatic renewal
 * instead, and keeps its messages while it is connected, for up to three hours.
 *
 * With `queue.order=group`, a message group stays with one connection, filter and invisible duration. Once that consumer holds no
 * message and has no receive open, the group moves within 20 s.
 */
import { Inbox } from '../../../queue/rocketmq/inbox/index.ts';
import type { InboxClose } from '../../../queue/rocketmq/inbox/index.ts';
import { contentBytes, redeliveriesOf } from '../../../queue/service/index.ts';
import type { Delivery, Receipt, Result, Settlement } from '../../../queue/service/index.ts';
import type { ConsumerInfo } from '../../../server/index.ts';
import { reportIgnored } from '../ignored.ts';
import { nameOf } from '../names.ts';
import { Code, commonStatus, isRefusal, millisOf, refusal, refusalOf, SUCCESS, timeOf, v2 } from './api.ts';
import type { apache, Refusal, Status } from './api.ts';
import type { Call } from './call.ts';
import type { Client, Resource } from './client.ts';
import { filterOf } from './filters.ts';
import type { GroupFilters } from './group-filters.ts';
import { consumedBy, prepareDeadLetters, reportGroupConfigs, startOf } from './groups.ts';
import type { Consumed } from './groups.ts';
import { writeMessage } from './message.ts';

type ReceiveRequest = apache.rocketmq.v2.ReceiveMessageRequest;

/** RocketMQ's limits. */
export const BATCH_MAX = 32;
export const POLL_MS_MAX = 20_000;
const INVISIBLE_MS_MAX = 12 * 3_600_000;
const RENEWED_MS_MAX = 3 * 3_600_000;
/** Enough for the leaders to hand over what is ready. */
const POLL_MS_MIN = 200;
/** Left of the client's deadline for the response. */
const RESPONSE_MS = 500;
const INBOXES_MAX = 1000;
const ATTEMPT_ID_LENGTH_MAX = 128;
/** In place of an invisible duration. */
const AUTO_RENEW = 0;
/** Topic id, partition, offset, token and invisible duration. */
const HANDLE = /^([^:]{1,64}):(\d{1,4}):(\d{1,15}):(\d{1,16}):(\d{1,8})$/;
const NO_MESSAGES: Status = { code: Code.MESSAGE_NOT_FOUND, message: 'no new message' };
const BAD_INVISIBLE = refusal(Code.ILLEGAL_INVISIBLE_TIME, 'invisible_duration must be from 1 ms to 12 h');

function invisibleMsOf({ autoRenew, invisibleDuration }: ReceiveRequest): number | null {
  if (autoRenew) return AUTO_RENEW;
  const invisibleMs = millisOf(invisibleDuration ?? {});
  return invisibleMs > 0 && invisibleMs <= INVISIBLE_MS_MAX ? invisibleMs : null;
}

/** Without a selector, it is the prefix of the keys of all selectors. */
function inboxKey({ topic, group }: Consumed, invisibleMs: number, selector = ''): string {
  return `${topic.id} ${invisibleMs} ${group} ${selector}`;
}

export class Consuming {
  readonly #client: Client;
  readonly #filters: GroupFilters;
  readonly #inboxes = new Map<string, Inbox>();

  constructor(client: Client, filters: GroupFilters) {
    this.#client = client;
    this.#filters = filters;
  }

  /** Sends the messages on `call`, and resolves to the status that follows them. */
  async receive(request: ReceiveRequest, call: Call): Promise<Status> {
    const { clock } = this.#client.node.options.ports;
    const pollMs = Math.max(POLL_MS_MIN, millisOf(request.longPollingTimeout ?? timeOf(POLL_MS_MAX)));
    const deadline = clock.now() + Math.min(pollMs, POLL_MS_MAX, call.timeoutMs - RESPONSE_MS);
    const consumed = consumedBy(this.#client, request.group, request.messageQueue?.topic);
    if (isRefusal(consumed)) return consumed;
    const [filter, invisibleMs] = [filterOf(request), invisibleMsOf(request)];
    if (isRefusal(filter)) return filter;
    if (invisibleMs === null) return BAD_INVISIBLE;
    if (request.batchSize < 1) return refusal(Code.BAD_REQUEST, 'batch_size must be at least 1');
    const unprepared = await prepareDeadLetters(this.#client, consumed);
    if (unprepared !== null || call.isOver) return unprepared ?? NO_MESSAGES;
    const isShared = consumed.source.group === undefined;
    const inbox = this.#inbox(consumed, invisibleMs, isShared ? filter.selector : '');
    if (isRefusal(inbox)) return inbox;
    if (!isShared) this.#filters.note(consumed, filter.selector);
    return new Promise((resolve) => {
      const cancel = inbox.receive({
        max: Math.min(request.batchSize, BATCH_MAX),
        waitMs: Math.max(0, deadline - clock.now()),
        attemptId: request.attemptId?.slice(0, ATTEMPT_ID_LENGTH_MAX) ?? '',
        filter: isShared ? null : filter,
        respond: (result) => {
          if (result.kind === 'error') return resolve(refusalOf(result));
          for (const delivery of result.value) this.#send(call, request, consumed, invisibleMs, delivery);
          resolve(result.value.length > 0 ? SUCCESS : NO_MESSAGES);
        },
      });
      call.onOver(() => {
        cancel();
        resolve(NO_MESSAGES);
      });
    });
  }

  async acknowledge(
    request: apache.rocketmq.v2.AckMessageRequest,
  ): Promise<apache.rocketmq.v2.AckMessageResponse.$Properties> {
    const entries = await Promise.all(
      request.entries.map(async ({ messageId = null, receiptHandle = null }) => ({
        messageId,
        receiptHandle,
        status: await this.#settle(request, receiptHandle ?? '', () => ({ kind: 'ack' })),
      })),
    );
    return { status: commonStatus(entries), entries };
  }

  /** A push consumer reports a failure this way. Without a duration, the retry schedule applies. The handle stays the same. */
  async changeInvisibleDuration(
    request: apache.rocketmq.v2.ChangeInvisibleDurationRequest,
  ): Promise<apache.rocketmq.v2.ChangeInvisibleDurationResponse.$Properties> {
    const { receiptHandle } = request;
    const lockMs = millisOf(request.invisibleDuration ?? {});
    const status = await this.#settle(request, receiptHandle, (isPush) => {
      if (isPush)
        return {
          kind: 'release',
          ...(lockMs > 0 && { delayMs: lockMs }),
          ...(request.suspend === true && { failed: false }),
        };
      if (request.suspend === true)
        reportIgnored(
          this.#client.node,
          'suspend',
          `group ${request.group?.name}`,
          "a simple consumer's next delivery counts as a retry",
        );
      return lockMs >= 0 && lockMs <= INVISIBLE_MS_MAX ? { kind: 'renew', lockMs: Math.max(lockMs, 1) } : BAD_INVISIBLE;
    });
    // The Java client replaces its handle whatever the status.
    return { status, receiptHandle };
  }

  deadLetter(request: apache.rocketmq.v2.ForwardMessageToDeadLetterQueueRequest): Promise<Status> {
    // Clients repeat this call until it succeeds, which it never would once the lock is gone.
    return this.#settle(request, request.receiptHandle, () => ({ kind: 'reject' })).then((status) =>
      status.code === Code.INVALID_RECEIPT_HANDLE && HANDLE.test(request.receiptHandle) ? SUCCESS : status,
    );
  }

  closeIdle(): void {
    this.close((inbox) => inbox.isIdle || inbox.isSpent);
  }

  updateCredit(): void {
    for (const inbox of this.#inboxes.values()) inbox.updateCredit();
  }

  consumers(): readonly ConsumerInfo[] {
    return [...this.#inboxes.values()].flatMap(({ usage, group: tag }) =>
      usage === null ? [] : { ...usage, queue: nameOf(usage.topic) ?? usage.topic, tag, prefetch: null },
    );
  }

  close(which: (inbox: Inbox) => boolean, how?: InboxClose): void {
    for (const [key, inbox] of this.#inboxes) {
      if (!which(inbox)) continue;
      this.#inboxes.delete(key);
      inbox.close(how);
    }
  }

  #inbox(consumed: Consumed, invisibleMs: number, selector: string): Inbox | Refusal {
    const key = inboxKey(consumed, invisibleMs, selector);
    const known = this.#inboxes.get(key);
    if (known?.isSpent === false) return known;
    if (known !== undefined || this.#inboxes.size >= INBOXES_MAX) this.closeIdle();
    if (this.#inboxes.size >= INBOXES_MAX)
      return refusal(
        Code.TOO_MANY_REQUESTS,
        `a connection consumes with at most ${INBOXES_MAX} combinations of group, topic, filter and invisible duration`,
      );
    const { node, topics, connection } = this.#client;
    const { topic, group } = consumed;
    reportGroupConfigs(this.#client, consumed);
    const inbox = new Inbox(this.#client.queuesFor(topic), node.options.ports.clock, {
      connection,
      partitions: topic.partitions.length,
      // The queue service checks no group on a queue, and nothing on a group's own topics.
      authorize: () => topics.deniedGroup(group) ?? topics.denied(nameOf(topic.name) ?? topic.name, 'read'),
      group,
      source: consumed.source,
      selector,
      start: startOf(node.image(), consumed.source),
      lockMs: invisibleMs === AUTO_RENEW ? RENEWED_MS_MAX : invisibleMs,
      releasesOnClose: invisibleMs === AUTO_RENEW,
    });
    this.#inboxes.set(key, inbox);
    return inbox;
  }

  #send(call: Call, request: ReceiveRequest, { topic }: Consumed, invisibleMs: number, delivery: Delivery): void {
    const { node, connection, admission } = this.#client;
    const { partition, offset, token, lockMs } = delivery;
    const message = writeMessage(node.options.ports.crypto, delivery, {
      topic: request.messageQueue?.topic ?? {},
      fallbackId: `${topic.id}-${partition}-${offset}`,
      system: {
        receiptHandle: `${topic.id}:${partition}:${offset}:${token}:${invisibleMs}`,
        queueId: partition,
        queueOffset: offset,
        deliveryAttempt: redeliveriesOf(delivery) + 1,
        invisibleDuration: timeOf(lockMs),
      },
    });
    call.send(v2.ReceiveMessageResponse, { message });
    connection.countDelivered();
    admission.chargeDelivery(contentBytes(delivery));
  }

  /** Null if no inbox of this connection holds the message. */
  #settleHeld(keyPrefix: string, receipt: Receipt, settlement: Settlement): Promise<Result> | null {
    let settled = this.#inboxes.get(keyPrefix)?.settle(receipt, settlement) ?? null;
    if (settled !== null) return settled;
    for (const [key, inbox] of this.#inboxes)
      if (key.startsWith(keyPrefix)) settled ??= inbox.settle(receipt, settlement);
    return settled;
  }

  async #settle(
    request: { readonly group?: Resource; readonly topic?: Resource },
    handle: string,
    settlementOf: (isPush: boolean) => Settlement | Refusal,
  ): Promise<Status> {
    const consumed = consumedBy(this.#client, request.group, request.topic);
    if (isRefusal(consumed)) return consumed;
    const [, topicId, ...numbers] = HANDLE.exec(handle) ?? [];
    const [partition = 0, offset = 0, token = 0, invisibleMs = 0] = numbers.map(Number);
    if (topicId !== consumed.topic.id || partition >= consumed.topic.partitions.length)
      return refusal(Code.INVALID_RECEIPT_HANDLE, `receipt_handle is not one of topic ${request.topic?.name}`);
    const settlement = settlementOf(invisibleMs === AUTO_RENEW);
    if (isRefusal(settlement)) return settlement;
    const receipt = { partition, offset, token };
    const result = await (this.#settleHeld(inboxKey(consumed, invisibleMs), receipt, settlement) ??
      this.#client.queuesFor(consumed.topic).settle(consumed.source, receipt, settlement));
    return result.kind === 'ok' ? SUCCESS : refusalOf(result, { 'not-found': Code.INVALID_RECEIPT_HANDLE });
  }
}
