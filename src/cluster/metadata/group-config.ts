/**
 * Configs of consumer groups (KIP-1043's resource type GROUP): what a KIP-848 group may have of its own instead of the broker's.
 *
 * A config belongs to a group id, not to a group: it may be set before the group exists and outlives it. Bounds are those of
 * Kafka's brokers (`group.consumer.min.…`, `group.consumer.max.…`); there are no streams groups, so their keys are refused.
 */
import { INT32_MAX, integerOf, invalidConfigValue } from './config-definition.ts';
import type { ConfigDefinition } from './config-definition.ts';
import type { MetadataImage } from './image.ts';
import { CONCURRENCY_PER_KEY, SUBSCRIPTION_CONFIGS } from './queue-config.ts';
import { SHARE_CONFIGS } from './share-config.ts';

export const GROUP_SESSION_TIMEOUT = 'consumer.session.timeout.ms';
export const GROUP_HEARTBEAT_INTERVAL = 'consumer.heartbeat.interval.ms';

/** In the order in which they are described. */
export const GROUP_CONFIGS: readonly ConfigDefinition[] = [
  {
    key: 'consumer.assignment.interval.ms',
    type: { kind: 'integer', min: 0, max: INT32_MAX },
    default: '1000',
    clusterKey: null,
    dynamic: true,
    doc: 'Ignored: assignments are recomputed as soon as members or topics change.',
  },
  {
    key: GROUP_HEARTBEAT_INTERVAL,
    type: { kind: 'integer', min: 5_000, max: 15_000 },
    default: '5000',
    clusterKey: null,
    dynamic: true,
    doc: 'Heartbeat interval for members of the group.',
  },
  {
    key: GROUP_SESSION_TIMEOUT,
    type: { kind: 'integer', min: 45_000, max: 60_000 },
    default: '45000',
    clusterKey: null,
    dynamic: true,
    doc: 'Time without a heartbeat after which a member is removed from the group.',
  },
  {
    key: 'rocketmq.group',
    type: { kind: 'boolean' },
    default: 'false',
    clusterKey: null,
    dynamic: true,
    doc: "List the group in RocketMQ's tools before it has consumed. Set by mqadmin updateSubGroup.",
  },
  // A group's configs reach any topic, whatever its partitions.
  ...SUBSCRIPTION_CONFIGS.filter(({ key }) => key !== CONCURRENCY_PER_KEY),
  ...SHARE_CONFIGS,
];

const BY_KEY: ReadonlyMap<string, ConfigDefinition> = new Map(GROUP_CONFIGS.map((each) => [each.key, each]));

/** Null: no such config of groups. */
export function groupConfigDefinition(key: string): ConfigDefinition | null {
  return BY_KEY.get(key) ?? null;
}

/** Null when this config of a group may be set to `value`; else why not, naming key, value and what is allowed. */
export function invalidGroupConfig(key: string, value: string): string | null {
  if (key === CONCURRENCY_PER_KEY) return `${key} is no group config: set it for a topic or a subscription`;
  const definition = groupConfigDefinition(key);
  if (definition === null) return `unknown group config '${key}'; valid configs: ${[...BY_KEY.keys()].join(', ')}`;
  return invalidConfigValue(definition, value);
}

/** The group's own value; null: none was set. */
export function groupConfigNumber(image: MetadataImage, groupId: string, key: string): number | null {
  const value = image.groupConfigs.get(groupId)?.get(key);
  return value === undefined ? null : integerOf(value);
}
