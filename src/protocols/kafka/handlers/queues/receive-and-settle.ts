/** QueueReceive and QueueSettle: acquire messages, then acknowledge, retry, reject, bury or renew them. */
import { DURATION_MAX_MS } from '../../../../message/index.ts';
import { API_TABLE, INTERRUPTIONS, QUEUE_LIMITS, SETTLE_ACTIONS, ZERO_UUID } from '../../../../kafka-wire/index.ts';
import type { Decoded, Encodable } from '../../../../kafka-wire/index.ts';
import { subscriptionPolicy } from '../../../../queue/engine/index.ts';
import type { Mobility } from '../../../../queue/engine/index.ts';
import { ok, queueError } from '../../../../queue/service/index.ts';
import type { Consumer, QueueError, Result, Settlement } from '../../../../queue/service/index.ts';
import { apiHandler, respond } from '../../server/index.ts';
import type { ApiHandler, RequestContext } from '../../server/index.ts';
import { commitHandler } from './commit.ts';
import { ConsumerSession } from './consumer-session.ts';
import type { Polled } from './consumer-session.ts';
import { checkedReport, reportSupport } from './job-reports.ts';
import {
  countThatFits,
  NO_ERROR,
  outOfRange,
  replicaShortage,
  RETURN,
  sourceOf,
  statusOf,
  topicIdOf,
} from './queue-responses.ts';
import type { QueueBroker } from './queue-responses.ts';

type ReceiveRequest = Decoded<typeof API_TABLE.queueReceive.schema.request>;
type SettleRequest = Decoded<typeof API_TABLE.queueSettle.schema.request>;
type SettleResponse = Encodable<typeof API_TABLE.queueSettle.schema.response>;
type ConsumerName = Pick<SettleRequest, 'topic' | 'group' | 'consumerId'>;

type Received = Polled & { readonly topicId: string };

const SESSIONS_MAX = 20_000;
const INT32_MAX = 0x7fff_ffff;
const WORKER_ACK: Settlement = { kind: 'ack', mayLinger: true };
const STARTED = { kind: 'release', uncounted: true, wasStarted: true } as const;
const TERMINATED: Settlement = { ...STARTED, isShutdown: true };
const UNSHARED = queueError('invalid', 'calls cannot share a receive here, because messages stay with one consumer');
const WITHHOLDING_ACK: Settlement = { ...WORKER_ACK, withholdsResult: true };

/** Null for an unknown action or a duration out of range. */
function settlementOf({ action, durationMs, interruptedBy }: SettleRequest['settlements'][number]): Settlement | null {
  if (durationMs < -1 || durationMs > DURATION_MAX_MS) return null;
  const kind = SETTLE_ACTIONS[action];
  if (kind === undefined) return null;
  const interruption = INTERRUPTIONS[interruptedBy];
  if (kind === 'return') return durationMs < 0 ? RETURN : interruption === 'terminated' ? TERMINATED : STARTED;
  if (kind === 'postpone')
    return durationMs < 0 ? null : { ...STARTED, delayMs: durationMs, isShutdown: interruption === 'shutdown' };
  if (kind === 'retry') return durationMs < 0 ? { kind: 'release' } : { kind: 'release', delayMs: durationMs };
  return kind === 'renew' && durationMs > 0 ? { kind, lockMs: durationMs } : { kind };
}

/** A worker outlasts a lack of memory, here or on another node. */
const retriable = (error: QueueError): QueueError =>
  error.code === 'full' ? { ...error, code: 'unavailable' } : error;

/** An id is private to its principal and subscription. */
function sessionKey({ topic, group, consumerId }: ConsumerName, { caller }: RequestContext): string {
  return JSON.stringify([caller.principal, topic, group, consumerId]);
}

/** The sessions of one worker have the ids `WORKER.1`, `WORKER.2` and so on. Any other id is a worker of its own. */
function workerOf({ consumerId }: ConsumerName, { caller }: RequestContext): Mobility {
  const [, id = consumerId, session = 0] = /^(.*)\.(\d{1,15})$/.exec(consumerId) ?? [];
  return { kind: 'worker', id: `${caller.principal} ${id}`, session: Number(session) };
}

class QueueConsumers {
  readonly #broker: QueueBroker;
  readonly #sessions = new Map<string, ConsumerSession>();
  /** By the client's address: a connection has at most one consumer. */
  readonly #byConnection = new Map<string, ConsumerSession>();

