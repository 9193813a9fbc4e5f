/** Searches by time: the range by the metadata, the chunk by the index, the record by the batches. Timestamps need not rise. */
import type { TimestampedOffset } from '../../../../storage/index.ts';
import type { Gap, TierRange } from '../../../cluster/metadata/index.ts';
import type { TierSearch, TierUnavailable } from '../../../partition/index.ts';
import { chunkBatches } from '../../format/index.ts';
import type { RangeIndex, TierChunk } from '../../format/index.ts';
import { outsideGaps } from '../gaps.ts';
import { isUnavailable } from './downloads.ts';
import type { Downloads, LoadedChunk, TierSource } from './downloads.ts';

/** All searches of a node share one reader's part of the cache. */
const READER = 'searches';

export class TimeSearch {
  readonly #downloads: Downloads;
  readonly #source: TierSource;
  readonly #search: TierSearch;
  readonly #deadline: number;
  readonly #gaps: readonly Gap[];

  constructor(downloads: Downloads, source: TierSource, search: TierSearch) {
    this.#downloads = downloads;
    this.#source = source;
    this.#search = search;
    this.#deadline = downloads.deadline();
    this.#gaps = downloads.gaps(source);
  }

  async first(
    inBatches: (batches: Buffer) => Promise<TimestampedOffset | null>,
  ): Promise<TimestampedOffset | TierUnavailable | null> {
    const { timestamp } = this.#search;
    for (const range of this.#source.tier.ranges) {
      if (!this.#overlaps(range.base, range.end) || range.maxTimestamp < timestamp) continue;
      const index = await this.#index(range);
      if (isUnavailable(index)) return index;
      for (const chunk of index.chunks) {
        if (!this.#overlaps(chunk.start, chunk.end) || chunk.maxTimestamp < timestamp) continue;
        const loaded = await this.#chunk(range, index, chunk);
        const found = isUnavailable(loaded) ? loaded : await inBatches(loaded.contents);
        if (found !== null) return found;
      }
    }
    return null;
  }

  /** Only the ranges and chunks that cross a bound are downloaded. */
  async largest(): Promise<number | TierUnavailable | null> {
    let largest = this.#search.timestamp - 1;
    for (const range of this.#source.tier.ranges.toReversed()) {
      if (!this.#overlaps(range.base, range.end) || range.maxTimestamp <= largest) continue;
      const found = this.#covers(range.base, range.end) ? range.maxTimestamp : await this.#largestIn(range, largest);
      if (isUnavailable(found)) return found;
      largest = found;
    }
    return largest < this.#search.timestamp ? null : largest;
  }

  async #largestIn(range: TierRange, known: number): Promise<number | TierUnavailable> {
    const index = await this.#index(range);
    if (isUnavailable(index)) return index;
    let largest = known;
    for (const chunk of index.chunks.toReversed()) {
      if (!this.#overlaps(chunk.start, chunk.end) || chunk.maxTimestamp <= largest) continue;
      if (this.#covers(chunk.start, chunk.end)) {
        largest = chunk.maxTimestamp;
        continue;
      }
      const loaded = await this.#chunk(range, index, chunk);
      if (isUnavailable(loaded)) return loaded;
      for (const { header, end } of chunkBatches(loaded.contents))
        if (this.#overlaps(header.baseOffset, end)) largest = Math.max(largest, header.maxTimestamp);
    }
    return largest;
  }

  #overlaps(start: number, end: number): boolean {
    const span = { base: Math.max(start, this.#search.start), end: Math.min(end, this.#search.end) };
    return outsideGaps(span, this.#gaps).length > 0;
  }

  #covers(start: number, end: number): boolean {
    if (this.#gaps.some((gap) => gap.base < end && start < gap.end)) return false;
    return start >= this.#search.start && end <= this.#search.end;
  }

  #index(range: TierRange): Promise<RangeIndex | TierUnavailable> {
    const attempt = (): RangeIndex | TierUnavailable => this.#downloads.index(this.#source, range, READER);
    return this.#downloads.wait(this.#source.partition, attempt, this.#deadline);
  }

  #chunk(range: TierRange, index: RangeIndex, chunk: TierChunk): Promise<LoadedChunk | TierUnavailable> {
    const download = this.#downloads.describe(this.#source, range, index, chunk);
    return this.#downloads.wait(this.#source.partition, () => this.#downloads.chunk(download, READER), this.#deadline);
  }
}
