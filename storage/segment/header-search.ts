/** Finds batch headers in bytes that may be damaged. A header alone proves nothing: a payload can contain one. */
import { BATCH_HEADER_BYTES, invalidBatchHeader, readBatchHeader } from './batch-header.ts';
import type { BatchHeader } from './batch-header.ts';
import type { FileWindow } from './file-window.ts';

const STEP_BYTES = 256 * 1024;
export const MAGIC_AT = 16;

/** The header at `position`, without a check of its CRC. */
export async function headerAt(window: FileWindow, position: number): Promise<BatchHeader | null> {
  const bytes = await window.read(position, BATCH_HEADER_BYTES);
  return typeof bytes === 'string' || invalidBatchHeader(bytes, 0) !== null ? null : readBatchHeader(bytes, 0);
}

/** The positions in the range whose bytes could be a header. Unreadable sectors have none. */
export async function* headerLookalikes(window: FileWindow, from: number, to: number): AsyncGenerator<number> {
  for (let start = from; start < Math.min(to, window.size); start += STEP_BYTES) {
    const bytes = await window.salvage(start, Math.min(to, start + STEP_BYTES + BATCH_HEADER_BYTES - 1));
    for (let at = 0; at + BATCH_HEADER_BYTES <= bytes.length; at += 1)
      if (bytes[at + MAGIC_AT] === 2 && invalidBatchHeader(bytes, at) === null) yield start + at;
  }
}
