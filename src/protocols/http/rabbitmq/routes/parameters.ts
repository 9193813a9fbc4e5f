/** The routes for global parameters, which hold values for their users, and for the cluster's name, which is one of them. */
import type { MetadataImage } from '../../../../cluster/metadata/index.ts';
import type { ArgumentValue, ParameterId } from '../../../../cluster/metadata/routing/index.ts';
import { CLUSTER_NAME, findParameter } from '../../../../cluster/metadata/routing/index.ts';
import { CLUSTER_ID_PARAMETER } from '../../api/endpoints/parameter-definitions.ts';
import { valueOf } from '../../api/queue-calls.ts';
import { argumentsOf, routingOf } from '../../api/routing-calls.ts';
import { onCluster } from '../../route.ts';
import { badRequest, notFound } from '../errors.ts';
import { textField } from '../fields.ts';
import { item, list, NO_CONTENT, stored } from '../replies.ts';
import { route } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';

const idOf = (name: string): ParameterId => ({ component: 'global', owner: '', name });

export function clusterName(image: MetadataImage): string {
  const name = findParameter(image.routing, idOf(CLUSTER_NAME))?.value;
  return typeof name === 'string' ? name : (image.clusterId ?? '');
}

export function globalParameters(image: MetadataImage): { readonly name: string; readonly value: ArgumentValue }[] {
  const values = new Map<string, ArgumentValue>([
    [CLUSTER_NAME, clusterName(image)],
    [CLUSTER_ID_PARAMETER, image.clusterId],
  ]);
  for (const { component, name, value } of image.routing.parameters.values())
    if (component === 'global') values.set(name, value);
  return [...values.keys()].sort().map((name) => ({ name, value: values.get(name) ?? null }));
}

const find = (call: ManagementCall): object | undefined =>
  globalParameters(call.node.image()).find(({ name }) => name === call.param('name'));

function writable(name: string): ParameterId {
  if (name === CLUSTER_ID_PARAMETER) throw badRequest(`${name} cannot be changed`);
  return idOf(name);
}

async function set(call: ManagementCall, name: string, value: ArgumentValue | undefined): Promise<void> {
  if (value === undefined) throw badRequest('[{key_missing,value}]');
  valueOf(await routingOf(call).setParameter({ ...writable(name), value }));
}

export const PARAMETER_ROUTES: readonly ManagementRoute[] = [
  route('GET /cluster-name', 'filtered', (call) => item(call, { name: clusterName(call.node.image()) })),
  route('PUT /cluster-name', onCluster('alter'), async (call) => {
    await set(call, CLUSTER_NAME, textField(call.body, 'name'));
    return NO_CONTENT;
  }),
  route('GET /global-parameters', onCluster('describe'), (call) => list(call, globalParameters(call.node.image()))),
  route('GET /global-parameters/:name', onCluster('describe'), (call) => item(call, find(call))),
  route('PUT /global-parameters/:name', onCluster('alter'), async (call) => {
    const existed = find(call) !== undefined;
    await set(call, call.param('name'), argumentsOf('value', call.body)['value']);
    return stored(existed);
  }),
  route('DELETE /global-parameters/:name', onCluster('alter'), async (call) => {
    if (find(call) === undefined) throw notFound();
    valueOf(await routingOf(call).deleteParameter(writable(call.param('name'))));
    return NO_CONTENT;
  }),
  // Only RabbitMQ's plugins have runtime parameters, so there are none.
  route('GET /parameters', 'filtered', (call) => list(call, [])),
];
