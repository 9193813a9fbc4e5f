/** The settings that a single node may leave unset, but a cluster may not. See docs/internals/node-settings.md. */
import type { RequiredSetting } from '../cluster/metadata/index.ts';
import { kafkaRequiresLogins } from './anonymous-access.ts';
import type { NodeConfig } from './node-config.ts';
import { isLoopback } from './open-listeners.ts';

/** With an empty disk, such a node cannot tell that it is not new. Only its peers' calls would stop it. */
export function isSoleFounder({ join, voters, node }: Pick<NodeConfig, 'join' | 'voters' | 'node'>): boolean {
  return join.length === 0 && voters.length === 1 && voters[0]?.node === node;
}

export function missingSettings(
  config: Pick<NodeConfig, 'listeners' | 'peer' | 'settings' | 'join' | 'voters' | 'node'>,
): readonly RequiredSetting[] {
  const { peer, settings } = config;
  const hasChosenTls = settings.some(({ key, place }) => key === 'peer.tls' && place !== 'default');
  const missing: RequiredSetting[] = [];
  if (kafkaRequiresLogins(config) && !isLoopback(peer.host) && !hasChosenTls) missing.push('peer.tls');
  if (isSoleFounder(config) && !isLoopback(peer.advertised.host)) missing.push('join');
  return missing;
}
