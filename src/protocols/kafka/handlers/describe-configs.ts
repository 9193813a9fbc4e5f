/**
 * DescribeConfigs of topics (resource type 2), brokers (4) and groups (32), with where each value comes from. However often the same is
 * asked for, it is told once: the answer is a thousand times longer than the question.
 */
import { withRetentionInForce } from '../../../config/index.ts';
import { Scheduler } from '../../../../storage/index.ts';
import { nodeId } from '../../../../raft/index.ts';
import {
  configLayers,
  describeBrokerConfigs,
  describeGroupConfigs,
  describeTopicConfigs,
  invalidTopicName,
  KAFKA_CONFIG_SOURCE,
  layerValues,
  OTHER_SETTINGS,
  topicReplicationFactor,
} from '../../../cluster/metadata/index.ts';
import type {
  Broker,
  ConfigDefinition,
  DescribedConfig,
  MetadataImage,
  NodeValues,
  Topic,
} from '../../../cluster/metadata/index.ts';
import { API_TABLE, errorCode } from '../../../kafka-wire/index.ts';
import type { DescribeConfigsRequest, DescribeConfigsResponse } from '../../../kafka-wire/index.ts';
import { formatAddress } from '../../../platform/ports/index.ts';
import type { Endpoint } from '../../../platform/ports/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { BROKER_LOGGER } from './broker-loggers.ts';
import type { BrokerLoggers } from './broker-loggers.ts';
import type { BrokerView } from './broker-view.ts';
import { BROKER, CLIENT_METRICS, GROUP, NO_CLIENT_METRICS, TOPIC } from './config-resource-types.ts';

type Resource = DescribeConfigsRequest['resources'][number];

/** Kafka's numbers of config types. */
const CONFIG_TYPE: Readonly<Record<ConfigDefinition['type']['kind'], number>> = {
  boolean: 1,
  choice: 2,
  integer: 5,
  number: 6,
  list: 7,
  text: 2,
};

/** Where a broker's admin server is: told to tools here, because the protocol has no place for it. */
const ADMIN_ADDRESS: ConfigDefinition = {
  key: 'flotilla.admin.address',
  type: { kind: 'text' },
  default: null,
  clusterKey: null,
  doc: 'Address of the admin HTTP server, as registered. Set by the node itself (admin.port).',
  dynamic: false,
};

function adminAddress(endpoint: Endpoint): DescribedConfig {
  const { key } = ADMIN_ADDRESS;
  const synonym = { key, value: formatAddress(endpoint), source: 'default' as const };
  return { ...synonym, definition: ADMIN_ADDRESS, synonyms: [synonym] };
}

function otherSettings({ settings }: Broker): readonly DescribedConfig[] {
  if (settings === undefined || settings.differs.length === 0) return [];
  const doc = 'The settings in which this node has differed from the members since it joined.';
  const synonym = { key: OTHER_SETTINGS, value: settings.differs.join(), source: 'default' as const };
  return [{ ...synonym, definition: { ...ADMIN_ADDRESS, key: OTHER_SETTINGS, doc }, synonyms: [synonym] }];
}

/** Kafka has one source for all that is set on a topic, so a queue's layers follow that as the synonyms `LAYER:KEY`. */
function withLayers(
  image: MetadataImage,
  topic: Topic,
  configs: readonly DescribedConfig[],
): readonly DescribedConfig[] {
  const layers = configLayers(image, topic);
  if (layers === null) return configs;
  return configs.map((config) => {
    const { key, source, synonyms } = config;
    if (source !== 'topic') return config;
    const added = layerValues(layers, key).map(({ layer, value }) => ({ key: `${layer}:${key}`, value, source }));
    return { ...config, synonyms: synonyms.toSpliced(1, 0, ...added) };
  });
}

type Found = { readonly configs: readonly DescribedConfig[] } | { readonly code: number; readonly message: string };

