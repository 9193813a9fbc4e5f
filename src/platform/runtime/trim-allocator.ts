/**
 * Returns free memory of the C allocator to the operating system.
 *
 * Buffers come from malloc. glibc shrinks its heap only from the top, so one small allocation up there keeps all that a stream once
 * needed: about 80 MiB. `malloc_trim` also releases the free pages below it. Node does not offer it, so it is called through ffi-rs.
 * Other C libraries lack the function.
 */
import type { LogSink } from '../ports/index.ts';
import { loadLibc } from './libc.ts';

/** Runs on another thread. Never rejects. */
export async function trimAllocator(log: LogSink): Promise<void> {
  if (process.platform !== 'linux') return;
  try {
    await loadLibc().callInPool('malloc_trim', 0);
  } catch (error) {
    log.log('debug', 'free memory cannot be returned to the operating system', { error: String(error) });
  }
}
