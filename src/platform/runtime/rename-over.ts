/** Replaces a file that other processes read. Windows refuses that while one of them has it open. */
import { renameSync } from 'node:fs';

const RETRY_MS = 10;
const RETRIES = 200;

export function renameOver(from: string, to: string): void {
  for (let left = process.platform === 'win32' ? RETRIES : 0; ; left -= 1) {
    try {
      return renameSync(from, to);
    } catch (error) {
      if (left === 0 || !['EPERM', 'EACCES', 'EBUSY'].includes((error as NodeJS.ErrnoException).code ?? ''))
        throw error;
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
  }
}
