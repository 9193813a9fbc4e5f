/** The settings whose defaults would open a cluster, or let it be founded twice. See docs/internals/node-settings.md. */
import type { RequiredSetting } from '../cluster/metadata/index.ts';
import type { NodePorts } from './listeners.ts';
import { isLoopback, kafkaRequiresLogins, requiresCertificate } from './open-listeners.ts';
import { followedProtocol, PASSWORD_PROTOCOLS } from './protocols.ts';
import type { SettingInForce } from './read-settings.ts';

interface Founding {
  readonly node: number;
  readonly voters: readonly { readonly node: number }[];
  readonly join: readonly unknown[];
}

interface Judged extends Founding, NodePorts {
  readonly settings: readonly SettingInForce[];
  readonly security: { readonly authorizer: boolean };
}

function hasChosen({ settings }: Judged, wanted: string): boolean {
  return settings.some(({ key, place }) => key === wanted && place !== 'default');
}

/** The `.tls` settings of the ports that would reveal the passwords which the Kafka listeners encrypt. */
function missingTls(config: Judged): readonly RequiredSetting[] {
  const remote = config.listeners.filter(({ host }) => !isLoopback(host));
  if (!remote.some(({ protocol }) => protocol === 'SASL_SSL') || remote.some(({ tls }) => tls === null)) return [];
  const ports = config.protocols
    .filter(({ name }) => PASSWORD_PROTOCOLS.includes(name))
    .map((port) => ({ ...port, parent: followedProtocol(port.name) ?? port.name }));
  const keys = [{ ...config.admin, name: 'admin', parent: 'admin' }, ...ports]
    .filter(
      ({ host, name, parent }) =>
        !isLoopback(host) && !hasChosen(config, `${name}.tls`) && !hasChosen(config, `${parent}.tls`),
    )
    .map(({ parent }): RequiredSetting => `${parent}.tls`);
  return [...new Set(keys)];
}

/** The protocol has no login, so only ACLs, a certificate or the address can keep a client out. */
function isBeanstalkOpen(config: Judged): boolean {
  const port = config.protocols.find(({ name }) => name === 'beanstalk');
  if (port === undefined || config.security.authorizer || hasChosen(config, 'beanstalk.host')) return false;
  return !isLoopback(port.host) && !requiresCertificate(port);
}

/** With an empty disk, such a node cannot tell that it is not new. Only its peers' calls would stop it. */
export function isSoleFounder({ join, voters, node }: Founding): boolean {
  return join.length === 0 && voters.length === 1 && voters[0]?.node === node;
}

export function missingSettings(config: Judged): readonly RequiredSetting[] {
  const { peer } = config;
  const hasChosenTls = hasChosen(config, 'peer.tls');
  const missing: RequiredSetting[] = [];
  if (kafkaRequiresLogins(config) && !isLoopback(peer.host) && !hasChosenTls) missing.push('peer.tls');
  if (isSoleFounder(config) && !isLoopback(peer.advertised.host)) missing.push('join');
  if (!kafkaRequiresLogins(config)) return missing;
  if (isBeanstalkOpen(config)) missing.push('beanstalk.host');
  return [...missing, ...missingTls(config)];
}
