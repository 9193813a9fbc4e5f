/**
 * What users know of compacted topics: of which records may be missing by now, and for what reason.
 *
 * ```
 *  k=1 ── k=2 ── k=∅ (tombstone) ──▶ 1 and 2 may go; the tombstone too, when its retention has passed
 * ```
 * And what is known of their replicas: whether one of them never had some offsets, because its leader had compacted them away.
 */

export interface CompactionRule {
  /** Tombstones live so shortly that none need be left. */
  readonly tombstonesGo: boolean;
  /** Records may not be compacted before the run is over. */
  readonly keepsAll: boolean;
}

export class CompactedTopics {
  readonly #rules = new Map<string, CompactionRule>();
  /** The groups of the partitions. */
  readonly #withHoles = new Set<string>();
  /** Tombstones that were found to be gone, and nothing newer of their key in their place. */
  expired = 0;

  add(topic: string, rule: CompactionRule): void {
    this.#rules.set(topic, rule);
  }

  /** Null: the topic is not compacted. */
  rule(topic: string): CompactionRule | null {
    return this.#rules.get(topic) ?? null;
  }

  /** In how many partitions followers have passed over offsets. */
  get holes(): number {
    return this.#withHoles.size;
  }

  /** A follower was not given some records, because its leader had compacted them away. */
  noteHole(group: string): void {
    this.#withHoles.add(group);
  }
}
