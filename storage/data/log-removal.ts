/**
 * Removing a log's directory with all in it; a missing one is no error.
 *
 * The metadata log shares its directory with the snapshots of its state machine: those are not the log's and stay.
 */
import { DiskError } from '../disk.ts';
import type { Disk } from '../disk.ts';
import { removeIfThere } from '../segment/remove-file.ts';
import { isSystemEntry, listData } from '../system-entries.ts';

/** Rejects with the disk's error; the caller syncs the parent. */
export async function removeLogDirectory(disk: Disk, path: string): Promise<void> {
  if (!(await disk.exists(path))) return;
  const entries = await listData(disk, path);
  if (!entries.some(({ name }) => name.endsWith('.snapshot'))) {
    try {
      return await disk.removeTree(path);
    } catch (error) {
      // A system entry may be busy or read-only. Then removing the log's own files is enough.
      if (!(error instanceof DiskError && (await disk.list(path)).some(({ name }) => isSystemEntry(name)))) throw error;
    }
  }
  for (const { name } of await listData(disk, path))
    if (!name.endsWith('.snapshot')) await removeIfThere(disk, `${path}/${name}`);
  await disk.syncDirectory(path);
}
