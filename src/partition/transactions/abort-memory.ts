/**
 * The memory limit of a node's aborted transactions. Forgetting one would show its records to readers of committed data, so the
 * producers that keep aborting are refused instead. See docs/internals/state-memory.md.
 */
import type { Clock } from '../../../storage/index.ts';
import { noMemoryFor, SharedLimit, STATE_KINDS } from '../../cluster/memory/index.ts';
import type { SharedLimitOptions } from '../../cluster/memory/index.ts';
import type { PartitionRefusal } from '../outcome.ts';
import type { AbortedEntry } from './aborted-index.ts';

/** A producer keeps aborting if it has `REPEATS` of a partition's latest `RECENT` aborts. */
const REPEATS = 10;
const RECENT = 10_000;

export class AbortMemory {
  readonly usage: SharedLimit;

  constructor(limitBytes: number, clock: Pick<Clock, 'now'>, holders: SharedLimitOptions['holders']) {
    const { label: noun, costs } = STATE_KINDS.aborts;
    this.usage = new SharedLimit({ limitBytes, entryBytes: costs.abort, noun, clock, holders });
  }

  /** Whether the producer may begin a transaction in the partition that has these aborts. Null if it may. */
  refuse(entries: readonly AbortedEntry[], producerId: number): PartitionRefusal | null {
    if (entries.length < REPEATS || entries.length < this.usage.level()) return null;
    let repeats = 0;
    for (let at = Math.max(0, entries.length - RECENT); at < entries.length; at += 1)
      if (entries[at]?.producerId === producerId) repeats += 1;
    return repeats < REPEATS ? null : { kind: 'no-memory', reason: noMemoryFor('aborts', this.usage.limit()) };
  }
}
