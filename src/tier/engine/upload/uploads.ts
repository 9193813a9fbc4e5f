/** What the uploads of all partitions of a node share: their turns, and a cache of indexes. */
import type { TierRange } from '../../../cluster/metadata/index.ts';
import type { RangeIndex } from '../../format/index.ts';
import type { TierContext } from '../context.ts';
import type { TierSizes } from '../sizes.ts';
import { SharedLane } from '../store/index.ts';
import { RangeWriter } from './range-writer.ts';

/** Partitions take turns in the order in which they became due. */
const UPLOADS_MAX = 16;
/** Of encoded indexes. Busy partitions stay in it, and the others download their last index before they extend it. */
const CACHE_BYTES = 2 << 20;

export class Uploads {
  readonly context: TierContext;
  readonly sizes: TierSizes;
  readonly writer: RangeWriter;
  readonly turns = new SharedLane(UPLOADS_MAX);
  /** By digest, oldest first. */
  readonly #indexes = new Map<string, { readonly index: RangeIndex; readonly bytes: number }>();
  #cachedBytes = 0;

  constructor(context: TierContext, sizes: TierSizes) {
    this.context = context;
    this.sizes = sizes;
    this.writer = new RangeWriter(context, sizes);
  }

  cachedIndex({ indexDigest }: TierRange): RangeIndex | undefined {
    return this.#indexes.get(indexDigest)?.index;
  }

  cache({ indexDigest, indexBytes }: TierRange, index: RangeIndex, replaced: TierRange | null): void {
    for (const digest of [indexDigest, replaced?.indexDigest]) if (digest !== undefined) this.#forget(digest);
    this.#indexes.set(indexDigest, { index, bytes: indexBytes });
    this.#cachedBytes += indexBytes;
    for (const digest of this.#indexes.keys()) {
      if (this.#cachedBytes <= CACHE_BYTES) break;
      this.#forget(digest);
    }
  }

  #forget(digest: string): void {
    this.#cachedBytes -= this.#indexes.get(digest)?.bytes ?? 0;
    this.#indexes.delete(digest);
  }
}
