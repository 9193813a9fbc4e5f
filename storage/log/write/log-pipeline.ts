/**
 * From a change in memory to `done`: journal, segments, and the order in which the driver is told.
 *
 * ```
 *  submit ─┬─▶ journal   always: everything; os, interval: everything but the batches     durable ─┐
 *          └─▶ work ───▶ segments                                                       completed ─┴▶ settle ─▶ done, in order
 * ```
 * - always: done when the journal is durable. The segments follow, several batches in one write, through the page cache, and
 *   are synced by checkpoints; until then the tail has the bytes. Bulk data goes the other way round (`segment-references.ts`).
 * - os, interval: done when the segment write has returned, and the journal is durable with what it got of the change.
 *   A change with a sync barrier (`batch/sync-barrier.ts`), or one that reaches `flushMessages`, is done only when the segments are synced.
 * - A cut waits for its journal record before it touches the files; under os and interval it is synced, and the journal
 *   told so, before the next batch is written: else a power loss could bring the old batches back behind the new ones.
 * - Under os and interval the batches of a term wait for the journal record that says where it was opened.
 */
import { METADATA_GROUP } from '../../../raft/index.ts';
import type { GroupId, Offset } from '../../../raft/index.ts';
import { isErasureMark, isSyncBarrier } from '../../batch/index.ts';
import { headerOf } from '../../batches-of.ts';
import type { JournalMark, JournalOperation } from '../../journal/journal-record.ts';
import type { FlushPolicy, StoredBatch } from '../../replica-log.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';
import type { SegmentSummary } from '../../segment/segment.ts';
import type { HostedLog, LogEnvironment } from '../log-environment.ts';
import { LogWork } from './log-work.ts';
import { SegmentReferences } from './segment-references.ts';
import { memoryOf } from '../read/tail.ts';

/** One operation of a change, as it goes to journal and segments. */
export interface LogStep {
  readonly operation: JournalOperation;
  /** Log end before it. */
  readonly end: Offset;
  /** Of an append. */
  readonly batch: StoredBatch | null;
  /** Not null when nothing of what was in the files is left after it: the end of the log then. */
  readonly wipedTo: Offset | null;
}

interface Waiting {
  /** Journal sequence; 0: waits for none. */
  readonly sequence: number;
  /** Ordinal of the segment work; 0: waits for none. */
  readonly ordinal: number;
  readonly done: () => void;
}

export interface PipelineOptions {
  readonly environment: LogEnvironment;
  readonly owner: HostedLog;
  readonly group: GroupId;
  readonly log: number;
  readonly set: SegmentSet;
  readonly onWritten: (batches: readonly StoredBatch[]) => void;
  readonly whileReadsWait: (cut: () => Promise<void>) => Promise<void>;
  readonly onError: (error: unknown) => void;
}

/** One per log. */
export class LogPipeline {
  readonly #options: PipelineOptions;
  readonly #groupBytes: Buffer;
  readonly #work: LogWork;
  readonly #references: SegmentReferences;
  /** A batch has skipped offsets; the segments know that only once it is written. */
  #sawGap = false;
  #waiting: Waiting[] = [];
  /** Appends since the last capture are marked in the journal (os, interval). */
  #marked = false;
  /** Since the last sync that an append waited for. An earlier process may have left any number. */
  #unsyncedRecords = Infinity;
  #stopped = false;

