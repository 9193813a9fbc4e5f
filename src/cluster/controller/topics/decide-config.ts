/**
 * Decisions about configs. A resource's changes are accepted together or refused together.
 *
 * Two configs reach into partitions, in the same batch: a lower `min.insync.replicas` empties the ELR of partitions that
 * now have enough in sync (the high watermark may move without the ELR from here on), and allowing unclean elections
 * elects where nobody could lead. A higher minimum adds nobody to the ELR: records may have committed without those replicas.
 */
import type { NodeId } from '../../../../raft/index.ts';
import {
  alteredConfigs,
  applyRecords,
  AUTOPILOT,
  AUTOPILOT_DEAD_MS,
  AUTOPILOT_FACTOR,
  RESTORED_FROM,
  clusterConfigDefinition,
  groupConfigDefinition,
  invalidClusterConfig,
  invalidGroupConfig,
  invalidKeyLimit,
  invalidQueueConfigs,
  invalidTopicConfig,
  isMirroredConfig,
  listOf,
  PREFERRED_RACKS,
  REMOTE_STORAGE,
  isTransient,
  TRANSIENT,
  tidyConfigValue,
  topicConfigDefinition,
} from '../../metadata/index.ts';
import type { ConfigDefinition, MetadataImage, ConfigScope, MetadataRecord, Topic } from '../../metadata/index.ts';
import { configChanges, layeredChanges } from './config-changes.ts';
import { ConfigRoom } from './config-room.ts';
import { newIneffectiveConfig } from './new-ineffective-config.ts';
import type { ControllerDefaults, Decision, DecisionContext } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { factsOf, partitionChange } from '../elections/partition-change.ts';
import { done, refusal } from '../commands/refusal.ts';
import { refuseRepeated, repeated } from '../commands/repeated.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import { storeCheck } from '../tiers/store-check.ts';
import type { StoreCheck } from '../tiers/store-check.ts';
import { TierGate } from '../tiers/tier-gate.ts';

type ResourceChange = AlterConfigs['resources'][number];

/** A resource found in the image. */
interface Target {
  readonly scope: ConfigScope;
  readonly topic?: Topic;
  readonly configs: ReadonlyMap<string, string>;
  readonly definitionOf: (key: string) => ConfigDefinition | null;
  readonly invalid: (key: string, value: string) => string | null;
}

/** A config resource as Kafka names it. A broker resource with node null is the cluster-wide default. */
export type ConfigResource =
  | { readonly kind: 'topic'; readonly name: string }
  | { readonly kind: 'broker'; readonly node: NodeId | null }
  | { readonly kind: 'group'; readonly groupId: string };

export interface ConfigChange {
  readonly key: string;
  readonly operation: 'set' | 'delete' | 'append' | 'subtract';
  /** Null only with `delete`. */
  readonly value: string | null;
}

export interface AlterConfigs {
  readonly kind: 'alter-configs';
  readonly resources: readonly {
    readonly resource: ConfigResource;
    /** True: what is not named is removed (Kafka's AlterConfigs); only `set` then. */
    readonly replaceAll: boolean;
    readonly changes: readonly ConfigChange[];
  }[];
  readonly validateOnly: boolean;
  readonly store?: StoreCheck;
}

export const ALTER_CONFIGS: AdminEntry<AlterConfigs, readonly ItemResult[]> = {
  sender: 'admin',
  fields: () => ({
    resources: is.list(
      is.object({
        resource: is.union<ConfigResource>({
          topic: is.object({ name: is.text }),
          broker: is.object({ node: is.nullable(is.natural) }),
          group: is.object({ groupId: is.text }),
        }),
        replaceAll: is.flag,
        changes: is.list(
          is.object({
            key: is.text,
            operation: is.oneOf('set', 'delete', 'append', 'subtract'),
            value: is.nullable(is.text),
          }),
        ),
      }),
    ),
    validateOnly: is.flag,
    store: storeCheck(),
  }),
  decide: decideAlterConfigs,
};

