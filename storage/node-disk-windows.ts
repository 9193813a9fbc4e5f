/**
 * The file operations that Windows needs to keep the `Disk` contract. The facts are from libuv's src/win/fs.c:
 *
 * - `rename` is MoveFileExW, which fails while the target, or a file below a moved directory, is open.
 * - `unlink` leaves the name of an open file in use until it is closed, except on NTFS with libuv 1.49 or later.
 * - `fsync` is FlushFileBuffers, which needs a handle with write access.
 *
 * Virus scanners and indexers also open files for a moment. All functions reject with the errors of `node:fs`.
 */
import * as fs from 'node:fs/promises';
import type { Dirent } from 'node:fs';
import { dirname, join } from 'node:path';
import { UNLINKED_FILE } from './system-entries.ts';

export const IS_WINDOWS = process.platform === 'win32';

const IN_USE = ['EPERM', 'EACCES', 'EBUSY'];
const IN_USE_WAIT_MS = 10_000;
const RETRY_MS_MAX = 100;
/** No write access, or a file system without directory flushes. libuv reports ERROR_INVALID_FUNCTION as EISDIR. */
const NOT_FLUSHABLE = ['EPERM', 'EACCES', 'EISDIR', 'EINVAL', 'ENOTSUP'];

function hasCode(error: unknown, codes: readonly string[]): boolean {
  return codes.includes((error as NodeJS.ErrnoException).code ?? '');
}

function ignoring(codes: readonly string[]): (error: unknown) => void {
  return (error) => {
    if (!hasCode(error, codes)) throw error;
  };
}

export async function retryWhileInUse<T>(work: () => Promise<T>, codes: readonly string[] = IN_USE): Promise<T> {
  for (let waited = 0, pause = 1; ; waited += pause, pause = Math.min(2 * pause, RETRY_MS_MAX)) {
    try {
      return await work();
    } catch (error) {
      if (waited >= IN_USE_WAIT_MS || !hasCode(error, codes)) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
}

export function rename(from: string, to: string): Promise<void> {
  return retryWhileInUse(() => fs.rename(from, to));
}

/** Renames the file first, so that its name is free at once. */
export async function unlink(path: string): Promise<void> {
  // Fails, and leaves the directory where it is.
  if ((await fs.lstat(path)).isDirectory()) return fs.unlink(path);
  const hidden = join(dirname(path), `.unlinked-${crypto.randomUUID()}`);
  await rename(path, hidden);
  await discard(hidden);
}

/** A file that is in use is already being deleted, or is deleted by the next {@link list}. */
function discard(path: string): Promise<void> {
  return fs.unlink(path).catch(ignoring([...IN_USE, 'ENOENT', 'EROFS']));
}

/** Omits unlinked files, and deletes those that a crash has left. */
export async function list(path: string): Promise<Dirent[]> {
  const entries = await fs.readdir(path, { withFileTypes: true });
  for (const { name } of entries) if (UNLINKED_FILE.test(name)) await discard(join(path, name));
  return entries.filter(({ name }) => !UNLINKED_FILE.test(name));
}

export function removeTree(path: string): Promise<void> {
  return retryWhileInUse(() => fs.rm(path, { recursive: true, force: true }), [...IN_USE, 'ENOTEMPTY']);
}

/** Does nothing where Windows refuses to flush the directory: it has no other way to make a name durable. */
export function syncDirectory(path: string, flush: (path: string) => Promise<void> = flushDirectory): Promise<void> {
  // `C:` alone is the working directory on that drive.
  const directory = path.endsWith(':') ? `${path}/` : path;
  // EBUSY is ERROR_SHARING_VIOLATION: another program has the directory open, and nothing was flushed.
  return retryWhileInUse(() => flush(directory), ['EBUSY']).catch(ignoring(NOT_FLUSHABLE));
}

async function flushDirectory(path: string): Promise<void> {
  const directory = await fs.open(path, 'r+');
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
