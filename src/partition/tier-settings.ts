/** The settings of a tiered partition, with Kafka's special values resolved. */
import { COPY_DISABLE, SAME_AS_TOTAL, topicConfigFlag, topicConfigNumber } from '../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../cluster/metadata/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { LogSettings } from '../../storage/index.ts';

/** Records may be uploaded once they are older than `ms`, or `bytes` follow them. At most one is null, and then does not count. */
export interface CopyLag {
  readonly ms: number | null;
  readonly bytes: number | null;
}

/** The total retention stays in `LogSettings`. */
export interface TierSettings {
  readonly id: string;
  /** Null: unlimited. Never more than the total retention. */
  readonly localRetentionMs: number | null;
  readonly localRetentionBytes: number | null;
  /** Null: no delay. */
  readonly copyLag: CopyLag | null;
  readonly isCopyDisabled: boolean;
}

type Retention = Pick<LogSettings, 'retentionMs' | 'retentionBytes'>;

/** A default of the cluster or of the nodes may change after the topic's configs were validated, so each limit is capped here. */
function capped(value: number | null, limit: number | null): number | null {
  return value === null || limit === null ? (value ?? limit) : Math.min(value, limit);
}

/** Empty unless the topic is tiered. */
export function tierSettings(
  image: MetadataImage,
  topic: Topic,
  total: Retention,
  node: NodeId | null,
): { readonly tier?: TierSettings } {
  if (topic.tier === undefined) return {};
  const within = (key: string, limit: number | null): number | null => {
    const value = topicConfigNumber(image, topic, key, node);
    return capped(value === SAME_AS_TOTAL || value === -1 ? null : value, limit);
  };
  const localRetentionMs = within('local.retention.ms', total.retentionMs);
  const localRetentionBytes = within('local.retention.bytes', total.retentionBytes);
  const ms = within('remote.copy.lag.ms', localRetentionMs);
  const bytes = within('remote.copy.lag.bytes', localRetentionBytes);
  const copyLag = ms === 0 || bytes === 0 || (ms === null && bytes === null) ? null : { ms, bytes };
  const isCopyDisabled = topicConfigFlag(image, topic, COPY_DISABLE);
  return { tier: { id: topic.tier.id, localRetentionMs, localRetentionBytes, copyLag, isCopyDisabled } };
}
