/**
 * The open segment files of a node: a bounded number, the least recently used ones closed first.
 *
 * ```
 *  use ──▶ OpenFile (users + 1) ──release──▶ idle ──too many──▶ [sync when dirty] ──▶ closed
 * ```
 * A dirty file is synced before it is closed: an error of the kernel's write-back is told to an open descriptor
 * only, and must not be lost with it. Such an error is kept and given to the next user of the path.
 */
import { assert } from '../../raft/index.ts';
import { ConcurrencyLimit } from '../concurrently.ts';
import { datasyncFailed } from '../disk.ts';
import type { Disk, DiskFile, OpenMode } from '../disk.ts';
import { BatchBoundaries } from './batch-boundaries.ts';

/** Reads at once, but never of more than half of the files that may be open. Node itself reads four at a time. */
const READS_MAX = 64;

/** An open file and who uses it. */
export class OpenFile {
  readonly file: DiskFile;
  /** Of the batches written through this handle. Null without zero-copy reads. */
  readonly boundaries: BatchBoundaries | null;
  users = 0;
  /** Written since its last sync. */
  dirty = false;
  doomed = false;
  /** It has lost its name, and stays open until its log has written it back. */
  isKept = false;
  readonly #onIdle: (file: OpenFile) => void;

  constructor(file: DiskFile, onIdle: (file: OpenFile) => void) {
    this.file = file;
    this.boundaries = file.pages === undefined ? null : new BatchBoundaries(file.pages.sendBytesMin / 4);
    this.#onIdle = onIdle;
  }

  /** Ends one use. The file may be closed from then on. */
  release(): void {
    assert(this.users > 0, () => `${this.file.path} is released more often than used`);
    this.users -= 1;
    if (this.users === 0) this.#onIdle(this);
  }
}

/** One per store. */
export class FileCache {
  readonly #disk: Disk;
  readonly #openMax: number;
  readonly #onUnlinked: (path: string) => boolean;
  /** In order of use, least recent first. */
  readonly #open = new Map<string, OpenFile>();
  readonly #opening = new Map<string, Promise<OpenFile>>();
  /** Being synced before they are closed. */
  readonly #closing = new Map<string, Promise<void>>();
  readonly #failed = new Map<string, unknown>();
  readonly #reads: ConcurrencyLimit;

  /** @param onUnlinked called before a file without a name is evicted; true keeps it open until {@link forget} */
  constructor(disk: Disk, openMax: number, onUnlinked: (path: string) => boolean = () => false) {
    assert(openMax >= 1, 'at least one file must be allowed to be open');
    this.#disk = disk;
    this.#onUnlinked = onUnlinked;
    this.#openMax = openMax;
    this.#reads = new ConcurrencyLimit(Math.min(READS_MAX, Math.ceil(openMax / 2)));
  }

  /**
   * Runs `read`, of one file, when few enough others run: each holds that file open, and a buffer, and there may be one for each of
   * thousands of partitions. `read` must not ask for another turn.
   */
  inTurn<Found>(read: () => Promise<Found>): Promise<Found> {
    return this.#reads.run(read);
  }

  get openFiles(): number {
    return this.#open.size + this.#opening.size;
  }

  /** False once the file is closed, or about to be. */
  has(open: OpenFile): boolean {
    return this.#open.get(open.file.path) === open;
  }

  isOpen(path: string): boolean {
    return this.#open.has(path);
  }

  /** Whether a file is open that `path` no longer leads to. */
  isUnlinked(path: string): boolean {
    return this.#open.get(path)?.file.isUnlinked?.() === true;
  }

  /** The file when it is open already; null otherwise. Counts as a use: release it. */
  tryUse(path: string): OpenFile | null {
    const found = this.#open.get(path);
    if (found === undefined) return null;
    this.#open.delete(path);
    this.#open.set(path, found);
    found.users += 1;
    return found;
  }

