/** Reads the configs of source topics, and decides which of them a copy gets. */
import { ClientError, refuseUnlessOk } from '../../client/index.ts';
import {
  invalidTopicConfig,
  isMirroredConfig,
  QUEUE_MODE,
  tidyConfigValue,
  topicConfig,
  topicConfigDefinition,
} from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { API_TABLE, errorCode } from '../../kafka-wire/index.ts';
import type { Decoded } from '../../kafka-wire/index.ts';
import { chunks } from './source.ts';
import type { Source } from './source.ts';

const TOPIC_RESOURCE = 2;
const SET_ON_TOPIC = 1;
const TOPICS_PER_REQUEST = 100;

/** These decide which records a topic accepts and keeps, so they are copied even where the source's brokers supply the value. */
const INHERITED: ReadonlySet<string> = new Set([
  'cleanup.policy',
  'compression.type',
  'delete.retention.ms',
  'max.compaction.lag.ms',
  'max.message.bytes',
  'message.timestamp.after.max.ms',
  'message.timestamp.before.max.ms',
  'message.timestamp.type',
  'min.compaction.lag.ms',
  'retention.bytes',
  'retention.ms',
]);

/** Each node's own settings can replace the default of these, so a copy always gets a value. */
const PINNED: ReadonlySet<string> = new Set(['max.message.bytes', 'retention.bytes', 'retention.ms']);

/** A string says why the topic cannot be mirrored. */
export type CopyConfigs = ReadonlyMap<string, string> | string;

type Described = Decoded<typeof API_TABLE.describeConfigs.schema.response>['results'][number];

/** Leaves out the topics that the broker does not know yet, or any more. */
export async function readConfigs(
  source: Source,
  image: MetadataImage,
  topics: readonly string[],
): Promise<ReadonlyMap<string, CopyConfigs>> {
  const found = new Map<string, CopyConfigs>();
  for (const names of chunks(topics, TOPICS_PER_REQUEST)) {
    const resources = names.map((resourceName) => ({
      resourceType: TOPIC_RESOURCE,
      resourceName,
      configurationKeys: null,
    }));
    const { results } = await source.client.any(API_TABLE.describeConfigs.schema, { resources });
    if (results.length !== names.length) throw new ClientError('protocol', 'incomplete DescribeConfigs response');
    for (const result of results) {
      if (result.errorCode === errorCode('UNKNOWN_TOPIC_OR_PARTITION')) continue;
      const isDenied = result.errorCode === errorCode('TOPIC_AUTHORIZATION_FAILED');
      if (!isDenied) refuseUnlessOk(result.errorCode, `configs of topic ${result.resourceName}`, result.errorMessage);
      found.set(
        result.resourceName,
        isDenied ? 'the source user lacks the describe-configs permission on it' : copyConfigs(source, image, result),
      );
    }
  }
  return found;
}

function copyConfigs({ settings }: Source, image: MetadataImage, { configs }: Described): CopyConfigs {
  const mode = configs.find(({ name }) => name === QUEUE_MODE)?.value ?? 'none';
  if (mode !== 'none') return `it is a queue (${QUEUE_MODE}=${mode}), and queues cannot be mirrored`;
  const copied = new Map<string, string>();
  for (const { name: key, value, configSource } of configs) {
    if (value === null || key === QUEUE_MODE || !isMirroredConfig(settings, key)) continue;
    const isSet = configSource === SET_ON_TOPIC;
    if (!isSet && !INHERITED.has(key)) continue;
    const definition = topicConfigDefinition(key);
    if (definition === null) return `its config ${key} is not supported; the mirror can be told to ignore it`;
    const text = tidyConfigValue(definition, value);
    const invalid = invalidTopicConfig(key, text);
    if (invalid !== null) return `its config cannot be copied: ${invalid}; the mirror can be told to ignore it`;
    if (isSet || PINNED.has(key) || text !== topicConfig(image, { configs: new Map() }, key)) copied.set(key, text);
  }
  return copied;
}
