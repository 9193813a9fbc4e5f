/** The settings that a single node may leave unset, but a cluster may not. See docs/internals/node-settings.md. */
import type { RequiredSetting } from '../cluster/metadata/index.ts';
import type { NodePorts } from './listeners.ts';
import { isLoopback, kafkaRequiresLogins } from './open-listeners.ts';
import type { SettingInForce } from './read-settings.ts';

interface Founding {
  readonly node: number;
  readonly voters: readonly { readonly node: number }[];
  readonly join: readonly unknown[];
}

/** With an empty disk, such a node cannot tell that it is not new. Only its peers' calls would stop it. */
export function isSoleFounder({ join, voters, node }: Founding): boolean {
  return join.length === 0 && voters.length === 1 && voters[0]?.node === node;
}

export function missingSettings(
  config: Founding & NodePorts & { readonly settings: readonly SettingInForce[] },
): readonly RequiredSetting[] {
  const { peer, settings } = config;
  const hasChosenTls = settings.some(({ key, place }) => key === 'peer.tls' && place !== 'default');
  const missing: RequiredSetting[] = [];
  if (kafkaRequiresLogins(config) && !isLoopback(peer.host) && !hasChosenTls) missing.push('peer.tls');
  if (isSoleFounder(config) && !isLoopback(peer.advertised.host)) missing.push('join');
  return missing;
}
