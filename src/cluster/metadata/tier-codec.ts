/** The records and state of tiered storage as protobuf messages. */
import { AssertionError } from '../../../raft/index.ts';
import type { flotilla } from '../../generated/metadata.js';
import { PersistentMap } from './persistent-map.ts';
import { rangeBytes, withPartitionTier } from './tier-apply.ts';
import { NO_TIERS } from './tiers.ts';
import type { PartitionTier, TierChanged, TierRecord, Tiers } from './tiers.ts';

type RecordMessage = flotilla.metadata.TierRecord.$Properties;
type PartitionMessage = flotilla.metadata.PartitionTier.$Properties;
type TiersMessage = flotilla.metadata.Tiers.$Properties;
type PartitionFields = Omit<TierChanged, 'kind'>;

function writePartition(tier: PartitionFields): PartitionMessage {
  const { topicId, partition, logStart, tieredEnd, ranges, terms, spanning, needsListing, isAfterOutage } = tier;
  return {
    topicId,
    partition,
    logStart,
    tieredEnd,
    ranges: [...ranges],
    terms: [...terms],
    spanning: [...spanning],
    needsListing,
    isAfterOutage,
  };
}

function readPartition(message: PartitionMessage): PartitionFields {
  return {
    topicId: message.topicId ?? '',
    partition: message.partition ?? 0,
    logStart: message.logStart ?? 0,
    tieredEnd: message.tieredEnd ?? 0,
    needsListing: message.needsListing ?? false,
    isAfterOutage: message.isAfterOutage ?? false,
    ranges: (message.ranges ?? []).map((each) => ({
      base: each.base ?? 0,
      end: each.end ?? 0,
      indexDigest: each.indexDigest ?? '',
      indexBytes: each.indexBytes ?? 0,
      bytes: each.bytes ?? 0,
      maxTimestamp: each.maxTimestamp ?? 0,
      startedAt: each.startedAt ?? 0,
      ...(each.digestSum ? { digestSum: each.digestSum } : {}),
    })),
    terms: (message.terms ?? []).map(({ term, start }) => ({ term: term ?? 0, start: start ?? 0 })),
    spanning: (message.spanning ?? []).map((each) => ({
      producerId: each.producerId ?? 0,
      producerEpoch: each.producerEpoch ?? 0,
      firstOffset: each.firstOffset ?? 0,
      committed: each.committed ?? false,
    })),
  };
}

export function writeTierRecord(record: TierRecord): RecordMessage {
  switch (record.kind) {
    case 'tier-set':
      return { set: { topicId: record.topicId, tierId: record.tierId } };
    case 'tier-changed':
      return { changed: writePartition(record) };
    case 'tier-store-set':
      return { storeId: record.storeId };
    case 'tier-forgotten':
      return { forgottenTierId: record.tierId };
    case 'tier-barred':
      return { barredTopicId: record.topicId };
  }
}

export function readTierRecord({ set, changed, storeId, forgottenTierId, barredTopicId }: RecordMessage): TierRecord {
  if (changed) return { kind: 'tier-changed', ...readPartition(changed) };
  if (set) return { kind: 'tier-set', topicId: set.topicId ?? '', tierId: set.tierId || null };
  if (storeId) return { kind: 'tier-store-set', storeId };
  if (forgottenTierId) return { kind: 'tier-forgotten', tierId: forgottenTierId };
  if (barredTopicId) return { kind: 'tier-barred', topicId: barredTopicId };
  throw new AssertionError('unknown kind of tier record');
}

/** Each piece of a snapshot has about this many ranges. */
const RANGES_PER_PIECE = 1024;

/** A partition with many ranges continues over several pieces, so that no step of a snapshot is long. */
export function* writeTiers({ storeId, retired, partitions }: Tiers): Generator<TiersMessage> {
  if (storeId !== null || retired.size > 0) yield { storeId, retired: [...retired.values()] };
  let piece: PartitionMessage[] = [];
  let size = 0;
  for (const tier of partitions.values()) {
    for (const part of partsOf(tier)) {
      piece.push(part);
      size += (part.ranges?.length ?? 0) + 1;
      if (size < RANGES_PER_PIECE) continue;
      yield { partitions: piece };
      [piece, size] = [[], 0];
    }
  }
  if (piece.length > 0) yield { partitions: piece };
}

/** Only the first part has a tier id. */
function* partsOf(tier: PartitionTier): Generator<PartitionMessage> {
  const { ranges, tierId } = tier;
  yield { ...writePartition({ ...tier, ranges: ranges.slice(0, RANGES_PER_PIECE) }), tierId };
  for (let at = RANGES_PER_PIECE; at < ranges.length; at += RANGES_PER_PIECE)
    yield { ranges: ranges.slice(at, at + RANGES_PER_PIECE) };
}

export function readTiers(pieces: readonly TiersMessage[]): Tiers {
  if (pieces.length === 0) return NO_TIERS;
  const retired = pieces
    .flatMap((piece) => piece.retired ?? [])
    .map(({ id, topicName, partitions, bytes }) => ({
      id: id ?? '',
      topicName: topicName ?? '',
      partitions: partitions ?? 0,
      bytes: bytes ?? 0,
    }));
  let tiers: Tiers = {
    ...NO_TIERS,
    storeId: pieces[0]?.storeId || null,
    retired: PersistentMap.from(retired.map((each) => [each.id, each])),
  };
  for (const message of joinedParts(pieces.flatMap((piece) => piece.partitions ?? []))) {
    const fields = readPartition(message);
    tiers = withPartitionTier(tiers, { tierId: message.tierId ?? '', ...fields, bytes: rangeBytes(fields.ranges) });
  }
  return tiers;
}

function joinedParts(parts: readonly PartitionMessage[]): readonly PartitionMessage[] {
  const joined: PartitionMessage[] = [];
  for (const part of parts) {
    if (part.tierId) joined.push(part);
    else joined.at(-1)?.ranges?.push(...(part.ranges ?? []));
  }
  return joined;
}
