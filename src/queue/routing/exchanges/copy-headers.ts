/** The headers that routing gives each copy of a message: its envelope, its priority in the target, and its deaths. Pure. */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { ZERO_TTL_MS } from '../../../cluster/metadata/routing/index.ts';
import {
  DEFAULT_PRIORITY,
  DURATION_MAX_MS,
  HEADERS,
  headerText,
  readOptions,
  textHeader,
  USER_ID_HEADER,
  withoutAsserted,
} from '../../../message/index.ts';
import { DEATHS_MAX, isShortText, jsonList, readEnvelope, ROUTING_HEADERS } from '../envelope.ts';
import type { Death } from '../envelope.ts';
import type { RoutedMessage } from '../api.ts';
import type { Route, Target } from './routes.ts';

type Headers = readonly RecordHeader[];

export const NONE: readonly never[] = [];

export function withoutHeaders(headers: Headers, names: readonly string[]): Headers {
  return headers.filter(({ key }) => !names.includes(key));
}

/** Returns one of its inputs if that is all there is, which is the usual case. */
export function publishedHeaders(message: RoutedMessage, route: Route): Headers {
  const { cc, bcc, priority, userId, jmsTag, amqp1 } = message;
  const own = withoutAsserted(message.headers ?? NONE);
  let headers = route.headers.length === 0 ? own : own.length === 0 ? route.headers : own.concat(route.headers);
  if (userId !== undefined) headers = [...headers, { key: USER_ID_HEADER, value: userId }];
  if (jmsTag !== undefined) headers = [...headers, textHeader(ROUTING_HEADERS.jms, jmsTag)];
  if (amqp1 !== undefined) headers = [...headers, { key: ROUTING_HEADERS.amqp1, value: amqp1 }];
  if (cc !== undefined && cc.length > 0) headers = [...headers, textHeader(ROUTING_HEADERS.cc, JSON.stringify(cc))];
  if (bcc !== undefined && route.targets.some(({ keepsKeys }) => keepsKeys === true))
    headers = [...headers, textHeader(ROUTING_HEADERS.bcc, JSON.stringify(bcc))];
  return priority === undefined ? headers : [...headers, textHeader(ROUTING_HEADERS.priority, priority)];
}

export function withTtl(headers: Headers, ttlMs: number | undefined): Headers {
  if (ttlMs === undefined) return headers;
  return [...headers, textHeader(HEADERS.ttl, ttlMs === 0 ? ZERO_TTL_MS : Math.min(ttlMs, DURATION_MAX_MS))];
}

/** The target's default priority maps to the engine's, so that it needs no header. */
export function withPriority(
  headers: Headers,
  priority: number | undefined,
  { priorityMax, priorityDefault = 0 }: Pick<Target, 'priorityMax' | 'priorityDefault'>,
): Headers {
  const level = Math.min(priority ?? priorityDefault, priorityMax) - priorityDefault;
  // Some clients send 0 with every message. That must not override the publisher's own header.
  if (level === 0 || (priority === 0 && headerText(headers, HEADERS.priority) !== null)) return headers;
  return [...headers, textHeader(HEADERS.priority, DEFAULT_PRIORITY - level)];
}

export function publishedPriority(headers: Headers): number | undefined {
  const text = headerText(headers, ROUTING_HEADERS.priority);
  return text !== null && /^\d{1,3}$/.test(text) ? Number(text) : undefined;
}

export const ccKeys = (headers: Headers): readonly string[] =>
  jsonList(headers, ROUTING_HEADERS.cc).filter(isShortText);

export const bccKeys = (headers: Headers): readonly string[] =>
  jsonList(headers, ROUTING_HEADERS.bcc).filter(isShortText);

/** The message's deaths after one more in `queue`. */
export function deathsAfter(headers: Headers, queue: string, reason: Death['reason'], time: number): readonly Death[] {
  const { exchange, routingKey, deaths } = readEnvelope(headers, queue, Infinity);
  const same = deaths.find((death) => death.queue === queue && death.reason === reason);
  if (same !== undefined) {
    const lastExchange = exchange === same.exchange ? undefined : exchange;
    return [{ ...same, count: same.count + 1, lastExchange }, ...deaths.filter((death) => death !== same)];
  }
  const { ttl } = readOptions(headers).options;
  const death: Death = {
    queue,
    reason,
    count: 1,
    time: Math.floor(time),
    exchange,
    routingKeys: [routingKey, ...ccKeys(headers)],
    ...(ttl === undefined ? {} : { ttlMs: ttl }),
    ...(deaths.length === 0 ? { first: true } : {}),
  };
  const all = [death, ...deaths];
  return all.slice(0, Math.max(DEATHS_MAX, sinceFailure(all).length));
}

/** The deaths since a consumer last failed the message. No queue is among them twice. */
function sinceFailure(deaths: readonly Death[]): readonly Death[] {
  const failed = deaths.findIndex(({ reason }) => reason === 'rejected' || reason === 'delivery_limit');
  return failed < 0 ? deaths : deaths.slice(0, failed);
}

/** Whether the message has left `queue` since a consumer last failed it. It would then circle forever. */
export function closesCycle(deaths: readonly Death[], queue: string): boolean {
  return sinceFailure(deaths).some((death) => death.queue === queue);
}
