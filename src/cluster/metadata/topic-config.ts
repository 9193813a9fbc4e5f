/**
 * Every topic config of Kafka 4.3, and our own: honoured, or ignored (its doc begins with that word).
 *
 * A topic's effective value is its own, else the cluster's (dynamic, "default broker"), else the built-in default
 * (effective-config.ts). Keys that are not here are refused by name.
 */
import { INT32_MAX, LONG_MAX, invalidConfigValue } from './config-definition.ts';
import type { ConfigDefinition, ConfigType } from './config-definition.ts';
import { QUEUE_CONFIGS } from './queue-config.ts';
import { invalidRackList, PREFERRED_RACKS } from './rack-list.ts';
import { TIER_CONFIGS } from './tier-config.ts';

const boolean: ConfigType = { kind: 'boolean' };
const milliseconds: ConfigType = { kind: 'integer', min: 0, max: LONG_MAX };
/** −1: without bound. */
const boundOrNone: ConfigType = { kind: 'integer', min: -1, max: LONG_MAX };
const count: ConfigType = { kind: 'integer', min: 1, max: LONG_MAX };
const replicaList: ConfigType = {
  kind: 'list',
  values: ['*'],
  form: { name: 'partition:node', pattern: /^\d{1,10}:\d{1,10}$/ },
};

function topicConfig(
  key: string,
  type: ConfigType,
  fallback: string | null,
  clusterKey: string | null,
  doc: string,
): ConfigDefinition {
  return { key, type, default: fallback, clusterKey, doc, dynamic: key !== 'replication' };
}

