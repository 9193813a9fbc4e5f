/**
 * A partition's settings: the topic's own config, else the cluster's, else this node's configuration file, else the
 * built-in default. For retention, the longest of all nodes stands in for this node's.
 */
import {
  brokerConfig,
  integerOf,
  isQuorumTopic,
  minInsyncReplicas,
  queueMode,
  setTopicConfig,
  TIERED_SEGMENT_BYTES,
  topicConfig,
  topicConfigList,
  topicConfigNumber,
} from '../cluster/metadata/index.ts';
import type { ImportOwner, MetadataImage, QueueMode, Topic } from '../cluster/metadata/index.ts';
import { isStreamTopic } from '../cluster/metadata/routing/index.ts';
import { retentionInForce } from '../config/index.ts';
import { present } from '../../raft/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { Compression } from '../../storage/compression/index.ts';
import type { FlushPolicy, LogSettings } from '../../storage/index.ts';
import { tierSettings } from './tier-settings.ts';
import type { TierSettings } from './tier-settings.ts';
import { BATCH_BYTES_LIMIT } from './writes/admission.ts';
import type { AdmissionRules } from './writes/admission.ts';

/** The settings of the topic that the partition itself acts on. */
export interface PartitionSettings {
  readonly log: LogSettings;
  readonly admission: AdmissionRules;
  /** Idle producers are forgotten after so many milliseconds. */
  readonly producerExpirationMs: number;
  /** Null for quorum topics: a majority commits, there is no ISR to be too small. */
  readonly minInsyncReplicas: number | null;
  /** The only writer, until its import is finished. */
  readonly importing?: ImportOwner;
  /** Absent on plain and importing topics. The queue engine moves the log start of the others. */
  readonly queue?: QueueMode;
  /** A plain topic whose AMQP consumers believe the headers that the broker asserts. */
  readonly isStream?: true;
  /** Present while the topic is tiered. */
  readonly tier?: TierSettings;
}

