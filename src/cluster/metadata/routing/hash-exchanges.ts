/** What the arguments and binding keys of `x-consistent-hash` and `x-modulus-hash` exchanges mean, and which are valid. */
import { HEADERS } from '../../../message/index.ts';
import type { Arguments, ArgumentValue, Exchange } from './types.ts';

export const HASH_ARGUMENTS: readonly string[] = ['hash-header', 'hash-property'];
const WEIGHT_MAX = 10_000;

/** The record headers in which the adapters store each property. */
const PROPERTY_HEADERS: ReadonlyMap<unknown, readonly string[]> = new Map([
  ['correlation_id', ['correlation-id']],
  ['message_id', ['message-id']],
  ['timestamp', ['amqp-timestamp', 'stomp-timestamp']],
]);

/** A delayed exchange routes like its `x-delayed-type`. */
export function routingTypeOf({ type, arguments: given }: Pick<Exchange, 'type' | 'arguments'>): ArgumentValue {
  return type === 'x-delayed-message' ? (given['x-delayed-type'] ?? null) : type;
}

export const isHashType = (type: ArgumentValue): boolean => type === 'x-consistent-hash' || type === 'x-modulus-hash';

/** The first of these record headers that a message has is hashed. Null: its routing key is. */
export function hashedHeaders({
  'hash-header': header,
  'hash-property': property,
}: Arguments): readonly string[] | null {
  // STOMP stores this one as the order key.
  if (header === 'JMSXGroupID') return [header, HEADERS.orderKey];
  // AMQP escapes a header whose name is that of a property.
  return typeof header === 'string' ? [`amqp-header:${header}`, header] : (PROPERTY_HEADERS.get(property) ?? null);
}

export function invalidHashArguments(exchange: Exchange, owner: string): string | null {
  if (routingTypeOf(exchange) !== 'x-consistent-hash') return null;
  const { 'hash-header': header, 'hash-property': property } = exchange.arguments;
  if (header !== undefined && property !== undefined)
    return `hash-header and hash-property are mutually exclusive, but ${owner} has both`;
  if (header !== undefined && typeof header !== 'string')
    return `invalid arg 'hash-header' for ${owner}: expected the name of a header, not ${JSON.stringify(header)}`;
  if (header === 'flotilla-key' || header === 'BCC')
    return `invalid arg 'hash-header' for ${owner}: ${header} is not stored as a header`;
  const expected = [...PROPERTY_HEADERS.keys()].join(', ');
  return property === undefined || PROPERTY_HEADERS.has(property)
    ? null
    : `invalid arg 'hash-property' for ${owner}: expected one of ${expected}, not ${JSON.stringify(property)}`;
}

/** The binding key of a consistent-hash exchange is a weight. */
export function invalidWeight(source: Exchange, key: string): string | null {
  if (routingTypeOf(source) !== 'x-consistent-hash') return null;
  return /^\+?\d+$/.test(key) && Number(key) >= 1 && Number(key) <= WEIGHT_MAX
    ? null
    : `the binding key of exchange '${source.name}' is a weight: expected an integer from 1 to ${WEIGHT_MAX}, not '${key}'`;
}
