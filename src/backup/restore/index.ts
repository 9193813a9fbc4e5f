/** Public API of restoring a backup. */
export { restoreBackup } from './restore.ts';
export type { RestoredTopic, RestoreOptions, RestoreReport } from './restore.ts';