  constructor(broker: QueueBroker) {
    this.#broker = broker;
  }

  async receive(request: ReceiveRequest, context: RequestContext): Promise<Result<Received>> {
    const { consumerId, maxMessages, maxBytes, waitMs, lockMs } = request;
    const invalid =
      outOfRange('maxMessages', maxMessages, 1, QUEUE_LIMITS.messages) ??
      outOfRange('waitMs', waitMs, 0, QUEUE_LIMITS.waitMs) ??
      outOfRange('lockMs', lockMs, 0, INT32_MAX) ??
      outOfRange('the length of consumerId', consumerId.length, 0, QUEUE_LIMITS.consumerIdLength);
    if (invalid !== null) return invalid;
    if (consumerId === '') return this.#receiveOnce(request, context);
    const prefetch = this.#prefetchOf(request);
    const session = this.#session(request, prefetch, context);
    if (session.kind === 'error') return retriable(session);
    session.value.consumer?.setWantsFailedParents(request.wantsFailedParents);
    const polled = await session.value.poll(prefetch, maxBytes, waitMs);
    if (polled.kind === 'error') return retriable(polled);
    const { topicId } = session.value;
    return this.#isRecreated(request, topicId)
      ? queueError('unavailable', `${request.topic} was deleted and created again`)
      : ok({ ...polled.value, topicId });
  }

  find(name: ConsumerName, context: RequestContext): Consumer | undefined {
    return this.#sessions.get(sessionKey(name, context))?.consumer ?? undefined;
  }

