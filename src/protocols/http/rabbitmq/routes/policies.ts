/** The routes that list, set and delete the policies and operator policies of a virtual host. */
import { policiesIn } from '../../../../cluster/metadata/routing/index.ts';
import type { Policy } from '../../../../queue/routing/index.ts';
import { valueOf } from '../../api/queue-calls.ts';
import { routingOf } from '../../api/routing-calls.ts';
import { onCluster } from '../../route.ts';
import { badRequest, notFound } from '../errors.ts';
import { integerField, tableField, textField } from '../fields.ts';
import { item, list, NO_CONTENT, stored } from '../replies.ts';
import { perVhost, route, vhostOf } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';

function policyRow(vhost: string, { name, pattern, applyTo, definition, priority }: Policy): object {
  return { vhost, name, pattern, 'apply-to': applyTo, definition, priority };
}

function policyRoutes(path: `/${string}`, operator?: true): readonly ManagementRoute[] {
  const policyOf = (call: ManagementCall): Policy | undefined =>
    policiesIn(call.node.image().routing, { vhost: call.param('vhost'), ...(operator && { operator }) })?.byName.get(
      call.param('policy'),
    );
  return [
    ...perVhost(path, onCluster('describe'), (call, vhost) => {
      const rows = routingOf(call)
        .policies(vhost, operator)
        .map((policy) => policyRow(policy.vhost, policy));
      return list(call, rows);
    }),

    route(`GET ${path}/:vhost/:policy`, onCluster('describe'), (call) => {
      const policy = policyOf(call);
      return item(call, policy && policyRow(call.param('vhost'), policy));
    }),

    route(`PUT ${path}/:vhost/:policy`, onCluster('alter'), async (call) => {
      const [vhost, { body }] = [vhostOf(call), call];
      const policy = {
        name: call.param('policy'),
        pattern: textField(body, 'pattern'),
        // Routing refuses an unknown target by name.
        applyTo: textField(body, 'apply-to', 'all') as Policy['applyTo'],
        priority: integerField(body, 'priority', 0),
        definition: tableField(body, 'definition'),
      };
      if (Object.keys(policy.definition).length === 0) throw badRequest('Validation failed\n\nno policy provided\n');
      const existed = policyOf(call) !== undefined;
      valueOf(await routingOf(call).setPolicy(vhost, policy, operator));
      return stored(existed);
    }),

    route(`DELETE ${path}/:vhost/:policy`, onCluster('alter'), async (call) => {
      if (policyOf(call) === undefined) throw notFound();
      valueOf(await routingOf(call).deletePolicy(call.param('vhost'), call.param('policy'), operator));
      return NO_CONTENT;
    }),
  ];
}

export const POLICY_ROUTES: readonly ManagementRoute[] = [
  ...policyRoutes('/policies'),
  ...policyRoutes('/operator-policies', true),
];
