/** What the leader of a tiered partition records: uploads, and the log start. Every command may be repeated. */
import { changedTier, isContiguousTier, partitionTier, rangeAt, unchangedTier } from '../../metadata/index.ts';
import type {
  MetadataImage,
  PartitionTier,
  SpanningTransaction,
  TermStart,
  TierChanged,
  TierRange,
} from '../../metadata/index.ts';
import { skipTerms } from '../backup/decide-skip-ids.ts';
import { reportedPartition } from '../commands/decide-reports.ts';
import type { Decision } from '../commands/decision.ts';
import type { BrokerEntry, Fields } from '../commands/entry.ts';
import { done, refusal } from '../commands/refusal.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import type { Shape } from '../commands/shapes.ts';
import { refuseTierGrowth } from './tier-room.ts';

/**
 * An image that reaches `end` shows the change. The refusals:
 * - `stale-term`: the sender no longer leads
 * - `resource-not-found`: the partition no longer has this tier
 * - `stale-version`: the tier or the holds differ from what the sender saw; it may try again with a newer image
 */
export type TierAnswer = ItemResult<{ readonly end: number }>;

export interface TierLeader {
  readonly topicId: string;
  readonly partition: number;
  readonly tierId: string;
  readonly leaderTerm: number;
}

export interface RecordUpload extends TierLeader {
  readonly kind: 'record-upload';
  /** The whole range as it is now. A new one starts at the tiered end. */
  readonly range: TierRange;
  /** The `indexDigest` of the last range, if this upload extends it. */
  readonly extendsDigest: string | null;
  /** The terms of the uploaded records, or of the whole range. The first may start earlier. */
  readonly terms: readonly TermStart[];
  /** All that span the new tiered end. */
  readonly spanning: readonly SpanningTransaction[];
}

/** After a range was uploaded again. */
export interface ReplaceTierIndex extends TierLeader {
  readonly kind: 'replace-tier-index';
  /** It has the base and end of a recorded range. */
  readonly range: TierRange;
  readonly replacesDigest: string;
}

/** Records the uploads that the store has and the metadata has lost, if any, and ends `needsListing`. */
export interface AdoptTierRanges extends TierLeader {
  readonly kind: 'adopt-tier-ranges';
  /** Contiguous, and ending above the tiered end. The first starts where a recorded one starts or ends, or at most at the log start. */
  readonly ranges: readonly TierRange[];
  /** From the newest index. A lower one than the recorded one is ignored. */
  readonly logStart: number;
  /** Of the newest index; 0 without one. The partition continues in a higher term. */
  readonly uploaderTerm: number;
  readonly terms: readonly TermStart[];
  readonly spanning: readonly SpanningTransaction[];
}

export interface RaiseLogStart extends TierLeader {
  readonly kind: 'raise-log-start';
  readonly logStart: number;
  /** The backup holds that the sender knows not to cover this change. Any other hold refuses it. */
  readonly clearedHolds: readonly string[];
  /** If it passes the tiered end, that rises too, and these two describe the new one. The term of the record before it; 0: unknown. */
  readonly lastTerm: number;
  readonly spanning: readonly SpanningTransaction[];
}

export type TierCommand = RecordUpload | ReplaceTierIndex | AdoptTierRanges | RaiseLogStart;

const digest: Shape = (value, path) =>
  typeof value === 'string' && /^[\w-]{1,64}$/.test(value) ? null : `${path} must be a digest`;
const leader = (): Fields<TierLeader> => ({
  topicId: is.text,
  partition: is.natural,
  tierId: is.text,
  leaderTerm: is.natural,
});
const range = (): Shape =>
  is.object({
    base: is.natural,
    end: is.natural,
    indexDigest: digest,
    indexBytes: is.natural,
    bytes: is.natural,
    maxTimestamp: is.numeric,
    startedAt: is.natural,
    digestSum: is.optional(is.natural),
  });
