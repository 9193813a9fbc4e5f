/**
 * Finds the chunks of a range whose index is lost, by the rule in `format/unlinked.ts`. Their keys give each end and digest, and their
 * batches the rest. The store may also have chunks of failed attempts, of deposed leaders and of another history.
 */
import type { Clock } from '../../../../storage/index.ts';
import { tierTermAt } from '../../../cluster/metadata/index.ts';
import type { PartitionTier, TierRange } from '../../../cluster/metadata/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { listPages } from '../../../platform/ports/index.ts';
import type { ObjectStore } from '../../../platform/ports/index.ts';
import {
  CHUNK_BYTES_MAX,
  chunkBatches,
  compareBatches,
  loadChunk,
  offsetPrefix,
  parseKey,
  partitionPrefix,
  runWithSum,
  undisputedChunks,
  widestCover,
} from '../../format/index.ts';
import type { ObjectName, ObjectSource, RangeIndex, TierChunk, TierKey } from '../../format/index.ts';
import type { Span } from '../gaps.ts';
import { localBatches, partitionObjects } from '../leader/own-history.ts';

export type ListableSource = ObjectSource & { readonly store: Pick<ObjectStore, 'list'> };

export interface ChunkSearch {
  readonly source: ListableSource;
  readonly clock: Clock;
  readonly tier: PartitionTier;
  /** Its leader. */
  readonly partition: Partition;
  /** Whether some of these records have been neither deleted nor given up. */
  isNeeded(span: Span): boolean;
}

export interface RangeChunks {
  /** They cover the range in order. Offsets without a linked chunk have one for which {@link isHole} is true. */
  readonly chunks: readonly TierChunk[];
  /** They lie in those holes, and may have the only copy of records that are needed. Ascending by end. */
  readonly unlinked: readonly TierChunk[];
  /** The earlier indexes of the range. */
  readonly indexes: readonly ObjectName[];
}

/** A listing may omit keys. */
const LISTINGS = 2;
/** Each time a range is written again, its `startedAt` rises by one. */
const REWRITES_MAX = 100;
const NO_DIGEST = '0'.repeat(64);

/** What a repeated search does not download again, by digest. */
interface Known {
  /** Null if the metadata contradicts it. */
  readonly chunks: Map<string, TierChunk | null>;
  /** Whether each is an earlier index of the range. */
  readonly indexes: Map<string, boolean>;
  /** The chunks that any of those indexes lists. */
  readonly listed: Map<string, TierChunk>;
  /** Those that an earlier index of the range lists, or that the local log vouches for. */
  readonly linked: Set<string>;
}

const knownOf = new WeakMap<TierRange, Known>();
const taken = new WeakSet<TierRange>();

export const isHole = ({ digest }: TierChunk): boolean => digest === NO_DIGEST;

/** The operator's choice. It holds on this node, until the range has a new index. */
export function takeUnlinked(range: TierRange): void {
  taken.add(range);
}

export function isIndexOf({ base, startedAt }: TierRange, { start, createdMs }: RangeIndex): boolean {
  return start === base && createdMs <= startedAt && startedAt < createdMs + REWRITES_MAX;
}

/** A fork begins with a new term, so only a leader of release 0.9 can have extended the other side's range. */
function isOfFirstUploader({ lossTerm, start, from, uploaderTerm, terms }: RangeIndex): boolean {
  return lossTerm !== undefined || from === start || uploaderTerm === terms[0]?.term;
}

/** Rejects with a `StoreError`, or if the log cannot be read. */
export async function findChunks(search: ChunkSearch, range: TierRange): Promise<RangeChunks> {
  const { source, tier, partition } = search;
  const keys = await listRange(source, tier, range);
  const known = knownOf.getOrInsert(range, {
    chunks: new Map(),
    indexes: new Map(),
    listed: new Map(),
    linked: new Set(),
  });
  const found: TierChunk[] = [];
  for (const { end, digest } of keys.filter(({ kind }) => kind === 'chunk')) {
    const name = { start: range.base, end, digest, bytes: CHUNK_BYTES_MAX, maxTimestamp: -1 };
    const loaded = known.chunks.has(digest) ? null : await loadChunk(source, tier, name);
    if (loaded?.kind === 'loaded') known.chunks.set(digest, inspect(loaded.contents, name, tier, range));
    found.push(...[known.chunks.get(digest) ?? []].flat());
  }
  const indexes = keys.filter(({ kind }) => kind === 'index');
  const digests = await linkedDigests(search, range, known, found, indexes);
  // The first chunk stands for the deleted ones before it.
  const usable = found
    .filter(({ end }) => end > tier.logStart)
    .map((chunk) => (chunk.start <= tier.logStart ? { ...chunk, start: range.base } : chunk));
  const linked = widestCover(usable.filter(({ digest }) => digests.has(digest)));
  const others = usable.filter(({ start, end }) => !linked.some((each) => each.start < end && start < each.end));
  const unlinked = others.filter(({ start, end }) =>
    search.isNeeded({ base: start, end: Math.min(end, partition.localStart) }),
  );
  if (!taken.has(range))
    return {
      chunks: withHoles(linked, range),
      unlinked,
      indexes: indexes.filter(({ digest }) => known.indexes.get(digest) === true),
    };
  const objects = partitionObjects(source, tier);
  const { chunks } = await undisputedChunks(others, range.end, (chunk) => objects.chunk(chunk));
  return {
    chunks: withHoles(
      [...linked, ...chunks].sort((a, b) => a.end - b.end),
      range,
    ),
    unlinked: [],
    indexes,
  };
}

