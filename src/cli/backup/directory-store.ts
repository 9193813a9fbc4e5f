/** A `BackupStore` in a local directory. An object is written to `tmp/`, synced and renamed. Only the owner can read it. */
import { randomBytes } from 'node:crypto';
import { mkdir, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as windows from '../../../storage/node-disk-windows.ts';
import { BackupError, TEMPORARY_FOLDER } from '../../backup/index.ts';
import type { BackupStore, StoredObject } from '../../backup/index.ts';

/**
 * The directory may share a disk with a node, whose journal sync waits for all the data that is being synced here. The disk's sync
 * rate therefore limits the speed of a backup.
 */
const SYNC_BYTES = 1024 * 1024;

export class DirectoryStore implements BackupStore {
  readonly location: string;
  /** Directories that exist and whose entries are synced. */
  readonly #directories = new Map<string, Promise<void>>();
  /** Settles when the last large write has ended. */
  #largeWrites: Promise<unknown> = Promise.resolve();

  /** @param location an absolute path, created on the first write */
  constructor(location: string) {
    this.location = location;
  }

  get(key: string): Promise<Buffer | null> {
    return this.#attempt('read', key, () => readFile(join(this.location, key)).catch(nullIfMissing));
  }

  put(key: string, bytes: Buffer): Promise<void> {
    const path = join(this.location, key);
    const temporary = join(this.location, TEMPORARY_FOLDER, randomBytes(16).toString('hex'));
    return this.#attempt('write', key, async () => {
      await this.#ensureDirectory(dirname(temporary));
      await this.#ensureDirectory(dirname(path));
      const file = await open(temporary, 'wx', 0o600);
      try {
        try {
          await this.#writeSynced(file, bytes);
        } finally {
          await file.close();
        }
        await (process.platform === 'win32' ? windows.rename : rename)(temporary, path);
      } catch (error) {
        await rm(temporary, { force: true });
        throw error;
      }
      await syncDirectory(dirname(path));
    });
  }

  list(folder: string): Promise<readonly StoredObject[]> {
    return this.#attempt('list', folder, () => this.#walk(folder));
  }

  delete(key: string): Promise<void> {
    const path = join(this.location, key);
    return this.#attempt('delete', key, async () => {
      await rm(path, { force: true });
      // A manifest must not reappear after a power loss when its chunks are gone.
      if (!key.startsWith('chunks/')) await syncDirectory(dirname(path)).catch(nullIfMissing);
    });
  }

  /** Large objects are written one at a time. Small ones, such as locks, do not wait for them. */
  #writeSynced(file: FileHandle, bytes: Buffer): Promise<void> {
    if (bytes.length <= SYNC_BYTES) return writeInSlices(file, bytes);
    const written = this.#largeWrites.then(() => writeInSlices(file, bytes));
    this.#largeWrites = Promise.allSettled([written]);
    return written;
  }

  async #walk(folder: string): Promise<readonly StoredObject[]> {
    const names = (await readdir(join(this.location, folder)).catch(nullIfMissing)) ?? [];
    const entries = await Promise.all(
      names.map(async (name) => ({
        key: `${folder}/${name}`,
        stats: await stat(join(this.location, folder, name)).catch(nullIfMissing),
      })),
    );
    const found: (readonly StoredObject[])[] = [];
    for (const { key, stats } of entries) {
      if (stats?.isDirectory() === true) found.push(await this.#walk(key));
      else if (stats !== null) found.push([{ key, bytes: stats.size, modifiedMs: stats.mtimeMs }]);
    }
    return found.flat();
  }

  #ensureDirectory(path: string): Promise<void> {
    const known = this.#directories.get(path);
    if (known !== undefined) return known;
    const created = this.#createDirectory(path);
    this.#directories.set(path, created);
    created.catch(() => this.#directories.delete(path));
    return created;
  }

  async #createDirectory(path: string): Promise<void> {
    const isInside = path.length > this.location.length;
    if (!isInside && (await stat(path).catch(nullIfMissing)) !== null) return;
    // On Windows the root may be missing too.
    if (dirname(path) !== path) await this.#ensureDirectory(dirname(path));
    await mkdir(path, { recursive: true, mode: 0o700 });
    await syncDirectory(dirname(path));
  }

  async #attempt<T>(verb: string, key: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof Error && 'code' in error)) throw error;
      const message = `cannot ${verb} ${key} in ${this.location}: ${error.message}`;
      throw new BackupError('store', message, 'check the path, its permissions and the free space', { cause: error });
    }
  }
}

async function writeInSlices(file: FileHandle, bytes: Buffer): Promise<void> {
  for (let at = 0; at === 0 || at < bytes.length; at += SYNC_BYTES) {
    await file.writeFile(bytes.subarray(at, at + SYNC_BYTES));
    await file.datasync();
  }
}

function nullIfMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}

async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return windows.syncDirectory(path);
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } catch (error) {
    // Some network file systems cannot sync a directory.
    if (!['EINVAL', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  } finally {
    await directory.close();
  }
}
