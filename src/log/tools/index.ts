/** What `flotilla log` needs beyond the public API. It is a bundle of its own, which only those commands load. */
export { checkPath, saveBackup } from '../backup/index.ts';
export { openLog, recoverLog, restoreLog } from '../index.ts';
export { realPorts } from '../real-ports.ts';
export { ADMIN, openClient, remoteLog } from '../remote/index.ts';
export type { Change, LogClient } from '../remote/index.ts';

/** The CLI's main bundle runs as a cached script, which cannot import an ES module. */
export function importModule(url: string): Promise<Readonly<Record<string, unknown>>> {
  // oxlint-disable-next-line flotilla/no-dynamic-import -- only the CLI calls it, before it opens a log
  return import(url) as Promise<Readonly<Record<string, unknown>>>;
}
