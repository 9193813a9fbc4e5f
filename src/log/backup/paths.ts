/** The paths that callers give to `backup`, `restoreLog` and `recoverLog`. */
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

export function isWithin(path: string, directory: string): boolean {
  return path.startsWith(directory) && ['', '/', '\\'].includes(path.charAt(directory.length));
}
