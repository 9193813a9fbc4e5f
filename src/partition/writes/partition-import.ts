/**
 * The leader's side of an import: appends runs of another log, and ends the transactions that the import leaves open
 * (docs/internals/import.md).
 */
import { offset as toOffset } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import { BATCH_HEADER_SIZE, readBatchHeader } from '../../../storage/batch/index.ts';
import { isSameOwner } from '../../cluster/metadata/index.ts';
import type { ImportOwner } from '../../cluster/metadata/index.ts';
import type { ProposedBatch } from '../../replication/replica/index.ts';
import { importedBatches } from './imported-batches.ts';
import type { ImportRun } from './imported-batches.ts';
import type { PartitionRefusal } from '../outcome.ts';
import { markerBatch } from './partition-writes.ts';
import type { PartitionWrites, WrittenPartition } from './partition-writes.ts';
import { importedProducerId, isImportedProducer } from '../producers/producer.ts';

/** The disks of a tiered topic have no room until uploads have made some. `storage`: those uploads fail. */
export type ImportWait =
  | { readonly kind: 'import-waits'; readonly reason: string }
  | { readonly kind: 'storage'; readonly reason: string };

export type ImportOutcome =
  | ImportWait
  /** Everything below `end` is committed. */
  | { readonly kind: 'imported'; readonly end: Offset; readonly logStart: Offset }
  /** The run starts above the log end, because an earlier one was lost. Resume at `logEnd`. */
  | { readonly kind: 'import-gap'; readonly logEnd: Offset }
  /** A retry would fail too. Nothing of the run was appended. */
  | { readonly kind: 'import-refused'; readonly reason: string }
  | PartitionRefusal;

export interface ImportEnd {
  readonly owner: ImportOwner;
  /** The source's ids of the producers whose open transactions commit. All others abort. */
  readonly commit: readonly number[];
  readonly logStart: number;
}

interface ImportedPartition extends WrittenPartition {
  readonly logEnd: Offset;
  advanceLogStart(to: number): void;
  importWait(): ImportWait | null;
  lowWatermark(): Offset | null;
  whenLowWatermark(to: Offset, done: (result: 'reached' | 'lost') => void): () => void;
}

interface ImportHooks {
  readonly wallNow: () => number;
  readonly mayTakeMore: () => boolean;
}

type Done = (outcome: ImportOutcome) => void;

export class PartitionImport {
  /** The abort markers could not be appended. The next write tries again. */
  isAbortPending = false;
  readonly #partition: ImportedPartition;
  readonly #writes: PartitionWrites;
  readonly #hooks: ImportHooks;

  constructor(partition: ImportedPartition, writes: PartitionWrites, hooks: ImportHooks) {
    this.#partition = partition;
    this.#writes = writes;
    this.#hooks = hooks;
  }

