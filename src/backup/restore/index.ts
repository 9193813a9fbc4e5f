/** Public API of restoring a backup. */
export { abortRestore } from './abort.ts';
export type { Loss } from './losses.ts';
export { readManifest } from './open-backup.ts';
export { isCoordinatorTopic } from './plan.ts';
export type { RestorePart } from './plan.ts';
export type { RestoreOptions } from './prepare.ts';
export { restoreBackup } from './restore.ts';
export type { RestoredTopic, RestoreReport } from './restore.ts';
