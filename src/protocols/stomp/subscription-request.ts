/** Reads and checks the headers of a SUBSCRIBE frame. Unsupported options are refused by name. */
import { compileSqlFilter, FILTER_LIMITS } from '../../message/index.ts';
import { hasWildcard, isRabbitMq, parseDestination, virtualTopicOf } from './destination.ts';
import type { Destination } from './destination.ts';
import { missingHeader, quoted, refusal, wholeNumber } from './frame.ts';
import type { Frame, Refusal, Version } from './frame.ts';
import { subscriptionQueueOf } from './rabbitmq-headers.ts';
import type { SubscriptionQueue } from './rabbitmq-headers.ts';

export const DURABLE_NAME = 'activemq.subscriptionName';
const ACK_MODES = ['auto', 'client', 'client-individual'] as const;
const PREFETCH_DEFAULT = 1000;
export const PREFETCH_MAX = 65_535;
const ID_LENGTH_MAX = 1024;
const UNSUPPORTED_FLAGS = ['browser', 'activemq.browser', 'activemq.noLocal', 'no-local', 'activemq.retroactive'];
const UNSUPPORTED_FIELDS =
  /\bJMS(?:MessageID|Timestamp|Expiration|DeliveryMode|Redelivered|Destination|ReplyTo|XDeliveryCount)\b/;

export interface SubscriptionRequest {
  /** In 1.0 it is optional, and the destination stands in for it. */
  readonly id: string;
  readonly hasId: boolean;
  readonly destination: Destination;
  readonly ack: (typeof ACK_MODES)[number];
  readonly prefetch: number;
  readonly selector: string | null;
  readonly durableName: string | null;
  readonly isExclusive: boolean;
  /** Higher first. */
  readonly priority: number;
  /** Waiting messages of a topic subscription that is not durable; 0: the default. */
  readonly backlogMax: number;
  /** Set for a subscription to an exchange. */
  readonly declaration: SubscriptionQueue | null;
}

function readSelector(header: string | undefined, bytesMax: number): string | null | Refusal {
  // Text is always converted when it is compared with a number, so ActiveMQ's prefix for that changes nothing.
  const selector = (header ?? '').replace(/^convert_string_expressions:/, '').trim();
  if (selector === '') return null;
  if (/^(XPATH|XQUERY)\s/i.test(selector)) return refusal('selector: XPATH and XQUERY are not supported');
  const filter = compileSqlFilter(selector, bytesMax);
  if (filter.kind === 'invalid') return refusal(`selector: ${filter.reason}`);
  const field = UNSUPPORTED_FIELDS.exec(selector.replaceAll(/'[^']*'|"[^"]*"/g, ''))?.[0];
  return field === undefined ? selector : refusal(`selector: ${field} is not supported`);
}

function readPrefetch({ headers }: Frame): number | Refusal {
  const name = headers.has('activemq.prefetchSize') ? 'activemq.prefetchSize' : 'prefetch-count';
  const text = headers.get(name);
  if (text === undefined) return PREFETCH_DEFAULT;
  const count = wholeNumber(text, Infinity);
  if (count === null) return refusal(`${name}: ${quoted(text)} is not a number`);
  // 0 means no limit in RabbitMQ, and 1 in ActiveMQ's STOMP.
  return Math.min(count || (name === 'prefetch-count' ? PREFETCH_MAX : 1), PREFETCH_MAX);
}

function readDestination(frame: Frame): Destination | Refusal {
  const text = frame.headers.get('destination');
  if (text === undefined) return missingHeader(frame, 'destination');
  const destination = parseDestination('destination', text);
  if (destination.kind === 'error') return destination;
  const { kind, name } = destination;
  if (kind === 'queue' && hasWildcard(name.slice(0, name.length - (virtualTopicOf(name)?.length ?? 0))))
    return refusal(`destination: ${quoted(text)} has a wildcard, which only topics support`);
  if (kind.startsWith('remote-'))
    return refusal(
      `destination: only the connection that created ${quoted(text)} can subscribe, by its own name for it`,
    );
  if (kind !== 'topic' && frame.headers.has(DURABLE_NAME))
    return refusal(`${DURABLE_NAME} needs a /topic/ destination`);
  return destination;
}

export function readSubscription(frame: Frame, version: Version): SubscriptionRequest | Refusal {
  const { headers } = frame;
  const isSet = (name: string): boolean => headers.get(name)?.toLowerCase() === 'true';
  const unsupported = headers.has('transformation') ? 'transformation' : UNSUPPORTED_FLAGS.find(isSet);
  if (unsupported !== undefined) return refusal(`the header ${unsupported} is not supported`);
  const destination = readDestination(frame);
  if (destination.kind === 'error') return destination;
  if (isSet('durable') && !isRabbitMq(destination))
    return refusal(`the header durable is not supported on this destination; use ${DURABLE_NAME} or /exchange/`);
  const declaration = destination.kind === 'exchange' ? subscriptionQueueOf(frame) : null;
  if (declaration !== null && 'kind' in declaration) return declaration;
  const id = headers.get('id') ?? (version === '1.0' ? headers.get('destination') : undefined);
  if (id === undefined) return missingHeader(frame, 'id');
  if (id.length > ID_LENGTH_MAX) return refusal(`id: at most ${ID_LENGTH_MAX} characters are allowed`);
  const ack = ACK_MODES.find((mode) => mode === (headers.get('ack') ?? 'auto'));
  if (ack === undefined)
    return refusal(`ack: ${quoted(headers.get('ack') ?? '')} is not one of ${ACK_MODES.join(', ')}`);
  const prefetch = readPrefetch(frame);
  if (typeof prefetch !== 'number') return prefetch;
  const isStored = declaration !== null || headers.has(DURABLE_NAME);
  const bytesMax = isStored ? FILTER_LIMITS.bytes : FILTER_LIMITS.selectorBytes;
  const selector = readSelector(headers.get('activemq.selector') ?? headers.get('selector'), bytesMax);
  if (selector !== null && typeof selector !== 'string') return selector;
  const durableName = headers.get(DURABLE_NAME) ?? null;
  const isExclusive = isSet('activemq.exclusive');
  const priority = Number(/^-?\d{1,9}$/.exec(headers.get('activemq.priority') ?? headers.get('x-priority') ?? '') ?? 0);
  const backlogMax = wholeNumber(headers.get('activemq.maximumPendingMessageLimit') ?? '', Infinity) ?? 0;
  const hasId = headers.has('id');
  return {
    id,
    hasId,
    destination,
    ack,
    prefetch,
    selector,
    durableName,
    isExclusive,
    priority,
    backlogMax,
    declaration,
  };
}
