/** A queue's config layers in a definitions file: `configs` has both declared values and overrides, and `overridden` tells them apart. */
import { AdminClient } from '../../../../client/index.ts';
import {
  configLayers,
  ineffectiveConfig,
  portableOverridden,
  QUEUE_MODE,
  refusedConfig,
  topicConfigDefinition,
} from '../../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../../cluster/metadata/index.ts';
import { queueConfigs } from '../../../../cluster/metadata/routing/index.ts';
import type { DeclaredQueue } from '../../../../cluster/metadata/routing/index.ts';
import { orClientError } from '../api-error.ts';
import type { ApiCall } from '../endpoint.ts';
import type { Step } from './import-step.ts';

type Configs = Readonly<Record<string, string>>;
type Overridden = Readonly<Record<string, string | null>>;

/** STOMP declares its queues with these and `queue.order`. A policy is meant to replace them. */
const STOMP_DEFAULTS: Configs = {
  'queue.delivery.limit': '-1',
  'queue.overflow': 'reject',
  'queue.dead.letter': 'bury',
};

const isDynamic = (key: string): boolean => topicConfigDefinition(key)?.dynamic === true;

/** For a file without `overridden`: a config that an argument or a policy would replace was an override. */
export function impliedOverridden({ routing }: MetadataImage, queue: DeclaredQueue): Overridden {
  const merged = queueConfigs(routing, queue);
  const defaults = 'queue.order' in queue.configs ? STOMP_DEFAULTS : {};
  const replaced = Object.entries(queue.configs).filter(
    ([key, value]) => isDynamic(key) && merged.get(key) !== value && defaults[key] !== value,
  );
  return Object.fromEntries(replaced.map(([key]) => [key, null]));
}

export function exportedLayers(
  image: MetadataImage,
  queue: DeclaredQueue,
  topic: Topic,
): { configs?: Configs; overridden?: Overridden } {
  const layers = configLayers(image, topic);
  const isPortable = ([key, value]: readonly [string, string]): boolean =>
    ineffectiveConfig(topic, key, value) === null;
  const overrides = [...(layers?.overrides ?? [])].filter(isPortable);
  const fixed = [...topic.configs].filter(([key, value]) => !isDynamic(key) && layers?.merged.get(key) !== value);
  const configs = Object.fromEntries([...Object.entries(queue.configs).filter(isPortable), ...fixed, ...overrides]);
  if (Object.keys(configs).length === 0) return {};
  if (overrides.length === 0 && Object.keys(impliedOverridden(image, queue)).length === 0) return { configs };
  const hidden = overrides.map(([key]) => [key, queue.configs[key] ?? null] as const);
  return { configs, overridden: portableOverridden(topic, hidden) };
}

export function splitLayers(
  configs: Configs,
  overridden: Overridden,
): Readonly<Record<'declared' | 'overrides', Configs>> {
  const isOverride = (key: string): boolean => isDynamic(key) && Object.hasOwn(overridden, key);
  const declared = Object.entries(configs).flatMap(([key, value]) => {
    const below = isOverride(key) ? (overridden[key] ?? null) : value;
    return below === null ? [] : [[key, below] as const];
  });
  return {
    declared: Object.fromEntries(declared),
    overrides: Object.fromEntries(Object.entries(configs).filter(([key]) => isOverride(key))),
  };
}

/**
 * Why a file must not set these configs on a topic with this queue mode, or null. Unlike the controller, it does not accept the
 * cluster's defaults, which the same file can change.
 */
export function refusalOfIneffective(
  mode: string | undefined,
  given: Iterable<readonly [string, string]>,
): string | null {
  return refusedConfig({ configs: new Map(mode === undefined ? [] : [[QUEUE_MODE, mode]]) }, given);
}

/** Extends the step of a queue by the overrides that are not in force yet. */
export function withOverrides(call: ApiCall, step: Step, name: string, overrides: Configs, mode?: string): Step {
  const image = call.node.image();
  const topic = image.topicsByName.get(name);
  const current = (key: string): string | undefined =>
    topic && (topic.configs.get(key) ?? configLayers(image, topic)?.overrides.get(key));
  const pending = Object.entries(overrides).filter(([key, value]) => current(key) !== value);
  const changes = pending.map(([key, value]) => ({ key, value }));
  if (changes.length === 0 || step.error !== null) return step;
  const alter = async (): Promise<string | null> => {
    const altered = new AdminClient(call.kafka()).alterConfigs({ kind: 'topic', name }, changes);
    return (await orClientError(altered.then(() => null)))?.message ?? null;
  };
  return {
    ...step,
    action: step.action === 'create' ? 'create' : 'update',
    changes: [...step.changes, ...changes.map(({ key, value }) => `${key}: ${current(key) ?? 'default'} -> ${value}`)],
    apply: async () => (await step.apply?.()) ?? alter(),
    error: refusalOfIneffective(topic === undefined ? mode : topic.configs.get(QUEUE_MODE), pending),
  };
}
