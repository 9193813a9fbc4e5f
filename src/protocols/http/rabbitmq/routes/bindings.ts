/** The routes for bindings. Between one source and one destination, a binding is named by its `properties_key`. */
import { Buffer } from 'node:buffer';
import { canonical } from '../../../../cluster/metadata/routing/index.ts';
import type { HttpAnswer } from '../../../../platform/ports/index.ts';
import type { BindingEnds, BindingInfo, RoutedQueueInfo } from '../../../../queue/routing/index.ts';
import { routingOf } from '../../api/routing-calls.ts';
import { notFound } from '../errors.ts';
import { tableField, textField } from '../fields.ts';
import { CREATED, item, list, mapInSlices, NO_CONTENT } from '../replies.ts';
import { perVhost, route, vhostOf } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';
import { exchangeName, withSession } from '../routing-calls.ts';

type DestinationType = BindingInfo['destinationType'];

/** Escapes as a form does. */
function quoted(text: string): string {
  return encodeURIComponent(text)
    .replaceAll(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`)
    .replaceAll('%20', '+');
}

/** The routing key, followed by a hash if there are arguments. The hash differs from RabbitMQ's, and tools treat it as opaque. */
function propertiesKey({ node }: ManagementCall, { routingKey, arguments: given }: BindingInfo): string {
  const key = quoted(routingKey).replaceAll('~', '%7E');
  if (Object.keys(given).length === 0) return key || '~';
  return `${key}~${node.security.crypto.hash('sha256', Buffer.from(canonical(given))).toString('base64url', 0, 9)}`;
}

function bindingRow(call: ManagementCall, binding: BindingInfo): object {
  return {
    source: binding.source,
    vhost: binding.vhost,
    destination: binding.destination,
    destination_type: binding.destinationType,
    routing_key: binding.routingKey,
    arguments: binding.arguments,
    properties_key: propertiesKey(call, binding),
  };
}

function defaultBinding({ vhost, name }: RoutedQueueInfo): BindingInfo {
  return { vhost, source: '', destination: name, destinationType: 'queue', routingKey: name, arguments: {} };
}

/** With the implicit bindings of the default exchange. */
async function bindingsOf(call: ManagementCall, vhost?: string, ends: BindingEnds = {}): Promise<BindingInfo[]> {
  const [routing, { source = '', destination }] = [routingOf(call), ends];
  const declared = routing.bindings(vhost, ends);
  if (source !== '' || destination?.type === 'exchange') return [...declared];
  const queues = destination
    ? [routing.queue(vhost ?? '', destination.name) ?? []].flat()
    : await routing.listQueues(vhost);
  const all = [...queues.map(defaultBinding), ...declared];
  return vhost === undefined
    ? all.sort((left, right) => Number(left.vhost > right.vhost) - Number(left.vhost < right.vhost))
    : all;
}

async function listBindings(call: ManagementCall, vhost?: string, ends?: BindingEnds): Promise<HttpAnswer> {
  return list(call, await mapInSlices(call, await bindingsOf(call, vhost, ends), (each) => bindingRow(call, each)));
}

function endsOf(call: ManagementCall, type: DestinationType): Required<BindingEnds> {
  const name = type === 'queue' ? call.param('destination') : exchangeName(call, 'destination');
  return { source: exchangeName(call, 'source'), destination: { type, name } };
}

/** Tools escape the key once more for the path, or leave it as it is. */
async function namedBinding(call: ManagementCall, type: DestinationType): Promise<BindingInfo> {
  const [candidates, wanted] = [await bindingsOf(call, call.param('vhost'), endsOf(call, type)), call.param('key')];
  const binding =
    candidates.find((each) => propertiesKey(call, each) === wanted) ??
    candidates.find((each) => decodeURIComponent(propertiesKey(call, each)) === wanted);
  if (binding === undefined) throw notFound();
  return binding;
}

async function bind(call: ManagementCall, type: DestinationType): Promise<HttpAnswer> {
  const [vhost, { source, destination }] = [vhostOf(call), endsOf(call, type)];
  const binding = {
    vhost,
    source,
    destination: destination.name,
    destinationType: type,
    routingKey: textField(call.body, 'routing_key', ''),
    arguments: tableField(call.body, 'arguments', {}),
  };
  await withSession(call, vhost, (session) => session.bind(binding));
  return { ...CREATED, headers: { location: `${quoted(destination.name)}/${quoted(propertiesKey(call, binding))}` } };
}

function routesTo(letter: string, type: DestinationType): readonly ManagementRoute[] {
  const path = `/bindings/:vhost/e/:source/${letter}/:destination` as const;
  return [
    route(`GET ${path}`, 'filtered', (call) => listBindings(call, vhostOf(call), endsOf(call, type))),
    route(`POST ${path}`, 'filtered', (call) => bind(call, type)),
    route(`GET ${path}/:key`, 'filtered', async (call) => item(call, bindingRow(call, await namedBinding(call, type)))),
    route(`DELETE ${path}/:key`, 'filtered', async (call) => {
      const binding = await namedBinding(call, type);
      await withSession(call, binding.vhost, (session) => session.unbind(binding));
      return NO_CONTENT;
    }),
  ];
}

export const BINDING_ROUTES: readonly ManagementRoute[] = [
  ...perVhost('/bindings', 'filtered', listBindings),
  ...routesTo('q', 'queue'),
  ...routesTo('e', 'exchange'),
  route('GET /queues/:vhost/:queue/bindings', 'filtered', (call) =>
    listBindings(call, vhostOf(call), { destination: { type: 'queue', name: call.param('queue') } }),
  ),
  route('GET /exchanges/:vhost/:exchange/bindings/source', 'filtered', (call) =>
    listBindings(call, vhostOf(call), { source: exchangeName(call) }),
  ),
  route('GET /exchanges/:vhost/:exchange/bindings/destination', 'filtered', (call) =>
    listBindings(call, vhostOf(call), { destination: { type: 'exchange', name: exchangeName(call) } }),
  ),
];
