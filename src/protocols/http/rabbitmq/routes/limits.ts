/** The routes for the limits of virtual hosts and users. */
import { hasUser } from '../../../../cluster/metadata/index.ts';
import { findParameter, LIMIT_NAMES } from '../../../../cluster/metadata/routing/index.ts';
import type { LimitComponent } from '../../../../cluster/metadata/routing/index.ts';
import { ANONYMOUS, userName } from '../../../../security/index.ts';
import type { Principal } from '../../../../security/index.ts';
import { requiresLogin } from '../../../../server/index.ts';
import { valueOf } from '../../api/queue-calls.ts';
import { routingOf } from '../../api/routing-calls.ts';
import { onCluster } from '../../route.ts';
import { badRequest, notFound } from '../errors.ts';
import { integerField } from '../fields.ts';
import { list, NO_CONTENT } from '../replies.ts';
import { route, vhostOf } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';

interface Subject {
  /** The name of the path's parameter and of the response's field. */
  readonly field: 'vhost' | 'user';
  /** Throws if the path names nothing. */
  ownerOf(call: ManagementCall): string;
  nameOf(owner: string): string;
}

const VHOSTS: Subject = { field: 'vhost', ownerOf: vhostOf, nameOf: (owner) => owner };

const principalOf = (call: ManagementCall, user: string): string =>
  user === 'guest' && !requiresLogin(call.node) ? ANONYMOUS : `User:${user}`;

/** Like ACLs and quotas, limits outlive their user. They can still be read and deleted then. */
function userOwner(call: ManagementCall): string {
  const user = call.param('user');
  const owner = principalOf(call, user);
  if (owner === ANONYMOUS || hasUser(call.node.image().security, user)) return owner;
  if (call.request.method === 'PUT') throw badRequest(`no such user: ${user}`);
  if (Object.keys(limitsOfUser(call, user)).length === 0) throw notFound();
  return owner;
}

const USERS: Subject = {
  field: 'user',
  ownerOf: userOwner,
  nameOf: (owner) => (owner === ANONYMOUS ? 'guest' : userName(owner as Principal)),
};

export function limitsOfUser(call: ManagementCall, user: string): object {
  const [{ routing }, owner] = [call.node.image(), principalOf(call, user)];
  const limits = LIMIT_NAMES['user-limit'].flatMap(
    (name) => findParameter(routing, { component: 'user-limit', owner, name }) ?? [],
  );
  return Object.fromEntries(limits.map(({ name, value }) => [name, value]));
}

function limitRoutes({ field, ownerOf, nameOf }: Subject): readonly ManagementRoute[] {
  const component: LimitComponent = `${field}-limit`;
  const path = `/${field}-limits` as const;
  const rows = (call: ManagementCall, only?: string): object[] => {
    const values = new Map<string, object>();
    for (const each of call.node.image().routing.parameters.values())
      if (each.component === component && (only ?? each.owner) === each.owner)
        values.set(each.owner, { ...values.get(each.owner), [each.name]: each.value });
    return [...values.keys()].sort().map((owner) => ({ [field]: nameOf(owner), value: values.get(owner) }));
  };
  const idOf = (call: ManagementCall) => ({ component, owner: ownerOf(call), name: call.param('name') });
  return [
    route(`GET ${path}`, onCluster('describe'), (call) => list(call, rows(call))),
    route(`GET ${path}/:${field}`, onCluster('describe'), (call) => list(call, rows(call, ownerOf(call)))),
    route(`PUT ${path}/:${field}/:name`, onCluster('alter'), async (call) => {
      valueOf(await routingOf(call).setParameter({ ...idOf(call), value: integerField(call.body, 'value') }));
      return NO_CONTENT;
    }),
    route(`DELETE ${path}/:${field}/:name`, onCluster('alter'), async (call) => {
      valueOf(await routingOf(call).deleteParameter(idOf(call)));
      return NO_CONTENT;
    }),
  ];
}

export const LIMIT_ROUTES: readonly ManagementRoute[] = [...limitRoutes(VHOSTS), ...limitRoutes(USERS)];
