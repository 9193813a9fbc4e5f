/** Paths as users write them in configuration files, variables and flags, where no shell expands them. */
import { existsSync, realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';

/** Expands a leading `~`, unless the literal path exists: it may hold data, which must not be abandoned. */
export function expandHome(path: string): string {
  return /^~(\/|$)/.test(path) && !existsSync(path) ? homedir() + path.slice(1) : path;
}

/** Expands `~` and resolves against the working directory. */
export function absolutePath(given: string): string {
  const path = expandHome(given);
  if (!path.split('/').includes('..')) return resolve(path);
  // `..` after a symbolic link cannot be resolved textually.
  return isAbsolute(path) ? path : `${process.cwd()}/${path}`;
}

/** Resolves the symbolic links in an absolute path, whose last parts need not exist. */
export function realPath(path: string): string {
  return existsSync(path) ? realpathSync.native(path) : join(realPath(dirname(path)), basename(path));
}
