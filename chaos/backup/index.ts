/** Public API of the `backup` profile. */
export { backupCampaign } from './backup-campaign.ts';
export { BACKUP_MARKERS } from './markers.ts';
export { drawBackupShape, smallerBackupShapes } from './shape.ts';
