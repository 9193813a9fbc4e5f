/** Backups of an embedded log, and new groups from a backup or from a survivor's directory. */
export type * from './api.ts';
export { backupApi } from './backup.ts';
export { checkPath } from './paths.ts';
export { recoverLogOn, restoreLogOn } from './restore.ts';
export { saveBackup } from './save-backup.ts';
