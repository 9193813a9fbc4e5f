/** Receives and settles queue messages. Each call is one request to one node and is never retried, so its outcome is visible. */
import { API_TABLE, errorCode, QUEUE_LIMITS, SETTLE_ACTIONS } from '../../kafka-wire/index.ts';
import type { Decoded } from '../../kafka-wire/index.ts';
import { ClientError, refusal, refuseUnlessOk } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';

/** A queue, or with `group` a subscription to a topic. */
export interface QueueSource {
  readonly topic: string;
  readonly group?: string | undefined;
}

export type ReceivedMessage = Decoded<typeof API_TABLE.queueReceive.schema.response>['messages'][number];
export type Receipt = Pick<ReceivedMessage, 'partition' | 'offset' | 'token'>;
export type SettleAction = (typeof SETTLE_ACTIONS)[number];

export interface Settlement {
  readonly receipt: Receipt;
  readonly action: SettleAction;
  /** The delay of a `retry` or the lock of a `renew`. */
  readonly durationMs?: number | undefined;
}

/** `stale`: the receipt no longer holds the message. After a retriable error the settlement may have been applied. */
export type SettleResult = 'ok' | 'stale' | ClientError;

export interface ReceiveRequest {
  /** Keeps a consumer on this connection, with `max` as its prefetch. Settle with the same id and node, on another connection. */
  readonly consumerId?: string;
  readonly max: number;
  readonly waitMs: number;
  readonly lockMs?: number | undefined;
}

export interface SettleOptions {
  readonly consumerId?: string | undefined;
  /** Ends that consumer. What it holds stays locked; with `untilDisconnect` only while its connection is open. */
  readonly close?: boolean;
  readonly untilDisconnect?: boolean;
}

const STALE = errorCode('INVALID_RECORD_STATE');

export function sourceName({ topic, group = '' }: QueueSource): string {
  return group === '' ? topic : `${topic} (group ${group})`;
}

/** While it waits, it delays every later request of `kafka` to that node: give it a {@link KafkaClient.fork}. */
export async function receiveMessages(
  kafka: KafkaClient,
  node: number,
  source: QueueSource,
  { consumerId = '', max, waitMs, lockMs = 0 }: ReceiveRequest,
): Promise<readonly ReceivedMessage[]> {
  const { topic, group = '' } = source;
  const request = { topic, group, consumerId, maxMessages: max, maxBytes: QUEUE_LIMITS.bytes, waitMs, lockMs };
  const response = await kafka.on(node, API_TABLE.queueReceive.schema, request, waitMs + kafka.requestTimeoutMs);
  refuseUnlessOk(response.errorCode, `receive from ${sourceName(source)}`, response.errorMessage);
  return response.messages;
}

/** Any node takes any receipt. The results are in the order of `settlements`. */
export async function settleMessages(
  kafka: KafkaClient,
  node: number,
  source: QueueSource,
  settlements: readonly Settlement[],
  { consumerId = '', close = false, untilDisconnect = false }: SettleOptions = {},
): Promise<readonly SettleResult[]> {
  const response = await kafka.on(node, API_TABLE.queueSettle.schema, {
    topic: source.topic,
    group: source.group ?? '',
    consumerId,
    close,
    untilDisconnect,
    settlements: settlements.map(({ receipt: { partition, offset, token }, action, durationMs = -1 }) => ({
      partition,
      offset,
      token,
      action: SETTLE_ACTIONS.indexOf(action),
      durationMs,
    })),
  });
  const what = `settle in ${sourceName(source)}`;
  refuseUnlessOk(response.errorCode, what, response.errorMessage);
  if (response.results.length !== settlements.length) throw new ClientError('protocol', `${what}: results are missing`);
  return response.results.map((code) =>
    code === 0 ? 'ok' : code === STALE ? 'stale' : refusal(code, what, response.errorMessage),
  );
}
