/** What each port of a node grants to a client without credentials. See docs/internals/node-settings.md. */
import { ACCESS_LEVELS } from '../cluster/metadata/index.ts';
import type { AccessLevel, PortAccess } from '../cluster/metadata/index.ts';
import { ANONYMOUS } from '../security/index.ts';
import { adminRequiresLogin } from './admin-access.ts';
import type { PortConfig, ProtocolConfig } from './listeners.ts';
import type { NodeConfig } from './node-config.ts';
import { isLoopback, requiresCertificate, requiresLogin } from './open-listeners.ts';
import { PROTOCOLS } from './protocols.ts';

/** `unprotected` applies if neither a certificate nor the address keeps a client out. */
function portAccess(port: PortConfig, unprotected: AccessLevel): AccessLevel {
  if (requiresCertificate(port)) return 'none';
  return isLoopback(port.host) ? 'local' : unprotected;
}

function rightsOf({ security }: NodeConfig, principal: string): AccessLevel {
  const isBound = security.authorizer && !security.allowIfNoAcl && !security.superUsers.includes(principal);
  return isBound ? 'acls' : 'full';
}

function kafkaAccess(config: NodeConfig): AccessLevel {
  const levels = config.listeners.map((each) =>
    requiresLogin(each) ? 'none' : portAccess(each, rightsOf(config, ANONYMOUS)),
  );
  return ACCESS_LEVELS.findLast((level) => levels.includes(level)) ?? 'none';
}

function protocolAccess(config: NodeConfig, port: ProtocolConfig): AccessLevel {
  const { login, whenOpen } = PROTOCOLS[port.name];
  const hasLogins = config.listeners.some(requiresLogin);
  if (whenOpen((key) => port.settings[key] ?? null, hasLogins) !== null)
    return portAccess(port, rightsOf(config, port.settings[`${port.name}.principal`] ?? ANONYMOUS));
  // Without logins, a port that takes passwords still admits its guest user from loopback.
  return login === 'password' && !hasLogins ? portAccess(port, 'local') : 'none';
}

/** The parts of the admin port that `admin.api` turns off count as ports of their own. */
export function anonymousAccess(config: NodeConfig): PortAccess {
  const { listeners, peer, adminApi, protocols } = config;
  const admin = adminRequiresLogin(listeners) ? 'none' : portAccess(config.admin, rightsOf(config, ANONYMOUS));
  return {
    kafka: kafkaAccess(config),
    // ACLs do not apply to peers.
    peer: portAccess(peer, 'full'),
    admin,
    ...(adminApi !== 'off' && { 'admin API': admin }),
    ...(adminApi === 'full' && { 'writable admin API': admin }),
    ...Object.fromEntries(protocols.map((port) => [port.name, protocolAccess(config, port)])),
  };
}
