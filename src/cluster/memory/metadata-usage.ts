/** The usage of the kinds of state that are in the metadata, which every node holds. */
import type { NodeId } from '../../../raft/index.ts';
import { TopicChanges } from '../metadata/index.ts';
import type { MetadataImage, SecurityImage, Topic } from '../metadata/index.ts';
import { ROUTING_LIMITS } from '../metadata/routing/index.ts';
import { REGISTRY_BYTES_MAX } from '../metadata/schemas/index.ts';
import { groupConfigBytes } from './config-costs.ts';
import { describeNames } from './describe-names.ts';
import { clusterLimit, STATE_KINDS } from './kinds.ts';
import { ReplicaCharges, replicaLimit } from './replica-charges.ts';
import type { StateMemory } from './state-memory.ts';
import { tierBytes } from './tier-costs.ts';

type Brokers = Pick<MetadataImage, 'brokers'>;

/** In the unit of `RoutingTable.bytes`. */
export function routingBytesMax(image: Brokers): number {
  const fitting = Math.floor(clusterLimit(image, 'routing') / STATE_KINDS.routing.costs.tableByte);
  return Math.min(ROUTING_LIMITS.tableBytes, fitting);
}

/** In the unit of `SchemaState.bytes`. */
export function registryBytesMax(image: Brokers): number {
  const fitting = Math.floor(clusterLimit(image, 'schemas') / STATE_KINDS.schemas.costs.registryByte);
  return Math.min(REGISTRY_BYTES_MAX, fitting);
}

export function securityEntries({ users, accounts, permissions, acls, quotas }: SecurityImage): number {
  return users.size + accounts.size + permissions.size + acls.size + quotas.size;
}

export function securityBytes(security: SecurityImage): number {
  const { entry, character } = STATE_KINDS.security.costs;
  return securityEntries(security) * entry + security.characters * character;
}

function describeTopics({ topicsByName }: MetadataImage): string {
  let partitions = 0;
  let largest: Topic | undefined;
  for (const topic of topicsByName.values()) {
    partitions += topic.partitions.length;
    if (topic.partitions.length > (largest?.partitions.length ?? 0)) largest = topic;
  }
  return largest !== undefined && largest.partitions.length > partitions / 2
    ? `${largest.name} has ${largest.partitions.length} of the ${partitions} partitions`
    : `${partitions} partitions in ${describeNames(topicsByName.size, 'topics and queues', topicsByName.keys())}`;
}

export function reportMetadataUsage(memory: StateMemory, self: NodeId, image: () => MetadataImage): void {
  const [changes, charges] = [new TopicChanges(), new ReplicaCharges()];
  memory.report('replicas', {
    bytes() {
      for (const { before, after } of changes.upTo(image())) {
        if (before !== undefined) charges.count(before, -1);
        if (after !== undefined) charges.count(after, 1);
      }
      return charges.on(self);
    },
    limit: () => replicaLimit(image(), self, 'growth'),
    describe: () => describeTopics(image()),
  });
  memory.report('configs', {
    bytes: () => groupConfigBytes(image().groupConfigs),
    limit: () => clusterLimit(image(), 'configs'),
    describe: () => describeNames(image().groupConfigs.size, 'groups', image().groupConfigs.keys()),
  });
  const { tableByte } = STATE_KINDS.routing.costs;
  memory.report('routing', {
    bytes: () => image().routing.bytes * tableByte,
    limit: () => routingBytesMax(image()) * tableByte,
    describe() {
      const { exchanges, queues, bindings } = image().routing;
      const keys = Array.from(bindings.values(), ({ routingKey }) => routingKey);
      return `${exchanges.size} exchanges, ${queues.size} queues and ${describeNames(bindings.size, 'bindings', keys)}`;
    },
  });
  const { registryByte } = STATE_KINDS.schemas.costs;
  memory.report('schemas', {
    bytes: () => image().schemas.bytes * registryByte,
    limit: () => registryBytesMax(image()) * registryByte,
    describe() {
      const { byId, subjects } = image().schemas;
      return `${byId.size} schemas in ${describeNames(subjects.size, 'subjects', subjects.keys())}`;
    },
  });
  memory.report('tiers', {
    bytes: () => tierBytes(image().tiers),
    limit: () => clusterLimit(image(), 'tiers'),
    describe: () => `${image().tiers.entries} ranges and terms in ${image().tiers.partitions.size} partitions`,
  });
  memory.report('security', {
    bytes: () => securityBytes(image().security),
    limit: () => clusterLimit(image(), 'security'),
    describe() {
      const { users, acls, quotas } = image().security;
      return `${acls.size} ACLs, ${quotas.size} quotas and ${describeNames(users.size, 'users', users.keys())}`;
    },
  });
}
