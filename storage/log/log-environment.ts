/**
 * What a log needs of its node: the shared ports, the journal, and somebody to call it at the end of the turn.
 */
import type { Clock } from '../clock.ts';
import type { Journal } from '../journal/journal.ts';
import type { KeyValue } from '../key-value.ts';
import type { GroupId, LogPosition, Offset } from '../../raft/index.ts';
import type { HoleSearchLimits } from '../log-integrity.ts';
import type { Warn } from '../open-store.ts';
import type { LogFailure, LogSettings } from '../replica-log.ts';
import type { IndexPorts } from '../segment/segment-index.ts';
import type { SpaceAccount } from '../space-account.ts';
import type { ReadAhead } from './read/read-ahead.ts';
import type { ReferencePolicy } from './write/reference-policy.ts';
import type { StartStates } from './checkpoint/start-state.ts';
import type { TailBudget } from './read/tail-budget.ts';

/** What the host must know of a log. */
export interface HostedLog {
  readonly group: GroupId;
  readonly settings: LogSettings;
  /** Failed for good. */
  readonly offline: boolean;
  readonly failure: LogFailure | null;
  readonly logEnd: Offset;
  readonly pipeline: {
    /** Nothing is done any more: it is closed, deleted, or has failed. */
    readonly stopped: boolean;
    /** All that was taken on is in the files. */
    readonly idle: boolean;
    /** Does what waits, and tells who can be told. */
    flush(): void;
    /** The journal has become durable up to what the log waited for: does what may not lag, and tells who can be told. */
    onDurable(): void;
  };
  /** Its files; dirty: something of them was not synced. */
  readonly set: { readonly dirty: boolean };
  /** There may be space again. */
  retry(): void;
  /** Makes what was written durable; a failure takes the log offline. */
  sync(): Promise<void>;
  /** Ends everything; resolves when nothing touches the files any more. */
  stop(): Promise<void>;
}

export interface LogEnvironment {
  readonly ports: IndexPorts;
  readonly clock: Clock;
  readonly journal: Journal;
  readonly keyValue: () => KeyValue;
  readonly startStates: StartStates;
  readonly tails: TailBudget;
  readonly space: SpaceAccount;
  readonly readAhead: ReadAhead;
  readonly referencePolicy: Pick<ReferencePolicy, 'prefersSync'>;
  /** The data directory is durably marked with it. */
  readonly formatVersion: number;
  /** See `StoreOptions`. */
  readonly ioErrorIsDamage: boolean;
  readonly holeSearch: HoleSearchLimits;
  /** See `data/quarantine.ts`. */
  readonly quarantine: {
    copy(
      log: string,
      bytes: number,
      write: (directory: string) => Promise<void>,
      options?: QuarantineOptions,
    ): Promise<boolean>;
    release(log: string, position: LogPosition): Promise<void>;
  };
  readonly warn: Warn;
  /** Calls `log.pipeline.flush()` at the end of this turn. */
  touch(log: HostedLog): void;
  /** Calls `log.pipeline.flush()` some time later: the journal has what waits, and one write of a batch is as dear as one of ten. */
  lag(log: HostedLog, memoryBytes: number): void;
  /** Calls `log.pipeline.onDurable()` when the journal is durable up to `sequence`. */
  awaitJournal(log: HostedLog, sequence: number): void;
  /** The log differs from its last checkpoint. */
  changed(log: HostedLog): void;
  failed(log: HostedLog, failure: LogFailure): void;
  /** See `Store.onHoles` and `Store.onRewritten`. */
  holesChanged(log: HostedLog): void;
  rewritten(log: HostedLog, from: number): void;
  /** The disk is full for this log: call `log.retry()` when there is some. */
  full(log: HostedLog): void;
  /** Not null while the disk has less room than it must. */
  fullness(mayUseReserve: boolean): LogFailure | null;
  /** A log has taken on changes that add at most `bytes` to the disk. */
  charge(bytes: number): void;
  /** See `Store.watchSpace`. */
  watchSpace(): void;
  /** Records have been erased. See `data/journal-wiper.ts`. */
  wipeJournal(): void;
  /** Begins a checkpoint unless one is running. */
  requestCheckpoint(): void;
  /** Forces a checkpoint that captures every changed log anew. */
  checkpoint(): Promise<void>;
}

export interface QuarantineOptions {
  readonly until?: LogPosition | undefined;
  /** The source is truncated next. The copy may use the reserve, because its log cannot be trimmed until then. */
  readonly isMove?: boolean;
}
