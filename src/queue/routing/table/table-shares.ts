/**
 * Keeps one user from filling the routing table. The table does not record who added an entry, so each node counts the entries that
 * were added through it since it started.
 */
import { routingBytesMax } from '../../../cluster/memory/index.ts';
import { PersistentMap } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import { bindingKey, findExchange, sizeOf } from '../../../cluster/metadata/routing/index.ts';
import type {
  Binding,
  DeclaredQueue,
  Exchange,
  RoutingChange,
  RoutingTable,
} from '../../../cluster/metadata/routing/index.ts';
import type { RequestAccess } from '../../../security/index.ts';
import { queueError, UserBytes } from '../../service/index.ts';
import type { QueueError } from '../../service/index.ts';

type Entry = DeclaredQueue | Exchange | Binding;

const FULL = queueError(
  'full',
  'this user has reached its share of the routing table: delete unused bindings, queues or exchanges',
);

/** The entry that a change adds, and how to find it in a table. */
function addedBy(change: RoutingChange): readonly [Entry, (table: RoutingTable) => Entry | undefined] | null {
  if (change.kind === 'declare-queue') return [change.queue, ({ queues }) => queues.get(change.queue.topic)];
  if (change.kind === 'bind') return [change.binding, ({ bindings }) => bindings.get(bindingKey(change.binding))];
  if (change.kind !== 'declare-exchange') return null;
  return [change.exchange, (table) => findExchange(table, change.exchange.vhost, change.exchange.name)];
}

export class TableShares {
  readonly #image: () => MetadataImage;
  readonly #users = new UserBytes();
  readonly #owners = new Map<Entry, string>();
  #pending = 0;

  constructor(image: () => MetadataImage) {
    this.#image = image;
  }

  /** Whoever may alter the cluster has no limit. */
  admits(entry: Entry, access: RequestAccess): boolean {
    if (access.user === null || access.allows('alter', 'cluster')) return true;
    const { routing, brokers } = this.#image();
    // Every other node may have as much under way.
    const free = routingBytesMax({ brokers }) - routing.bytes - this.#pending * brokers.size;
    return !this.#users.exceeds(access.user, sizeOf(entry), free);
  }

  /** Runs `apply` unless the user has reached its share. */
  async charge<Value>(
    change: RoutingChange,
    access: RequestAccess,
    apply: () => Promise<Value>,
  ): Promise<Value | QueueError> {
    const { user } = access;
    const [entry, find] = addedBy(change) ?? [];
    if (user === null || !entry || !find || access.allows('alter', 'cluster')) return apply();
    if (!this.admits(entry, access)) return FULL;
    const before = find(this.#image().routing);
    const bytes = sizeOf(entry);
    this.#pending += bytes;
    this.#users.add(user, bytes);
    const result = await apply();
    this.#pending -= bytes;
    this.#users.add(user, -bytes);
    const added = find(this.#image().routing);
    if (added === undefined || added === before || this.#owners.has(added)) return result;
    this.#owners.set(added, user);
    this.#users.add(user, sizeOf(added));
    return result;
  }

  onTable(before: RoutingTable, table: RoutingTable): void {
    if (this.#owners.size === 0) return;
    for (const part of ['queues', 'exchanges', 'bindings'] as const)
      for (const { before: gone } of PersistentMap.changes<Entry>(before[part], table[part])) {
        if (gone === undefined) continue;
        this.#users.add(this.#owners.get(gone) ?? null, -sizeOf(gone));
        this.#owners.delete(gone);
      }
  }
}