/** The whole run that the metadata's sum identifies. Without one, what earlier indexes and the local log vouch for. */
async function linkedDigests(
  search: ChunkSearch,
  range: TierRange,
  known: Known,
  found: readonly TierChunk[],
  indexes: readonly ObjectName[],
): Promise<ReadonlySet<string>> {
  const { source, tier } = search;
  const inLog = new Set<string>();
  for (const chunk of found) if (await equalsLog(search, chunk)) inLog.add(chunk.digest);
  for (const { end, digest } of indexes.filter((each) => !known.indexes.has(each.digest))) {
    const index = await partitionObjects(source, tier).index({ end, digest });
    if (index === null) continue;
    // A range that was adopted without its index has no size, and its start time is a guess.
    const isEarlier = range.bytes > 0 && isIndexOf(range, index) && isOfFirstUploader(index);
    const count = isEarlier ? Infinity : index.chunks.findLastIndex((chunk) => inLog.has(chunk.digest)) + 1;
    known.indexes.set(digest, isEarlier);
    for (const chunk of index.chunks) known.listed.set(chunk.digest, chunk);
    for (const chunk of index.chunks.slice(0, count)) known.linked.add(chunk.digest);
  }
  const start = Math.max(range.base, tier.logStart);
  const run =
    range.digestSum === undefined
      ? []
      : runWithSum([...found, ...known.listed.values()], start, range.end, range.digestSum);
  return run.length > 0 ? new Set(run.map(({ digest }) => digest)) : known.linked.union(inLog);
}

/** Whether the chunk holds the local start, and has the log's batches from there on. */
async function equalsLog({ source, tier, partition, clock }: ChunkSearch, chunk: TierChunk): Promise<boolean> {
  const { localStart } = partition;
  if (chunk.start > localStart || chunk.end <= localStart) return false;
  const stored = await partitionObjects(source, tier).chunk(chunk);
  const first = await localBatches(partition, clock, localStart, 1);
  const local = await localBatches(partition, clock, localStart, chunk.bytes);
  if (stored === null || first === null || local === null) return false;
  return first.length > 0 && stored.includes(first) && compareBatches(local, stored).kind === 'equal';
}

/** The indexes that end at or above `end`. */
export async function* indexesFrom(source: ListableSource, tier: PartitionTier, end: number): AsyncGenerator<TierKey> {
  const call = { after: offsetPrefix(tier, end), signal: source.signal };
  for await (const { objects } of listPages(source.store, partitionPrefix(tier), call))
    yield* objects.flatMap(({ key }) => parseKey(key) ?? []).filter(({ kind }) => kind === 'index');
}

/** Ascending by end. */
async function listRange({ store, signal }: ListableSource, tier: PartitionTier, range: TierRange): Promise<TierKey[]> {
  const keys = new Map<string, TierKey>();
  const call = { after: offsetPrefix(tier, range.base + 1), signal };
  for (let left = LISTINGS; left > 0; left -= 1)
    for await (const { objects } of listPages(store, partitionPrefix(tier), call)) {
      const page = objects.flatMap(({ key }) => parseKey(key) ?? []);
      for (const key of page) if (key.end <= range.end) keys.set(key.digest, key);
      if (page.some(({ end }) => end > range.end)) break;
    }
  return [...keys.values()].sort((a, b) => a.end - b.end);
}

/** Null if the metadata contradicts it. */
function inspect(contents: Buffer, name: TierChunk, tier: PartitionTier, range: TierRange): TierChunk | null {
  const batches = [...chunkBatches(contents)];
  const first = batches[0]?.header.baseOffset ?? name.end;
  const maxTimestamp = batches.reduce((most, { header }) => Math.max(most, header.maxTimestamp), -1);
  const hasTerms = batches.every(({ header, end }) => (tierTermAt(tier, end - 1) ?? header.term) === header.term);
  // A range that was adopted without its index has no size, and its terms and timestamp are guesses.
  const fits = range.bytes === 0 || (hasTerms && maxTimestamp <= range.maxTimestamp);
  const isWithin = (batches[0]?.end ?? 0) > range.base && batches.at(-1)?.end === name.end;
  return fits && isWithin
    ? { ...name, start: Math.max(first, range.base), bytes: contents.length, maxTimestamp }
    : null;
}

function withHoles(chunks: readonly TierChunk[], { base, end }: TierRange): readonly TierChunk[] {
  const covered = chunks.flatMap((chunk, at) => [...hole(chunks[at - 1]?.end ?? base, chunk.start), chunk]);
  return [...covered, ...hole(chunks.at(-1)?.end ?? base, end)];
}

function hole(start: number, end: number): readonly TierChunk[] {
  return start < end ? [{ start, end, digest: NO_DIGEST, bytes: 0, maxTimestamp: -1 }] : [];
}
