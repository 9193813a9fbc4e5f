/** Receives and settles queue messages. Each call is one request to one node and is never retried, so its outcome is visible. */
import {
  API_TABLE,
  errorCode,
  INTERRUPTIONS,
  QUEUE_LIMITS,
  REPORT_SUPPORT,
  SETTLE_ACTIONS,
} from '../../kafka-wire/index.ts';
import type { QueueReceiveResponse } from '../../kafka-wire/index.ts';
import { ClientError, refusal, refuseUnlessOk } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';

/** A queue, or with `group` a subscription to a topic. */
export interface QueueSource {
  readonly topic: string;
  readonly group?: string | undefined;
}

/** Where the messages of one response came from. */
export interface Origin {
  readonly topicId: string;
  /** {@link KafkaClient.moves} at the time. */
  readonly moves: number;
}

export type ReceivedMessage = QueueReceiveResponse['messages'][number] & { readonly origin: Origin };
export type Receipt = Pick<ReceivedMessage, 'partition' | 'offset' | 'token'> & { readonly origin?: Origin };
export type SettleAction = (typeof SETTLE_ACTIONS)[number];
export type Interruption = (typeof INTERRUPTIONS)[number];

export interface Settlement {
  readonly receipt: Receipt;
  readonly action: SettleAction;
  /** The delay of a `retry` or the lock of a `renew`. */
  readonly durationMs?: number | undefined;
  /** The result of an `ack`, the progress of a `renew`, or an error. */
  readonly report?: Uint8Array | undefined;
  /** Of a `return` or `postpone` that the handler did not ask for. */
  readonly interruptedBy?: Interruption | undefined;
}

/** Is told with each response whether the queue keeps results. */
export interface ResultsListener {
  setKept(areKept: boolean): void;
}

/** `stale`: the receipt no longer holds the message. After a retriable error the settlement may have been applied. */
export type SettleResult = 'ok' | 'stale' | ClientError;

export interface ReceiveRequest {
  /** Keeps a consumer on this connection, with `max` as its prefetch. Settle with the same id and node, on another connection. */
  readonly consumerId?: string;
  readonly max: number;
  /** Replaces `max` as the prefetch under a rate or concurrency limit. */
  readonly limitedPrefetch?: number;
  /** How many calls share this request. Default 1. */
  readonly callers?: number;
  /** The consumer has a listener for parents whose wait has failed. */
  readonly wantsFailedParents?: boolean;
  readonly waitMs: number;
  readonly lockMs?: number | undefined;
  readonly results?: ResultsListener | null;
}

export interface SettleOptions {
  readonly consumerId?: string | undefined;
  /** Ends that consumer. What it holds stays locked; with `untilDisconnect` only while its connection is open. */
  readonly close?: boolean;
  readonly untilDisconnect?: boolean;
  /** Ends that consumer's deliveries: how many messages it has received, so that the node can return the rest. */
  readonly received?: number;
  /** Set by a worker, whose acks carry results only while the queue keeps them. */
  readonly results?: ResultsListener | null;
}

const STALE = errorCode('INVALID_RECORD_STATE');

export function sourceName({ topic, group = '' }: QueueSource): string {
  return group === '' ? topic : `${topic} (group ${group})`;
}

/** The lock was granted by a cluster that the client has left. */
export function isFromFormerCluster(kafka: KafkaClient, { origin }: Receipt): boolean {
  return origin !== undefined && origin.moves !== kafka.moves;
}

/** While it waits, it delays every later request of `kafka` to that node: give it a {@link KafkaClient.fork}. */
export async function pollMessages(
  kafka: KafkaClient,
  node: number,
  source: QueueSource,
  receive: ReceiveRequest,
): Promise<Omit<QueueReceiveResponse, 'messages'> & { readonly messages: readonly ReceivedMessage[] }> {
  const { consumerId = '', max, limitedPrefetch = 0, callers = 1, waitMs, lockMs = 0, results } = receive;
  const { topic, group = '' } = source;
  const { moves } = kafka;
  const request = {
    topic,
    group,
    consumerId,
    maxMessages: max,
    limitedPrefetch,
    callers,
    wantsFailedParents: receive.wantsFailedParents ?? false,
    maxBytes: QUEUE_LIMITS.bytes,
    waitMs,
    lockMs,
  };
  const response = await kafka.on(node, API_TABLE.queueReceive.schema, request, waitMs + kafka.requestTimeoutMs);
  refuseUnlessOk(response.errorCode, `receive from ${sourceName(source)}`, response.errorMessage);
  results?.setKept(response.reports === REPORT_SUPPORT.results);
  const origin = { topicId: response.topicId, moves };
  return { ...response, messages: response.messages.map((message) => Object.assign(message, { origin })) };
}

/** Like {@link pollMessages}, for a caller that needs only the messages. */
export async function receiveMessages(
  kafka: KafkaClient,
  node: number,
  source: QueueSource,
  request: ReceiveRequest,
): Promise<readonly ReceivedMessage[]> {
  return (await pollMessages(kafka, node, source, request)).messages;
}

/** Any node takes any receipt. The results are in the order of `settlements`. */
export function settleMessages(
  kafka: KafkaClient,
  node: number,
  source: QueueSource,
  settlements: readonly Settlement[],
  options: SettleOptions = {},
): Promise<readonly SettleResult[]> {
  const isVoid = ({ receipt }: Settlement): boolean => isFromFormerCluster(kafka, receipt);
  if (!settlements.some(isVoid)) return sendSettlements(kafka, node, source, settlements, options);
  const valid = settlements.filter((each) => !isVoid(each));
  return sendSettlements(kafka, node, source, valid, options).then((results) => {
    const byRequest = new Map(valid.map((each, at) => [each, results[at]]));
    return settlements.map((each) => byRequest.get(each) ?? 'stale');
  });
}

async function sendSettlements(
  kafka: KafkaClient,
  node: number,
  source: QueueSource,
  settlements: readonly Settlement[],
  { consumerId = '', close = false, untilDisconnect = false, received = -1, results = null }: SettleOptions,
): Promise<readonly SettleResult[]> {
  const response = await kafka.on(node, API_TABLE.queueSettle.schema, {
    topic: source.topic,
    group: source.group ?? '',
    consumerId,
    close,
    untilDisconnect,
    received,
    withholdsResults: results !== null,
    settlements: settlements.map(
      ({ receipt: { partition, offset, token }, action, durationMs = -1, report = null, interruptedBy = 'none' }) => ({
        partition,
        offset,
        token,
        action: SETTLE_ACTIONS.indexOf(action),
        durationMs,
        report,
        interruptedBy: INTERRUPTIONS.indexOf(interruptedBy),
      }),
    ),
  });
  const what = `settle in ${sourceName(source)}`;
  refuseUnlessOk(response.errorCode, what, response.errorMessage);
  if (response.results.length !== settlements.length) throw new ClientError('protocol', `${what}: results are missing`);
  // Only a delivery turns them off. A node that does not know the topic yet responds here too.
  if (response.reports === REPORT_SUPPORT.results) results?.setKept(true);
  return response.results.map((code) =>
    code === 0 ? 'ok' : code === STALE ? 'stale' : refusal(code, what, response.errorMessage),
  );
}
