/**
 * What the metadata knows of tiered storage (docs/internals/tiered-storage.md).
 *
 * The state of partitions is kept apart from their topics, so that an upload changes no `Topic` and wakes only the code that
 * follows `tierChanges`.
 */
import { PersistentMap } from './persistent-map.ts';
import type { Change } from './persistent-map.ts';

export interface TopicTier {
  /** Random, and new whenever tiering is turned on. It begins the keys of the topic's objects. */
  readonly id: string;
}

/** The offsets from `base` to below `end`, which one index in the store describes. */
export interface TierRange {
  readonly base: number;
  readonly end: number;
  /** At most 64 letters, digits, `-` and `_`. */
  readonly indexDigest: string;
  readonly indexBytes: number;
  /** Of its batches. */
  readonly bytes: number;
  /** Of its newest record; -1 if none has one. */
  readonly maxTimestamp: number;
  /** Wall time of its first upload. */
  readonly startedAt: number;
  /** Identifies its chunks if the index is lost. Absent if it was uploaded below feature level 10. */
  readonly digestSum?: number;
}

/** The records from `start` up to the next entry's start have `term`. */
export interface TermStart {
  readonly term: number;
  readonly start: number;
}

/** A transaction that begins below the tiered end, and whose marker is at or above it. */
export interface SpanningTransaction {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly firstOffset: number;
  readonly committed: boolean;
}

export interface PartitionTier {
  readonly tierId: string;
  readonly topicId: string;
  readonly partition: number;
  /** Both start at 0. The leader of an older log raises them to its local start before the first upload. */
  readonly logStart: number;
  readonly tieredEnd: number;
  /** Contiguous and ascending, up to `tieredEnd`. The first contains `logStart`. Empty if `logStart` equals `tieredEnd`. */
  readonly ranges: readonly TierRange[];
  /** The sum over `ranges`. */
  readonly bytes: number;
  /** Ascending. They cover the offsets below `tieredEnd`, from the one before `logStart` if its term was reported. */
  readonly terms: readonly TermStart[];
  readonly spanning: readonly SpanningTransaction[];
  /** Metadata was lost, so the store may have more. Nothing else is recorded until a leader has listed it and adopted that. */
  readonly needsListing: boolean;
  /** Only an expired election wait has set `needsListing`, and no rescue. From feature level 10. */
  readonly isAfterOutage: boolean;
}

/** The tier of a topic that was deleted, or whose tiering was turned off. It is kept until its objects are gone. */
export interface RetiredTier {
  readonly id: string;
  readonly topicName: string;
  readonly partitions: number;
  readonly bytes: number;
}

export interface Tiers {
  /** The id in the store's marker. Null until a store is first used. */
  readonly storeId: string | null;
  /** One entry for every partition of every tiered topic. Read it with {@link partitionTier}. */
  readonly partitions: ReadonlyMap<string, PartitionTier>;
  /** By tier id, oldest first. */
  readonly retired: ReadonlyMap<string, RetiredTier>;
  /** The ranges, terms and spanning transactions of all partitions. */
  readonly entries: number;
}

export const NO_TIERS: Tiers = {
  storeId: null,
  partitions: PersistentMap.from(),
  retired: PersistentMap.from(),
  entries: 0,
};

/** Turns tiering on, or off (null), which retires the tier. */
export interface TierSet {
  readonly kind: 'tier-set';
  readonly topicId: string;
  readonly tierId: string | null;
}

export interface TierChanged {
  readonly kind: 'tier-changed';
  readonly topicId: string;
  readonly partition: number;
  readonly logStart: number;
  readonly tieredEnd: number;
  /** Contiguous. They replace the ranges that they overlap. */
  readonly ranges: readonly TierRange[];
  /** They replace the terms from the first one's start on. */
  readonly terms: readonly TermStart[];
  readonly spanning: readonly SpanningTransaction[];
  readonly needsListing: boolean;
  readonly isAfterOutage: boolean;
}

/** The record that changes nothing, to be spread. */
export function unchangedTier(tier: PartitionTier): TierChanged {
  const { topicId, partition, logStart, tieredEnd, spanning, needsListing, isAfterOutage } = tier;
  return {
    kind: 'tier-changed',
    topicId,
    partition,
    logStart,
    tieredEnd,
    ranges: [],
    terms: [],
    spanning,
    needsListing,
    isAfterOutage,
  };
}

export type TierRecord =
  | TierSet
  | TierChanged
  | { readonly kind: 'tier-store-set'; readonly storeId: string }
  | { readonly kind: 'tier-forgotten'; readonly tierId: string }
  /** The topic's cleanup policy no longer includes `compact`. Its replicas may differ, so it cannot be tiered. */
  | { readonly kind: 'tier-barred'; readonly topicId: string };

export const isTierRecord = (record: { readonly kind: string }): record is TierRecord =>
  record.kind.startsWith('tier-');

interface HasTiers {
  readonly tiers: Tiers;
}

export const tierKey = (topicId: string, partition: number): string => `${topicId}/${partition}`;

/** Null unless the partition exists and is tiered. */
export function partitionTier({ tiers }: HasTiers, topicId: string, partition: number): PartitionTier | null {
  return tiers.partitions.size === 0 ? null : (tiers.partitions.get(tierKey(topicId, partition)) ?? null);
}

export type TierChange = Change<PartitionTier>;

/** In time proportional to the difference. If tiering went off and on again, the two sides differ in `tierId`. */
export function tierChanges(before: HasTiers | null, after: HasTiers): readonly TierChange[] {
  return PersistentMap.changes((before?.tiers ?? NO_TIERS).partitions, after.tiers.partitions);
}

/** The position in `ranges` of the first range that ends above `offset`; their number if there is none. */
export function rangeIndexAt(ranges: readonly TierRange[], offset: number): number {
  let [low, high] = [0, ranges.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ranges[middle]?.end ?? Infinity) > offset) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** The range that contains `offset`. */
export function rangeAt({ ranges }: PartitionTier, offset: number): TierRange | null {
  const range = ranges[rangeIndexAt(ranges, offset)];
  return range !== undefined && range.base <= offset ? range : null;
}

/** The term of the record at `offset`. Null at or above the tiered end, and below the known terms. */
export function tierTermAt({ terms, tieredEnd }: PartitionTier, offset: number): number | null {
  return offset >= tieredEnd ? null : (terms.findLast(({ start }) => start <= offset)?.term ?? null);
}

/** Where the first term above `term` starts. Null if none does below the tiered end. */
export function tierTermEnd({ terms }: PartitionTier, term: number): number | null {
  return terms.find((each) => each.term > term)?.start ?? null;
}

/** For metadata that may have lost uploads. An outage does not replace a rescue whose listing is still due. */
export function listingRecords({ tiers }: HasTiers, cause: 'outage' | 'rescue'): readonly TierChanged[] {
  return [...tiers.partitions.values()].map((tier) => {
    const isAfterOutage = cause === 'outage' && (tier.isAfterOutage || !tier.needsListing);
    return { ...unchangedTier(tier), needsListing: true, isAfterOutage };
  });
}

/** Whether the ranges cover the offsets from the log start to the tiered end. */
export function isContiguousTier({ logStart, tieredEnd, ranges }: PartitionTier): boolean {
  const joins = ranges.every(({ base, end }, at) => base < end && end === (ranges[at + 1]?.base ?? tieredEnd));
  return joins && logStart <= tieredEnd && (ranges[0]?.base ?? tieredEnd) <= logStart;
}
