/**
 * The configs of a queue or stream have layers: its declaration, policies, and an operator's overrides.
 *
 * `Topic.configs` always holds the values in force, so that no reader needs the layers. The lower two come from the routing table,
 * or for a queue without an entry there, from `Topic.overridden`. A value that differs from them is an override, recorded or not.
 *
 * A change of configs that names `queue.mode` is a declaration, and with AlterConfigs it replaces all configs. On a queue that AMQP
 * or STOMP declared, naming it has no effect.
 */
import type { MetadataImage, Overridden, Topic } from './image.ts';
import { QUEUE_MODE, queueMode } from './queue-config.ts';
import { queueConfigs } from './routing/settings.ts';
import { emptyRouting } from './routing/table.ts';
import type { DeclaredQueue } from './routing/types.ts';
import { topicConfigDefinition } from './topic-config.ts';

type Configs = ReadonlyMap<string, string>;

export interface ConfigLayers {
  readonly declared: Configs;
  /** The declaration merged with the policies. */
  readonly merged: Configs;
  readonly overrides: Configs;
}

export interface LayeredConfigs {
  readonly configs: Configs;
  readonly overridden: Overridden;
}

const NO_POLICIES = emptyRouting();

const isFixed = (key: string): boolean => topicConfigDefinition(key)?.dynamic === false;

function put(configs: Map<string, string>, key: string, value: string | null | undefined): void {
  if (value === null || value === undefined) configs.delete(key);
  else configs.set(key, value);
}

function entryOf({ routing }: MetadataImage, { name }: Topic): DeclaredQueue | undefined {
  const entry = routing.queues.get(name);
  return entry?.home === null ? entry : undefined;
}

function overridesOf({ configs, overridden }: Topic, merged: Configs): Configs {
  const overrides = new Map(
    [...configs].filter(
      ([key, value]) => !isFixed(key) && (overridden?.has(key) === true || merged.get(key) !== value),
    ),
  );
  // Earlier releases let an operator remove a declared value, which put the built-in default in force.
  for (const [key, value] of merged) {
    const definition = configs.has(key) ? null : topicConfigDefinition(key);
    if (definition?.clusterKey === null && definition.default !== value) put(overrides, key, definition.default);
  }
  return overrides;
}

/** Null for a topic that has only one layer, as in Kafka. */
export function configLayers(image: MetadataImage, topic: Topic): ConfigLayers | null {
  const entry = entryOf(image, topic);
  if (entry !== undefined) {
    const merged = queueConfigs(image.routing, entry);
    return {
      declared: queueConfigs(NO_POLICIES, entry),
      merged,
      overrides: overridesOf(topic, merged),
    };
  }
  if (queueMode(topic) === null) return null;
  const declared = new Map(topic.configs);
  for (const [key, value] of topic.overridden ?? []) put(declared, key, value);
  return { declared, merged: declared, overrides: overridesOf(topic, declared) };
}

/** The layers that give this config a value, the one in force first. */
export function layerValues(
  { declared, merged, overrides }: ConfigLayers,
  key: string,
): readonly { layer: string; value: string }[] {
  const policy = merged.get(key) === declared.get(key) ? undefined : merged.get(key);
  const values = { override: overrides.get(key), policy, declared: declared.get(key) };
  return Object.entries(values).flatMap(([layer, value]) => (value === undefined ? [] : { layer, value }));
}

/**
 * The result of AlterConfigs (`replaceAll`) or IncrementalAlterConfigs. A null value deletes.
 *
 * A queue without an entry in the routing table has no other way to change its declaration. There a request that names
 * `queue.mode` declares its values, and a deletion also removes the declared value.
 */
export function alteredConfigs(
  image: MetadataImage,
  topic: Topic,
  changes: ReadonlyMap<string, string | null>,
  replaceAll: boolean,
): LayeredConfigs {
  const isRouted = entryOf(image, topic) !== undefined;
  const layers = !isRouted && changes.has(QUEUE_MODE) ? null : configLayers(image, topic);
  const configs = new Map(replaceAll ? layers?.merged : topic.configs);
  const overridden = new Map(replaceAll ? undefined : topic.overridden);
  for (const [key, value] of changes) {
    const below = layers?.merged.get(key) ?? null;
    put(configs, key, value ?? (isRouted ? below : null));
    // Tools write back all that they have read. That must not detach a queue from its policy.
    const isEcho = replaceAll && value === below && topic.overridden?.has(key) !== true;
    if (layers === null || value === null || isEcho || isFixed(key)) overridden.delete(key);
    else overridden.set(key, isRouted ? null : below);
  }
  for (const [key, value] of topic.configs) if (isFixed(key)) configs.set(key, value);
  return { configs, overridden };
}

/** The result of a change in the merge of declaration and policies. Overrides stay, even where they now equal it. */
export function remergedConfigs(topic: Topic, before: Configs, after: Configs): LayeredConfigs {
  const overrides = overridesOf(topic, before);
  const [configs, overridden] = [new Map(topic.configs), new Map(topic.overridden)];
  for (const key of new Set([...before.keys(), ...after.keys()])) {
    if (before.get(key) === after.get(key)) continue;
    put(configs, key, overrides.get(key) ?? after.get(key));
    if (overrides.has(key)) overridden.set(key, null);
  }
  return { configs, overridden };
}
