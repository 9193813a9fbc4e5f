/**
 * The value that counts: a topic's own, else the cluster's, else the built-in default.
 *
 * Where none is set, a node's own configuration counts, which the image does not know: the caller gives it.
 * `min.insync.replicas` follows the replication factor and is never above it (as Kafka treats it).
 */
import { present } from '../../../raft/index.ts';
import { integerOf, listOf } from './config-definition.ts';
import { CLUSTER_CONFIGS, clusterConfigDefinition } from './cluster-config.ts';
import { TOPIC_CONFIGS, topicConfigDefinition } from './topic-config.ts';
import { GROUP_CONFIGS } from './group-config.ts';
import type { ConfigDefinition } from './config-definition.ts';
import { HOLDING_BYTES_MAX, isHoldingTopic } from './forwarding-topics.ts';
import type { MetadataImage, Partition, Topic } from './image.ts';
import type { NodeId } from '../../../raft/index.ts';
import { defaultMinInsyncReplicas, replicationFactorOf } from './reassignment.ts';
import { TIERED_SEGMENT_BYTES, wantsTiering } from './tier-config.ts';

/** Where a value comes from; Kafka's DescribeConfigs sources. */
export type ConfigSource = 'topic' | 'broker' | 'cluster' | 'node' | 'default' | 'group';

/** Kafka's number of a source (DescribeConfigs v1+). */
export const KAFKA_CONFIG_SOURCE = { topic: 1, broker: 2, cluster: 3, node: 4, default: 5, group: 8 } as const;

export interface ConfigSynonym {
  readonly key: string;
  /** Null: it may be without one, and is. */
  readonly value: string | null;
  readonly source: ConfigSource;
}

/** One described config: the effective value, and all values that exist for it, the effective one first. */
export interface DescribedConfig extends ConfigSynonym {
  readonly definition: ConfigDefinition;
  readonly synonyms: readonly ConfigSynonym[];
}

/**
 * Topic's own value, else that of `node`, else the cluster's; null: none is set. `node` null: what all nodes agree on, which
 * is what the controller decides by.
 */
export function setTopicConfig(
  image: MetadataImage,
  topic: Pick<Topic, 'configs'>,
  key: string,
  node: NodeId | null = null,
): string | null {
  const { clusterKey } = present(topicConfigDefinition(key), `topic config ${key}`);
  if (key === 'max.message.bytes' && isHoldingTopic(topic)) return HOLDING_BYTES_MAX;
  const own = topic.configs.get(key);
  if (own !== undefined || clusterKey === null) return own ?? null;
  const nodes = node === null ? undefined : image.brokerConfigs.get(node)?.get(clusterKey);
  return nodes ?? image.clusterConfigs.get(clusterKey) ?? null;
}

/** The effective value as text; null only for those with a computed default (`flush`, `min.insync.replicas`). */
export function topicConfig(
  image: MetadataImage,
  topic: Pick<Topic, 'configs'>,
  key: string,
  node: NodeId | null = null,
): string | null {
  return setTopicConfig(image, topic, key, node) ?? topicConfigDefinition(key)?.default ?? null;
}

export function topicConfigNumber(
  image: MetadataImage,
  topic: Pick<Topic, 'configs'>,
  key: string,
  node: NodeId | null = null,
): number {
  return integerOf(present(topicConfig(image, topic, key, node), key));
}

export function topicConfigFlag(image: MetadataImage, topic: Pick<Topic, 'configs'>, key: string): boolean {
  return topicConfig(image, topic, key) === 'true';
}

export function topicConfigList(
  image: MetadataImage,
  topic: Pick<Topic, 'configs'>,
  key: string,
  node: NodeId | null = null,
): readonly string[] {
  return listOf(present(topicConfig(image, topic, key, node), key));
}

/** Members that the ISR needs for acks=all, at most the number of replicas. */
export function minInsyncReplicas(
  image: MetadataImage,
  topic: Pick<Topic, 'configs'>,
  partition: Pick<Partition, 'replicas' | 'reassignment'>,
): number {
  const replicas = replicationFactorOf(partition);
  const set = setTopicConfig(image, topic, 'min.insync.replicas');
  const wanted = set === null ? defaultMinInsyncReplicas(replicas) : integerOf(set);
  return Math.min(wanted, replicas);
}

/** A value of a node's own configuration: written there (`node`), or its default. */
export interface NodeValue {
  readonly value: string | null;
  readonly source: 'node' | 'default';
}
export type NodeValues = ReadonlyMap<string, NodeValue>;

