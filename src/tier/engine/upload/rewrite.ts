/**
 * Plans how to write a recorded range again, after the store has lost a chunk or both copies of its index. The objects in the store
 * supply what lies below the local start, and the disk the rest.
 */
import { tierTermAt } from '../../../cluster/metadata/index.ts';
import type { PartitionTier, TierRange } from '../../../cluster/metadata/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { chunkAt, compareBefore, loadChunk, loadIndex } from '../../format/index.ts';
import type { IndexName, RangeIndex, TierChunk } from '../../format/index.ts';
import type { TierContext } from '../context.ts';
import { isNeeded } from '../gaps.ts';
import { ledHistory, partitionObjects, recordedHistory } from '../leader/own-history.ts';
import type { Leadership } from '../leadership.ts';
import { indexesFrom, isHole, isIndexOf } from '../scrub/range-chunks.ts';
import type { ChunkSearch, ListableSource } from '../scrub/range-chunks.ts';
import { IndexRebuild, UnlinkedChunks } from '../scrub/rebuild-index.ts';
import { readGivenUp, replaceChunk } from './given-up.ts';
import type { UploadPlan } from './range-writer.ts';

export const indexNameOf = ({ end, indexDigest, indexBytes }: TierRange): Required<IndexName> => ({
  end,
  digest: indexDigest,
  bytes: indexBytes,
});

export const sourceOf = ({ host, store }: TierContext, { signal }: Leadership): ListableSource => ({
  store: store.uploads,
  crypto: host.options.ports.crypto,
  signal,
});

/** For a range that only has to name another previous index. It keeps its chunks if its own index is intact. */
export async function planRelink(context: TierContext, led: Leadership, range: TierRange): Promise<UploadPlan | null> {
  const loaded = await loadIndex(sourceOf(context, led), led.place, indexNameOf(range));
  if (loaded.kind !== 'loaded') return planRewrite(context, led, range);
  const { spanning, aborted, end } = loaded.index;
  // The markers after a trimmed range are not on disk either.
  const knownSpanning = (end < led.partition.localStart ? spanning : []).map((each) => {
    const abort = aborted.findLast(({ producerId }) => !each.committed && producerId === each.producerId);
    return { ...each, markerOffset: abort?.markerOffset ?? end };
  });
  return { ...wholeRange(range), earlier: loaded.index, open: spanning, knownSpanning };
}

/** Null if some of its records are neither on disk, nor in an object, nor given up. */
export async function planRewrite(context: TierContext, led: Leadership, range: TierRange): Promise<UploadPlan | null> {
  const [{ base }, whole] = [range, wholeRange(range)];
  const [from, { localStart }] = [Math.max(base, led.tier.logStart), led.partition];
  if (from < localStart) {
    const own = await loadIndex(sourceOf(context, led), led.place, indexNameOf(range));
    if (own.kind !== 'loaded') return planRebuild(context, led, range);
    const found = await earlierIndex(context, led, range);
    const earlier = found && (await withWholeChunk(context, led, found));
    if (earlier !== null) return { ...whole, earlier, open: earlier.spanning };
    if (range.end <= localStart || readGivenUp(context, led, from) === null) return null;
  }
  const previous = led.tier.ranges.findLast((each) => each.end === base);
  const loaded = previous && (await loadIndex(sourceOf(context, led), led.place, indexNameOf(previous)));
  return { ...whole, earlier: null, open: loaded?.kind === 'loaded' ? loaded.index.spanning : [] };
}

export function chunkSearch(
  { host }: TierContext,
  source: ListableSource,
  tier: PartitionTier,
  partition: Partition,
): ChunkSearch {
  return {
    source,
    tier,
    partition,
    clock: host.options.ports.clock,
    isNeeded: (span) => isNeeded(host.image(), tier, span),
  };
}

/** Null while it lacks linked chunks, because the recorded index must stay the one that names them if they are put back. */
async function planRebuild(context: TierContext, led: Leadership, range: TierRange): Promise<UploadPlan | null> {
  const search = chunkSearch(context, sourceOf(context, led), led.tier, led.partition);
  try {
    const rebuild = await IndexRebuild.of(search, range);
    if (rebuild.chunks.some((chunk) => isHole(chunk) && search.isNeeded({ base: chunk.start, end: chunk.end })))
      return null;
    const earlier = await rebuild.derive();
    const knownSpanning = range.end < led.partition.localStart ? await rebuild.decide(earlier.open) : [];
    return { ...wholeRange(range), earlier, open: earlier.open, knownSpanning };
  } catch (error) {
    if (error instanceof UnlinkedChunks) return null;
    throw error;
  }
}

/** The chunk that spans the local start cannot be put back from the disk alone. */
async function withWholeChunk(context: TierContext, led: Leadership, index: RangeIndex): Promise<RangeIndex | null> {
  const { localStart } = led.partition;
  const chunk = chunkAt(index, localStart);
  if (chunk === undefined || chunk.start === localStart) return index;
  const loaded = await loadChunk(sourceOf(context, led), led.place, chunk);
  return loaded.kind === 'loaded' ? index : replaceChunk(context, led, index, chunk);
}

/** Another `startedAt` tells every node that this is no extension, so that no earlier check counts for it. */
function wholeRange({ base, end, startedAt }: TierRange): Omit<UploadPlan, 'earlier' | 'open'> {
  return { base, startedAt: startedAt + 1, knownSpanning: [], dueEnd: end, end, bytesMax: null };
}

/** The shortest index of the range that reaches the local start. Whatever it lacks is uploaded and checked anew. */
async function earlierIndex(context: TierContext, led: Leadership, range: TierRange): Promise<RangeIndex | null> {
  for await (const name of indexesFrom(sourceOf(context, led), led.tier, led.partition.localStart)) {
    if (name.end > range.end) break;
    const loaded = await loadIndex(sourceOf(context, led), led.place, name);
    if (loaded.kind !== 'loaded') continue;
    const { index } = loaded;
    const isOfRange = name.digest === range.indexDigest || isIndexOf(range, index);
    if (!isOfRange || !(await isSameLog(context, led, index))) continue;
    if (await hasTrimmedChunks(context, led, index)) return index;
  }
  return null;
}

/** Another history may have the same terms, so the last record is compared too, if both copies of it can be read. */
async function isSameLog(context: TierContext, led: Leadership, index: RangeIndex): Promise<boolean> {
  if (index.terms.at(-1)?.term !== tierTermAt(led.tier, index.end - 1)) return false;
  const objects = partitionObjects(sourceOf(context, led), led.place);
  const own = ledHistory(recordedHistory(objects, led.tier), led.partition, context.host.options.ports.clock);
  return (await compareBefore(objects, own, index, index.end)).kind !== 'conflict';
}

/** It may be from an attempt that was never recorded. Nobody has then read back the chunks that the attempt added. */
async function hasTrimmedChunks(context: TierContext, led: Leadership, { chunks, from }: RangeIndex): Promise<boolean> {
  const isOnlyInStore = ({ start, end }: TierChunk): boolean =>
    isNeeded(context.host.image(), led.tier, { base: start, end: Math.min(end, led.partition.localStart) });
  for (const chunk of chunks.filter((each) => each.end > from && isOnlyInStore(each)))
    if ((await loadChunk(sourceOf(context, led), led.place, chunk)).kind !== 'loaded') return false;
  return true;
}
