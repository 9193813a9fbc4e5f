/** The settings that the routing table holds beside the topology: metadata and limits of virtual hosts, limits of users, global values. */
import type { Parameter, ParameterId } from './types.ts';

/** The routing table. */
interface WithParameters {
  readonly parameters: ReadonlyMap<string, Parameter>;
}

export const LIMIT_NAMES = {
  'vhost-limit': ['max-connections', 'max-queues'],
  'user-limit': ['max-connections', 'max-channels'],
} as const;

/** The one global parameter that Flotilla reads itself. */
export const CLUSTER_NAME = 'cluster_name';

export type LimitComponent = keyof typeof LIMIT_NAMES;

/** No component or name contains the separator. */
export const parameterKey = ({ component, owner, name }: ParameterId): string => `${component}\0${owner}\0${name}`;

export function findParameter(table: WithParameters, id: ParameterId): Parameter | undefined {
  return table.parameters.get(parameterKey(id));
}

/** Such a parameter needs its virtual host, and is deleted with it. */
export const belongsToVhost = ({ component }: ParameterId): boolean => component.startsWith('vhost-');

/** Null: there is none. A negative limit is none too. */
export function limitOf<Component extends LimitComponent>(
  table: WithParameters,
  component: Component,
  owner: string,
  name: (typeof LIMIT_NAMES)[Component][number],
): number | null {
  const value = table.parameters.size === 0 ? null : findParameter(table, { component, owner, name })?.value;
  return typeof value === 'number' && value >= 0 ? value : null;
}

export interface VhostMetadata {
  readonly description: string;
  readonly tags: readonly string[];
  /** For durable queues that are declared without a type. */
  readonly defaultQueueType: string;
}

export const NO_VHOST_METADATA: VhostMetadata = { description: '', tags: [], defaultQueueType: 'classic' };

export function vhostMetadata(table: WithParameters, vhost: string): VhostMetadata {
  const stored = findParameter(table, { component: 'vhost-metadata', owner: vhost, name: '' })?.value;
  return { ...NO_VHOST_METADATA, ...(stored as Partial<VhostMetadata> | undefined) };
}
