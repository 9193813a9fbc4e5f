/** Connects deduplication to the leader of a partition: its log, its message reader and the subscriptions that it serves. */
import { applyToMessages, Deduplicator } from '../dedupe/index.ts';
import type { DedupeEntry, DedupeLink } from '../dedupe/index.ts';
import { unlessDamaged } from '../index-store/index.ts';
import type { IndexDamaged } from '../index-store/index.ts';
import type { LedSubscription, SubscriptionHost } from './led-subscription.ts';
import type { PartitionState } from './partition-state.ts';

interface Leader extends SubscriptionHost {
  readonly state: PartitionState;
  subscriptions(): readonly Pick<LedSubscription, 'stored' | 'onFinishing'>[];
}

/** `log` adds an entry to the next control record, after everything that was decided before. */
export function hostDeduplicator(leader: Leader, link: DedupeLink, log: (entry: DedupeEntry) => void): Deduplicator {
  const { partition, clock, reader, state } = leader;
  const dedupe = state.startDedupe(state.applied);
  const onDamage = (error: IndexDamaged): null => {
    leader.onDamage(error);
    return null;
  };
  return new Deduplicator(
    {
      partition,
      clock,
      state: dedupe,
      applied: () => state.applied,
      read: (base) => {
        const read = reader.read(base);
        if (read instanceof Promise) return read.then((location) => location?.published() ?? null);
        return read?.published() ?? null;
      },
      write: (event) => {
        log({ kind: 'dedupe', id: -1, event });
        dedupe.apply(event, partition.logEnd);
        // The subscriptions that are not served apply the record when they read it.
        for (const each of leader.subscriptions())
          applyToMessages(each.stored.state, event, (change) => each.onFinishing(change));
      },
      commit: () => leader.commit(),
      schedule: () => leader.schedule(),
      guard: (action) => unlessDamaged(action, onDamage),
    },
    link,
  );
}
