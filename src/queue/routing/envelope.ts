/**
 * The `routing.*` record headers: how a message reached its queue, and where it was dead-lettered before.
 * Stored ones may have come from a Kafka producer, so a malformed one counts as absent.
 */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import { headerText } from '../../message/index.ts';

export const ROUTING_HEADERS = {
  /** Both are absent if the default exchange routed the message by its queue's name. */
  exchange: 'routing.exchange',
  key: 'routing.key',
  /** A JSON array of further routing keys. */
  cc: 'routing.cc',
  /** The same for BCC keys. It is stored only if a target dead-letters by the message's own keys. */
  bcc: 'routing.bcc',
  /** As published: 0 to 255, highest first. */
  priority: 'routing.priority',
  /** A JSON array of {@link Death}. */
  deaths: 'routing.deaths',
  /**
   * While a delayed exchange holds the message: a JSON array of the virtual host, that exchange, the TTL and the BCC keys.
   * If the exchange has an instance, an array of that and the publisher's metadata clock follows.
   */
  held: 'routing.held',
  /** A JMS producer sent this very message, so its `message-id` is no copy. The value is empty, or the sender's no-local tag. */
  jms: 'routing.jms',
  /** What an AMQP 1.0 message had around its body, so that it is delivered as it was sent. */
  amqp1: 'routing.amqp1',
} as const;

const REASONS = ['rejected', 'expired', 'maxlen', 'delivery_limit'] as const;

/** One entry of `x-death`. */
export interface Death {
  readonly queue: string;
  readonly reason: (typeof REASONS)[number];
  readonly count: number;
  /** Milliseconds since 1970. This and the following describe the first death with this queue and reason. */
  readonly time: number;
  readonly exchange: string;
  readonly routingKeys: readonly string[];
  /** The message's own TTL, which dead-lettering removes: `original-expiration`. */
  readonly ttlMs?: number;
  /** The exchange at the latest such death, if it is another one: `x-last-death-exchange`. */
  readonly lastExchange?: string | undefined;
  /** Set on the entry of the message's very first death: `x-first-death-*`. */
  readonly first?: true;
}

export interface Envelope {
  readonly exchange: string;
  readonly routingKey: string;
  /** Most recent first. If there are any, the message's original `expiration` no longer applies. */
  readonly deaths: readonly Death[];
}

/** Consumers see this many deaths. More are stored only to detect a longer cycle. */
export const DEATHS_MAX = 128;
const NONE: readonly never[] = [];

export function jsonList(headers: readonly RecordHeader[], name: string): readonly unknown[] {
  const text = headerText(headers, name);
  if (text === null) return NONE;
  try {
    const value: unknown = JSON.parse(text);
    return Array.isArray(value) ? value : NONE;
  } catch {
    return NONE;
  }
}

/** Names and keys must fit AMQP's short strings. */
export const isShortText = (value: unknown): value is string =>
  typeof value === 'string' && (value.length < 86 || Buffer.byteLength(value) < 256);

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0;

function isDeath(value: unknown): value is Death {
  const { queue, reason, count, time, exchange, routingKeys, ttlMs = 0 } = (value ?? {}) as Record<string, unknown>;
  const { lastExchange = '' } = (value ?? {}) as Record<string, unknown>;
  const keysAreValid = Array.isArray(routingKeys) && routingKeys.every(isShortText);
  const isKnown = REASONS.some((known) => known === reason);
  return (
    isKnown && keysAreValid && [queue, exchange, lastExchange].every(isShortText) && [count, time, ttlMs].every(isCount)
  );
}

/** `queue` is the name of the queue that holds the message. */
export function readEnvelope(headers: readonly RecordHeader[], queue: string, deathsMax = DEATHS_MAX): Envelope {
  const exchange = headerText(headers, ROUTING_HEADERS.exchange);
  const key = headerText(headers, ROUTING_HEADERS.key);
  const deaths = jsonList(headers, ROUTING_HEADERS.deaths);
  return {
    exchange: isShortText(exchange) ? exchange : '',
    routingKey: isShortText(key) ? key : queue,
    deaths: deaths.length === 0 ? NONE : deaths.slice(0, deathsMax).filter(isDeath),
  };
}
