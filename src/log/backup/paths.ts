/** The paths that callers give to `backup`, `restoreLog` and `recoverLog`. */
import { DiskError } from '../../../storage/index.ts';
import type { LogPorts } from '../contract.ts';
import { describeValue, invalid } from '../options.ts';

export function checkPath(ports: LogPorts, name: string, path: unknown): string {
  if (typeof path !== 'string' || path === '' || path.includes('\0'))
    throw invalid(`${name} must be a path, not ${describeValue(path)}`);
  return ports.resolvePath?.(path) ?? path;
}

export function parentOf(path: string): string {
  const parent = path.replace(/[\\/][^\\/]*$/, '');
  return parent === '' || parent.endsWith(':') ? `${parent}/` : parent;
}

/** Null: the path is missing, or its parent may not be listed. */
export async function kindOf(disk: LogPorts['disk'], path: string): Promise<string | null> {
  const name = path.split(/[\\/]/).at(-1);
  if (!(await disk.exists(path))) return null;
  if (name === '') return 'directory';
  try {
    return (await disk.list(parentOf(path))).find((entry) => entry.name === name)?.kind ?? null;
  } catch (error) {
    if (error instanceof DiskError && error.kind === 'denied') return null;
    throw error;
  }
}

export function isWithin(path: string, directory: string): boolean {
  return path.startsWith(directory) && ['', '/', '\\'].includes(path.charAt(directory.length));
}
