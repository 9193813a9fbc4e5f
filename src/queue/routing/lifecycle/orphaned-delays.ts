/**
 * At the leader of `__delayed`: erases the messages of deleted exchanges and virtual hosts, which would otherwise stay until they are due.
 * A note lists both as of the last check, so the queue is read only after one of them has gone.
 */
import { PersistentMap } from '../../../cluster/metadata/index.ts';
import type { RoutingTable } from '../../../cluster/metadata/routing/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import { hashOf } from '../../engine/index.ts';
import type { Subscription } from '../../engine/index.ts';
import { eraseOrphans, ORPHAN_CHECK_MS, pauseAfterSweep } from '../../forwarding/index.ts';
import type { RoutingContext } from '../context.ts';
import { holderState } from '../exchanges/rerouting.ts';
import { DELAYED_TOPIC } from '../names.ts';

const EXCHANGES_NOTE = 'delayed/exchanges';
/** Set from the first deletion until the bytes are erased. */
const ERASE_NOTE = 'delayed/erase';

const holders = ({ exchanges, vhosts, vhostInstances }: RoutingTable): readonly string[] => [
  ...[...exchanges.values()].flatMap(({ instance }) => instance ?? []),
  ...[...vhosts.keys()].map((vhost) => vhostInstances.get(vhost) ?? hashOf(vhost).toString(36)),
];

export class OrphanedDelays {
  readonly #context: RoutingContext;
  /** Counts deletions, because an exchange can come and go between two checks. */
  #deletions = 0;

  constructor(context: RoutingContext) {
    this.#context = context;
    context.engine.onSubscription((subscription) => {
      const topic = context.image().topicsById.get(subscription.partition.id.topicId);
      if (topic?.name === DELAYED_TOPIC && topic.internal) void this.#watch(subscription);
    });
  }

  onTable(before: RoutingTable, table: RoutingTable): void {
    for (const { before: old } of PersistentMap.changes(before.exchanges, table.exchanges))
      if (old?.type === 'x-delayed-message' && !old.autoDelete) this.#deletions += 1;
    for (const { before: old } of PersistentMap.changes(before.vhostInstances, table.vhostInstances))
      if (old !== undefined) this.#deletions += 1;
  }

  async #watch(subscription: Subscription): Promise<void> {
    const { clock } = this.#context.ports;
    let checked: RoutingTable | null = null;
    let sweptDeletions = 0;
    while (!subscription.closed) {
      const { routing } = this.#context.image();
      const deletions = this.#deletions;
      // Publishes that were routed before a deletion arrive meanwhile.
      await sleep(clock, ORPHAN_CHECK_MS);
      const isChecked = routing.exchanges === checked?.exchanges && routing.vhosts === checked.vhosts;
      if (isChecked) continue;
      const startedAt = clock.now();
      if (await this.#check(subscription, routing, deletions > sweptDeletions))
        [checked, sweptDeletions] = [routing, deletions];
      await pauseAfterSweep(clock, startedAt);
    }
  }

  async #check(subscription: Subscription, table: RoutingTable, sawDeletion: boolean): Promise<boolean> {
    const current = new Set(holders(table));
    const note = subscription.notes.get(EXCHANGES_NOTE);
    const noted = note && (JSON.parse(Buffer.from(note).toString()) as readonly string[]);
    const hasLost = sawDeletion || noted === undefined || noted.some((id) => !current.has(id));
    if ((hasLost || subscription.notes.has(ERASE_NOTE)) && !(await this.#sweep(subscription))) return false;
    if (hasLost || noted.length !== current.size)
      subscription.putNote(EXCHANGES_NOTE, Buffer.from(JSON.stringify([...current])));
    return true;
  }

  /** False if it has to be repeated. */
  #sweep(subscription: Subscription): Promise<boolean> {
    const { engine, image } = this.#context;
    return eraseOrphans(engine, subscription, ERASE_NOTE, (headers) => holderState(image(), headers) === 'deleted');
  }
}
