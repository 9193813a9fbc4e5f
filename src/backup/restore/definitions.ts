/** The metadata records that a restore sends, in the order in which they depend on each other. */
import {
  AUTOPILOT,
  AUTOPILOT_FACTOR,
  PLACEMENT_CONFIGS,
  RESTORED_FROM,
  restoredFromAfter,
  subscriptionsOf,
  userNames,
} from '../../cluster/metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../../cluster/metadata/index.ts';
import { bindingKey, exchangeKey, queueSettings, routingChanges } from '../../cluster/metadata/routing/index.ts';
import type { Binding, RoutingChange, RoutingTable } from '../../cluster/metadata/routing/index.ts';
import { emptySchemas, mergeSchemas } from '../../cluster/metadata/schemas/index.ts';
import type { PlannedTopic, RestorePlan } from './plan.ts';

/** Records that must travel in one request. */
export type Entry = readonly MetadataRecord[];

const DEFAULT_FACTOR = 'default.replication.factor';

const alone = (record: MetadataRecord): Entry => [record];

/** Throttles of moves and cordons belong to the old nodes. The settings of Autopilot do not. */
export function clusterConfigEntries({ image, nodes }: RestorePlan): readonly Entry[] {
  const configs = new Map(image.clusterConfigs);
  configs.delete(RESTORED_FROM);
  const factor = configs.get(DEFAULT_FACTOR);
  // No topic could be created with it, and a lowered value would stay when the cluster grows.
  if (factor !== undefined && Number(factor) > nodes) configs.set(AUTOPILOT_FACTOR, factor).delete(DEFAULT_FACTOR);
  return [...configs]
    .filter(([key]) => key.startsWith(AUTOPILOT) || !PLACEMENT_CONFIGS.some((each) => each.key === key))
    .map(([key, value]) => alone({ kind: 'config-set', scope: { kind: 'cluster' }, key, value }));
}

/** It lets the clients of the backup's cluster in, so it is written last. */
export function restoredFromEntry(image: MetadataImage): Entry {
  return alone({ kind: 'config-set', scope: { kind: 'cluster' }, key: RESTORED_FROM, value: restoredFromAfter(image) });
}

/** They keep new queues from repeating the job ids of deleted tubes. */
export function idBaseEntries({ idBases }: MetadataImage): readonly Entry[] {
  return [...idBases].map(([number, base]) => alone({ kind: 'id-base-raised', queueNumber: Number(number), base }));
}

/** A partial restore takes only those of the groups that read its topics. */
export function groupConfigEntries({ image, topics, full }: RestorePlan, readers: readonly string[]): readonly Entry[] {
  const subscribers = topics.flatMap(({ source }) => [...subscriptionsOf(source).byGroup.keys()]);
  const wanted = new Set([...readers, ...subscribers]);
  return [...image.groupConfigs]
    .filter(([groupId]) => full || wanted.has(groupId))
    .flatMap(([groupId, configs]) =>
      [...configs].map(([key, value]) => alone({ kind: 'config-set', scope: { kind: 'group', groupId }, key, value })),
    );
}

/** A renamed queue loses its entry in the routing table, so the values in force become its declaration. */
export function overrideEntries({ image, topics }: RestorePlan): readonly Entry[] {
  return topics.flatMap(({ source: { name, overridden }, ...planned }) =>
    overridden === undefined || (planned.name !== name && image.routing.queues.has(name))
      ? []
      : [alone({ kind: 'overrides-set', topicId: planned.id, overridden })],
  );
}

/** The wanted replicas. Pins come with the creation of their topic. */
export function placementEntries(
  topics: readonly Pick<PlannedTopic, 'id' | 'wantedReplicas' | 'replicationFactor' | 'isDefault'>[],
): readonly Entry[] {
  return topics
    .filter(({ wantedReplicas, replicationFactor }) => wantedReplicas > replicationFactor)
    .map(({ id, wantedReplicas, isDefault }) =>
      alone({
        kind: 'placement-set',
        topicId: id,
        placement: { wantedReplicas, ...(isDefault && { isDefault }), pinned: [] },
      }),
    );
}

export function subscriptionEntries({ source, id: topicId }: PlannedTopic): readonly Entry[] {
  const { version, byGroup } = subscriptionsOf(source);
  if (version === 0) return [];
  // The log may still hold a removed subscription, which its leader deletes only if the list is at least as new.
  const last = { generation: version, partitions: 0, start: 'earliest', configs: new Map<string, string>() } as const;
  return [...byGroup, ['', last] as const].map(([group, subscription]) =>
    alone({ kind: 'subscription-set', topicId, group, subscription }),
  );
}