const terms = (): Shape => is.list(is.object({ term: is.natural, start: is.natural }));
const spanning = (): Shape =>
  is.list(
    is.object({
      producerId: is.numeric,
      producerEpoch: is.whole,
      firstOffset: is.natural,
      committed: is.flag,
    }),
  );

export const RECORD_UPLOAD: BrokerEntry<RecordUpload, TierAnswer> = {
  sender: 'broker',
  fields: () => ({
    ...leader(),
    range: range(),
    extendsDigest: is.nullable(digest),
    terms: terms(),
    spanning: spanning(),
  }),
  decide: (image, command) => decideChange(image, command, (tier) => uploaded(tier, command)),
};

export const REPLACE_TIER_INDEX: BrokerEntry<ReplaceTierIndex, TierAnswer> = {
  sender: 'broker',
  fields: () => ({ ...leader(), range: range(), replacesDigest: digest }),
  decide: (image, command) => decideChange(image, command, (tier) => replaced(tier, command)),
};

export const ADOPT_TIER_RANGES: BrokerEntry<AdoptTierRanges, TierAnswer> = {
  sender: 'broker',
  fields: () => ({
    ...leader(),
    ranges: is.list(range()),
    logStart: is.natural,
    uploaderTerm: is.natural,
    terms: terms(),
    spanning: spanning(),
  }),
  decide: decideAdoption,
};

export const RAISE_LOG_START: BrokerEntry<RaiseLogStart, TierAnswer> = {
  sender: 'broker',
  fields: () => ({
    ...leader(),
    logStart: is.natural,
    clearedHolds: is.list(is.text),
    lastTerm: is.natural,
    spanning: spanning(),
  }),
  decide: (image, command) => decideChange(image, command, (tier) => raised(image, tier, command)),
};

type Change = Partial<Omit<TierChanged, 'kind' | 'topicId' | 'partition'>>;
/** Null: the tier shows it already. */
type Verdict = Change | Refusal | null;

function decideChange(
  image: MetadataImage,
  command: TierCommand,
  judge: (tier: PartitionTier) => Verdict,
): Decision<TierAnswer> {
  const refused = (why: Refusal): Decision<TierAnswer> => ({ records: [], answer: { kind: 'refused', refusal: why } });
  const tier = ledTier(image, command);
  if ('reason' in tier) return refused(tier);
  const change = judge(tier);
  if (change === null) return { records: [], answer: done({ end: image.end }) };
  if ('reason' in change) return refused(change);
  if (tier.needsListing && command.kind !== 'adopt-tier-ranges')
    return refused(refusal('stale-version', 'metadata was lost, and the store has not been listed since'));
  const record: TierChanged = { ...unchangedTier(tier), ...change };
  const after = changedTier(tier, record);
  const fault =
    refuseMalformed(after) ?? (command.kind === 'record-upload' ? refuseTierGrowth(image, tier, after) : null);
  return fault === null ? { records: [record], answer: done({ end: image.end + 1 }) } : refused(fault);
}

/** The lost metadata may have given out more terms than the jump has skipped. */
function decideAdoption(image: MetadataImage, command: AdoptTierRanges): Decision<TierAnswer> {
  const decision = decideChange(image, command, (tier) => adopted(tier, command));
  const partition = image.topicsById.get(command.topicId)?.partitions[command.partition];
  if (decision.records.length === 0 || partition === undefined || command.uploaderTerm < partition.leaderTerm)
    return decision;
  const records = [...decision.records, ...skipTerms(partition, command.uploaderTerm)];
  return { records, answer: done({ end: image.end + records.length }) };
}

function ledTier(image: MetadataImage, command: TierLeader): PartitionTier | Refusal {
  const place = reportedPartition(image, command);
  if ('reason' in place) return place;
  const { topic, partition } = place;
  const tier = partitionTier(image, topic.id, partition.index);
  if (tier?.tierId !== command.tierId)
    return refusal('resource-not-found', `topic ${topic.name} no longer has tier ${command.tierId}`);
  if (partition.leader === null || partition.leaderTerm !== command.leaderTerm)
    return refusal('stale-term', `the partition is in term ${partition.leaderTerm}, not ${command.leaderTerm}`);
  return tier;
}

