/**
 * Configs that the cluster keeps for brokers: cluster-wide (Kafka's "default broker" resource) or of one broker.
 *
 * They are the defaults of topic configs, under the names that Kafka gives them there, and a few of the broker's own.
 * Everything else of a broker stands in its own configuration, and only the node itself can tell it.
 */
import { INT32_MAX, invalidConfigValue, LONG_MAX } from './config-definition.ts';
import type { ConfigDefinition } from './config-definition.ts';
import { TOPIC_CONFIGS } from './topic-config.ts';
import { PLACEMENT_CONFIGS } from './placement-config.ts';
import { RESTORED_FROM_CONFIG } from './restored-from.ts';

const OWN: readonly ConfigDefinition[] = [
  {
    key: 'num.partitions',
    type: { kind: 'integer', min: 1, max: 10_000 },
    default: null,
    clusterKey: null,
    dynamic: true,
    doc: 'Default partition count for new topics.',
  },
  {
    key: 'default.replication.factor',
    type: { kind: 'integer', min: 1, max: 32_767 },
    default: null,
    clusterKey: null,
    dynamic: true,
    doc: 'Default replication factor for new topics. If unset: 3, or the number of nodes if lower.',
  },
  {
    key: 'default.queue.replication',
    type: { kind: 'choice', values: ['isr', 'quorum'] },
    default: 'isr',
    clusterKey: null,
    dynamic: true,
    doc: 'Replication mode of new queues and topics with subscriptions that name none, on every port.',
  },
  {
    key: 'auto.create.topics.enable',
    type: { kind: 'boolean' },
    default: 'true',
    clusterKey: null,
    dynamic: true,
    doc: 'Create a missing topic when a client requests its metadata.',
  },
  {
    key: 'auto.leader.rebalance.enable',
    type: { kind: 'boolean' },
    default: 'true',
    clusterKey: null,
    dynamic: true,
    doc: 'Automatically move leadership back to preferred replicas.',
  },
  {
    key: 'max.connections',
    type: { kind: 'integer', min: 1, max: INT32_MAX },
    default: null,
    clusterKey: null,
    dynamic: true,
    doc: 'Maximum client connections per node and protocol. Lowering it does not close existing connections.',
  },
  {
    key: 'max.connections.per.ip',
    type: { kind: 'integer', min: 1, max: INT32_MAX },
    default: null,
    clusterKey: null,
    dynamic: true,
    doc: 'Maximum client connections per node from one IP address.',
  },
  {
    key: 'producer.id.expiration.ms',
    type: { kind: 'integer', min: 1, max: INT32_MAX },
    default: '86400000',
    clusterKey: null,
    dynamic: true,
    doc: 'Time after which the state of an idle idempotent producer expires.',
  },
  {
    key: 'log.cleaner.backoff.ms',
    type: { kind: 'integer', min: 0, max: LONG_MAX },
    default: '15000',
    clusterKey: null,
    dynamic: true,
    doc: 'Interval between checks for logs to compact and active segments to roll.',
  },
  {
    key: 'log.cleaner.dedupe.buffer.size',
    type: { kind: 'integer', min: 65_536, max: LONG_MAX },
    default: '67108864',
    clusterKey: null,
    dynamic: true,
    doc: 'Memory for the key map of a compaction pass (24 bytes per key). Keys that do not fit wait for the next pass.',
  },
  {
    key: 'log.cleaner.io.max.bytes.per.second',
    type: { kind: 'number', min: 1, max: Number.MAX_VALUE },
    default: '1.7976931348623157E308',
    clusterKey: null,
    dynamic: true,
    doc: 'Maximum read rate of compaction.',
  },
];

/** Topic defaults under their cluster names, then the rest. */
export const CLUSTER_CONFIGS: readonly ConfigDefinition[] = [
  ...TOPIC_CONFIGS.flatMap((each) =>
    each.clusterKey === null ? [] : [{ ...each, key: each.clusterKey, clusterKey: null }],
  ),
  ...OWN,
  ...PLACEMENT_CONFIGS,
  RESTORED_FROM_CONFIG,
];

const BY_KEY: ReadonlyMap<string, ConfigDefinition> = new Map(CLUSTER_CONFIGS.map((each) => [each.key, each]));

/** Null: no such config of brokers. */
export function clusterConfigDefinition(key: string): ConfigDefinition | null {
  return BY_KEY.get(key) ?? null;
}

/** Null when this broker config may be set to `value`; else why not, naming key, value and what is allowed. */
export function invalidClusterConfig(key: string, value: string): string | null {
  const definition = clusterConfigDefinition(key);
  if (definition === null) return `unknown broker config '${key}'; valid configs: ${[...BY_KEY.keys()].join(', ')}`;
  return invalidConfigValue(definition, value);
}
