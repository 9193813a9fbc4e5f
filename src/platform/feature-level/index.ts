/**
 * Cluster feature levels. A node writes a new metadata record, peer item or disk format only after the committed metadata has
 * reached the level that introduces it. The level never decreases. See docs/internals/feature-levels.md.
 *
 * Each level below lists the stored formats that it adds. These are written at any level, because older releases ignore them: a
 * sync barrier's base sequence, the saved state `producers-expired`, the end offset in a producer's row, a queue's totals of
 * forwarded messages by cause, a node's state memory in its settings, and the record headers `routing.bcc` and `stomp-timestamp`.
 */
import { VERSION } from '../../version.ts';

export const FeatureLevel = {
  /** The formats of the first release. A cluster whose metadata names no level is at this one. */
  Base: 1,
  /**
   * - Journal references.
   * - Queue control records, forwarded batches and share state.
   * - Metadata for voters, reassignments, users, ACLs, quotas and routing.
   */
  V2: 2,
  /**
   * - Metadata: `subscription-set`, `account-set`, `permission-set`, `mirror-set`, `mirror-topic-set`, a topic's import owner and
   *   `import-finished`.
   * - Queues: uncounted deliveries, body sizes in changes and index rows, parked messages, and the history's finish times,
   *   `forget` entries and replay batches. The notes `registered`, `backlog/N` and `deletion/seal`.
   * - Bit 14 of a batch's attributes, which marks unverified headers.
   * - The directory `workers/`.
   */
  V3: 3,
  /**
   * - Metadata: `broker-demoted`, `overrides-set`, the flag `hasUncheckedLogs`, and instances of virtual hosts and delayed
   *   exchanges.
   * - Schema contexts and rule sets.
   * - Erasure marks, prepared settlements, job ids and control batches of type 1001.
   */
  V4: 4,
  /**
   * - Metadata: `gaps-set`, `cluster-event` and the events in snapshots; `starts_quorum` and `imported_term` of restored quorum
   *   topics; changes of a quorum partition's ISR; `upgraded_at` in `feature-level-set` and snapshots; bases of job ids in
   *   `topic-removed`, `id-base-raised`, snapshots and topic ids.
   * - Storage: hole marks, `.checksums` files, rescued records in `journal/`, producers' start states and the saved state
   *   `append-times`. In group records: `reached`, `rebuildTo`, `firstTimestamps`, `salts` and `leftovers`.
   * - Queues: the config `queue.transient`, with `ifTransient` and `logEnd` in such a queue's seal, and the note `routing/idle`.
   * - Groups: the offset metadata `rocketmq`, and tag 10000 (empty since) in a consumer group's epoch record.
   */
  V5: 5,
  /**
   * - Metadata: `autopilot-set`, `placement-set` and their state in snapshots; a reassignment's `goal`; `wasEligible` in a
   *   partition's lossy replicas.
   * - Storage: `.batches` files, and `lists` and `reached.truncatedTo` in group records.
   * - Calls: `autopilot.*`, `bulk-begin`, `bulk-step`, `redrive-mark-once`, the `run` of `history-erase`, and `wantsReport`,
   *   `wantsFound` and `hasUnproven` in `repair.copy`.
   * - Queues: the note `runs/progress`, and format 3 of an index checkpoint, with its buffers, discarded trees and unfinished
   *   policy changes.
   */
  V6: 6,
  /**
   * - The matched term in the journal's hard states and in group records.
   * - Metadata: `matched_term` and `is_shortened` in a partition's lossy replicas; node settings in registrations, snapshots and
   *   `broker-settings-set`; a mirror's known brokers; the config `autopilot.replication.factor`.
   */
  V7: 7,
  /**
   * - Metadata: `rescue-set`, and the last rescue and forced quorum in snapshots.
   * - The node id in the sequence file.
   * - Two tagged fields of an offset commit that Kafka lacks: its loss term (10000) and the expiry that its client chose (10001).
   */
  V8: 8,
  /**
   * - The mark `forced` in a voters entry.
   * - Metadata: `eligible_directory` in a partition's lossy replicas.
   * - The header `flotilla-half-nonce`, which is part of a half message's id.
   * - Child jobs: the state `waiting` and its line at the end of a checkpoint, the settlement `wait`, the reports of waits and claims,
   *   and the calls `children-*`.
   * - Queues: the note `finished/purged`. Calls: `job-page`, `count-finished`, `purge-finished`, `change-jobs`, the `only` of
   *   `bulk-step`, and the `tag`, `origins` and `appendedBefore` of `browse`.
   * - The config `queue.concurrency.per.key`. In a queue's index: unordered keys, their flag, and the key lines at the end of a checkpoint.
   * - Queue events: the notes `listener/*`, and the calls `events-*`.
   * - The cluster config `cluster.restored.from`.
   * - `tombstonesGoneEnd` in group records.
   * - The author of a schedule, the config `queue.growth.allow.reorder`, and `placedAmong` in a publish stream.
   * - Tiered storage: its topic configs, the records `tier-*`, the tiers in a snapshot, and their commands and calls.
   */
  V9: 9,
  /**
   * Not released yet.
   * - The calls that replace `kafka.call` and `http.call`: see `Method.legacy`.
   * - The directory `queue-backlog`, and the notes `runs/pages` and `runs/page/*`.
   * - Jobs: the labels in outcomes, events and statuses, the control entry `remove`, the event `failed-parent` of a consume stream, and
   *   the calls `letters-*` and `remove-finished`.
   * - Child jobs: the policy `bury`, the slot of its claims, and the calls `repair-*`.
   * - `timeoutMs` in `commit-append`, and the state memory that a node reports while its heap is nearly full.
   * - Tiered storage: `isAfterOutage` in a partition's tier, `digestSum` in its ranges, and `lossTerm` in an index.
   * - Previews: the calls `queues.linked-jobs` and `mirror.copies-group`.
   * - The last part of a receipt of the HTTP API.
   */
  V10: 10,
} as const;

