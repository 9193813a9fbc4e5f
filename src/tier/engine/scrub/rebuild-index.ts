/** Derives from a range's chunks what its lost index said about terms and transactions. */
import { Scheduler } from '../../../../storage/index.ts';
import { tierTermAt } from '../../../cluster/metadata/index.ts';
import type { PartitionTier, TierRange } from '../../../cluster/metadata/index.ts';
import { producerEntryOf } from '../../../partition/index.ts';
import { chunkBatches, describeUnlinked } from '../../format/index.ts';
import type { IndexedAbort, PartitionObjects, RangeIndex, TierChunk, UnlinkedChoice } from '../../format/index.ts';
import { partitionObjects } from '../leader/own-history.ts';
import { Interrupted } from '../leadership.ts';
import { readLocal } from '../local-log.ts';
import { markerOf, RangeDraft } from '../upload/range-draft.ts';
import type { EarlierIndex, Marker, OpenTransaction } from '../upload/range-draft.ts';
import type { DecidedTransaction } from '../upload/spanning.ts';
import { findChunks, isHole, takeUnlinked } from './range-chunks.ts';
import type { ChunkSearch, RangeChunks } from './range-chunks.ts';

export interface RebuiltIndex extends EarlierIndex {
  readonly open: readonly OpenTransaction[];
  /** Those of `aborted` that were open at a hole, and whose outcome nothing tells. */
  readonly unknown: readonly IndexedAbort[];
}

const nameOf = ({ end, indexDigest: digest }: TierRange) => ({ end, digest });

const READ_BYTES = 1 << 20;

/** The work stops, because only the operator can decide on these chunks. */
export class UnlinkedChunks extends Interrupted {}

/** Its methods reject with a `StoreError` or `Interrupted`. */
export class IndexRebuild {
  /** The range's chunks, as far as those that begin below the local start. The disk has the rest. */
  readonly chunks: readonly TierChunk[];
  readonly #search: ChunkSearch;
  readonly #objects: PartitionObjects;
  readonly #tier: PartitionTier;
  readonly #range: TierRange;
  readonly #found: RangeChunks;

  private constructor(search: ChunkSearch, range: TierRange, found: RangeChunks) {
    const { localStart } = search.partition;
    this.#search = search;
    this.#objects = partitionObjects(search.source, search.tier);
    this.#tier = search.tier;
    this.#range = range;
    this.#found = found;
    this.chunks = found.chunks
      .filter(({ start }) => start < localStart)
      .map((chunk) => (isHole(chunk) ? { ...chunk, end: Math.min(chunk.end, localStart) } : chunk));
  }

  /** With `skip`, unlinked chunks count as lost. */
  static async of(search: ChunkSearch, range: TierRange, choice?: UnlinkedChoice): Promise<IndexRebuild> {
    if (choice === 'take') takeUnlinked(range);
    const found = await findChunks(search, range);
    if (found.unlinked.length > 0 && choice !== 'skip') throw new UnlinkedChunks(describeUnlinked(found.unlinked));
    return new IndexRebuild(search, range, found);
  }

  async derive(): Promise<RebuiltIndex> {
    const { clock } = this.#search;
    const { base } = this.#range;
    const before = this.#tier.ranges.find(({ end }) => end === base);
    const previous = before === undefined ? null : await this.#objects.index(nameOf(before));
    const draft = new RangeDraft(base, null, previous?.spanning ?? []);
    const unknown: IndexedAbort[] = [];
    for (const [at, chunk] of this.chunks.entries()) {
      if (isHole(chunk)) {
        const witness = draft.open.size === 0 ? null : at === 0 ? previous : await this.#indexWith(this.chunks[at - 1]);
        const aborted = this.#skip(draft, chunk, witness);
        if (witness === null) unknown.push(...aborted);
        continue;
      }
      const contents = await this.#objects.chunk(chunk);
      if (contents !== null) await Scheduler.of(clock).background.run(draft.add(contents));
      else throw new Interrupted(`the store has just lost offsets ${chunk.start} to ${chunk.end - 1}`);
    }
    const { end, terms, aborted, open } = draft;
    return { end, chunks: this.chunks, terms, aborted, open: [...open.values()], unknown };
  }

