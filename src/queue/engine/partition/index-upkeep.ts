/**
 * Work over a replica's whole index, in slices beside deliveries: rewrites the runs that a change of the policy has outdated,
 * oldest first, and frees the pages of deleted subscriptions.
 *
 * Neither changes replicated state, so each replica works at its own pace. Work that has to wait goes on with the next `resume`.
 */
import { byteCount, offset as toOffset } from '../../../../raft/index.ts';
import { keptCopy, readBatchHeader } from '../../../../storage/batch/index.ts';
import { batchesOf, failureOf, RangeDamaged } from '../../../../storage/index.ts';
import type { WorkBudget } from '../../../../storage/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { IndexDamaged, unlessDamaged } from '../index-store/index.ts';
import type { OutdatedRuns, Run } from '../machine/index.ts';
import { readQueueControl } from './control-record.ts';
import { MessageBatch } from './message-batch.ts';
import type { IndexShape } from './message-batch.ts';
import type { PartitionState, StoredSubscription } from './partition-state.ts';

const RUNS_PER_SLICE = 1000;
const PAGES_PER_SLICE = 256;
const READ_BYTES = byteCount(256 << 10);

export interface UpkeepHost {
  readonly partition: Partition;
  readonly state: PartitionState;
  readonly budget: WorkBudget;
  /** False once the state is unloaded, and while the index store has to catch up. */
  mayWork(): boolean;
  isInHole(offset: number): boolean;
  /** `reshaped` is the subscription whose last outdated run has just been rewritten. */
  onSlice(reshaped: StoredSubscription | null): void;
  onDamage(error: IndexDamaged): void;
}

/** The messages that are stored in a batch, or copied into a control record, by offset. */
function runsIn(bytes: Uint8Array, shape: IndexShape): readonly Run[] {
  const batches = readBatchHeader(bytes).control
    ? readQueueControl(bytes).flatMap((entry) => (entry.kind === 'copy' ? [entry.batch] : []))
    : [bytes];
  return batches.flatMap((batch) => new MessageBatch(batch).runs(shape, null)).sort((a, b) => a.first - b.first);
}

function runAt(runs: readonly Run[], offset: number): Run {
  let [low, high] = [0, runs.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((runs[middle]?.last ?? 0) < offset) low = middle + 1;
    else high = middle;
  }
  const run = runs[low];
  if (run === undefined || run.first > offset) throw new IndexDamaged('it names a record that was given up');
  return run;
}

export class IndexUpkeep {
  readonly #host: UpkeepHost;
  /** Of the last read, by base offset. */
  readonly #batches = new Map<number, Uint8Array>();
  #decoded: { readonly location: number; readonly shape: IndexShape; readonly runs: readonly Run[] } | null = null;
  #isRunning = false;

  constructor(host: UpkeepHost) {
    this.#host = host;
  }

  resume(): void {
    if (!this.#isRunning && this.#hasWork()) void this.#run();
  }

  #hasWork(): boolean {
    const { pager, subscriptions } = this.#host.state;
    if (pager.discarded.length > 0) return true;
    for (const { state } of subscriptions.values()) if (state.outdated !== null) return true;
    return false;
  }

  async #run(): Promise<void> {
    const host = this.#host;
    const onDamage = (error: IndexDamaged): false => {
      host.onDamage(error);
      return false;
    };
    this.#isRunning = true;
    for (let goesOn = true; goesOn;) {
      await host.budget.nextSlice();
      const next = host.mayWork() && unlessDamaged(() => this.#slice(), onDamage);
      goesOn = typeof next === 'boolean' ? next : await this.#read(next);
    }
    this.#batches.clear();
    this.#decoded = null;
    this.#isRunning = false;
  }

  /** Returns the location that it needs next, or else whether it has done something. */
  #slice(): number | boolean {
    const host = this.#host;
    const { pager, subscriptions } = host.state;
    if (pager.discarded.length > 0) {
      pager.freeDiscarded(PAGES_PER_SLICE);
      host.onSlice(null);
      return true;
    }
    for (const stored of subscriptions.values()) {
      const { outdated } = stored.state;
      if (outdated === null) continue;
      const { from } = outdated;
      const needed = this.#reshape(stored, outdated);
      if (needed === null || outdated.from > from) host.onSlice(stored.state.outdated === null ? stored : null);
      // A subscription that waits at a hole must not stop the others.
      if (needed === null || !host.isInHole(needed)) return needed ?? true;
    }
    return false;
  }

  /** Returns the location at which it has stopped because that has to be read. */
  #reshape({ state, shape }: StoredSubscription, outdated: OutdatedRuns): number | null {
    for (let left = RUNS_PER_SLICE; left > 0; left -= 1) {
      const run = state.from(outdated.from);
      if (run === null || run.first >= outdated.end) {
        state.outdated = null;
        return null;
      }
      if (this.#decoded?.location !== run.location || this.#decoded.shape !== shape) {
        const bytes = this.#batches.get(run.location);
        if (bytes === undefined) return run.location;
        this.#decoded = { location: run.location, shape, runs: runsIn(bytes, shape) };
        left -= this.#decoded.runs.length;
      }
      const part = runAt(this.#decoded.runs, run.first);
      const last = Math.min(run.last, part.last);
      state.reshape(run, last, part);
      outdated.from = last + 1;
    }
    return null;
  }

  /** False if it has to wait: for a repair, or for the record that has copied or finished these messages. */
  async #read(location: number): Promise<boolean> {
    const { partition, state } = this.#host;
    const { log } = partition.replica;
    if (location < log.logStart) return false;
    const limit = {
      end: toOffset(state.end),
      bytesMax: READ_BYTES,
      atLeastOne: true,
      failsAtHole: true,
      waitsForSpace: true,
    };
    try {
      const run = await log.read(toOffset(location), limit);
      this.#batches.clear();
      for (const batch of batchesOf(run)) this.#batches.set(readBatchHeader(batch).baseOffset, keptCopy(batch));
      run.release();
    } catch (error) {
      // The log reports its own failure, which takes the partition offline.
      if (!(error instanceof RangeDamaged) && failureOf(error) === null && this.#host.mayWork()) throw error;
    }
    return this.#batches.has(location);
  }
}