/** The lowest level at which clients are served: that of the last release. */
export const FLOOR_LEVEL: number = FeatureLevel.V9;
/** The release that introduced {@link FLOOR_LEVEL}. */
export const FLOOR_RELEASE = '0.9.0';

/** Name of the level in Kafka's ApiVersions and UpdateFeatures. */
export const FEATURE_NAME = 'flotilla.version';

/** The levels that a node can run at; both ends are inclusive. */
export interface LevelRange {
  readonly minLevel: number;
  readonly maxLevel: number;
}

export interface Software extends LevelRange {
  readonly version: string;
}

export const THIS_SOFTWARE: Software = { version: VERSION, minLevel: FLOOR_LEVEL, maxLevel: FeatureLevel.V10 };

/** The levels whose stored data this release opens. */
export const READABLE_LEVELS: LevelRange = { minLevel: FeatureLevel.Base, maxLevel: THIS_SOFTWARE.maxLevel };

export function supportsLevel({ minLevel, maxLevel }: LevelRange, level: number): boolean {
  return minLevel <= level && level <= maxLevel;
}

export function describeLevels({ minLevel, maxLevel }: LevelRange): string {
  return minLevel === maxLevel ? `level ${minLevel}` : `levels ${minLevel} to ${maxLevel}`;
}

/** Reads a range from a protobuf message. The first release sends none. */
export function readLevelRange(message: {
  readonly minLevel?: number | null;
  readonly maxLevel?: number | null;
}): LevelRange {
  const known = (level?: number | null): number => Math.max(level ?? 0, READABLE_LEVELS.minLevel);
  return { minLevel: known(message.minLevel), maxLevel: known(message.maxLevel) };
}

/** Why `node` cannot join a cluster at `level`; null if it can. */
export function levelMismatch(node: number, range: LevelRange, level: number): string | null {
  if (supportsLevel(range, level)) return null;
  const remedy =
    level > range.maxLevel ? `install a newer Flotilla on node ${node}` : 'run `flotilla cluster upgrade` first';
  return `the cluster is at feature level ${level}, but node ${node} supports only ${describeLevels(range)}; ${remedy}`;
}
