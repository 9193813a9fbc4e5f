/**
 * Returns free memory of the C allocator to the operating system.
 *
 * Buffers come from malloc. glibc shrinks its heap only from the top, so one small allocation up there keeps all that a stream once
 * needed: about 80 MiB. `malloc_trim` also releases the free pages below it. Node does not offer it, so it is called through ffi-rs.
 * Other C libraries lack the function.
 */
import { createRequire } from 'node:module';
import type * as Ffi from 'ffi-rs';
import type { LogSink } from '../ports/index.ts';

const LIBC = 'libc.so.6';

/** Runs on another thread. Never rejects. */
export async function trimAllocator(log: LogSink): Promise<void> {
  if (process.platform !== 'linux') return;
  try {
    // The package's own entry makes a diagnostic report to identify the C library, which blocks on a name lookup for each socket.
    const entry = createRequire(import.meta.url).resolve('ffi-rs');
    const { open, load, DataType } = createRequire(entry)(`@yuuang/ffi-rs-linux-${process.arch}-gnu`) as typeof Ffi;
    open({ library: LIBC, path: LIBC });
    await load({
      library: LIBC,
      funcName: 'malloc_trim',
      retType: DataType.I32,
      paramsType: [DataType.U64],
      paramsValue: [0],
      freeResultMemory: false,
      runInNewThread: true,
    });
  } catch (error) {
    log.log('debug', 'free memory cannot be returned to the operating system', { error: String(error) });
  }
}
