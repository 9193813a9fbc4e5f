/**
 * When a topic may be tiered. The rules judge the image after a change, so they refuse whichever of two conflicting settings comes
 * second. Tools match on phrases of Kafka's messages: keep them when rewording.
 */
import type { NodeId } from '../../../../raft/index.ts';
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

type Configured = Pick<Topic, 'configs'>;
type Candidate = Pick<Topic, 'name' | 'configs' | 'internal' | 'tier' | 'wasCompacted'>;

/** By the cluster's default or by that of any broker, if the topic names no policy. */
export function isCompacted(image: MetadataImage, topic: Configured): boolean {
  return [null, ...image.brokerConfigs.keys()].some((node) =>
    topicConfigList(image, topic, 'cleanup.policy', node).includes('compact'),
  );
}

/** Null if the topic may have these configs. `topic.tier` is what it had before them. */
export function invalidTiering(image: MetadataImage, topic: Candidate, context: TierContext): string | null {
  const { defaults, store } = context;
  if (!wantsTiering(topic)) return topic.tier === undefined ? null : invalidDisabling(image, topic);
  return (
    tierConflict(image, topic) ??
    invalidLimits(image, topic, null, defaults) ??
    (topic.tier === undefined ? invalidStore(store) : null)
  );
}

function invalidDisabling(image: MetadataImage, topic: Configured): string | null {
  if (!topicConfigFlag(image, topic, DELETE_ON_DISABLE))
    return (
      `It is invalid to disable remote storage without deleting remote data. To keep it and stop uploads, set ` +
      `${REMOTE_STORAGE}=true and ${COPY_DISABLE}=true. To delete it, set ${REMOTE_STORAGE}=false and ${DELETE_ON_DISABLE}=true`
    );
  const hold = image.backups.holds.find(({ liftedBecause }) => liftedBecause === null);
  return hold === undefined ? null : `backup ${hold.id} may still read the store: turn tiering off after it has ended`;
}

/** What a tiered topic cannot be. */
export function tierConflict(image: MetadataImage, topic: Candidate): string | null {
  const cannot = (why: string): string => `topic ${topic.name} cannot have ${REMOTE_STORAGE}=true: ${why}`;
  const mode = queueMode(topic);
  if (topic.internal) return cannot('it is internal');
  if (mode !== null) return cannot(`${QUEUE_MODE}=${mode} needs the whole log on disk`);
  if (isQuorumTopic(topic)) return cannot('tiered storage needs replication=isr, not quorum');
  if (isCompacted(image, topic))
    return cannot('remote log storage only supports topics with cleanup.policy=delete or an empty one, not compact');
  return topic.wasCompacted === true ? cannot('it has been compacted; copy its records to a new topic') : null;
}

const UNLIMITED = -1;

/** The copy lag must fit into the local retention, and that into the total. */
export function invalidLimits(
  image: MetadataImage,
  topic: Configured,
  node: NodeId | null,
  defaults: ControllerDefaults,
): string | null {
  const invalid = (unit: 'ms' | 'bytes'): string | null => {
    const [totalKey, localKey, lagKey] = [`retention.${unit}`, `local.retention.${unit}`, `remote.copy.lag.${unit}`];
    const number = (key: string): number => topicConfigNumber(image, topic, key, node);
    const set = setTopicConfig(image, topic, totalKey, node);
    const total = set === null ? (defaults.retention?.(image, unit) ?? number(totalKey)) : integerOf(set);
    const local = number(localKey) === SAME_AS_TOTAL ? total : number(localKey);
    if (total !== UNLIMITED && (local === UNLIMITED || local > total))
      return `${localKey}=${local} must not be more than ${totalKey}=${total}`;
    if (local !== UNLIMITED && number(lagKey) > local)
      return `${lagKey}=${number(lagKey)} must not exceed ${localKey}, which is ${local}`;
    if (local !== total && topicConfigFlag(image, topic, COPY_DISABLE))
      return `with ${COPY_DISABLE}=true nothing more is uploaded, so ${localKey} must be -2 or ${totalKey}=${total}, not ${local}`;
    return null;
  };
  return invalid('bytes') ?? invalid('ms');
}
