/**
 * The memory limit of a node's aborted transactions. Forgetting one would show its records to readers of committed data, so the
 * producers that keep aborting are refused instead. See docs/internals/state-memory.md.
 */
import type { Clock } from '../../../storage/index.ts';
import { noMemoryFor, SharedLimit, STATE_KINDS } from '../../cluster/memory/index.ts';
import type { SharedLimitOptions, UsageSource } from '../../cluster/memory/index.ts';
import type { PartitionRefusal } from '../outcome.ts';
import type { AbortedEntries } from './aborted-index.ts';

/** A producer keeps aborting if it has `REPEATS` of a partition's latest `RECENT` aborts. */
const REPEATS = 10;
const RECENT = 10_000;

const { label, costs } = STATE_KINDS.aborts;

export class AbortMemory implements UsageSource {
  readonly #shared: SharedLimit;
  readonly #holders: SharedLimitOptions['holders'];

  constructor(limitBytes: number, clock: Pick<Clock, 'now'>, holders: SharedLimitOptions['holders']) {
    this.#shared = new SharedLimit({ limitBytes, entryBytes: costs.abort, noun: label, clock, holders });
    this.#holders = holders;
  }

  /** The usage of all partitions or of the largest, whichever is nearer to the limit. */
  bytes(): number {
    const most = this.#holders().reduce((max, { size }) => Math.max(max, size), 0);
    return Math.max(this.#shared.bytes(), most * costs.abortInOnePartition);
  }

  describe(): string {
    return this.#shared.describe();
  }

  /** Whether the producer may begin a transaction in the partition that has these aborts. Null if it may. */
  refuse(entries: AbortedEntries, producerId: number): PartitionRefusal | null {
    if (entries.length < REPEATS) return null;
    const limit = this.#shared.limit();
    if (entries.length < Math.min(this.#shared.level(), limit / costs.abortInOnePartition)) return null;
    let repeats = 0;
    for (let at = Math.max(0, entries.length - RECENT); at < entries.length; at += 1)
      if (entries.at(at)?.producerId === producerId) repeats += 1;
    return repeats < REPEATS ? null : { kind: 'no-memory', reason: noMemoryFor('aborts', limit) };
  }
}