/** What the node's own configuration says for topics that say nothing. */
export interface NodeTopicDefaults {
  readonly flush: FlushPolicy;
  readonly flushMessages?: number | null;
  readonly flushMs?: number | null;
  /** -1: no bound. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly segmentBytes: number;
  readonly batchBytesMax: number;
}

/** Coordinators and queues advance their log start every few MiB, but disk space is freed only in whole segments. */
const INTERNAL_SEGMENT_BYTES = 16 << 20;
/** Timers cannot wait for much longer, and an earlier sync does no harm. */
const FLUSH_MS_MAX = 86_400_000;
const UNBOUNDED = -1;
/** The same for all nodes: followers are to forget what their leader forgets. */
const PRODUCER_EXPIRATION = 'producer.id.expiration.ms';

function bounded(value: number): number | null {
  return value === UNBOUNDED ? null : value;
}

function retention(
  image: MetadataImage,
  { retentionMs, retentionBytes }: NodeTopicDefaults,
  set: (key: string, fallback: number) => number,
): Pick<LogSettings, 'retentionMs' | 'retentionBytes'> {
  return {
    retentionMs: bounded(set('retention.ms', retentionInForce(image, 'log.retention.ms', retentionMs))),
    retentionBytes: bounded(set('retention.bytes', retentionInForce(image, 'log.retention.bytes', retentionBytes))),
  };
}

/** Nothing, when batches are kept as they come. */
function recompression(
  image: MetadataImage,
  topic: Topic,
  node: NodeId | null,
): Pick<AdmissionRules, 'compression' | 'gzipLevel'> {
  const type = topicConfig(image, topic, 'compression.type', node);
  if (type === 'producer') return {};
  const compression = type === 'uncompressed' ? 'none' : (type as Compression);
  return { compression, gzipLevel: topicConfigNumber(image, topic, 'compression.gzip.level', node) };
}

function defaultSegmentLimit(topic: Topic): number {
  if (topic.internal || queueMode(topic) === 'queue') return INTERNAL_SEGMENT_BYTES;
  return topic.tier === undefined ? Infinity : TIERED_SEGMENT_BYTES;
}

/** An entry of the time index; one of the offset index is smaller. */
const INDEX_ENTRY_BYTES = 12;

/** A segment is closed before its indexes are too large: there is at most one entry for each `index.interval.bytes`. */
function segmentBytes(wanted: number, indexBytesMax: number, indexIntervalBytes: number): number {
  const entries = Math.max(1, Math.floor(indexBytesMax / INDEX_ENTRY_BYTES));
  return Math.min(wanted, entries * indexIntervalBytes);
}

/** Kafka's "never" is the largest number there is. */
function finite(value: number): number | null {
  return value >= Number.MAX_SAFE_INTEGER ? null : value;
}

/** Kafka's flush settings only add syncs. The journal is the cheapest way to sync every record. */
function addedSyncs(messages: number | null, ms: number | null): Partial<LogSettings> {
  if (messages === 1 || ms === 0) return { flush: 'always' };
  return {
    ...(messages !== null && { flushMessages: messages }),
    ...(ms !== null && { flushMs: Math.min(ms, FLUSH_MS_MAX) }),
  };
}

/** As they are at `node`: but for what the controller decides by, a broker may have its own defaults. */
export function partitionSettings(
  image: MetadataImage,
  topic: Topic,
  defaults: NodeTopicDefaults,
  node: NodeId | null = null,
  index = 0,
): PartitionSettings {
  const set = (key: string, fallback: number): number => {
    const value = setTopicConfig(image, topic, key, node);
    return value === null ? fallback : integerOf(value);
  };
  const policy = topicConfigList(image, topic, 'cleanup.policy', node);
  const queue = queueMode(topic);
  const { importing } = topic;
  const compact = queue === null && policy.includes('compact');
  const batchBytesMax = Math.min(BATCH_BYTES_LIMIT, set('max.message.bytes', defaults.batchBytesMax));
  const segmentBytesMax = set(
    'segment.bytes',
    Math.min(defaults.segmentBytes, Math.max(defaultSegmentLimit(topic), batchBytesMax)),
  );
  const total = retention(image, defaults, set);
  const indexIntervalBytes = topicConfigNumber(image, topic, 'index.interval.bytes', node);
  const indexBytesMax = topicConfigNumber(image, topic, 'segment.index.bytes', node);
  const partition = topic.partitions[index];
  const quorum = partition?.replication === 'quorum';
  return {
    log: {
      // A voter that lost what it acknowledged would elect who lacks it, too: nobody can leave it out, as an ISR does.
      flush:
        quorum || isQuorumTopic(topic)
          ? 'always'
          : ((topicConfig(image, topic, 'flush', node) ?? defaults.flush) as FlushPolicy),
      ...addedSyncs(
        finite(set('flush.messages', defaults.flushMessages ?? Infinity)),
        finite(set('flush.ms', defaults.flushMs ?? Infinity)),
      ),
      segmentBytesMax: segmentBytes(segmentBytesMax, indexBytesMax, indexIntervalBytes),
      ...total,
      indexIntervalBytes,
      compact,
      // An importing topic follows its source's log start instead.
      delete: importing === undefined && queue !== 'queue' && policy.includes('delete'),
      deleteRetentionMs: topicConfigNumber(image, topic, 'delete.retention.ms', node),
      life: {
        segmentMs: finite(topicConfigNumber(image, topic, 'segment.ms', node)),
        segmentJitterMs: topicConfigNumber(image, topic, 'segment.jitter.ms', node),
        minDirtyRatio: Number(topicConfig(image, topic, 'min.cleanable.dirty.ratio', node)),
        minLagMs: topicConfigNumber(image, topic, 'min.compaction.lag.ms', node),
        maxLagMs: finite(topicConfigNumber(image, topic, 'max.compaction.lag.ms', node)),
      },
    },
    admission: {
      batchBytesMax,
      segmentBytesMax,
      timestampType:
        queue !== null || topicConfig(image, topic, 'message.timestamp.type', node) === 'LogAppendTime'
          ? 'append'
          : 'create',
      timestampBeforeMax: topicConfigNumber(image, topic, 'message.timestamp.before.max.ms', node),
      timestampAfterMax: topicConfigNumber(image, topic, 'message.timestamp.after.max.ms', node),
      keyRequired: compact,
      ...recompression(image, topic, node),
    },
    ...(importing === undefined ? queue !== null && { queue } : { importing }),
    ...(isStreamTopic(image.routing, topic.name) && { isStream: true }),
    ...tierSettings(image, topic, total, node),
    producerExpirationMs: integerOf(present(brokerConfig(image, null, PRODUCER_EXPIRATION), PRODUCER_EXPIRATION)),
    minInsyncReplicas: quorum || partition === undefined ? null : minInsyncReplicas(image, topic, partition),
  };
}
