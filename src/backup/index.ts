/** Public API of backups: the repository format and the operations on it. */
export { BackupError } from './backup-error.ts';
export type { BackupErrorKind } from './backup-error.ts';
export { batchesIn, readPartition } from './batch-runs.ts';
export type { BatchRun } from './batch-runs.ts';
export type { BackupCrypto, Cipher, Encryption } from './envelope.ts';
export { backupTime, blobsOf, isPartial, totalBytes } from './manifest.ts';
export type { Blob, Chunk, Manifest, PartitionBackup } from './manifest.ts';
export { Repository } from './repository.ts';
export type { RepositoryOptions } from './repository.ts';
export { withRestoreLock } from './repository-lock.ts';
export { asBackupError, BackupStore } from './store.ts';
export { createBackup } from './create.ts';
export type { CreatedBackup, CreateOptions } from './create.ts';
export { pruneBackups } from './prune.ts';
export type { PruneOptions, PruneResult } from './prune.ts';
export { matchesTopic } from './topic-patterns.ts';
export { lostManifestText, verifyBackups } from './verify.ts';
export { forEachLimited } from './workers.ts';
