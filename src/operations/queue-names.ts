/**
 * The names by which users know a queue.
 *
 * A queue that an AMQP client declares as `mail:failed` is stored in the topic `q--mail-3afailed`. Routes, message ids, ACLs and
 * metrics use that stored name. Tables and searches use the queue's own name and its virtual host.
 */
import { queueOfTopic } from '../cluster/metadata/index.ts';
import { DEFAULT_VHOST } from '../cluster/metadata/routing/index.ts';
import type { RoutingTable } from '../cluster/metadata/routing/index.ts';

export interface QueueNames {
  readonly displayName: string;
  readonly vhost: string;
}

/** A name that was too long for a topic is known only to the routing table. Without the table, it is shown as it is stored. */
export function queueNames(topic: string, table?: RoutingTable): QueueNames {
  const queue = table?.queues.get(topic) ?? queueOfTopic(topic);
  return { displayName: queue?.name ?? topic, vhost: queue?.vhost ?? DEFAULT_VHOST };
}

/** For a sentence or a table cell: `mail:failed`, or `jobs (vhost prod)`. */
export function queueLabel({ displayName, vhost }: QueueNames): string {
  return vhost === DEFAULT_VHOST ? displayName : `${displayName} (vhost ${vhost})`;
}

/** Orders by own name, then by virtual host. */
export function byQueueName(left: QueueNames, right: QueueNames): number {
  const order = (one: string, other: string): number => Number(one > other) - Number(one < other);
  return order(left.displayName, right.displayName) || order(left.vhost, right.vhost);
}

export interface QueueFilter {
  /** Text in the own or the stored name, in any case. */
  readonly search?: string | undefined;
  /** The exact own name. */
  readonly name?: string | undefined;
  readonly vhost?: string | undefined;
}

export function matchesQueue(topic: string, { displayName, vhost }: QueueNames, filter: QueueFilter): boolean {
  const search = filter.search?.toLowerCase() ?? '';
  return (
    vhost === (filter.vhost ?? vhost) &&
    displayName === (filter.name ?? displayName) &&
    (topic.toLowerCase().includes(search) || displayName.toLowerCase().includes(search))
  );
}
