/**
 * Logs whose segments could not be written: a checkpoint that passes them frees the only other place that has what was acknowledged
 * since the last one. So it is copied first.
 *
 * ```
 *  write or sync fails ─▶ next checkpoint ─▶ journal, file by file ─▶ rescued.journal of each such log ─▶ "failed" ─▶ journal recycled
 *                         no space or access: the checkpoint waits, and so does the journal │ any other refusal: given up, once
 * ```
 */
import { millis } from '../../raft/index.ts';
import type { Clock } from '../clock.ts';
import { DiskError, lacksSpace, SyncRefused } from '../disk.ts';
import type { Disk } from '../disk.ts';
import type { PlacedRecord } from '../journal/journal-replay.ts';
import type { Journal } from '../journal/journal.ts';
import { groupByLog } from '../journal/record-scan.ts';
import type { JournalPass } from '../journal/record-scan.ts';
import type { DiskLog } from '../log/disk-log.ts';
import { DamageError } from '../segment/damage.ts';
import { RescuedFile, rescuedPath } from './rescued-records.ts';

const AGAIN_MS = millis(1000);

export interface JournalRescueOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly journal: Pick<Journal, 'uncovered'>;
  /** Of the last life, which are in no checkpoint until the first of this one. */
  readonly replayed: JournalPass;
  readonly formatVersion: () => number;
  /** There is no space for it, and it waits; null: there is. */
  readonly onFull: (error: DiskError | null) => void;
}

/** One per store. */
export class JournalRescue {
  readonly #options: JournalRescueOptions;
  /** Null when the first checkpoint is made. */
  #replayed: JournalPass | null;
  /** For space. Not while the store is opened or closed: then the journal stays as it is, and the next start has it. */
  #waits = false;
  #gaveUp: DiskError | null = null;
  readonly #files = new Map<DiskLog, RescuedFile>();
  /** What was last done to one of them. */
  #action: Promise<void> = Promise.resolve();

  constructor(options: JournalRescueOptions) {
    this.#options = options;
    this.#replayed = options.replayed;
  }

  /** Not null: no checkpoint may be made. */
  get gaveUp(): DiskError | null {
    return this.#gaveUp;
  }

  /** The first checkpoint is made. */
  beginToWait(): void {
    this.#waits = true;
    this.#replayed = null;
  }

  giveUp(): void {
    this.#waits = false;
  }

  /** Answers those of `logs` of which everything is kept now. One call at a time. */
  async rescue(logs: readonly DiskLog[]): Promise<ReadonlySet<DiskLog>> {
    const { disk, formatVersion } = this.#options;
    for (const log of logs)
      this.#files.set(log, new RescuedFile(disk, rescuedPath(log.set.directory, log.record.log, formatVersion())));
    try {
      await this.#each((file) => file.begin());
      for await (const records of this.#pieces()) {
        const byLog = groupByLog(records);
        await this.#each((file, log) => file.add(byLog.get(log.record.log) ?? []));
      }
      await this.#each((file) => file.end());
      return new Set(this.#files.keys());
    } catch (error) {
      if (error instanceof DiskError && (await this.#waitOut(error))) return await this.rescue([...this.#files.keys()]);
      // The journal itself cannot be read. At start-up that fails the start, and the journal is kept for the next one.
      if (error instanceof DamageError || error instanceof DiskError) return new Set();
      throw error;
    } finally {
      this.#files.clear();
      this.#options.onFull(null);
    }
  }

  /** `log` is being deleted; resolves when nothing is done to its directory any more. */
  async forget(log: DiskLog): Promise<void> {
    this.#files.delete(log);
    await Promise.allSettled([this.#action]);
  }

  async *#pieces(): AsyncGenerator<readonly PlacedRecord[]> {
    if (this.#replayed !== null) return yield* this.#replayed();
    for await (const records of this.#options.journal.uncovered(this.#options.disk)) {
      if (this.#files.size === 0) return;
      yield records;
    }
  }

  /** The files of which the disk refuses it are given up. */
  async #each(action: (file: RescuedFile, log: DiskLog) => Promise<void>): Promise<void> {
    for (const [log, file] of this.#files)
      if (!(await this.#try(log, () => action(file, log)))) this.#files.delete(log);
  }

  async #try(log: DiskLog, action: () => Promise<void>): Promise<boolean> {
    for (;;) {
      const isWanted = this.#files.has(log) && this.#gaveUp === null;
      try {
        if (isWanted) await (this.#action = action());
        return isWanted;
      } catch (error) {
        // A file whose sync has failed is written again from its beginning.
        if (!(error instanceof DiskError) || error instanceof SyncRefused) throw error;
        if (!(await this.#waitOut(error))) return false;
      }
    }
  }

  /** Resolves to true, after a pause, if the refused action should be repeated. */
  async #waitOut(error: DiskError): Promise<boolean> {
    const mayPass = error.kind === 'denied' || lacksSpace(error);
    if (this.#replayed !== null || (mayPass && !this.#waits)) this.#gaveUp = error;
    if (this.#gaveUp !== null || !mayPass) return false;
    this.#options.onFull(error);
    await new Promise<void>((resolve) => this.#options.clock.setTimer(AGAIN_MS, resolve));
    return true;
  }
}
