/**
 * Opening a data directory: lock, identity, standing, journal replay.
 */
import type { GroupId, NodeId, Random } from '../raft/index.ts';
import type { Clock } from './clock.ts';
import type { Disk } from './disk.ts';
import type { KeyValueOpener } from './key-value.ts';
import type { HoleSearchLimits } from './log-integrity.ts';
import type { Store, StoreRefusal } from './store.ts';

export type Warn = (message: string, fields: Readonly<Record<string, string | number>>) => void;

export interface StoreOptions {
  readonly directory: string;
  readonly node: NodeId;
  /** From the configuration, when it names one; else null. */
  readonly clusterId: string | null;
  /** Names a new directory. */
  readonly random: Random;
  readonly bootId: string;
  readonly disk: Disk;
  readonly keyValues: KeyValueOpener;
  readonly clock: Clock;
  readonly limits: StoreLimits;
  /** A journal write or fsync failed: nothing can be promised any more. Must end the process, or cut the store off its ports. */
  readonly fatal: (reason: string) => void;
  /** Whether an I/O error during a log's recovery marks it as damaged, so that it is rebuilt from its peers. Default: true. */
  readonly ioErrorIsDamage?: boolean;
  /** Whether damage in the group's segments becomes holes (`log-integrity.ts`). Default: it fails the log. */
  readonly isRepairable?: (group: GroupId) => boolean;
  /** Its changes are discarded, so it builds no index files: that would read whole segments. */
  readonly isPreview?: boolean;
  /** With more logs than these, from format 4 on, the idle ones open without a look at their files. Default: no limit. */
  readonly checkedLogsMax?: number;
  /** Receives warnings for the operator. */
  readonly warn?: Warn;
}

export interface StoreLimits {
  readonly journalFileBytes: number;
  /** Journal bytes after which a checkpoint begins; at twice as much, appends wait. */
  readonly checkpointBytes: number;
  readonly openFilesMax: number;
  /** Bytes of recent batches kept in memory over all logs, and per log. */
  readonly tailBytesMax: number;
  readonly tailBytesPerLogMax: number;
  /** Above this many bytes over all logs, batches also leave memory by age. Default: they do not. */
  readonly tailBytesRetained?: number;
  /** Free bytes on the disk below which appends are refused (failure kind `full`, cleared when space returns). */
  readonly freeBytesMin: number;
  /** flush=interval: time between two syncs. */
  readonly flushIntervalMs: number;
  /** flush=always: journaled batches go to their segments once none has come for this long; 0: at the end of the turn. */
  readonly segmentLagMs: number;
  /** They also do when they take this much memory. See `data/lagging-logs.ts`. */
  readonly laggingBytesMax?: number | undefined;
  /** flush=always: in a journal round of this size, large batches are synced in their segments (`log/write/reference-policy.ts`). */
  readonly referenceBytesMin: number;
  readonly holeSearch?: HoleSearchLimits;
}

export type OpenStore = (options: StoreOptions) => Promise<Store | StoreRefusal>;
