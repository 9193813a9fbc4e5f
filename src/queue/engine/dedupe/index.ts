/** Public API of deduplication and debounce. See docs/internals/job-features.md. */
export { readDedupeEvent, writeDedupeEvent } from './dedupe-entry.ts';
export type { DedupeEntry, DedupeEvent, Duplicates } from './dedupe-entry.ts';
export { applyToMessages, DedupeState, duplicateChanges } from './dedupe-state.ts';
export type { KnownDuplicates } from './dedupe-state.ts';
export { Deduplicator } from './deduplicator.ts';
export type { DedupeLink } from './deduplicator.ts';
export { IdHash } from './id-hash.ts';
export { IDS_MAX } from './id-owner.ts';
export type { HashedId, IdRows } from './id-rows.ts';
export { idUseOf } from './id-scanner.ts';
export type { IdUse } from './id-scanner.ts';
export type { JobPlace, JobStage } from './job-probe.ts';
export { RecentIds } from './recent-ids.ts';