function isRecorded(tier: PartitionTier, { base, end, indexDigest }: TierRange): boolean {
  const found = rangeAt(tier, end - 1);
  return found?.base === base && found.end === end && found.indexDigest === indexDigest;
}

function discontinuity({ tieredEnd }: PartitionTier, base: number, end: number): Refusal {
  return refusal('stale-version', `offsets ${base} to ${end} do not continue the tier, which ends at ${tieredEnd}`);
}

function uploaded(tier: PartitionTier, { range: added, extendsDigest, ...command }: RecordUpload): Verdict {
  if (isRecorded(tier, added)) return null;
  const last = tier.ranges.at(-1);
  const continues =
    extendsDigest === null
      ? added.base === tier.tieredEnd
      : last?.indexDigest === extendsDigest && added.base === last.base;
  if (!continues || added.end <= tier.tieredEnd) return discontinuity(tier, added.base, added.end);
  return { tieredEnd: added.end, ranges: [added], terms: command.terms, spanning: command.spanning };
}

function replaced(tier: PartitionTier, { range: fresh, replacesDigest }: ReplaceTierIndex): Verdict {
  if (isRecorded(tier, fresh)) return null;
  if (isRecorded(tier, { ...fresh, indexDigest: replacesDigest })) return { ranges: [fresh] };
  return refusal('stale-version', `no range from ${fresh.base} to ${fresh.end} has index ${replacesDigest}`);
}

function adopted(tier: PartitionTier, command: AdoptTierRanges): Verdict {
  const { ranges } = command;
  const [first, last] = [ranges[0], ranges.at(-1)];
  if (first === undefined || last === undefined || isRecorded(tier, last))
    return tier.needsListing ? { needsListing: false } : null;
  const logStart = Math.max(tier.logStart, command.logStart);
  const joins = first.base <= logStart || first.base === (rangeAt(tier, first.base)?.base ?? tier.tieredEnd);
  if (!joins || last.end <= tier.tieredEnd) return discontinuity(tier, first.base, last.end);
  return {
    logStart,
    tieredEnd: last.end,
    ranges,
    terms: command.terms,
    spanning: command.spanning,
    needsListing: false,
  };
}

function raised({ backups }: MetadataImage, tier: PartitionTier, command: RaiseLogStart): Verdict {
  const { logStart, lastTerm, clearedHolds } = command;
  if (logStart <= tier.logStart) return null;
  const hold = backups.holds.find(({ id, liftedBecause }) => liftedBecause === null && !clearedHolds.includes(id));
  if (hold !== undefined) return refusal('stale-version', `backup ${hold.id} holds the log start`);
  if (logStart <= tier.tieredEnd) return { logStart };
  return {
    logStart,
    tieredEnd: logStart,
    terms: [{ term: lastTerm, start: logStart - 1 }],
    spanning: command.spanning,
  };
}

/** Readers rely on these rules without checking them. */
function refuseMalformed(tier: PartitionTier): Refusal | null {
  const { logStart, tieredEnd } = tier;
  const invalid = (rule: string): Refusal => refusal('invalid-request', rule);
  if (!isContiguousTier(tier)) return invalid(`the ranges must be contiguous from ${logStart} to ${tieredEnd}`);
  const isAscending = tier.terms.every(({ start }, at) => start < (tier.terms[at + 1]?.start ?? tieredEnd));
  if (!isAscending || (tier.terms[0]?.start ?? tieredEnd) > logStart)
    return invalid(`the terms must be ascending, and cover the offsets from ${logStart} to ${tieredEnd}`);
  if (tier.spanning.some(({ firstOffset }) => firstOffset >= tieredEnd))
    return invalid(`a transaction does not span the tiered end ${tieredEnd}`);
  return null;
}