export function decideAlterConfigs(
  image: MetadataImage,
  command: AlterConfigs,
  context: DecisionContext,
): Decision<readonly ItemResult[]> {
  const records: MetadataRecord[] = [];
  const twice = repeated(command.resources.map(({ resource }) => describeResource(resource)));
  const room = new ConfigRoom(image, () => context.totals.room(image));
  const tiers = new TierGate(image, { defaults: context.defaults, store: command.store });
  const answer = command.resources.map((change): ItemResult => {
    const name = describeResource(change.resource);
    const result = twice.has(name) ? refuseRepeated(name) : alterResource(image, change, room, tiers, context.defaults);
    if ('reason' in result) return { kind: 'refused', refusal: result };
    records.push(...result);
    return done(null);
  });
  if (command.validateOnly || records.length === 0) return { records: [], answer };
  return { records: [...records, ...partitionsAfter(image, records, context)], answer };
}

function describeResource(resource: ConfigResource): string {
  if (resource.kind === 'topic') return `topic ${resource.name}`;
  if (resource.kind === 'group') return `group ${resource.groupId}`;
  return resource.node === null ? 'the cluster' : `broker ${resource.node}`;
}

function alterResource(
  image: MetadataImage,
  change: ResourceChange,
  room: ConfigRoom,
  tiers: TierGate,
  defaults: ControllerDefaults,
): readonly MetadataRecord[] | Refusal {
  const target = findTarget(image, change.resource);
  if ('reason' in target) return target;
  const records = changesOf(image, target, change, defaults);
  if ('reason' in records) return records;
  const refused = tiers.refuse(target.scope, records) ?? room.admit(target.scope, target.configs, records);
  if (refused === null) tiers.accept(records);
  return refused ?? records;
}

function changesOf(
  image: MetadataImage,
  target: Target,
  change: ResourceChange,
  defaults: ControllerDefaults,
): readonly MetadataRecord[] | Refusal {
  const [twice] = repeated(change.changes.map(({ key }) => key));
  if (twice !== undefined)
    return refusal('invalid-request', `${twice} is listed twice for ${describeResource(change.resource)}`);
  const after = new Map(change.replaceAll ? [] : target.configs);
  for (const each of change.changes) {
    const refused = changeOne(target, each, after);
    if (refused !== null) return refused;
  }
  if (target.topic === undefined) return configChanges(target.scope, target.configs, after);
  const named = new Map(change.changes.map(({ key }) => [key, after.get(key) ?? null]));
  // Configuring a tube keeps it. Nor may the right to alter configs become one to delete.
  if (isTransient(target.topic)) named.set(TRANSIENT, null);
  else if (isTransient({ configs: after }))
    return refusal('invalid-config', `${TRANSIENT} can be set only when a queue is created`);
  const altered = alteredConfigs(image, target.topic, named, change.replaceAll);
  // A stored value also comes back into force when its override is removed.
  const given = [...after].filter(([key, value]) => named.has(key) && target.configs.get(key) !== value);
  const conflict =
    invalidQueueConfigs(altered.configs) ??
    invalidKeyLimit(target.topic, target.topic.partitions.length, altered.configs) ??
    newIneffectiveConfig(image, target.topic, given, defaults);
  if (conflict !== null) return refusal('invalid-config', conflict);
  const records = layeredChanges(target.topic, altered);
  return refuseMirrored(image, target.scope, records) ?? records;
}

/** The mirror would undo such a change within seconds. */
function refuseMirrored(image: MetadataImage, scope: ConfigScope, records: readonly MetadataRecord[]): Refusal | null {
  const owner = scope.kind === 'topic' ? image.topicsById.get(scope.topicId)?.importing : undefined;
  const mirror = owner?.kind === 'mirror' ? image.mirrors.get(owner.name) : undefined;
  if (mirror === undefined) return null;
  const unsetsTiering = records.some((each) => each.kind === 'config-removed' && each.key === REMOTE_STORAGE);
  if (unsetsTiering && !mirror.settings.ignoreConfigs.includes(REMOTE_STORAGE))
    return refusal('invalid-config', `mirror ${mirror.name} may turn ${REMOTE_STORAGE} on again: set it to false`);
  const [key] = records.flatMap((each) =>
    'key' in each && isMirroredConfig(mirror.settings, each.key) ? [each.key] : [],
  );
  if (key === undefined) return null;
  return refusal(
    'invalid-config',
    `mirror ${mirror.name} copies ${key}: change it at the source, or have the mirror ignore it`,
  );
}