/** What counts as long as nothing is set in the cluster, the effective value first. */
function unsetSynonyms(key: string, builtIn: string | null, values: NodeValues): readonly ConfigSynonym[] {
  const fallback: ConfigSynonym = { key, value: builtIn, source: 'default' };
  const own = values.get(key);
  if (own === undefined) return [fallback];
  return own.source === 'node' && builtIn !== null ? [{ key, ...own }, fallback] : [{ key, ...own }];
}

/**
 * All configs of a topic of so many replicas, as they are at `node`, for DescribeConfigs and CreateTopics. `min.insync.replicas` is
 * worked out.
 */
export function describeTopicConfigs(
  image: MetadataImage,
  topic: Pick<Topic, 'configs'>,
  replicas: number,
  values: NodeValues,
  node: NodeId | null = null,
): readonly DescribedConfig[] {
  const nodes = node === null ? undefined : image.brokerConfigs.get(node);
  return TOPIC_CONFIGS.map((definition) => {
    const synonyms: ConfigSynonym[] = [];
    const { key, clusterKey } = definition;
    const own = topic.configs.get(key);
    if (own !== undefined) synonyms.push({ key, value: own, source: 'topic' });
    const mine = clusterKey === null ? undefined : nodes?.get(clusterKey);
    if (clusterKey !== null && mine !== undefined) synonyms.push({ key: clusterKey, value: mine, source: 'broker' });
    const cluster = clusterKey === null ? undefined : image.clusterConfigs.get(clusterKey);
    if (clusterKey !== null && cluster !== undefined)
      synonyms.push({ key: clusterKey, value: cluster, source: 'cluster' });
    const worked = key === 'min.insync.replicas' ? String(defaultMinInsyncReplicas(replicas)) : null;
    const unset = unsetSynonyms(clusterKey ?? key, definition.default ?? worked, values);
    if (key === 'segment.bytes' && wantsTiering(topic) && Number(unset[0]?.value) > TIERED_SEGMENT_BYTES)
      synonyms.push({ key, value: String(TIERED_SEGMENT_BYTES), source: 'default' });
    synonyms.push(...unset);
    return described(definition, synonyms);
  });
}

/** All dynamic configs of a broker (`node`), or of the cluster (null). */
export function describeBrokerConfigs(
  image: MetadataImage,
  node: NodeId | null,
  values: NodeValues,
): readonly DescribedConfig[] {
  const own = node === null ? undefined : image.brokerConfigs.get(node);
  return CLUSTER_CONFIGS.map((definition) => {
    const { key } = definition;
    const synonyms: ConfigSynonym[] = [];
    const mine = own?.get(key);
    if (mine !== undefined) synonyms.push({ key, value: mine, source: 'broker' });
    const cluster = image.clusterConfigs.get(key);
    if (cluster !== undefined) synonyms.push({ key, value: cluster, source: 'cluster' });
    synonyms.push(...unsetSynonyms(key, definition.default, values));
    return described(definition, synonyms);
  });
}

/** All configs that a consumer group can have, whether or not one was set. */
export function describeGroupConfigs(
  image: MetadataImage,
  groupId: string,
  values: NodeValues,
): readonly DescribedConfig[] {
  const own = image.groupConfigs.get(groupId);
  return GROUP_CONFIGS.map((definition) => {
    const { key } = definition;
    const synonyms: ConfigSynonym[] = [];
    const mine = own?.get(key);
    if (mine !== undefined) synonyms.push({ key, value: mine, source: 'group' });
    synonyms.push(...unsetSynonyms(key, definition.default, values));
    return described(definition, synonyms);
  });
}

/** What is set for a broker while it runs: its own value, else the cluster's; null: its own configuration counts. */
export function setBrokerConfig(image: MetadataImage, node: NodeId | null, key: string): string | null {
  const own = node === null ? undefined : image.brokerConfigs.get(node)?.get(key);
  return own ?? image.clusterConfigs.get(key) ?? null;
}

/** A broker's dynamic config: what is set, else the default; null when that is computed. */
export function brokerConfig(image: MetadataImage, node: NodeId | null, key: string): string | null {
  return setBrokerConfig(image, node, key) ?? clusterConfigDefinition(key)?.default ?? null;
}

/** Settings of a node that only its own configuration can change, with what they are there. */
export function describeNodeSettings(
  definitions: readonly ConfigDefinition[],
  values: NodeValues,
): readonly DescribedConfig[] {
  return definitions.map((definition) =>
    described(definition, unsetSynonyms(definition.key, definition.default, values)),
  );
}

function described(definition: ConfigDefinition, synonyms: readonly ConfigSynonym[]): DescribedConfig {
  const [first] = synonyms;
  const { value, source } = present(first, 'a value');
  return { definition, key: definition.key, value, source, synonyms };
}
