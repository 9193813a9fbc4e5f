/** Writes, renames and creates the files and folders of a directory store so that they survive a power loss. */
import { mkdir, open, rename, stat } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import * as windows from '../../../../storage/node-disk-windows.ts';

/**
 * The directory may share a disk with a node, whose journal sync waits for all the data that is being synced here. The disk's sync
 * rate therefore limits the speed of writes.
 */
export const SYNC_BYTES = 1024 * 1024;

export const renameFile = process.platform === 'win32' ? windows.rename : rename;

/** For `catch`: null for these codes, and any other error is thrown. */
export function nullOn(...codes: readonly string[]): (error: NodeJS.ErrnoException) => null {
  return (error) => {
    if (codes.includes(error.code ?? '')) return null;
    throw error;
  };
}

export async function writeInSlices(file: FileHandle, bytes: Buffer): Promise<void> {
  for (let at = 0; at === 0 || at < bytes.length; at += SYNC_BYTES) {
    await file.writeFile(bytes.subarray(at, at + SYNC_BYTES));
    await file.datasync();
  }
}

export async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return windows.syncDirectory(path);
  const directory = await open(path, 'r');
  try {
    // Some network file systems cannot sync a directory.
    await directory.sync().catch(nullOn('EINVAL', 'ENOTSUP'));
  } finally {
    await directory.close();
  }
}

/** Its parent must exist. */
export async function createFolder(path: string): Promise<void> {
  await mkdir(path, { mode: 0o700 }).catch(nullOn('EEXIST'));
  await syncDirectory(dirname(path));
}

/** Creates the directory and its parents. The store itself never creates its root, which may be a missing mount. */
export async function createDirectory(path: string): Promise<void> {
  if ((await stat(path).catch(nullOn('ENOENT'))) !== null) return;
  // On Windows the root may be missing too.
  if (dirname(path) !== path) await createDirectory(dirname(path));
  await createFolder(path);
}
