/** The routes that list, declare and delete exchanges, with the permissions of an AMQP client. */
import { findExchange, policyOfExchange } from '../../../../cluster/metadata/routing/index.ts';
import type { ExchangeInfo } from '../../../../queue/routing/index.ts';
import { routingOf } from '../../api/routing-calls.ts';
import { notFound } from '../errors.ts';
import { flagField, tableField, textField } from '../fields.ts';
import { item, NO_CONTENT, pagedList, stored } from '../replies.ts';
import { perVhost, route, vhostOf } from '../route.ts';
import type { ManagementRoute } from '../route.ts';
import { exchangeName, exchangeOf, isSet, withSession } from '../routing-calls.ts';

function exchangeRow({ autoDelete, policy, ...exchange }: ExchangeInfo): object {
  return { ...exchange, auto_delete: autoDelete, ...(policy !== null && { policy }) };
}

export const EXCHANGE_ROUTES: readonly ManagementRoute[] = [
  ...perVhost('/exchanges', 'filtered', (call, vhost) =>
    pagedList(call, routingOf(call).exchanges(vhost).map(exchangeRow)),
  ),

  route('GET /exchanges/:vhost/:exchange', 'filtered', (call) => {
    const exchange = exchangeOf(call, vhostOf(call));
    if (exchange === undefined) throw notFound();
    const policy = policyOfExchange(call.node.image().routing, exchange)?.name ?? null;
    const { instance: _instance, ...shown } = exchange;
    return item(call, exchangeRow({ ...shown, policy }));
  }),

  route('PUT /exchanges/:vhost/:exchange', 'filtered', async (call) => {
    const [vhost, name, { body }] = [vhostOf(call), exchangeName(call), call];
    const exchange = {
      name,
      type: textField(body, 'type', 'direct'),
      durable: flagField(body, 'durable', false),
      autoDelete: flagField(body, 'auto_delete', false),
      internal: flagField(body, 'internal', false),
      arguments: tableField(body, 'arguments', {}),
    };
    const existed = findExchange(call.node.image().routing, vhost, name) !== undefined;
    await withSession(call, vhost, (session) => session.declareExchange(exchange));
    return stored(existed);
  }),

  route('DELETE /exchanges/:vhost/:exchange', 'filtered', async (call) => {
    const exchange = exchangeOf(call, call.param('vhost'));
    if (exchange === undefined) throw notFound();
    const ifUnused = isSet(call, 'if-unused');
    await withSession(call, exchange.vhost, (session) => session.deleteExchange(exchange.name, { ifUnused }));
    return NO_CONTENT;
  }),
];