  async settle(request: SettleRequest, context: RequestContext): Promise<SettleResponse> {
    const { topic, settlements } = request;
    const tooMany = outOfRange('the number of settlements', settlements.length, 0, QUEUE_LIMITS.messages);
    if (tooMany !== null) return { ...statusOf(this.#broker, topic, tooMany), results: [] };
    const source = sourceOf(request);
    const session = this.#sessions.get(sessionKey(request, context));
    if (request.received >= 0) session?.returnUnreceived(request.received);
    if (request.close || request.received >= 0) session?.drain();
    const consumer = session?.consumer ?? null;
    const queues = this.#broker.queues.as(context.caller, 'QueueSettle');
    const outcomes = await Promise.all(
      settlements.map((each) => {
        const settlement = settlementOf(each);
        if (settlement === null)
          return Promise.resolve(
            queueError('invalid', `action ${each.action} with durationMs ${each.durationMs} is not valid`),
          );
        const checked = each.report && checkedReport(each.report, settlement, context);
        if (checked?.kind === 'error') return Promise.resolve(checked);
        const receipt = {
          source,
          partition: each.partition,
          offset: each.offset,
          token: each.token,
          report: checked?.value,
        };
        if (settlement.kind === 'ack' && request.withholdsResults)
          return consumer?.settle(receipt, WITHHOLDING_ACK) ?? queues.settle(source, receipt, WITHHOLDING_ACK);
        if (consumer === null) return queues.settle(source, receipt, settlement);
        // A worker that has moved here from another node renews what it still works on.
        if (settlement.kind === 'renew') consumer.adopt(receipt);
        return consumer.settle(receipt, settlement.kind === 'ack' ? WORKER_ACK : settlement);
      }),
    );
    if (request.close && !request.untilDisconnect) session?.close('keep');
    const statuses = outcomes.map((outcome) =>
      outcome.kind === 'ok' ? NO_ERROR : statusOf(this.#broker, topic, outcome),
    );
    const errorMessage = statuses.find((status) => status !== NO_ERROR)?.errorMessage ?? null;
    return {
      errorCode: 0,
      errorMessage,
      reports: reportSupport(this.#broker, request),
      results: statuses.map(({ errorCode }) => errorCode),
    };
  }

  /** A consumer outlives its queue if the deletion and a creation are applied together. Its messages may then be of either. */
  #isRecreated({ topic }: ReceiveRequest, topicId: string): boolean {
    const current = topicIdOf(this.#broker, topic);
    return current !== topicId && current !== ZERO_UUID;
  }

  async #receiveOnce(request: ReceiveRequest, context: RequestContext): Promise<Result<Received>> {
    const { maxMessages: max, waitMs, lockMs, callers } = request;
    if (this.#mustNotShare(request)) return UNSHARED;
    const source = sourceOf(request);
    const queues = this.#broker.queues.as(context.caller, 'QueueReceive');
    const topicId = topicIdOf(this.#broker, request.topic);
    let isGone = false;
    const forget = context.onGone(() => (isGone = true));
    const received = await queues.receive(source, {
      max,
      waitMs,
      mobility: { kind: 'receipt', isJobWorker: true },
      ...(lockMs > 0 && { lockMs }),
      // Each message is alone with its caller.
      ...(callers > 1 && callers === max && { failsOnExpiry: true }),
    });
    forget();
    if (received.kind === 'error') return received;
    const isVoid = isGone || this.#isRecreated(request, topicId) || this.#mustNotShare(request);
    const count = isVoid ? 0 : countThatFits(this.#broker, received.value, request.maxBytes);
    // If this fails, their locks expire instead.
    for (const surplus of received.value.slice(count)) void queues.settle(source, surplus, RETURN);
    return ok({ messages: received.value.slice(0, count), revoked: [], topicId });
  }

  /** The request is one consumer, so it would get messages that must not run at the same time. */
  #mustNotShare(request: ReceiveRequest): boolean {
    const policy = request.callers > 1 ? this.#policyOf(request) : undefined;
    return policy?.order === 'group' || policy?.singleActiveConsumer === true;
  }

  #policyOf({ topic: name, group }: ReceiveRequest): ReturnType<typeof subscriptionPolicy> | undefined {
    const image = this.#broker.image();
    const topic = image.topicsByName.get(name);
    return topic && subscriptionPolicy(image, topic, group);
  }

  /** Under a limit, waiting messages would start together later, or keep other workers idle. */
  #prefetchOf(request: ReceiveRequest): number {
    const { maxMessages, limitedPrefetch } = request;
    if (limitedPrefetch < 1 || limitedPrefetch >= maxMessages) return maxMessages;
    const policy = this.#policyOf(request);
    return (policy?.limits ?? policy?.concurrencyPerKey) === undefined ? maxMessages : limitedPrefetch;
  }

  #session(request: ReceiveRequest, prefetch: number, context: RequestContext): Result<ConsumerSession> {
    const key = sessionKey(request, context);
    const connection = `${context.listener?.name} ${context.remote}`;
    const found = this.#sessions.get(key);
    const previous = this.#byConnection.get(connection);
    if (found !== undefined)
      return found === previous ? ok(found) : queueError('invalid', 'consumerId is in use on another connection');
    previous?.close('keep');
    if (this.#sessions.size >= SESSIONS_MAX)
      return queueError('unavailable', `this node has reached its limit of ${SESSIONS_MAX} queue consumers`);
    const session = new ConsumerSession(this.#broker, context.caller.principal, () => {
      forget();
      this.#sessions.delete(key);
      if (this.#byConnection.get(connection) === session) this.#byConnection.delete(connection);
    });
    const queues = this.#broker.queues.as(context.caller, 'QueueReceive');
    const opened = session.open(queues, sourceOf(request), prefetch, request.lockMs, workerOf(request, context));
    if (opened.kind === 'error') return opened;
    this.#sessions.set(key, session);
    this.#byConnection.set(connection, session);
    const { topic, group, consumerId } = request;
    const onGone = (): void => {
      this.#byConnection.delete(connection);
      session.disconnected(context.afterLeftRequests);
    };
    const forget = context.onGone(onGone, () => {
      const { prefetch: current = 0, unacknowledged = 0 } = session.consumer ?? {};
      return [{ queue: topic, topic, tag: group || consumerId, prefetch: current, unacknowledged }];
    });
    return ok(session);
  }
}

export function receiveAndSettleHandlers(broker: QueueBroker): readonly ApiHandler[] {
  const consumers = new QueueConsumers(broker);
  return [
    apiHandler(API_TABLE.queueReceive, async (request, context) => {
      const received = broker.serving.queueRefusal ?? (await consumers.receive(request, context));
      if (received.kind === 'error') return respond({ ...statusOf(broker, request.topic, received), messages: [] });
      const errorMessage = received.value.messages.length === 0 ? replicaShortage(broker, request.topic) : null;
      return respond({ errorCode: 0, errorMessage, reports: reportSupport(broker, request), ...received.value });
    }),
    apiHandler(API_TABLE.queueSettle, async (request, context) => respond(await consumers.settle(request, context)), {
      pipelined: true,
    }),
    commitHandler(broker, (ack, context) => consumers.find(ack, context)),
  ];
}
