/** Public API of restoring a backup. */
export { abortRestore } from './abort.ts';
export { restoreBackup } from './restore.ts';
export type { RestoredTopic, RestoreOptions, RestoreReport } from './restore.ts';
