/** Reads a span of a partition from the store, and names the offsets that no object holds. */
import type { PartitionTier, TierRange } from '../../../cluster/metadata/index.ts';
import { chunkBatches, loadChunk, loadIndex } from '../../format/index.ts';
import type { IndexedAbort, ObjectSource, TierChunk, UnlinkedChoice } from '../../format/index.ts';
import type { Span } from '../gaps.ts';
import { indexNameOf } from '../upload/rewrite.ts';
import { isHole } from './range-chunks.ts';
import type { ChunkSearch } from './range-chunks.ts';
import { IndexRebuild } from './rebuild-index.ts';

const PARALLEL_DOWNLOADS = 4;

export type Piece =
  /** Before the other pieces of a range. They then follow from its chunks, and `unknown` lists the outcomes that those lack. */
  | {
      readonly kind: 'index-lost';
      readonly range: TierRange;
      readonly reason: string;
      readonly unknown: readonly IndexedAbort[];
    }
  /** Before the batches of a range. */
  | { readonly kind: 'index'; readonly aborted: readonly IndexedAbort[] }
  | { readonly kind: 'batches'; readonly batches: readonly Uint8Array[] }
  | ({ readonly kind: 'lost'; readonly reason: string; readonly objectEnd: number } & Span);

/** In the order of the log. `span` ends at most at the local start. Fails with a `StoreError` or `Interrupted`. */
export async function* scanStore(search: ChunkSearch, span: Span, choice?: UnlinkedChoice): AsyncGenerator<Piece> {
  const { source, tier } = search;
  for (const range of tier.ranges) {
    if (range.end <= span.base || range.base >= span.end) continue;
    const loaded = await loadIndex(source, tier, indexNameOf(range));
    const index =
      loaded.kind === 'loaded'
        ? { ...loaded.index, unknown: [] }
        : await (await IndexRebuild.of(search, range, choice)).derive();
    if (loaded.kind !== 'loaded') yield { kind: 'index-lost', range, reason: loaded.reason, unknown: index.unknown };
    yield { kind: 'index', aborted: index.aborted };
    const chunks = index.chunks.filter(({ start, end }) => end > span.base && start < span.end);
    for (let at = 0; at < chunks.length; at += PARALLEL_DOWNLOADS) {
      const next = chunks.slice(at, at + PARALLEL_DOWNLOADS);
      yield* await Promise.all(next.map((chunk) => readChunk(source, tier, chunk, span)));
    }
  }
}

async function readChunk(source: ObjectSource, tier: PartitionTier, chunk: TierChunk, span: Span): Promise<Piece> {
  if (isHole(chunk))
    return lost(
      span,
      chunk,
      `no linked chunk holds offsets ${chunk.start} to ${chunk.end - 1}, and their index is lost`,
    );
  const loaded = await loadChunk(source, tier, chunk);
  if (loaded.kind !== 'loaded') return lost(span, chunk, loaded.reason);
  const batches = [...chunkBatches(loaded.contents)]
    .filter(({ header, end }) => end > span.base && header.baseOffset < span.end)
    .map(({ header, at }) => loaded.contents.subarray(at, at + header.size));
  return { kind: 'batches', batches };
}

function lost(span: Span, { start, end }: TierChunk, reason: string): Piece {
  return { kind: 'lost', base: Math.max(start, span.base), end: Math.min(end, span.end), reason, objectEnd: end };
}
