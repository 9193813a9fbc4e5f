/** The connection limits of virtual hosts and users, and the channel limits of users. Each node counts its own clients. */
import { permissionKey } from '../../../cluster/metadata/index.ts';
import { limitOf } from '../../../cluster/metadata/routing/index.ts';
import type { RoutingTable } from '../../../cluster/metadata/routing/index.ts';
import { userName } from '../../../security/index.ts';
import type { Principal } from '../../../security/index.ts';
import type { CallerParts } from '../parts.ts';
import { routingError } from '../result.ts';
import type { RoutingError } from '../result.ts';

export interface Client {
  readonly vhost: string;
  readonly principal: Principal;
  readonly protocol: string;
  readonly sessionCount: number;
}

/** Counts only if there is a limit. */
function isReached(limit: number | null, clients: Iterable<Client>, weight: (client: Client) => number): boolean {
  if (limit === null) return false;
  let count = 0;
  for (const client of clients) count += weight(client);
  return count >= limit;
}

/**
 * As in RabbitMQ, its users need a permission in a virtual host, even an empty one. Other logins need an ACL there only if it has
 * a limit, which they could use up.
 */
export function refuseStranger(
  { access, context, principal, protocol }: CallerParts,
  vhost: string,
): RoutingError | null {
  const { routing, security } = context.image();
  const user = userName(principal);
  if (access.user === null || protocol === 'http' || security.permissions.has(permissionKey({ user, vhost })))
    return null;
  const isLimited = (['max-connections', 'max-queues'] as const).some(
    (name) => limitOf(routing, 'vhost-limit', vhost, name) !== null,
  );
  return (isLimited || security.accounts.has(user)) && access.deniesVhost(vhost)
    ? routingError('denied', `access to vhost '${vhost}' refused for user '${user}'`)
    : null;
}

/** HTTP requests are neither counted nor refused, so that an operator can still manage a virtual host that is closed to clients. */
export function refuseConnection(
  table: RoutingTable,
  clients: () => Iterable<Client>,
  client: Client,
): RoutingError | null {
  const { vhost, principal } = client;
  if (client.protocol === 'http') return null;
  const ofVhost = limitOf(table, 'vhost-limit', vhost, 'max-connections');
  const ofUser = limitOf(table, 'user-limit', principal, 'max-connections');
  const refused = `refused for user '${userName(principal)}'`;
  if (isReached(ofVhost, clients(), (each) => Number(each.protocol !== 'http' && each.vhost === vhost)))
    return routingError('full', `access to vhost '${vhost}' ${refused}: connection limit (${ofVhost}) is reached`);
  return isReached(ofUser, clients(), (each) => Number(each.protocol !== 'http' && each.principal === principal))
    ? routingError('full', `connection ${refused}: user connection limit (${ofUser}) is reached`)
    : null;
}

export function refuseChannel(
  table: RoutingTable,
  clients: Iterable<Client>,
  principal: Principal,
): RoutingError | null {
  const limit = limitOf(table, 'user-limit', principal, 'max-channels');
  if (
    !isReached(limit, clients, (each) =>
      each.protocol === 'amqp' && each.principal === principal ? each.sessionCount : 0,
    )
  )
    return null;
  const user = userName(principal);
  return routingError(
    'full',
    `number of channels opened for user '${user}' has reached the maximum allowed user limit of (${limit})`,
  );
}
