/**
 * When a topic may be tiered. The rules judge the image after a change, so they refuse whichever of two conflicting settings comes
 * second. Tools match on phrases of Kafka's messages: keep them when rewording.
 */
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import {
  COPY_DISABLE,
  DELETE_ON_DISABLE,
  integerOf,
  isQuorumTopic,
  QUEUE_MODE,
  queueMode,
  REMOTE_STORAGE,
  SAME_AS_TOTAL,
  setTopicConfig,
  topicConfigFlag,
  topicConfigList,
  topicConfigNumber,
  wantsTiering,
} from '../../metadata/index.ts';
import type { MetadataImage, Topic } from '../../metadata/index.ts';
import type { ControllerDefaults } from '../commands/decision.ts';
import { invalidStore } from './store-check.ts';
import type { StoreCheck } from './store-check.ts';

export interface TierContext {
  readonly defaults: ControllerDefaults;
  readonly store?: StoreCheck | undefined;
}

export type Candidate = Pick<Topic, 'name' | 'configs' | 'internal' | 'tier' | 'wasCompacted'>;

/** By the cluster's default or by that of any broker, if the topic names no policy. */
export function isCompacted(image: MetadataImage, topic: Pick<Topic, 'configs'>): boolean {
  return [null, ...image.brokerConfigs.keys()].some((node) =>
    topicConfigList(image, topic, 'cleanup.policy', node).includes('compact'),
  );
}

/** Null if the topic may have these configs. `topic.tier` is what it had before them. */
export function invalidTiering(
  image: MetadataImage,
  topic: Candidate,
  { defaults, store }: TierContext,
): string | null {
  if (!wantsTiering(topic)) return invalidDisabling(image, topic);
  if (topic.tier === undefined && defaults.refusesTiering === true) return 'tiered storage is not available yet';
  return (
    conflictOf(image, topic) ??
    invalidLimits(image, topic, 'bytes', defaults) ??
    invalidLimits(image, topic, 'ms', defaults) ??
    (topic.tier === undefined ? invalidStore(store) : null)
  );
}

function invalidDisabling(image: MetadataImage, topic: Candidate): string | null {
  if (topic.tier === undefined || topicConfigFlag(image, topic, DELETE_ON_DISABLE)) return null;
  return (
    `It is invalid to disable remote storage without deleting remote data. To keep it and stop uploads, set ` +
    `${REMOTE_STORAGE}=true and ${COPY_DISABLE}=true. To delete it, set ${REMOTE_STORAGE}=false and ${DELETE_ON_DISABLE}=true`
  );
}

function conflictOf(image: MetadataImage, topic: Candidate): string | null {
  const cannot = (why: string): string => `topic ${topic.name} cannot have ${REMOTE_STORAGE}=true: ${why}`;
  const mode = queueMode(topic);
  if (image.featureLevel < FeatureLevel.V9)
    return cannot(`it needs feature level ${FeatureLevel.V9}; run \`flotilla cluster upgrade\` first`);
  if (topic.internal) return cannot('it is internal');
  if (mode !== null) return cannot(`${QUEUE_MODE}=${mode} needs the whole log on disk`);
  if (isQuorumTopic(topic)) return cannot('tiered storage needs replication=isr, not quorum');
  if (isCompacted(image, topic))
    return cannot('remote log storage only supports topics with cleanup.policy=delete or an empty one, not compact');
  return topic.wasCompacted === true ? cannot('it has been compacted; copy its records to a new topic') : null;
}

const UNLIMITED = -1;

function invalidLimits(
  image: MetadataImage,
  topic: Candidate,
  unit: 'ms' | 'bytes',
  defaults: ControllerDefaults,
): string | null {
  const [totalKey, localKey, lagKey] = [`retention.${unit}`, `local.retention.${unit}`, `remote.copy.lag.${unit}`];
  const set = setTopicConfig(image, topic, totalKey);
  const total =
    set === null ? (defaults.retention?.(image, unit) ?? topicConfigNumber(image, topic, totalKey)) : integerOf(set);
  const written = topicConfigNumber(image, topic, localKey);
  const local = written === SAME_AS_TOTAL ? total : written;
  const lag = topicConfigNumber(image, topic, lagKey);
  if (total !== UNLIMITED && (local === UNLIMITED || local > total))
    return `${localKey}=${local} must not be more than ${totalKey}=${total}`;
  if (local !== UNLIMITED && lag > local) return `${lagKey}=${lag} must not exceed ${localKey}, which is ${local}`;
  if (local !== total && topicConfigFlag(image, topic, COPY_DISABLE))
    return `with ${COPY_DISABLE}=true, ${localKey} must be -2 or equal ${totalKey}=${total}, not ${local}: nothing more is uploaded`;
  return null;
}
