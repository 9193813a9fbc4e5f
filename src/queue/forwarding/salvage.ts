/** Replaces the state that a queue may have lost in a gap, where that would strand messages. Restores and leaders share it. */
import { queueMode, subscriptionsOf } from '../../cluster/metadata/index.ts';
import type { Topic } from '../../cluster/metadata/index.ts';
import { generationOf, SEAL_NOTE } from '../engine/index.ts';
import type { ControlEntry, PartitionState, StoredSubscription } from '../engine/index.ts';
import { reroutingNotes } from './backlogs.ts';

interface LogRange {
  readonly start: number;
  readonly end: number;
}

/** The entries to append at `log.end`. `state` must have replayed the whole log. */
export function salvageEntries(state: PartitionState, topic: Topic, log: LogRange): readonly ControlEntry[] {
  const notes = [...state.subscriptions.values()].flatMap(noteRepairs);
  return queueMode(topic) === 'queue' ? notes : [...notes, ...subscriptionRepairs(state, topic, log)];
}

/** A gap may have held the end of a seal, or the note that says where parked messages go. */
function noteRepairs({ id, notes, state }: StoredSubscription): readonly ControlEntry[] {
  const unsealing = notes.has(SEAL_NOTE) ? [{ key: SEAL_NOTE, value: null }] : [];
  return [...unsealing, ...reroutingNotes(state)].map((note) => ({ kind: 'note', id, ...note }));
}

/** The leader would start a lost subscription at the end of the log, and so skip its messages. */
function subscriptionRepairs({ subscriptions }: PartitionState, topic: Topic, log: LogRange): readonly ControlEntry[] {
  const entries: ControlEntry[] = [];
  let id = Math.max(log.end, ...subscriptions.keys());
  for (const [group, { generation }] of subscriptionsOf(topic).byGroup) {
    const found = [...subscriptions.values()].filter((each) => each.group === group);
    const current = found.findLast((each) => (generationOf(each) ?? generation) === generation);
    for (const each of found) if (each !== current) entries.push({ kind: 'unsubscribe', id: each.id });
    if (current === undefined) entries.push({ kind: 'subscribe', id: (id += 1), group, start: log.start });
  }
  return entries;
}
