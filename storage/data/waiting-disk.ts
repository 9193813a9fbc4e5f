/**
 * A disk that waits for file handles: that the process has none left says nothing of the disk, and passes.
 *
 * ```
 *  open, list … ──no handle──▶ files that nobody uses are closed ──▶ a pause ──▶ again          for longer: it is told
 * ```
 * Only what opens something can be refused so, and then nothing of it has been done: a sync that failed is another matter.
 *
 * The sync of a directory also waits for space. Unlike a file's pages, the entries that it could not write are not dropped.
 */
import { millis } from '../../raft/index.ts';
import type { Clock } from '../clock.ts';
import { DiskError, lacksSpace } from '../disk.ts';
import type { DirectoryEntry, Disk, DiskFile, OpenMode } from '../disk.ts';
import type { LatencyHistogram } from '../latency-histogram.ts';

const AGAIN_MS = millis(100);
/** A wait of so long is told. */
const TOLD_MS = 1000;

export interface WaitingDiskHooks {
  /** Close what nobody uses. */
  readonly makeRoom: () => void;
  /** Something has waited for long; null: nothing waits any more. */
  readonly onWait: (refusal: DiskError | null) => void;
}

/** One per store. */
export class WaitingDisk implements Disk {
  readonly syncLatency?: LatencyHistogram;
  readonly #disk: Disk;
  readonly #clock: Clock;
  /** Null: refusals are passed on. */
  #hooks: WaitingDiskHooks | null = null;
  #waiting = 0;
  #isTold = false;
  #waitsForSpace = true;

  constructor(disk: Disk, clock: Clock) {
    if (disk.syncLatency !== undefined) this.syncLatency = disk.syncLatency;
    this.#disk = disk;
    this.#clock = clock;
  }

  /** Until now refusals were passed on: who starts a node without handles is told at once. */
  beginToWait(hooks: WaitingDiskHooks): void {
    this.#hooks = hooks;
  }

  /** The store closes. */
  giveUp(): void {
    this.#waitsForSpace = false;
  }

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.#patiently(() => this.#disk.open(path, mode));
  }

  readFile(path: string): Promise<Uint8Array> {
    return this.#patiently(() => this.#disk.readFile(path));
  }

  list(path: string): Promise<readonly DirectoryEntry[]> {
    return this.#patiently(() => this.#disk.list(path));
  }

  removeTree(path: string): Promise<void> {
    return this.#patiently(() => this.#disk.removeTree(path));
  }

  syncDirectory(path: string): Promise<void> {
    const mayPass = (error: unknown): error is DiskError =>
      isForHandles(error) || (this.#waitsForSpace && lacksSpace(error));
    return this.#patiently(() => this.#disk.syncDirectory(path), mayPass);
  }

  exists(path: string): Promise<boolean> {
    return this.#disk.exists(path);
  }

  makeDirectory(path: string): Promise<void> {
    return this.#disk.makeDirectory(path);
  }

  rename(from: string, to: string): Promise<void> {
    return this.#disk.rename(from, to);
  }

  removeFile(path: string): Promise<void> {
    return this.#disk.removeFile(path);
  }

  freeBytes(path: string): Promise<number> {
    return this.#disk.freeBytes(path);
  }

  totalBytes(path: string): Promise<number> {
    return this.#disk.totalBytes(path);
  }

  #patiently<T>(action: () => Promise<T>, mayPass = isForHandles): Promise<T> {
    return action().catch((error: unknown) => this.#again(error, action, mayPass));
  }

  async #again<T>(refusal: unknown, action: () => Promise<T>, mayPass: typeof isForHandles): Promise<T> {
    const hooks = this.#hooks;
    if (hooks === null || !mayPass(refusal)) throw refusal;
    const since = this.#clock.now();
    this.#waiting += 1;
    try {
      for (let error: DiskError = refusal; ;) {
        if (error.kind === 'handles') hooks.makeRoom();
        await new Promise<void>((resolve) => this.#clock.setTimer(AGAIN_MS, resolve));
        try {
          return await action();
        } catch (next) {
          if (!mayPass(next)) throw next;
          error = next;
        }
        if (this.#isTold || this.#clock.now() - since < TOLD_MS) continue;
        this.#isTold = true;
        hooks.onWait(error);
      }
    } finally {
      this.#waiting -= 1;
      if (this.#waiting === 0 && this.#isTold) {
        this.#isTold = false;
        hooks.onWait(null);
      }
    }
  }
}

function isForHandles(error: unknown): error is DiskError {
  return error instanceof DiskError && error.kind === 'handles';
}
