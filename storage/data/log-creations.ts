/**
 * Making logs.
 *
 * ```
 *  directory, sync of its parent ─▶ group record, synced ─▶ first journal record           crash between: an empty rest
 * ```
 * Those that are asked for together share one sync and one batch.
 */
import type { Clock } from '../clock.ts';
import { DiskError } from '../disk.ts';
import type { Disk } from '../disk.ts';
import type { KeyValueChange } from '../key-value.ts';
import { encodeGroupRecord, groupKey } from '../log/checkpoint/group-record.ts';
import type { GroupRecord } from '../log/checkpoint/group-record.ts';
import type { LogFailure } from '../replica-log.ts';
import { logsPath } from './data-directory.ts';
import { putJson } from './data-keys.ts';
import { removeLogDirectory } from './log-removal.ts';
import type { MetaStore } from './meta-store.ts';
import type { Quarantine } from './quarantine.ts';
import { quarantineUnknownLog } from './unknown-logs.ts';

export interface LogCreationsPorts {
  /** The data directory. */
  readonly directory: string;
  readonly disk: Disk;
  readonly meta: MetaStore;
  readonly quarantine: Quarantine;
  readonly clock: Clock;
  /** Marks of deletions that are not finished, by directory name; those that a new log has taken are removed. */
  readonly deleting: Map<string, string>;
  /** The number of the log that is made next. */
  readonly nextLog: () => number;
  readonly formatVersion: () => number;
}

interface Creation {
  readonly record: GroupRecord;
  readonly resolve: (failure: LogFailure | null) => void;
}

/** One per store. */
export class LogCreations {
  readonly #ports: LogCreationsPorts;
  #waiting: Creation[] = [];

  constructor(ports: LogCreationsPorts) {
    this.#ports = ports;
  }

  /** Resolves when the record is durable, or to why there is none. */
  make(record: GroupRecord): Promise<LogFailure | null> {
    return new Promise((resolve) => {
      this.#waiting.push({ record, resolve });
      if (this.#waiting.length === 1) this.#ports.clock.defer(() => void this.#makeAll());
    });
  }

  async #makeAll(): Promise<void> {
    const { disk, directory, meta, deleting, nextLog, quarantine } = this.#ports;
    const creations = this.#waiting;
    this.#waiting = [];
    try {
      for (const { record } of creations) {
        const path = `${logsPath(directory)}/${record.directory}`;
        if (!deleting.has(record.directory)) await quarantineUnknownLog(disk, quarantine, path);
        await removeLogDirectory(disk, path);
        await disk.makeDirectory(path);
      }
      await disk.syncDirectory(logsPath(directory));
      const puts: KeyValueChange[] = creations.map(({ record }) => ({
        kind: 'put',
        key: groupKey(record.group),
        value: encodeGroupRecord(record, this.#ports.formatVersion()),
      }));
      // Its files could not be removed then, and have been now: the next start must not remove those of the new log.
      const marks = creations.flatMap(({ record }) => deleting.get(record.directory) ?? []);
      const taken = marks.map((key): KeyValueChange => ({ kind: 'delete', key }));
      await meta.apply([...puts, ...taken, putJson('log-number', nextLog())], { sync: true });
      for (const { record } of creations) deleting.delete(record.directory);
      for (const creation of creations) creation.resolve(null);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const failure: LogFailure = { kind: 'unmade', path: error.path, position: null, reason: error.message };
      for (const creation of creations) creation.resolve(failure);
    }
  }
}