  /** Opens the file (or finds it open); release it. Rejects with the disk's error, or with one that was kept for this path. */
  async use(path: string, mode: OpenMode): Promise<OpenFile> {
    // A late reader of a deleted log may have opened the file that had this name.
    if (mode === 'exclusive') this.forget(path);
    // Opened anew beside that sync, the file would never tell that it failed.
    for (let closing = this.#closing.get(path); closing !== undefined; closing = this.#closing.get(path)) await closing;
    if (this.#failed.has(path)) throw this.#failed.get(path);
    const found = this.tryUse(path);
    if (found !== null) return found;
    const opening = this.#opening.get(path) ?? this.#openFile(path, mode);
    const file = await opening;
    file.users += 1;
    this.#makeRoom();
    return file;
  }

  async sizeOf(path: string): Promise<number> {
    const open = await this.use(path, 'write');
    try {
      return await open.file.size();
    } finally {
      open.release();
    }
  }

  /** Closes what nobody uses: the process lacks handles. */
  closeIdle(): void {
    this.#makeRoom(0);
  }

  /** Closes the file as soon as nobody uses it, and forgets what was known of it: it is to be removed or replaced. */
  forget(path: string): void {
    this.#failed.delete(path);
    this.#closing.delete(path);
    // One that is being opened is for those who wait for it only: who takes the path next must not write into a removed file.
    this.#opening.delete(path);
    const found = this.#open.get(path);
    if (found === undefined) return;
    this.#open.delete(path);
    found.doomed = true;
    if (found.users === 0) this.#close(found);
  }

  /** {@link forget} for everything below `directory`, what is being opened included: whoever waits for it still gets it. */
  forgetBelow(directory: string): void {
    const prefix = `${directory}/`;
    for (const path of [...this.#open.keys(), ...this.#closing.keys(), ...this.#failed.keys()])
      if (path.startsWith(prefix)) this.forget(path);
    for (const path of [...this.#opening.keys()]) if (path.startsWith(prefix)) this.#opening.delete(path);
  }

  /** Closes everything; what somebody reads whom the disk does not answer, when that use ends. */
  async closeAll(): Promise<void> {
    const files = [...this.#open.values()];
    this.#open.clear();
    for (const file of files) {
      if (file.users === 0) await file.file.close();
      else file.doomed = true;
    }
  }

  #openFile(path: string, mode: OpenMode): Promise<OpenFile> {
    const isWanted = (): boolean => this.#opening.get(path) === opening;
    const opening: Promise<OpenFile> = this.#disk.open(path, mode).then(
      (file) => {
        const opened = new OpenFile(file, (idle) => this.#onIdle(idle));
        opened.doomed = !isWanted();
        if (opened.doomed) return opened;
        this.#opening.delete(path);
        this.#open.set(path, opened);
        return opened;
      },
      (error: unknown) => {
        if (isWanted()) this.#opening.delete(path);
        throw error;
      },
    );
    this.#opening.set(path, opening);
    return opening;
  }

  #onIdle(file: OpenFile): void {
    if (file.doomed) this.#close(file);
    else this.#makeRoom();
  }

  #makeRoom(openMax = this.#openMax): void {
    if (this.#open.size <= openMax) return;
    for (const [path, file] of this.#open) {
      if (this.#open.size <= openMax) return;
      if (file.users > 0) continue;
      file.isKept ||= this.isUnlinked(path) && this.#onUnlinked(path);
      if (file.isKept) continue;
      this.#open.delete(path);
      if (file.dirty) this.#syncAndClose(path, file);
      else this.#close(file);
    }
  }

  #syncAndClose(path: string, file: OpenFile): void {
    const end = (failure: unknown): void => {
      this.#close(file);
      // Removed meanwhile: what has its name now is another file.
      if (this.#closing.get(path) !== closing) return;
      this.#closing.delete(path);
      // Told to the next user of the path: its log, which then fails.
      if (failure !== null) this.#failed.set(path, failure);
    };
    const closing: Promise<void> = file.file
      .datasync()
      .then(undefined, datasyncFailed)
      .then(() => end(null), end);
    this.#closing.set(path, closing);
  }

  #close(file: OpenFile): void {
    // Nothing can be lost with a synced or removed file, so nobody waits for the close or hears of its error.
    file.file.close().catch(() => undefined);
  }
}
