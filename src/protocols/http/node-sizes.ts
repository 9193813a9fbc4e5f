/** The sizes of a node's structures that grow with use, for /metrics and the `year` chaos profile. See docs/internals/growth.md. */
import { eachRow, finish } from '../../../storage/index.ts';
import type { Steps } from '../../../storage/index.ts';
import type { Partition } from '../../partition/index.ts';
import { gauge } from '../../platform/metrics/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import type { NodeServices } from '../index.ts';

/** By structure. */
type Sizes = Readonly<Record<string, number>>;

export interface NodeSizes {
  readonly entries: Sizes;
  readonly bytes: Sizes;
}

function sum<Item>(items: readonly Item[], sizeOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + sizeOf(item), 0);
}

function* entries(node: NodeServices): Steps<Sizes> {
  const { topicsById, groupConfigs, routing, tiers } = node.image();
  const { groups, transactions } = node.coordinators;
  const hosted = { producers: 0, aborted_transactions: 0, forward_marks: 0, dedupe_ids: 0 };
  yield* eachRow(node.hosting.all(), (partition) => {
    const { state } = partition.producers;
    hosted.producers += state.size;
    hosted.aborted_transactions += state.aborted.entries.length;
    hosted.forward_marks += state.forwards.size;
    hosted.dedupe_ids += node.queueEngine.leader(partition)?.dedupe?.idCount ?? 0;
  });
  return {
    topics: topicsById.size,
    group_configs: groupConfigs.size,
    exchanges: routing.exchanges.size,
    bindings: routing.bindings.size,
    tier_ranges: tiers.entries,
    retired_tiers: tiers.retired.size,
    declared_queues: routing.queues.size,
    temporary_queues: node.routing.usage.temporaryQueues,
    ...hosted,
    groups: sum(groups.partitions(), (each) => [...each.groups()].length + each.consumers.size + each.shares.size),
    transactional_ids: sum(transactions.partitions(), ({ image }) => image.size + image.sessions.size),
    subscriptions: node.queueEngine.subscriptions().length,
    connections: node.clients.connections.list().length,
  };
}

function* bytes(node: NodeServices): Steps<Sizes> {
  const { groups, transactions } = node.coordinators;
  const logs = { topic_logs: 0, compacted_logs: 0, queue_logs: 0, internal_logs: 0 };
  const kindOf = ({ id, settings, replica }: Partition): keyof typeof logs => {
    if (node.image().topicsById.get(id.topicId)?.internal === true) return 'internal_logs';
    if (settings.queue !== undefined) return 'queue_logs';
    return replica.log.settings.compact ? 'compacted_logs' : 'topic_logs';
  };
  yield* eachRow(node.hosting.all(), (partition) => (logs[kindOf(partition)] += partition.replica.log.sizeBytes));
  return {
    ...logs,
    metadata_log: node.metadata?.replica.log.sizeBytes ?? 0,
    // It has each log's list of terms, so a topic that deletes nothing keeps one entry for every leader that wrote to it.
    meta_store: node.options.store.status().metaBytes,
    queue_index: node.queueEngine.indexBytes,
    queue_trace: node.operations.traces.sizeBytes,
    group_state: sum(groups.partitions(), ({ image }) => image.liveBytes),
    transaction_state: sum(transactions.partitions(), ({ image }) => image.liveBytes),
    sessions: node.clients.sessions.bytes,
  };
}

export function nodeSizes(node: NodeServices): NodeSizes {
  return { entries: finish(entries(node)), bytes: finish(bytes(node)) };
}

export function* sizeMetrics(node: NodeServices): Steps<readonly MetricSample[]> {
  const sizes = { entries: yield* entries(node), bytes: yield* bytes(node) };
  return [
    ...Object.entries(sizes.entries).map(([structure, size]) =>
      gauge('state_entries', 'Entries in the tables that grow with use, by structure.', size, { structure }),
    ),
    ...Object.entries(sizes.bytes).map(([structure, size]) =>
      gauge('state_bytes', 'Size of the logs, stores and tables that grow with use, by structure.', size, {
        structure,
      }),
    ),
  ];
}