  constructor(options: PipelineOptions) {
    this.#options = options;
    this.#groupBytes = Buffer.from(options.group, 'utf8');
    const onError = (error: unknown): void => {
      this.#references.abandon();
      options.onError(error);
    };
    this.#references = new SegmentReferences(options.environment.journal, options.set, onError);
    this.#work = new LogWork(options.set, {
      durable: () => options.environment.journal.durable,
      markCutDone: (cut) => this.#markCutDone(cut),
      syncsNext: () => this.#references.needsSync,
      onWritten: (batches) => {
        options.onWritten(batches);
        this.#references.onWritten(batches);
      },
      whileReadsWait: options.whileReadsWait,
      onProgress: () => this.settle(),
      onError,
    });
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  /** All that was taken on is in the files. */
  get idle(): boolean {
    return this.#work.idle;
  }

  /** Takes one change on; `done` is called when it is durable under `flush`, after those of all changes before it. */
  submit(steps: readonly LogStep[], flush: FlushPolicy, done: () => void): void {
    const before = this.#work.assigned;
    const isJournaled = flush === 'always';
    let sequence = 0;
    let isReferenced = false;
    let memoryBytes = 0;
    const prefersSync = isJournaled && this.#prefersSync(steps);
    for (const step of steps) {
      if (step.batch !== null && step.batch.position.base > step.end) this.#sawGap = true;
      if (step.batch === null) sequence = this.#journal(step);
      else if (prefersSync && this.#mayReference()) {
        isReferenced = true;
        sequence = this.#journal(step, true);
        this.#references.add(step.batch, sequence);
      } else if (isJournaled) sequence = this.#journal(step);
      else if (!this.#marked) {
        this.#marked = true;
        sequence = this.#journal(this.#mark({ kind: 'unsynced' }, step.end));
      }
      this.#pushWork(step, sequence, isJournaled);
      if (step.batch !== null) memoryBytes += memoryOf(step.batch);
      if (step.batch === null ? step.operation.kind === 'reset' : isErasureMark(headerOf(step.batch)))
        this.#options.environment.wipeJournal();
    }
    if (!isJournaled && this.#isSyncDue(steps))
      this.#work.push({ kind: 'barrier', run: () => this.#options.set.sync(), abandon: () => undefined });
    const worked = this.#work.assigned > before;
    this.#waiting.push({ sequence, ordinal: worked && !isJournaled ? this.#work.assigned : 0, done });
    const { environment, owner } = this.#options;
    // Not when the log took it on: of what is held back meanwhile, a checkpoint knows nothing, and would be the last.
    environment.changed(owner);
    if (isJournaled && worked && !isReferenced && this.#work.mayLag) environment.lag(owner, memoryBytes);
    else environment.touch(owner);
  }

  /** End of the turn: writes what waits to the segments, and tells who can be told. */
  flush(): void {
    this.#work.pump();
    this.settle();
  }

  /** What waited for the journal (cuts) is done now; appends that may lag go on lagging. */
  onDurable(): void {
    if (!this.#work.mayLag) this.#work.pump();
    this.settle();
  }

  /** Tells in order all whose change is durable. */
  settle(): void {
    const { durable } = this.#options.environment.journal;
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      if (this.#stopped || first.sequence > durable || first.ordinal > this.#work.completed) return;
      this.#waiting.shift();
      first.done();
    }
  }

  retry(): void {
    this.#work.retry();
    this.settle();
  }

  /** Nothing more is done or told; resolves when what is being done now has ended. */
  stop(): Promise<void> {
    this.#stopped = true;
    this.#waiting = [];
    this.#references.abandon();
    return this.#work.stop();
  }

  /** The next batch without the journal is marked in it again: a checkpoint covers what was until now. */
  forgetMark(): void {
    this.#marked = false;
  }

  /** The segments as they are when everything submitted so far is in them and nothing later is. Null: stopped before that. */
  barrier(reached: () => void): Promise<readonly SegmentSummary[] | null> {
    return new Promise((resolve) => {
      const run = (): undefined => {
        reached();
        resolve(this.#options.set.summaries());
      };
      this.#work.push({ kind: 'barrier', run, abandon: () => resolve(null) });
      this.#work.pump();
    });
  }

  /**
   * Runs `action` when all work before it is done, and before any later one. Resolves to whether it ran; its errors
   * take the log offline.
   */
  exclusively(action: () => Promise<void>): Promise<boolean> {
    return new Promise((resolve) => {
      const run = (): Promise<void> => action().then(() => resolve(true));
      this.#work.push({ kind: 'barrier', run, abandon: () => resolve(false) });
      this.#work.pump();
    });
  }

  /** Counts the records of a change that bypasses the journal. True: it must wait for a sync of the segments. */
  #isSyncDue(steps: readonly LogStep[]): boolean {
    const { flushMessages } = this.#options.owner.settings;
    let isDue = false;
    for (const { batch } of steps) {
      if (batch === null) continue;
      this.#unsyncedRecords += batch.position.end - batch.position.base;
      isDue ||= isSyncBarrier(batch.bytes) || (flushMessages !== undefined && this.#unsyncedRecords >= flushMessages);
    }
    if (isDue) this.#unsyncedRecords = 0;
    return isDue;
  }

  /** Batches behind one that waits for its sync to start share that sync for free. */
  #prefersSync(steps: readonly LogStep[]): boolean {
    let bytes = 0;
    for (const { batch } of steps) bytes += batch?.bytes.length ?? 0;
    return this.#references.needsSync || this.#options.environment.referencePolicy.prefersSync(bytes);
  }

  /**
   * Recovery verifies referenced batches by their offsets, so the log must have no gaps. Other work in the queue may itself wait for
   * the journal.
   */
  #mayReference(): boolean {
    const { group, set } = this.#options;
    return group !== METADATA_GROUP && !set.hasGaps && !this.#sawGap && this.#work.hasOnlyAppends;
  }

  #pushWork(step: LogStep, sequence: number, isJournaled: boolean): void {
    const { operation, batch } = step;
    if (batch !== null) this.#work.push({ kind: 'append', batch });
    else if (step.wipedTo !== null) this.#work.push({ kind: 'reset', to: step.wipedTo, after: sequence });
    else if (operation.kind === 'truncate') this.#work.push({ kind: 'truncate', to: operation.to, after: sequence });
    else if (operation.kind === 'log-start') this.#work.push({ kind: 'trim', to: operation.to, after: sequence });
    if (isJournaled) return;
    // Where a term began, its batches do not tell when compaction took the first of them.
    if (operation.kind === 'open-term') this.#work.push({ kind: 'await-journal', after: sequence });
    if (operation.kind === 'truncate' || operation.kind === 'reset')
      this.#work.push({ kind: 'cut-done', cut: sequence, sequence: null });
  }

  #markCutDone(cut: number): number {
    const { environment, owner } = this.#options;
    const sequence = this.#journal(this.#mark({ kind: 'cut-done', cut }, owner.logEnd));
    // A checkpoint that began before may wait for what lies behind the cut, and a journal under pressure for that checkpoint.
    environment.journal.allow(environment.journal.marker());
    return sequence;
  }

  #mark(operation: JournalMark, end: Offset): LogStep {
    return { operation, end, batch: null, wipedTo: null };
  }

  #journal(step: LogStep, isHeld = false): number {
    const { environment, owner, group, log } = this.#options;
    const bytes = step.batch === null ? null : step.batch.bytes;
    const sequence = environment.journal.append(
      { group, log, operation: step.operation, end: step.end, bytes },
      this.#groupBytes,
      isHeld,
    );
    environment.awaitJournal(owner, sequence);
    return sequence;
  }
}