/** In the order in which they are described. */
export const TOPIC_CONFIGS: readonly ConfigDefinition[] = [
  topicConfig(
    'cleanup.policy',
    { kind: 'list', values: ['delete', 'compact'] },
    'delete',
    'log.cleanup.policy',
    'Delete old segments (delete), keep the latest record for each key (compact), or both. An empty value disables cleanup.',
  ),
  topicConfig(
    'compression.type',
    { kind: 'choice', values: ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'] },
    'producer',
    'compression.type',
    'Compression of stored batches. With any value except producer, the leader recompresses batches, which costs CPU.',
  ),
  topicConfig(
    'compression.gzip.level',
    { kind: 'integer', min: -1, max: 9 },
    '-1',
    'compression.gzip.level',
    'Compression level used when the leader recompresses with gzip.',
  ),
  topicConfig(
    'compression.lz4.level',
    { kind: 'integer', min: 1, max: 17 },
    '9',
    'compression.lz4.level',
    'Ignored: the lz4 level is fixed.',
  ),
  topicConfig(
    'compression.zstd.level',
    { kind: 'integer', min: -131_072, max: 22 },
    '3',
    'compression.zstd.level',
    'Ignored: the zstd level is fixed.',
  ),
  topicConfig(
    'delete.retention.ms',
    milliseconds,
    '86400000',
    'log.cleaner.delete.retention.ms',
    'Retention time for tombstones in a compacted topic.',
  ),
  topicConfig(
    'file.delete.delay.ms',
    milliseconds,
    '60000',
    'log.segment.delete.delay.ms',
    'Ignored: segments are deleted immediately. A fetch from a deleted segment gets OFFSET_OUT_OF_RANGE.',
  ),
  topicConfig(
    'flush',
    { kind: 'choice', values: ['always', 'interval', 'os'] },
    null,
    'flush',
    'Flush policy: fdatasync before acknowledging (always), periodically (interval), or leave it to the operating system (os). Default: the node setting `flush`.',
  ),
  topicConfig(
    'flush.messages',
    count,
    String(LONG_MAX),
    'log.flush.interval.messages',
    'Sync before acknowledging once this many records are unsynced. It never weakens `flush`.',
  ),
  topicConfig(
    'flush.ms',
    milliseconds,
    String(LONG_MAX),
    'log.flush.interval.ms',
    'Start a sync at most this long after a write. It never weakens `flush`.',
  ),
  topicConfig(
    'index.interval.bytes',
    { kind: 'integer', min: 64, max: INT32_MAX },
    '4096',
    'log.index.interval.bytes',
    'Log bytes between index entries.',
  ),
  topicConfig(
    PREFERRED_RACKS,
    { kind: 'text', check: invalidRackList },
    '',
    PREFERRED_RACKS,
    'Comma-separated racks whose replicas lead whenever they can. An empty value prefers none.',
  ),
  topicConfig(
    'max.compaction.lag.ms',
    count,
    String(LONG_MAX),
    'log.cleaner.max.compaction.lag.ms',
    'Maximum time before a record becomes eligible for compaction.',
  ),
  topicConfig(
    'max.message.bytes',
    { kind: 'integer', min: 0, max: 104_857_600 },
    '1048588',
    'message.max.bytes',
    'Maximum size of a record batch, after compression by the producer.',
  ),
  topicConfig(
    'message.timestamp.after.max.ms',
    milliseconds,
    '3600000',
    'log.message.timestamp.after.max.ms',
    'How far a CreateTime timestamp may be ahead of the broker clock.',
  ),
  topicConfig(
    'message.timestamp.before.max.ms',
    milliseconds,
    String(LONG_MAX),
    'log.message.timestamp.before.max.ms',
    'How far a CreateTime timestamp may be behind the broker clock.',
  ),
  topicConfig(
    'message.timestamp.type',
    { kind: 'choice', values: ['CreateTime', 'LogAppendTime'] },
    'CreateTime',
    'log.message.timestamp.type',
    'Source of record timestamps: the producer (CreateTime) or the leader (LogAppendTime).',
  ),
  topicConfig(
    'min.cleanable.dirty.ratio',
    { kind: 'number', min: 0, max: 1 },
    '0.5',
    'log.cleaner.min.cleanable.ratio',
    'Fraction of uncompacted bytes that triggers compaction.',
  ),
  topicConfig(
    'min.compaction.lag.ms',
    milliseconds,
    '0',
    'log.cleaner.min.compaction.lag.ms',
    'Minimum time before a record can be compacted.',
  ),
  topicConfig(
    'min.insync.replicas',
    { kind: 'integer', min: 1, max: INT32_MAX },
    null,
    'min.insync.replicas',
    'Minimum in-sync replicas for a write with acks=all. Default: 2 if the replication factor is at least 3, otherwise 1.',
  ),
  ...TIER_CONFIGS,
  topicConfig(
    'follower.replication.throttled.replicas',
    replicaList,
    '',
    null,
    'Replicas that receive at most follower.replication.throttled.rate while they are out of sync.',
  ),
  topicConfig(
    'leader.replication.throttled.replicas',
    replicaList,
    '',
    null,
    'Replicas that, as leaders, send at most leader.replication.throttled.rate to out-of-sync followers.',
  ),
  topicConfig('preallocate', boolean, 'false', 'log.preallocate', 'Ignored: segments grow as they are written.'),
  topicConfig(
    'replication',
    { kind: 'choice', values: ['isr', 'quorum'] },
    'isr',
    null,
    'Replication mode. isr: the controller elects the leader and the ISR commits. quorum: a Raft majority does both. Fixed at creation.',
  ),
  topicConfig(
    'retention.bytes',
    boundOrNone,
    '-1',
    'log.retention.bytes',
    'Retention size per partition; -1 means unlimited.',
  ),
  topicConfig(
    'retention.ms',
    boundOrNone,
    '604800000',
    'log.retention.ms',
    'Retention time for records; -1 means unlimited.',
  ),
  topicConfig(
    'segment.bytes',
    { kind: 'integer', min: 1_048_576, max: INT32_MAX },
    '1073741824',
    'log.segment.bytes',
    'Size at which a new segment is rolled. Tiered topics default to at most 64 MiB.',
  ),
  topicConfig(
    'segment.index.bytes',
    { kind: 'integer', min: 4, max: INT32_MAX },
    '10485760',
    'log.index.size.max.bytes',
    'Maximum index size (12 bytes per index.interval.bytes of log). A new segment is rolled when the index is full.',
  ),
  topicConfig(
    'segment.jitter.ms',
    milliseconds,
    '0',
    'log.roll.jitter.ms',
    'Maximum random jitter subtracted from segment.ms, so that segments do not all roll together.',
  ),
  topicConfig(
    'segment.ms',
    count,
    '604800000',
    'log.roll.ms',
    'Age at which a segment is rolled even if it is not full.',
  ),
  topicConfig(
    'unclean.leader.election.enable',
    boolean,
    'false',
    'unclean.leader.election.enable',
    'Allow an out-of-sync replica to become leader as a last resort. Such elections can lose records, and are counted and reported.',
  ),
  ...QUEUE_CONFIGS,
];

const BY_KEY: ReadonlyMap<string, ConfigDefinition> = new Map(TOPIC_CONFIGS.map((each) => [each.key, each]));

/** Null: no such topic config. */
export function topicConfigDefinition(key: string): ConfigDefinition | null {
  return BY_KEY.get(key) ?? null;
}

/** Null when this topic config may be set to `value`; else why not, naming key, value and what is allowed. */
export function invalidTopicConfig(key: string, value: string): string | null {
  const definition = topicConfigDefinition(key);
  if (definition === null) return `Unknown topic config name: ${key}; valid configs: ${[...BY_KEY.keys()].join(', ')}`;
  return invalidConfigValue(definition, value);
}
