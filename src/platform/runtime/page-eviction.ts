/** Lets a read reach the disk where `O_DIRECT` is refused, by dropping the cached pages first. */
import type { EvictPages } from '../../../storage/node-disk.ts';
import type { LogSink } from '../ports/index.ts';
import { loadLibc } from './libc.ts';
import type { Libc } from './libc.ts';

const POSIX_FADV_DONTNEED = 4;
/** The kernel keeps a folio that the range covers only in part. This is the largest one with pages of 4 KiB. */
const FOLIO_BYTES_MAX = 2 << 20;

/** Undefined without Linux. It loads ffi-rs on first use, and reports its first failure. */
export function pageEviction(log: LogSink): EvictPages | undefined {
  if (process.platform !== 'linux') return undefined;
  let libc: Libc | undefined;
  let hasReported = false;
  return async (descriptor, position, length) => {
    const from = position - (position % FOLIO_BYTES_MAX);
    const to = Math.ceil((position + length) / FOLIO_BYTES_MAX) * FOLIO_BYTES_MAX;
    try {
      libc ??= loadLibc();
      const { value } = await libc.callInPool('posix_fadvise', descriptor, from, to - from, POSIX_FADV_DONTNEED);
      if (value !== 0) throw new Error(`posix_fadvise failed with error ${value}`);
    } catch (error) {
      if (!hasReported) log.log('info', 'the scrub cannot bypass the page cache', { error: String(error) });
      hasReported = true;
    }
  };
}
