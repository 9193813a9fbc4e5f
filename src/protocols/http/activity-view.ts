/** One node's counters, lag and leaders, for `flotilla top`. The caller turns two samples into rates. No dormant replica is woken. */
import { queueMode } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import { queueNames } from '../../operations/index.ts';
import type { QueueNames } from '../../operations/index.ts';
import type { Partition } from '../../partition/index.ts';
import type { NodeLoad } from '../../server/index.ts';
import type { ObservedNode } from './observed-node.ts';
import type { RouteCall } from './route.ts';

const SUBSCRIPTIONS_MAX = 20_000;

/** Since the node started. */
export type TrafficCounters = Record<'producedRecords' | 'producedBytes' | 'fetchedBytes', number>;

export interface TopicActivity extends QueueNames {
  readonly topic: string;
  readonly topicId: string;
  readonly internal: boolean;
  readonly isQueue: boolean;
  readonly partitions: number;
  /** Partitions by leader, from the metadata. */
  readonly leaders: Readonly<Record<number, number>>;
  /** Null: this node has no counters for the topic alone. */
  readonly traffic: TrafficCounters | null;
  /** Records that the slowest follower lacks, summed over the partitions that this node leads. */
  readonly replicaLag: number;
  /** Of the slowest group that this node coordinates. */
  readonly consumerLag: number | null;
}

/** Sums over `partitions`. The totals move with a partition's leader, so they are comparable only for the same partitions. */
export interface QueueActivity extends Record<QueueCount, number> {
  readonly topicId: string;
  /** Empty for a queue. */
  readonly group: string;
  readonly partitions: number[];
  /** The most on one partition. */
  consumers: number;
  oldestMs: number;
}

export type QueueCount = 'published' | 'acknowledged' | 'ready' | 'acquired' | 'delayed';

export interface ActivityView {
  readonly node: number;
  readonly incarnation: string;
  /** Milliseconds on the node's monotonic clock. */
  readonly sampledAt: number;
  readonly metadataEnd: number;
  readonly cpuSeconds: number;
  /** Null in the node's first seconds. */
  readonly load: NodeLoad | null;
  /** Records that each follower lacks, over the partitions that this node leads. */
  readonly followerLag: Readonly<Record<number, number>>;
  /** Those that this node has figures for. The controller lists all. */
  readonly topics: readonly TopicActivity[];
  /** Of topics that the caller may not describe, or that share their counters. */
  readonly otherTraffic: TrafficCounters;
  readonly queues: readonly QueueActivity[];
}

/** Empty unless this replica leads. A follower whose log has not been checked is left out. */
export function followerLags(partition: Partition): readonly (readonly [node: number, lag: number])[] {
  const { failed, replica, logEnd } = partition;
  if (failed !== null || logEnd === 0 || replica.core.role.kind !== 'leader') return [];
  const checked = replica.status().peers.filter(({ verified }) => verified);
  return checked.map(({ peer, matchOffset }) => [peer, Math.max(0, logEnd - matchOffset)]);
}

function leadersOf({ brokers }: MetadataImage, { partitions }: Topic): TopicActivity['leaders'] {
  const leaders: Record<number, number> = {};
  for (const { leader } of partitions)
    if (leader !== null && brokers.get(leader)?.fenced === false) leaders[leader] = (leaders[leader] ?? 0) + 1;
  return leaders;
}

function queueActivity(node: ObservedNode, topicIds: ReadonlySet<string>): readonly QueueActivity[] {
  const now = node.options.ports.clock.wallNow();
  const zeros = { published: 0, acknowledged: 0, ready: 0, acquired: 0, delayed: 0, consumers: 0, oldestMs: 0 };
  const rows = new Map<string, QueueActivity>();
  for (const subscription of node.queueEngine.subscriptions()) {
    const [{ topicId, index }, { group }] = [subscription.partition.id, subscription];
    const key = `${topicId} ${group}`;
    if (!topicIds.has(topicId) || (rows.size >= SUBSCRIPTIONS_MAX && !rows.has(key))) continue;
    const row: QueueActivity = rows.get(key) ?? { topicId, group, partitions: [], ...zeros };
    const { counts, events, finished, consumers, oldest } = subscription.stats();
    rows.set(key, row);
    row.partitions.push(index);
    row.published += events.published;
    row.acknowledged += finished.acked;
    for (const state of ['ready', 'acquired', 'delayed'] as const) row[state] += counts[state];
    row.consumers = Math.max(row.consumers, consumers);
    row.oldestMs = Math.max(row.oldestMs, Math.round(now - (oldest?.appendedAt ?? now)));
  }
  return [...rows.values()];
}

function otherTraffic({ hosting }: ObservedNode, listed: ReadonlySet<string>): TrafficCounters {
  const sum = { producedRecords: 0, producedBytes: 0, fetchedBytes: 0 };
  for (const [topic, counters] of hosting.traffic.topics) {
    if (listed.has(topic)) continue;
    for (const key of ['producedRecords', 'producedBytes', 'fetchedBytes'] as const) sum[key] += counters[key];
  }
  return sum;
}

export async function activityView(node: ObservedNode, call: Pick<RouteCall, 'allows'>): Promise<ActivityView> {
  const { hosting } = node;
  const { config, ports, incarnation } = node.options;
  const consumerLags = new Map<string, number>();
  for (const { group, topic, sum } of (await node.coordinators.lag.measure(hosting)).entries)
    if (call.allows('describe', 'group', group)) consumerLags.set(topic, Math.max(sum, consumerLags.get(topic) ?? 0));
  const replicaLags = new Map<string, number>();
  const followerLag: Record<number, number> = {};
  for (const partition of hosting.all()) {
    const [{ topic }, lags] = [partition.id, followerLags(partition)];
    for (const [peer, lag] of lags) followerLag[peer] = (followerLag[peer] ?? 0) + lag;
    replicaLags.set(topic, (replicaLags.get(topic) ?? 0) + Math.max(0, ...lags.map(([, lag]) => lag)));
  }
  const image = node.image();
  const isListed = (name: string): boolean =>
    node.metadataLeader === config.node ||
    [replicaLags, consumerLags, hosting.traffic.topics].some((figures) => figures.has(name));
  const topics = [...image.topicsByName.values()]
    .filter(({ name }) => isListed(name) && call.allows('describe', 'topic', name))
    .map((topic): TopicActivity => ({
      topic: topic.name,
      ...queueNames(topic.name, image.routing),
      topicId: topic.id,
      internal: topic.internal,
      isQueue: queueMode(topic) === 'queue',
      partitions: topic.partitions.length,
      leaders: leadersOf(image, topic),
      traffic: hosting.traffic.topics.get(topic.name) ?? null,
      replicaLag: replicaLags.get(topic.name) ?? 0,
      consumerLag: consumerLags.get(topic.name) ?? null,
    }));
  return {
    node: config.node,
    incarnation,
    sampledAt: ports.clock.now(),
    metadataEnd: image.end,
    cpuSeconds: ports.host.cpuSeconds(),
    load: node.load.latest(),
    followerLag,
    topics,
    otherTraffic: otherTraffic(node, new Set(topics.map(({ topic }) => topic))),
    queues: queueActivity(node, new Set(topics.map(({ topicId }) => topicId))),
  };
}
