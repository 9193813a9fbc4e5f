/**
 * The quarantine: data that may have been acknowledged and that the node no longer serves.
 *
 * ```
 *  logs/@quarantine/<time>-<number>-<reason>/<log directory>/<base offset>.log
 * ```
 * The directory tree is the only state. An operator may delete an entry while the node runs. The node deletes only one whose name has
 * `until-<end>.<term>` before its reason, once its log has been rebuilt up to that position.
 *
 * A suffix is copied to `<entry>.tmp`, synced and renamed before its truncation enters the journal. A crash therefore leaves the
 * records in the log, the quarantine or both.
 */
import { millis } from '../../raft/index.ts';
import type { LogPosition } from '../../raft/index.ts';
import type { Clock, Timer } from '../clock.ts';
import { DiskError, lacksSpace } from '../disk.ts';
import type { Disk } from '../disk.ts';
import type { QuarantineOptions } from '../log/log-environment.ts';
import type { StoreOptions } from '../open-store.ts';
import type { SpaceAccount } from '../space-account.ts';
import type { QuarantineEntry } from '../store.ts';
import { listData } from '../system-entries.ts';

export const QUARANTINE_NAME = '@quarantine';
const REASONS = ['unknown-log', 'truncated-suffix', 'damaged-directory'] as const satisfies readonly Reason[];
const UNFINISHED = '.tmp';
const REFRESH_INTERVAL = millis(5000);

type Reason = QuarantineEntry['reason'];

/** One per store. All methods reject with the disk's error. */
export class Quarantine {
  readonly #options: StoreOptions;
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #space: SpaceAccount;
  readonly #root: string;
  #entries: readonly QuarantineEntry[] = [];
  #number = 0;
  #timer: Timer | null = null;
  #closed = false;

  constructor(options: StoreOptions, space: SpaceAccount) {
    this.#space = space;
    this.#options = options;
    this.#disk = options.disk;
    this.#clock = options.clock;
    this.#root = `${options.directory}/logs/${QUARANTINE_NAME}`;
  }

  get entries(): readonly QuarantineEntry[] {
    return this.#entries;
  }

  /** Finds the entries of earlier starts. Unfinished copies are removed: their source was not truncated. */
  async load(): Promise<void> {
    if (!(await this.#disk.exists(this.#root))) return;
    for (const { name, kind } of await listData(this.#disk, this.#root)) {
      if (kind !== 'directory') continue;
      const reason = REASONS.find((each) => name.endsWith(each));
      if (reason !== undefined) await this.#count(`${this.#root}/${name}`, reason);
      else if (name.endsWith(`truncated-suffix${UNFINISHED}`)) await this.#disk.removeTree(`${this.#root}/${name}`);
    }
  }

  /** Moves `sources` into one new entry, each durably and in order. */
  async move(reason: Reason, sources: readonly string[]): Promise<void> {
    const path = await this.#newPath(reason);
    await this.#disk.makeDirectory(path);
    await this.#syncRoot();
    for (const source of sources) {
      const slash = source.lastIndexOf('/');
      await this.#disk.rename(source, `${path}${source.slice(slash)}`);
      await this.#disk.syncDirectory(path);
      await this.#disk.syncDirectory(source.slice(0, slash));
    }
    await this.#added(path, reason);
  }

  /** Makes an entry of the files that `write` creates and syncs in the given directory. False: no space for `bytes` now. */
  async copy(
    log: string,
    bytes: number,
    write: (directory: string) => Promise<void>,
    { until, isMove = false }: QuarantineOptions = {},
  ): Promise<boolean> {
    const path = await this.#newPath(until === undefined ? 'truncated-suffix' : nameUntil(until));
    const unfinished = `${path}${UNFINISHED}`;
    try {
      const { metadataBytes, reserveBytes } = this.#space;
      await this.#space.requireAbove('repair', bytes, isMove ? metadataBytes : reserveBytes);
      this.#space.charge(bytes);
      await this.#disk.makeDirectory(`${unfinished}/${log}`);
      await write(`${unfinished}/${log}`);
      await this.#disk.syncDirectory(`${unfinished}/${log}`);
      await this.#disk.syncDirectory(unfinished);
      await this.#disk.rename(unfinished, path);
    } catch (error) {
      await this.#disk.removeTree(unfinished);
      if (!lacksSpace(error)) throw error;
      this.#options.warn?.('a replica is waiting for disk space to quarantine records', { log, bytes });
      return false;
    }
    await this.#syncRoot();
    await this.#added(path, 'truncated-suffix');
    return true;
  }

  /** The log durably has all records up to `position` again. An entry that cannot be removed stays listed. */
  async release(log: string, position: LogPosition): Promise<void> {
    for (const entry of this.#entries) {
      if (this.#closed || entry.log !== log || !entry.path.endsWith(nameUntil(position))) continue;
      const removal = this.#disk.removeTree(entry.path).then(() => this.#syncRoot());
      if ((await orOnDiskError<void | null>(removal, null)) !== null)
        this.#entries = this.#entries.filter((other) => other !== entry);
    }
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  async #newPath(ending: string): Promise<string> {
    for (;;) {
      this.#number += 1;
      const path = `${this.#root}/${Math.floor(this.#clock.wallNow() / 1000)}-${this.#number}-${ending}`;
      if (!(await this.#disk.exists(path))) return path;
    }
  }

  async #syncRoot(): Promise<void> {
    await this.#disk.syncDirectory(this.#root);
    await this.#disk.syncDirectory(`${this.#options.directory}/logs`);
  }

  async #added(path: string, reason: Reason): Promise<void> {
    this.#options.warn?.('data was quarantined; inspect it with `flotilla log dump`, then delete it', { path, reason });
    await this.#count(path, reason);
  }

  async #count(path: string, reason: Reason): Promise<void> {
    const [first] = await listData(this.#disk, path);
    if (first === undefined) return;
    const log = reason === 'damaged-directory' ? null : first.name;
    const bytes = await treeBytes(this.#disk, path);
    this.#entries = [...this.#entries, { path, reason, log, bytes }];
    this.#scheduleRefresh();
  }

  #scheduleRefresh(): void {
    if (this.#closed || this.#entries.length === 0) return;
    this.#timer ??= this.#clock.setTimer(REFRESH_INTERVAL, () => void this.#refresh());
  }

  /** Forgets the entries that an operator has removed. One that cannot be checked stays listed. */
  async #refresh(): Promise<void> {
    for (const entry of this.#entries) {
      if (await orOnDiskError(this.#disk.exists(entry.path), true)) continue;
      this.#entries = this.#entries.filter((other) => other !== entry);
    }
    this.#timer = null;
    this.#scheduleRefresh();
  }
}

function nameUntil({ end, term }: LogPosition): string {
  return `until-${end}.${term}-truncated-suffix`;
}

/** Unreadable files count as empty: quarantined data must never keep a node from starting. */
async function treeBytes(disk: Disk, directory: string): Promise<number> {
  let bytes = 0;
  for (const { name, kind } of await listData(disk, directory)) {
    const path = `${directory}/${name}`;
    bytes += await orOnDiskError(kind === 'directory' ? treeBytes(disk, path) : fileBytes(disk, path), 0);
  }
  return bytes;
}

async function fileBytes(disk: Disk, path: string): Promise<number> {
  const file = await disk.open(path, 'read');
  try {
    return await file.size();
  } finally {
    await file.close();
  }
}

async function orOnDiskError<T>(result: Promise<T>, fallback: T): Promise<T> {
  try {
    return await result;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return fallback;
  }
}
