/** Reads the broker's own counters of a queue from the leaders of its partitions. */
import type { SimCluster } from '../cluster/index.ts';
import type { Counters, QueueHistory } from './ledger/index.ts';

function add<Key extends string>(
  left: Readonly<Record<Key, number>>,
  right: Readonly<Record<Key, number>>,
): Record<Key, number> {
  const entries = Object.entries<number>(left).map(([key, value]) => [key, value + right[key as Key]]);
  return Object.fromEntries(entries) as Record<Key, number>;
}

export function readCounters(
  cluster: SimCluster,
  { topic, group }: Pick<QueueHistory, 'topic' | 'group'>,
): Counters | 'loading' | null {
  if (topic === null) return null;
  let total: Counters | null = null;
  for (const { leader, index } of cluster.image()?.topicsByName.get(topic)?.partitions ?? []) {
    const partition = leader === null ? null : cluster.replica(leader, topic, index);
    const engine = leader === null ? undefined : cluster.node(leader)?.node.queueEngine;
    const led = partition === null ? null : (engine?.leader(partition) ?? null);
    if (led === null) return 'loading';
    if (group !== '' && !led.groups().includes(group)) continue;
    const stats = led.subscription(group)?.stats();
    if (stats === undefined) return 'loading';
    const { counts, events, finished } = stats;
    total =
      total === null
        ? stats
        : {
            counts: add(total.counts, counts),
            events: add(total.events, events),
            finished: add(total.finished, finished),
          };
  }
  return total;
}
