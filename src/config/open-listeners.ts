/** Finds ports that other machines can use without authenticating or without TLS, for the node's log and `flotilla doctor`. */
import { formatAddress, isLoopback } from '../platform/ports/index.ts';
import { nodePorts } from './listeners.ts';
import type { ListenerConfig, NodePorts, PortConfig } from './listeners.ts';
import { PASSWORD_PROTOCOLS, PROTOCOLS } from './protocols.ts';
import { adminRequiresLogin } from './admin-access.ts';

export { isLoopback };

export function requiresCertificate({ tls }: PortConfig): boolean {
  return tls?.clientAuth === 'required' && tls.acceptsPlaintext !== true;
}

export const requiresLogin = (listener: ListenerConfig): boolean => adminRequiresLogin([listener]);

/** A listener on loopback may stay open beside those that require a login. */
export function kafkaRequiresLogins({ listeners }: Pick<NodePorts, 'listeners'>): boolean {
  return listeners.some(requiresLogin) && listeners.every((each) => requiresLogin(each) || isLoopback(each.host));
}

function isOpen(port: PortConfig): boolean {
  return !isLoopback(port.host) && !requiresCertificate(port);
}

/** One finding, with its fix, for each port on which passwords or tokens can cross the network unencrypted. */
export function plaintextLogins(
  { listeners, admin, protocols }: NodePorts,
  mechanisms: readonly string[],
  hasUsers: boolean,
): readonly string[] {
  if (!hasUsers && !listeners.some((listener) => adminRequiresLogin([listener]))) return [];
  const finding = (name: string, port: PortConfig, fix: string): readonly string[] =>
    isLoopback(port.host) || (port.tls !== null && port.tls.acceptsPlaintext !== true)
      ? []
      : [`${name} on ${formatAddress(port)} accepts passwords without TLS; ${fix}`];
  // SCRAM sends only a proof.
  const sendsSecrets = mechanisms.some((mechanism) => !mechanism.startsWith('SCRAM'));
  return [
    ...listeners
      .filter(({ protocol }) => sendsSecrets && protocol === 'SASL_PLAINTEXT')
      .flatMap((each) => finding(`listener ${each.name}`, each, 'use SASL_SSL')),
    ...protocols
      .filter(({ name }) => PASSWORD_PROTOCOLS.includes(name))
      .flatMap((each) => finding(`the ${each.name} port`, each, `set ${each.name}.tls=true`)),
    ...finding('the admin port', admin, 'set admin.tls=true'),
  ];
}

/** One finding for each open port, with its fix. */
export function openListeners(settings: ReadonlyMap<string, string | null>): readonly string[] {
  const setting = (key: string): string | null => settings.get(key) ?? null;
  const { listeners, peer, admin, protocols } = nodePorts(setting, []);
  const finding = (name: string, port: PortConfig, fix: string): readonly string[] =>
    isOpen(port) ? [`${name} on ${formatAddress(port)} accepts connections without authentication; ${fix}`] : [];
  const kafkaRequiresLogin = listeners.some((listener) => adminRequiresLogin([listener]));
  return [
    ...listeners
      .filter(({ protocol }) => !protocol.startsWith('SASL'))
      .flatMap((each) => finding(`listener ${each.name}`, each, 'use SASL_SSL, or SSL with ssl.client.auth=required')),
    ...protocols.flatMap((each) => {
      const fix = PROTOCOLS[each.name].whenOpen(setting, kafkaRequiresLogin);
      return fix === null ? [] : finding(`the ${each.name} port`, each, fix);
    }),
    ...finding('the peer port', peer, 'set peer.tls=require'),
    ...(adminRequiresLogin(listeners)
      ? []
      : finding(
          'the admin port',
          admin,
          'secure every Kafka listener, or set admin.tls=true and admin.ssl.client.auth=required',
        )),
  ];
}
