/** Connects deduplication to the leader of a partition: its log, its message reader and the subscriptions that it serves. */
import { applyToMessages, Deduplicator } from '../dedupe/index.ts';
import type { DedupeEntry, DedupeLink, JobPlace, JobStage } from '../dedupe/index.ts';
import { unlessDamaged } from '../index-store/index.ts';
import type { IndexDamaged } from '../index-store/index.ts';
import type { LedSubscription, SubscriptionHost } from './led-subscription.ts';
import type { PartitionState } from './partition-state.ts';

interface Leader extends SubscriptionHost {
  readonly state: PartitionState;
  readonly isServingAll: boolean;
  confirmLeadership(id?: number): Promise<boolean>;
  subscriptions(): readonly Pick<LedSubscription, 'stored' | 'onFinishing' | 'isPinned'>[];
}

function stageOf(leader: Leader, { offset, time }: JobPlace): JobStage {
  if (offset >= leader.partition.logEnd) return 'lost';
  let stage: JobStage = 'gone';
  for (const { state, reports } of leader.state.subscriptions.values()) {
    const run = state.at(offset);
    if (run !== null && run.appendedAt !== time) return 'lost';
    // The reader of a dead letter may send the job again before this partition has heard that the letter arrived.
    if (run !== null && run.state !== 'forwarding') return run.state === 'uncommitted' ? 'undecided' : 'unfinished';
    if (run !== null || (reports.outcome(offset)?.expiresAt ?? 0) > leader.clock.wallNow()) stage = 'finished';
  }
  return stage;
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
      confirmLeadership: async () => leader.isServingAll && leader.confirmLeadership(),
      isPinned: ({ offset }) => leader.subscriptions().some((each) => each.isPinned(offset)),
      stages: (jobs) => {
        // An outcome enters the index when it is appended.
        if (!leader.isServingAll || !leader.flush()) return null;
        const isIndexed = jobs.every(({ offset }) => offset < state.applied || offset >= partition.logEnd);
        return isIndexed ? jobs.map((job) => stageOf(leader, job)) : null;
      },
      schedule: () => leader.schedule(),
      guard: (action) => unlessDamaged(action, onDamage),
    },
    link,
  );
}