function findTarget(image: MetadataImage, resource: ConfigResource): Target | Refusal {
  if (resource.kind === 'topic') {
    const topic = image.topicsByName.get(resource.name);
    if (topic === undefined) return refusal('unknown-topic', `topic ${resource.name} does not exist`);
    const scope = { kind: 'topic', topicId: topic.id } as const;
    return { scope, topic, configs: topic.configs, definitionOf: topicConfigDefinition, invalid: invalidTopicConfig };
  }
  if (resource.kind === 'group') {
    const { groupId } = resource;
    const configs = image.groupConfigs.get(groupId) ?? new Map<string, string>();
    return {
      scope: { kind: 'group', groupId },
      configs,
      definitionOf: groupConfigDefinition,
      invalid: invalidGroupConfig,
    };
  }
  const shared = { definitionOf: clusterConfigDefinition, invalid: invalidClusterConfig };
  if (resource.node === null) return { scope: { kind: 'cluster' }, configs: image.clusterConfigs, ...shared };
  if (!image.brokers.has(resource.node)) return refusal('unknown-broker', `no broker ${resource.node} is registered`);
  const configs = image.brokerConfigs.get(resource.node) ?? new Map<string, string>();
  return { scope: { kind: 'broker', node: resource.node }, configs, ...shared, invalid: invalidOwnConfig };
}

/** The controller decides by these, or all nodes must agree on them: set on one broker they would do nothing, or harm. */
const CLUSTER_WIDE: readonly string[] = [
  'min.insync.replicas',
  'unclean.leader.election.enable',
  'flush',
  'num.partitions',
  'default.replication.factor',
  'default.queue.replication',
  'auto.leader.rebalance.enable',
  'producer.id.expiration.ms',
  AUTOPILOT,
  AUTOPILOT_DEAD_MS,
  AUTOPILOT_FACTOR,
  PREFERRED_RACKS,
  RESTORED_FROM,
];

function invalidOwnConfig(key: string, value: string): string | null {
  if (CLUSTER_WIDE.includes(key)) return `${key} can only be set for the whole cluster (default broker resource)`;
  return invalidClusterConfig(key, value);
}

function changeOne(target: Target, change: ConfigChange, after: Map<string, string>): Refusal | null {
  const { key, operation, value } = change;
  const definition = target.definitionOf(key);
  // What was never there is gone: scripts delete configs of older versions of Kafka.
  if (definition === null && operation === 'delete') return null;
  if (definition === null)
    return refusal('invalid-config', target.invalid(key, value ?? '') ?? `unknown config ${key}`);
  if (!definition.dynamic && value !== (target.configs.get(key) ?? definition.default))
    return refusal('invalid-config', `${key} is fixed when the topic is created`);
  if (operation === 'delete') {
    after.delete(key);
    return null;
  }
  if (value === null) return refusal('invalid-request', `${key}: ${operation} needs a value`);
  if (operation !== 'set' && definition.type.kind !== 'list')
    return refusal('invalid-config', `${key} is not a list: ${operation} is not supported`);
  const wanted = operation === 'set' ? value : editedList(after.get(key) ?? definition.default ?? '', operation, value);
  const text = tidyConfigValue(definition, wanted);
  const invalid = target.invalid(key, text);
  if (invalid !== null) return refusal('invalid-config', invalid);
  after.set(key, text);
  return null;
}

function editedList(now: string, operation: 'append' | 'subtract', value: string): string {
  const parts = listOf(now);
  const named = listOf(value);
  const edited =
    operation === 'append'
      ? [...parts, ...named.filter((each) => !parts.includes(each))]
      : parts.filter((each) => !named.includes(each));
  return edited.join(',');
}

const REACHING = ['min.insync.replicas', 'unclean.leader.election.enable', 'flush'];

function partitionsAfter(
  image: MetadataImage,
  records: readonly MetadataRecord[],
  context: DecisionContext,
): readonly MetadataRecord[] {
  const reaching = records.some(
    (each) => (each.kind === 'config-set' || each.kind === 'config-removed') && REACHING.includes(each.key),
  );
  if (!reaching) return [];
  const after = applyRecords(image, records, image.end, image.term);
  const facts = factsOf(after, context);
  const changes: MetadataRecord[] = [];
  for (const topic of after.topicsById.values()) {
    for (const partition of topic.partitions) {
      const affected = partition.elr.length > 0 || partition.lossy.length > 0 || partition.leader === null;
      if (partition.replication !== 'isr' || !affected) continue;
      const change = partitionChange(facts, topic, partition, {});
      if (change !== null) changes.push(change);
    }
  }
  return changes;
}
