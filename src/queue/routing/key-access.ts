/** What publishing with a routing key, and binding with one, are authorized on. */
import { keyResource, parseExchangeResource } from '../../cluster/metadata/index.ts';
import { findExchange, routingTypeOf } from '../../cluster/metadata/routing/index.ts';
import type { Binding, RoutingTable } from '../../cluster/metadata/routing/index.ts';
import type { CryptoPort } from '../../platform/ports/index.ts';
import type { RequestAccess } from '../../security/index.ts';
import { denied } from '../service/index.ts';
import type { QueueError } from '../service/index.ts';
import type { RoutingContext } from './context.ts';
import { exchangeResource, queueResource } from './names.ts';

type Hasher = Pick<CryptoPort, 'hash'>;
type Source = Pick<Binding, 'vhost' | 'source' | 'routingKey'>;

export function publishResource(crypto: Hasher, vhost: string, exchange: string, key: string): string {
  return exchange === ''
    ? queueResource(crypto, vhost, key)
    : keyResource(exchangeResource(crypto, vhost, exchange), key);
}

/** Only topic and direct exchanges select by the binding key. A binding of any other can get every message. */
export function bindingResource(crypto: Hasher, table: RoutingTable, { vhost, source, routingKey }: Source): string {
  const exchange = findExchange(table, vhost, source);
  const type = exchange && routingTypeOf(exchange);
  const resource = exchangeResource(crypto, vhost, source);
  return type === 'topic' || type === 'direct' ? keyResource(resource, routingKey) : resource;
}

/** The refusal leaves out the key if the caller may not describe the exchange, so it shows neither its type nor that it exists. */
export function deniedKey(access: RequestAccess, operation: 'read' | 'write', resource: string): QueueError | null {
  if (access.allows(operation, 'topic', resource)) return null;
  const exchange = parseExchangeResource(resource)?.exchange ?? resource;
  const hidden = access.allows('describe', 'topic', exchange) ? null : denied(access, operation, exchange);
  return hidden ?? denied(access, operation, resource);
}

export function deniedBinding(context: RoutingContext, access: RequestAccess, source: Source): QueueError | null {
  return deniedKey(access, 'read', bindingResource(context.ports.crypto, context.image().routing, source));
}
