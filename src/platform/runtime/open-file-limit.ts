/** The limit on open file descriptors of this process. Node has already raised the soft limit to the hard limit. */
import { readFileSync } from 'node:fs';

/** The size of the C runtime's descriptor table. Sockets do not use it. */
const WINDOWS_LIMIT = 8192;

/** Infinity if there is no limit or it is unknown. */
export function openFileLimit(): number {
  if (process.platform === 'win32') return WINDOWS_LIMIT;
  try {
    return Number(/^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity);
  } catch {
    // No procfs. The diagnostic report is slower, but available on every Unix.
    const report = process.report.getReport() as {
      readonly userLimits?: { readonly open_files?: { readonly soft?: unknown } };
    };
    const limit = report.userLimits?.open_files?.soft;
    return typeof limit === 'number' ? limit : Infinity;
  }
}
