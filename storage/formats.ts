/**
 * The first directory format with each thing that an earlier release cannot read. A store writes only what its directory's format
 * has, and `Store.setFeatureLevel` raises that. A cluster serves only at recent formats. The earlier ones remain for embedded logs,
 * and so that the old release can still open a directory whose cluster has not raised its level. See docs/internals/formats.md.
 */

/** References in the journal. */
export const REFERENCES_FORMAT = 2;
/** Idle logs whose files are checked after the start. */
export const DEFERRED_CHECKS_FORMAT = 4;
/** `reached` and `rebuildTo` in group records, and rescued records outside the log's directory. */
export const REBUILD_FORMAT = 5;
/** `firstTimestamps`, `salts` and `leftovers` in group records. */
export const AGES_FORMAT = 5;
/** `.checksums` files. */
export const CHECKSUMS_FORMAT = 5;
/** `.batches` files. */
export const LISTS_FORMAT = 6;
/** The node id in the sequence file. It tells whose directory it is when the key-value store is lost. */
export const OWNER_FORMAT = 8;
/** `tombstonesGoneEnd` in group records. */
export const TOMBSTONES_FORMAT = 9;
