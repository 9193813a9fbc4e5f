/** A file of any size in memory: `Disk.readFile` is for small ones. */
import type { Disk } from './disk.ts';

/** Rejects with the disk's error. */
export async function readWhole(disk: Disk, path: string, isUncached = false): Promise<Buffer> {
  const file = await disk.open(path, 'read');
  try {
    const bytes = Buffer.alloc(await file.size());
    return bytes.subarray(0, await file.read(bytes, 0, isUncached));
  } finally {
    await file.close();
  }
}
