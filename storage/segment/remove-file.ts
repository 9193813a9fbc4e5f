/** Removes one of the files of a segment, which need not have all of them. */
import { DiskError } from '../disk.ts';
import type { Disk } from '../disk.ts';

/** Removes a file; a missing one is no error. */
export async function removeIfThere(disk: Disk, path: string): Promise<void> {
  try {
    await disk.removeFile(path);
  } catch (error) {
    if (!(error instanceof DiskError && error.kind === 'missing')) throw error;
  }
}