/** Temporary queues ended with their connections. A renamed topic takes no part in routing. */
export function routingEntries({ image, topics, full }: RestorePlan): readonly Entry[] {
  const table = image.routing;
  const names = new Set(topics.flatMap(({ name, source }) => (name === source.name ? name : [])));
  for (const { topic, home } of table.queues.values()) if (home !== null) names.delete(topic);
  const needed = full ? null : neededRouting(table, names);
  const isWanted = (change: RoutingChange): boolean => {
    if (change.kind === 'declare-queue') return names.has(change.queue.topic);
    if (needed === null)
      return change.kind !== 'bind' || change.binding.topic === null || names.has(change.binding.topic);
    if (change.kind === 'bind') return needed.bindings.has(bindingKey(change.binding));
    if (change.kind === 'declare-exchange')
      return needed.exchanges.has(exchangeKey(change.exchange.vhost, change.exchange.name));
    return change.kind === 'create-vhost' && needed.vhosts.has(change.vhost);
  };
  const changes = routingChanges(table).filter(isWanted);
  // `max-queues` may have been set below the number of queues that existed.
  const isLimit = (change: RoutingChange): number => Number(change.kind === 'set-parameter');
  return changes
    .toSorted((a, b) => isLimit(a) - isLimit(b))
    .map((change) => alone({ kind: 'routing-changed', change }));
}

/** The bindings to these topics, and the exchanges that those and the queues' dead letters use. */
function neededRouting(
  table: RoutingTable,
  topics: ReadonlySet<string>,
): Readonly<Record<'vhosts' | 'exchanges' | 'bindings', ReadonlySet<string>>> {
  const queues = [...topics].flatMap((topic) => table.queues.get(topic) ?? []);
  const bindings: Binding[] = [...topics].flatMap((topic) => [...(table.byDestination.get(topic)?.values() ?? [])]);
  const exchanges = new Set(bindings.map(({ vhost, source }) => exchangeKey(vhost, source)));
  for (const queue of queues) {
    const { deadLetterExchange } = queueSettings(table, queue);
    if (deadLetterExchange !== null) exchanges.add(exchangeKey(queue.vhost, deadLetterExchange));
  }
  const vhosts = new Set([...queues, ...bindings].map(({ vhost }) => vhost));
  return { vhosts, exchanges, bindings: new Set(bindings.map(bindingKey)) };
}

export function schemaEntries({ schemas }: MetadataImage): readonly Entry[] {
  return mergeSchemas(emptySchemas(), schemas).records.map(alone);
}

function aclEntries({ security }: MetadataImage): readonly Entry[] {
  return [...security.acls.values()].map((acl) => alone({ kind: 'acl-added', acl }));
}

/** Quotas are last, so that they do not slow the restore. */
export function securityEntries(image: MetadataImage): readonly Entry[] {
  const { security } = image;
  const users = userNames(security).map((name): Entry => {
    const [credentials, account] = [security.users.get(name), security.accounts.get(name)];
    return [
      ...(credentials === undefined ? [] : [{ kind: 'user-set', name, credentials } as const]),
      ...(account === undefined ? [] : [{ kind: 'account-set', name, account } as const]),
    ];
  });
  return [
    ...users,
    ...security.bootstrapped.map((name) => alone({ kind: 'user-bootstrapped', name })),
    ...[...security.permissions.values()].map(({ user, vhost, ...patterns }) =>
      alone({ kind: 'permission-set', user, vhost, patterns }),
    ),
    ...aclEntries(image),
    ...[...security.quotas.values()].map((quota) => alone({ kind: 'quota-set', ...quota })),
  ];
}

/** Those that the target can judge before any topic exists. Requests that only validate do not see each other's virtual hosts. */
export function checkedEntries(plan: RestorePlan): readonly Entry[] {
  const { image, full, users } = plan;
  const vhosts = new Map<string, Entry>();
  const routing = routingEntries(plan).flatMap(([record]): readonly Entry[] => {
    if (record?.kind !== 'routing-changed') return [];
    const { change } = record;
    if (change.kind === 'create-vhost') vhosts.set(change.vhost, [record]);
    const vhost =
      change.kind === 'declare-exchange' ? change.exchange.vhost : change.kind === 'set-policy' ? change.vhost : null;
    return vhost === null ? [] : [[...(vhosts.get(vhost) ?? []), record]];
  });
  return [
    ...(full ? [...clusterConfigEntries(plan), ...schemaEntries(image)] : []),
    ...routing,
    ...(users ? securityEntries(image) : []),
  ];
}