  /** The outcomes of the transactions that span the end of the range, from the markers in the later ranges. */
  async decide(open: readonly OpenTransaction[]): Promise<readonly DecidedTransaction[]> {
    const { ranges, tieredEnd, spanning } = this.#tier;
    const markers = new Map<number, Marker>();
    const undecided = (): readonly OpenTransaction[] => open.filter(({ producerId }) => !markers.has(producerId));
    for (const range of ranges.filter(({ base }) => base >= this.#range.end)) {
      if (undecided().length === 0) break;
      const index = await this.#objects.index(nameOf(range));
      for (const chunk of (index ?? (await IndexRebuild.of(this.#search, range)).#found).chunks) {
        if (undecided().length === 0) break;
        if (isHole(chunk) && chunk.start >= this.#search.partition.localStart) {
          await this.#noteLocalMarkers(chunk, markers, undecided);
          continue;
        }
        const contents = isHole(chunk) ? null : await this.#objects.chunk(chunk);
        if (contents !== null) noteMarkers(contents, markers);
        else
          for (const { producerId } of undecided()) {
            const committed = index !== null && !abortsAt(index, producerId, chunk.start);
            markers.set(producerId, { markerOffset: chunk.start, committed });
          }
      }
    }
    return open.map(({ producerId, producerEpoch, firstOffset }) => {
      const committed = spanning.some((each) => each.producerId === producerId && each.committed);
      const marker = markers.get(producerId) ?? { markerOffset: tieredEnd, committed };
      return { producerId, producerEpoch, firstOffset, markerOffset: marker.markerOffset, committed: marker.committed };
    });
  }

  async #noteLocalMarkers(
    { start, end }: TierChunk,
    markers: Map<number, Marker>,
    undecided: () => readonly OpenTransaction[],
  ): Promise<void> {
    const { partition, clock } = this.#search;
    for (let from = start; from < end && undecided().length > 0;) {
      const run = await readLocal(partition, clock, { from, end, bytes: READ_BYTES });
      if (run.end === from) throw new Interrupted(`the log has no whole batch between offsets ${from} and ${end}`);
      noteMarkers(run.contents, markers);
      from = run.end;
    }
  }

  /** An earlier index of the range that lists the chunk. It knows the outcome of each transaction that is open at its end. */
  async #indexWith(chunk: TierChunk | undefined): Promise<RangeIndex | null> {
    for (const { end, digest } of this.#found.indexes.filter((each) => each.end >= (chunk?.end ?? Infinity))) {
      const index = await this.#objects.index({ end, digest });
      if (index?.chunks.some((each) => each.digest === chunk?.digest) === true) return index;
    }
    return null;
  }

  /** The hole may have held markers, so it ends every open transaction. Returns those that it aborts. */
  #skip(draft: RangeDraft, { start, end }: TierChunk, witness: RangeIndex | null): readonly IndexedAbort[] {
    const aborted = [...draft.open.values()]
      .filter(({ producerId }) => witness === null || abortsAt(witness, producerId, start))
      .map(({ producerId, firstOffset }) => ({ producerId, firstOffset, markerOffset: start }));
    const later = this.#tier.terms.filter((each) => each.start > start && each.start < end);
    draft.terms.push({ term: tierTermAt(this.#tier, start) ?? 0, start }, ...later);
    draft.aborted.push(...aborted);
    draft.open.clear();
    draft.end = end;
    return aborted;
  }
}

/** Whether the producer's transaction that is open just before `offset` was aborted. */
function abortsAt({ aborted }: RangeIndex, producerId: number, offset: number): boolean {
  return aborted.some(
    (each) => each.producerId === producerId && each.firstOffset < offset && offset <= each.markerOffset,
  );
}

/** Keeps the first marker of each producer. */
function noteMarkers(contents: Buffer, markers: Map<number, Marker>): void {
  for (const { header, at } of chunkBatches(contents)) {
    const marker = header.control ? markerOf(producerEntryOf(contents.subarray(at, at + header.size), header)) : null;
    if (marker !== null) markers.getOrInsert(marker.producerId, marker);
  }
}
