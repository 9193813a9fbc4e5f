/** The arguments and results of `backup`, `restoreLog` and `recoverLog`. Types only. */
import type { CallOptions } from '../contract.ts';

export interface BackupInfo {
  /** The backup holds what was committed below this offset. */
  readonly offset: number;
  readonly term: number;
  readonly bytes: number;
}

export interface BackupCalls {
  /** Writes all that was committed before the call to `file`, while the log runs. It replaces that file only when it is complete. */
  backup(file: string, options?: CallOptions): Promise<BackupInfo>;
}

/** All nodes of the new group need the same `voters`, `minTerm` and `minIndex`. */
export interface NewGroupOptions extends CallOptions {
  readonly id: number;
  /** Must be empty or missing. */
  readonly directory: string;
  /** `id@host:port` of each voter of the new group. */
  readonly voters: readonly string[];
  /** No new term is lower. Terms jump by at least 100,000. */
  readonly minTerm?: number;
  /** No new command has a lower `index`, and no new entry of a plain log a lower offset. They jump by at least 1,000,000,000. */
  readonly minIndex?: number;
}

export interface RestoreOptions extends NewGroupOptions {
  /** A backup file, or one for each named log of the directory. */
  readonly from: string | readonly string[];
}

export interface RecoverOptions extends NewGroupOptions {
  /** The directory of a survivor that is closed. All its logs are recovered. */
  readonly from: string;
}

export interface RestoredLog {
  readonly name: string;
  /** What the old group wrote from this offset on is lost. */
  readonly offset: number;
  /** Of the last batch that was kept. Of several survivors, use that with the highest `lastTerm`, and then `offset`. */
  readonly lastTerm: number;
  /** The log's time at the last write that was kept. */
  readonly timestamp: number;
  /** So many offsets were kept although the survivor did not know them to be committed. */
  readonly unconfirmed: number;
  /** The least term of the new group, and its least index or offset. */
  readonly nextTerm: number;
  readonly nextIndex: number;
  /** What may be lost, in words. */
  readonly warning: string;
}