  /** See `Partition.importBatches`. */
  append(run: ImportRun, done: Done): void {
    this.#whenWritable(run.owner, done, () => {
      const { logEnd } = this.#partition;
      if (run.from > logEnd) return done({ kind: 'import-gap', logEnd });
      if (!this.#hooks.mayTakeMore()) return done({ kind: 'storage', reason: 'the disk write queue is full' });
      const wait = run.records.length > 0 ? this.#partition.importWait() : null;
      if (wait !== null) return done(wait);
      const aborts = this.#abortsInGap(run);
      if (typeof aborts === 'string') return done({ kind: 'import-refused', reason: aborts });
      const batches = importedBatches(run, logEnd + aborts.length);
      if (typeof batches === 'string') return done({ kind: 'import-refused', reason: batches });
      this.#commit([...aborts, ...batches], run.logStart ?? 0, done);
    });
  }

  /** See `Partition.endImport`. */
  end({ owner, commit, logStart }: ImportEnd, done: Done): void {
    const partition = this.#partition;
    const onCommitted = (outcome: ImportOutcome): void => {
      if (outcome.kind !== 'imported') return done(outcome);
      const start = toOffset(Math.min(logStart, outcome.end));
      if (start === 0 || (partition.lowWatermark() ?? -1) >= start) return done(outcome);
      partition.whenLowWatermark(start, (result) =>
        done(result === 'reached' ? { ...outcome, logStart: partition.firstOffset } : partition.notServing()),
      );
    };
    this.#whenWritable(owner, done, () =>
      this.#commit(this.#markers(new Set(commit.map(importedProducerId))), logStart, onCommitted),
    );
  }

  /** At the leader of a writable topic: aborts the imported transactions that are still open, before any other write. */
  abortOpenTransactions(): void {
    const partition = this.#partition;
    this.isAbortPending = false;
    partition.producers.whenReady(() => {
      if (partition.leading === null || partition.settings.importing !== undefined || partition.producers.failed)
        return;
      if (partition.awaitsMarkers) return;
      const markers = this.#markers(null);
      this.isAbortPending = markers.length > 0 && partition.replica.propose(markers).kind !== 'appended';
    });
  }

  /**
   * The offsets that a mirror skips may hold the markers of open transactions, so those are aborted in the gap. Their records are
   * below the new log start. One that continues after the gap opens again.
   */
  #abortsInGap({ owner, records, logStart = 0 }: ImportRun): readonly ProposedBatch[] | string {
    const { logEnd } = this.#partition;
    if (owner.kind !== 'mirror' || logStart <= logEnd) return [];
    const gap =
      Math.min(logStart, records.length < BATCH_HEADER_SIZE ? Infinity : Number(records.readBigInt64BE(0))) - logEnd;
    if (gap <= 0) return [];
    const aborts = this.#markers(null);
    return aborts.length <= gap
      ? aborts
      : `the source deleted ${gap} offsets while ${aborts.length} transactions were open`;
  }

  #whenWritable(owner: ImportOwner, done: Done, write: () => void): void {
    this.#partition.producers.whenSettled(() => {
      const refusal = this.#writes.unavailable('all');
      if (refusal !== null) return done(refusal);
      if (isSameOwner(this.#partition.settings.importing, owner)) return write();
      done({ kind: 'import-refused', reason: `the topic is not being imported by ${owner.kind} ${owner.name}` });
    });
  }

  #markers(commit: ReadonlySet<number> | null): readonly ProposedBatch[] {
    const { producers, settings } = this.#partition;
    return [...producers.state.transactions.openProducers].filter(isImportedProducer).map((producerId) => {
      const producerEpoch = producers.state.get(producerId)?.producerEpoch ?? 0;
      const marker = { producerId, producerEpoch, committed: commit?.has(producerId) === true, coordinatorTerm: 0 };
      return { bytes: markerBatch(marker, settings, this.#hooks.wallNow()), offsets: 1 };
    });
  }

  #count(batch: Buffer): void {
    const { control, recordCount } = readBatchHeader(batch);
    if (control || recordCount === 0) return;
    this.#partition.traffic.producedRecords += recordCount;
    this.#partition.traffic.producedBytes += batch.length;
  }

  /** Without batches it waits for the log end: a repeated run may not be committed yet. */
  #commit(batches: readonly ProposedBatch[], logStart: number, done: Done): void {
    const partition = this.#partition;
    // Also before the append: on a full disk, only a higher log start makes room for it.
    partition.advanceLogStart(Math.min(logStart, partition.highWatermark));
    let end = partition.logEnd;
    if (batches.length > 0) {
      const proposed = partition.replica.propose(batches);
      if (proposed.kind === 'refused') return done(partition.notServing());
      if (proposed.kind === 'unwritable') return done({ kind: 'storage', reason: proposed.reason });
      end = proposed.end;
      for (const { bytes } of batches) this.#count(bytes);
    }
    this.#writes.whenReplicated(end, (refusal) => {
      if (refusal !== null) return done(refusal);
      partition.advanceLogStart(Math.min(logStart, end));
      done({ kind: 'imported', end, logStart: partition.firstOffset });
    });
  }
}
