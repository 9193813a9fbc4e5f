/** The history of a led partition as its users on the same node see it. A call gives null if the subscription is not served. */
import type { LogRecord, NewRecord } from '../../../../storage/batch/index.ts';
import type { FinishedState } from '../../../message/index.ts';
import type { PartitionRefusal } from '../../../partition/index.ts';
import type { Cause, FinishedRun, HistoryPosition } from '../machine/index.ts';
import type { EndedPage } from './job-status.ts';

export interface FinishedMessage extends Pick<
  FinishedRun,
  'cause' | 'attempts' | 'finishedAt' | 'dueAt' | 'runMs' | 'forwardCause'
> {
  readonly record: LogRecord;
}

export interface HistoryFilter {
  /** Finish times, both inclusive. */
  readonly from: number;
  readonly to: number;
  readonly causes: readonly Cause[];
}

export interface HistoryPage {
  readonly messages: readonly FinishedMessage[];
  /** The last position that was examined; null at the end. */
  readonly rest: HistoryPosition | null;
}

export interface HistoryRead {
  readonly messages: readonly FinishedMessage[];
  readonly isCut: boolean;
}

export interface ReplayRange extends HistoryFilter {
  /** Offsets, half-open. */
  readonly start: number;
  readonly end: number;
  /** Only these, ascending. */
  readonly offsets: readonly number[] | null;
  readonly max: number;
  readonly dryRun: boolean;
  /** A step that is repeated under this id also counts what it replayed before. */
  readonly run: number;
}

export type ReplayOutcome =
  /** `next` is null at the end of the range. */
  | { readonly kind: 'replayed'; readonly replayed: number; readonly skipped: number; readonly next: number | null }
  | PartitionRefusal;

/** Null skips the message. */
export type Copier = (message: FinishedMessage) => Omit<NewRecord, 'timestamp'> | null;

export interface PartitionHistory {
  /** The finish time of the newest message; 0 if there is none. */
  newestTime(group: string): number | null;
  /** Newest first. The first message may exceed `bytesMax`. */
  list(
    group: string,
    filter: HistoryFilter,
    before: HistoryPosition,
    max: number,
    bytesMax: number,
  ): Promise<HistoryPage | null>;
  /** Those of these messages that it has, in the same order. `isCut`: it stopped at `bytesMax`, which the first may exceed. */
  find(group: string, offsets: readonly number[], bytesMax: number): Promise<HistoryRead | null>;
  /** Its runs in one state before a position, until they cover `count` messages. It reads no records. */
  runs(group: string, state: FinishedState, before: HistoryPosition, count: number): EndedPage | null;
  /** Hides the history and the outcomes of the jobs in this state that were finished before `time`. */
  purge(group: string, state: FinishedState, time: number): Promise<boolean>;
  /** Replays one batch, in the order of the offsets, and resolves once it is committed. Repeating a call doubles nothing. */
  replay(group: string, range: ReplayRange, copy: Copier): Promise<ReplayOutcome | null>;
  /**
   * Forgets the history. A queue also moves its log start past every finished record, on all in-sync replicas.
   * `held`: the history is gone, but the log start could not be moved, and nothing was copied for `waitMs`.
   */
  erase(group: string, waitMs?: number): Promise<EraseOutcome | null>;
  /** Starts `erase` unless this leader knows `run` already, and waits a short time for its outcome. */
  eraseStep(group: string, run: string): Promise<EraseOutcome | 'running' | null>;
}

export type EraseOutcome = 'erased' | 'held';
