/** Public API of listing, verifying and restoring tiered storage. All three only read the store, and use only ports. */
export { listTiers } from './catalog.ts';
export type { ListedTier, TierChoice } from './catalog.ts';
export type { TierSource } from './objects.ts';
export { restoreTier } from './restore.ts';
export type { TierLoss, TierRestoreOptions, TierRestoreReport } from './restore.ts';
export { verifyTiers } from './verify.ts';
export type { RecordedTier, TierVerification, TierVerifyOptions } from './verify.ts';
