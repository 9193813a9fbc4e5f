/** Recovery touches few of a log's files. Without this check, a blocked replica would return, lead, and be blocked again. */
import { DiskError } from '../disk.ts';
import type { Disk } from '../disk.ts';
import { TERM_CHECKPOINT_NAME } from '../segment/term-checkpoint.ts';

const SEGMENT_FILE = /^\d{20}\.(?:log|index|timeindex|checksums|batches)$/;

/** Rejects if the operating system denies access to the log's directory or one of its files. Other faults are left to recovery. */
export async function checkAccess(disk: Disk, directory: string): Promise<void> {
  await rejectIfDenied(async () => {
    for (const { name } of await disk.list(directory))
      if (SEGMENT_FILE.test(name)) await rejectIfDenied(() => checkFile(disk, `${directory}/${name}`));
    const path = `${directory}/${TERM_CHECKPOINT_NAME}.tmp`;
    const file = await disk.open(path, 'create');
    try {
      await file.write([Buffer.alloc(1)], 0);
    } finally {
      await file.close();
    }
    await disk.removeFile(path);
  });
}

async function checkFile(disk: Disk, path: string): Promise<void> {
  const file = await disk.open(path, 'write');
  try {
    await file.read(Buffer.alloc(1), 0);
  } finally {
    await file.close();
  }
}

async function rejectIfDenied(action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (error) {
    if (!(error instanceof DiskError) || error.kind === 'denied') throw error;
  }
}