function find(broker: BrokerView, resource: Resource, own: NodeValues, fixed: readonly DescribedConfig[]): Found {
  const image = broker.image();
  const values = withRetentionInForce(image, own);
  const { resourceType, resourceName } = resource;
  if (resourceType === TOPIC) {
    const invalid = invalidTopicName(resourceName);
    if (invalid !== null) return { code: errorCode('INVALID_TOPIC_EXCEPTION'), message: invalid };
    const topic = image.topicsByName.get(resourceName);
    if (topic === undefined) return { code: errorCode('UNKNOWN_TOPIC_OR_PARTITION'), message: 'no such topic' };
    return {
      configs: withLayers(
        image,
        topic,
        describeTopicConfigs(image, topic, topicReplicationFactor(topic), values, broker.self),
      ),
    };
  }
  if (resourceType === GROUP) {
    if (resourceName === '') return { code: errorCode('INVALID_REQUEST'), message: 'a group id must not be empty' };
    return { configs: describeGroupConfigs(image, resourceName, values) };
  }
  if (resourceType === CLIENT_METRICS) return { code: errorCode('INVALID_REQUEST'), message: NO_CLIENT_METRICS };
  if (resourceType !== BROKER)
    return { code: errorCode('INVALID_REQUEST'), message: `resource type ${resourceType} has no configs here` };
  if (resourceName === '') return { configs: describeBrokerConfigs(image, null, values) };
  const node = /^\d{1,10}$/.test(resourceName) ? nodeId(Number(resourceName)) : null;
  const registered = node === null ? undefined : image.brokers.get(node);
  if (registered === undefined) return { code: errorCode('INVALID_REQUEST'), message: 'no such broker' };
  if (node !== broker.self) {
    const message = `this is broker ${broker.self}: send the request to broker ${node}`;
    return { code: errorCode('INVALID_REQUEST'), message };
  }
  return {
    configs: [
      adminAddress(registered.admin),
      ...otherSettings(registered),
      ...describeBrokerConfigs(image, node, values),
      ...fixed,
    ],
  };
}

/** @param fixed settings of this node that cannot change while it runs */
export function describeConfigsHandler(
  broker: BrokerView,
  values: NodeValues,
  fixed: readonly DescribedConfig[],
  loggers?: BrokerLoggers,
): ApiHandler {
  return apiHandler(API_TABLE.describeConfigs, async (request) => {
    const asked = new Map(request.resources.map((resource) => [JSON.stringify(resource), resource]));
    const describe = (resource: Resource): DescribeConfigsResponse['results'][number] => {
      const { resourceType, resourceName, configurationKeys } = resource;
      if (resourceType === BROKER_LOGGER && loggers !== undefined) return loggers.describe(resource);
      const found = find(broker, resource, values, fixed);
      if ('code' in found)
        return { errorCode: found.code, errorMessage: found.message, resourceType, resourceName, configs: [] };
      // No keys means all keys, whether the list is absent or empty.
      const all = configurationKeys === null || configurationKeys.length === 0;
      const wanted = found.configs.filter(({ key }) => all || configurationKeys.includes(key));
      const configs = wanted.map(({ key, value, source, synonyms, definition }) => ({
        name: key,
        value,
        readOnly: !definition.dynamic,
        configSource: KAFKA_CONFIG_SOURCE[source],
        isSensitive: definition.secret === true,
        synonyms: request.includeSynonyms
          ? synonyms.map((synonym) => ({
              name: synonym.key,
              value: synonym.value,
              source: KAFKA_CONFIG_SOURCE[synonym.source],
            }))
          : [],
        configType: CONFIG_TYPE[definition.type.kind],
        documentation: request.includeDocumentation ? definition.doc : null,
      }));
      return { errorCode: 0, errorMessage: null, resourceType, resourceName, configs };
    };
    const budget = Scheduler.of(broker.clock).current;
    const results = [];
    for (const resource of asked.values()) {
      if (budget.exhausted()) await budget.nextSlice();
      results.push(describe(resource));
    }
    return respond({ results });
  });
}
