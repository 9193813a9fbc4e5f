/** What verification and repair see of a `DiskLog`, and how an attempt ends early. */
import type { Offset } from '../../raft/index.ts';
import type { LogCleaner } from '../log/compaction/log-cleaner.ts';
import type { HostedLog, LogEnvironment } from '../log/log-environment.ts';
import type { ReplicaLog } from '../replica-log.ts';
import type { HoledLog, LogHoles } from './log-holes.ts';

export interface RepairedLog {
  readonly log: HoledLog & HostedLog & Pick<ReplicaLog, 'read' | 'check' | 'compactedEnd' | 'goneEnd'>;
  readonly holes: LogHoles;
  readonly cleaner: LogCleaner;
  readonly environment: LogEnvironment;
  /** Drops the saved states above `from`, also from the record that is stored next. */
  readonly dropStates: (from: Offset) => void;
  /** Takes the log offline, and returns what to reject with. */
  readonly onFault: (error: unknown) => unknown;
}

/** This attempt cannot go on. The log is as it was before the current step. */
export class RepairAbandoned extends Error {
  override readonly name = 'RepairAbandoned';
}
