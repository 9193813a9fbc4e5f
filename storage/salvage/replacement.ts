/**
 * Replaces the contents of a data directory in place, because the directory itself may be a mount point.
 *
 * ```
 *  rescue/building ─rename─▶ rescue/ready ─old entries into its quarantine─▶ rescue/moving ─new entries up─▶ rescue/ removed
 * ```
 * The old contents are untouched until the first rename, and every later step can be repeated. No node starts while `rescue/` exists.
 */
import { logsPath, QUEUE_INDEX_DIRECTORY, QUEUE_TRACE_DIRECTORY, RESCUE_DIRECTORY } from '../data/data-directory.ts';
import { QUARANTINE_NAME } from '../data/quarantine.ts';
import { DiskError } from '../disk.ts';
import type { Disk } from '../disk.ts';
import { listData } from '../system-entries.ts';

const ENTRIES = ['meta', 'journal', 'logs', QUEUE_INDEX_DIRECTORY, QUEUE_TRACE_DIRECTORY];
const WORK_ENTRIES = ['building', 'ready', 'moving', 'plan.json'];

/** All methods reject with the disk's error. */
export class DirectoryReplacement {
  /** Where the caller builds the new data directory. */
  readonly building: string;
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #work: string;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#work = `${directory}/${RESCUE_DIRECTORY}`;
    this.building = `${this.#work}/building`;
  }

  /** Where the old contents are afterwards. */
  originalPath(name: string): string {
    return quarantinePath(this.#directory, name);
  }

  /** What was given to `commit`, if the replacement is committed but unfinished. */
  async committed(): Promise<Uint8Array | null> {
    const isCommitted = (await this.#has('ready')) || (await this.#has('moving'));
    return isCommitted ? this.#disk.readFile(`${this.#work}/plan.json`) : null;
  }

  /** The name of something in `rescue/` that no replacement has put there, and that `clear` would delete. */
  async foreignEntry(): Promise<string | null> {
    const entries = (await this.#disk.exists(this.#work)) ? await listData(this.#disk, this.#work) : [];
    return entries.find(({ name }) => !WORK_ENTRIES.includes(name))?.name ?? null;
  }

  /** The path of an entry that is on another volume, and so cannot be moved. */
  async mountedEntry(): Promise<string | null> {
    const device = await this.#disk.deviceOf?.(this.#directory);
    for (const path of ENTRIES.map((name) => `${this.#directory}/${name}`))
      if ((await this.#disk.exists(path)) && (await this.#disk.deviceOf?.(path)) !== device) return path;
    return null;
  }

  /** Removes what an attempt has left that was not committed, or is complete. */
  async clear(): Promise<void> {
    // Another process has committed it, so it may hold the old contents.
    if ((await this.committed()) !== null) throw new DiskError('exists', this.#work, 'another rescue is unfinished');
    await this.#disk.removeTree(this.#work);
    await this.#disk.syncDirectory(this.#directory);
  }

  /** Call when `building` is complete and closed. */
  async commit(plan: Uint8Array): Promise<void> {
    const file = await this.#disk.open(`${this.#work}/plan.json`, 'exclusive');
    try {
      await file.write([plan], 0);
      await file.datasync();
    } finally {
      await file.close();
    }
    await this.#disk.syncDirectory(this.#work);
    await this.#disk.syncDirectory(this.#directory);
    await this.#advance('building', 'ready');
  }

  /** `name` is part of the name of the quarantine entry. */
  async finish(name: string): Promise<void> {
    const [ready, moving] = [`${this.#work}/ready`, `${this.#work}/moving`];
    if (await this.#has('ready')) {
      const original = quarantinePath(ready, name);
      await this.#disk.makeDirectory(original);
      for (const path of [`${logsPath(ready)}/${QUARANTINE_NAME}`, logsPath(ready)])
        await this.#disk.syncDirectory(path);
      await this.#moveEntries(this.#directory, original);
      await this.#advance('ready', 'moving');
    }
    await this.#moveEntries(moving, this.#directory);
    await this.#disk.removeTree(moving);
    await this.#disk.syncDirectory(this.#work);
    await this.clear();
  }

  #has(stage: string): Promise<boolean> {
    return this.#disk.exists(`${this.#work}/${stage}`);
  }

  async #advance(from: string, to: string): Promise<void> {
    await this.#disk.rename(`${this.#work}/${from}`, `${this.#work}/${to}`);
    await this.#disk.syncDirectory(this.#work);
  }

  async #moveEntries(from: string, to: string): Promise<void> {
    // A killed process may have renamed without syncing.
    await this.#disk.syncDirectory(this.#work);
    for (const name of ENTRIES) {
      if (await this.#disk.exists(`${from}/${name}`)) await this.#disk.rename(`${from}/${name}`, `${to}/${name}`);
      await this.#disk.syncDirectory(to);
      await this.#disk.syncDirectory(from);
    }
  }
}

function quarantinePath(directory: string, name: string): string {
  return `${logsPath(directory)}/${QUARANTINE_NAME}/rescue-${name}-damaged-directory`;
}
