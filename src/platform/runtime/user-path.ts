/** Paths as users write them in configuration files, variables and flags, where no shell expands them. */
import { existsSync, realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, isAbsolute, join, resolve, sep } from 'node:path';

/** The `Disk` port separates with slashes, which Windows accepts too. */
const withSlashes = (path: string): string => path.replaceAll(sep, '/');

/** Expands a leading `~`, unless the literal path exists: it may hold data, which must not be abandoned. */
export function expandHome(path: string): string {
  return /^~(\/|$)/.test(withSlashes(path)) && !existsSync(path) ? homedir() + path.slice(1) : path;
}

/** Expands `~` and resolves against the working directory. */
export function absolutePath(given: string): string {
  const path = expandHome(given);
  if (sep !== '/' || !path.split('/').includes('..')) return withSlashes(resolve(path));
  // On Unix, `..` after a symbolic link cannot be resolved textually.
  return isAbsolute(path) ? path : `${process.cwd()}/${path}`;
}

/** Resolves the symbolic links in an absolute path, whose last parts need not exist. */
export function realPath(path: string): string {
  if (existsSync(path)) return withSlashes(realpathSync.native(path));
  // On Windows the root may be missing too.
  return dirname(path) === path ? path : withSlashes(join(realPath(dirname(path)), basename(path)));
}
