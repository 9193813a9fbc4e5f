/** Refuses a config that can have no effect on its topic, where a command sets it for the first time or changes it. */
import { refusedConfig, topicConfig } from '../../metadata/index.ts';
import type { MetadataImage, Topic } from '../../metadata/index.ts';
import type { ControllerDefaults } from '../commands/decision.ts';

const UNSET = { configs: new Map<string, string>() };

/** The reason for the first such config among those that the command gives a new value, or null. */
export function newIneffectiveConfig(
  image: MetadataImage,
  topic: Pick<Topic, 'configs' | 'internal'>,
  given: Iterable<readonly [string, string]>,
  defaults: ControllerDefaults,
): string | null {
  if (topic.internal) return null;
  const chosen = [...given].filter(([key, value]) => !isClusterDefault(image, key, value, defaults));
  return refusedConfig(topic, chosen);
}

/** Tools write back all that DescribeConfigs has shown them. */
function isClusterDefault(image: MetadataImage, key: string, value: string, defaults: ControllerDefaults): boolean {
  if (!key.startsWith('retention.')) return false;
  const ofNodes = defaults.retention?.(image, key === 'retention.ms' ? 'ms' : 'bytes');
  return (
    Number(value) === ofNodes ||
    [null, ...image.brokerConfigs.keys()].some((node) => topicConfig(image, UNSET, key, node) === value)
  );
}
