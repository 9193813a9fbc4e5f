/** Reads the indexes that the store has above a partition's tiered end. */
import { forEachConcurrently } from '../../../../storage/index.ts';
import type { MetadataImage, TierRange } from '../../../cluster/metadata/index.ts';
import { listPages } from '../../../platform/ports/index.ts';
import type { ObjectStore } from '../../../platform/ports/index.ts';
import { loadBothCopies, loadIndex, offsetPrefix, parseKey, partitionPrefix } from '../../format/index.ts';
import type { ObjectName, ObjectSource, RangeIndex, TierPlace } from '../../format/index.ts';
import { putObject } from '../put.ts';
import { rangeOf } from '../recorded-range.ts';
import { indexNameOf } from '../upload/rewrite.ts';

const DOWNLOADS_MAX = 4;

/** An index without its chunks and aborted transactions. */
export interface Upload extends Pick<
  RangeIndex,
  'logStart' | 'uploaderTerm' | 'from' | 'previous' | 'terms' | 'spanning'
> {
  readonly range: TierRange;
}

export class ListedUploads {
  readonly #source: ObjectSource & { readonly store: ObjectStore };
  readonly #place: TierPlace;
  readonly #image: () => MetadataImage;
  /** By digest. An attempt that the store interrupts does not begin again. */
  readonly #loaded = new Map<string, Upload>();

  constructor(source: ObjectSource & { readonly store: ObjectStore }, place: TierPlace, image: () => MetadataImage) {
    this.#image = image;
    this.#source = source;
    this.#place = place;
  }

  /** The readable ones. It also follows `previous`, in case the listing omits a key. Rejects with `StoreError`. */
  async above(tieredEnd: number): Promise<readonly Upload[]> {
    const tried = new Set<string>();
    const isNew = ({ end, digest }: ObjectName): boolean =>
      end > tieredEnd && !tried.has(digest) && !!tried.add(digest);
    for (let names = (await this.#list(tieredEnd)).filter(isNew); names.length > 0;) {
      await forEachConcurrently(names, DOWNLOADS_MAX, (name) => this.#load(name));
      names = names.flatMap(({ digest }) => this.#loaded.get(digest)?.previous ?? []).filter(isNew);
    }
    return [...tried].flatMap((digest) => this.#loaded.get(digest) ?? []);
  }

  /** An uploader may have stopped between the two copies of an index. Rejects with `StoreError`. */
  async writeMissingCopies(ranges: readonly TierRange[]): Promise<void> {
    await forEachConcurrently(ranges, DOWNLOADS_MAX, async (range) => {
      const [good, other] = await loadBothCopies(this.#source, this.#place, indexNameOf(range));
      if (good.kind === 'loaded' && other.kind !== 'loaded')
        await putObject(this.#source.store, { key: other.key, digest: range.indexDigest, contents: good.contents });
    });
  }

  async #list(tieredEnd: number): Promise<readonly ObjectName[]> {
    const names: ObjectName[] = [];
    const after = offsetPrefix(this.#place, tieredEnd + 1);
    for await (const { objects } of listPages(this.#source.store, partitionPrefix(this.#place), { after }))
      for (const { key } of objects) {
        const parsed = parseKey(key);
        if (parsed?.kind === 'index') names.push(parsed);
      }
    return names;
  }

  async #load(name: ObjectName): Promise<void> {
    if (this.#loaded.has(name.digest)) return;
    const loaded = await loadIndex(this.#source, this.#place, name);
    if (loaded.kind !== 'loaded') return;
    const { logStart, uploaderTerm, from, previous, terms, spanning } = loaded.index;
    const range = rangeOf(loaded.index, name.digest, loaded.contents.length, this.#image());
    this.#loaded.set(name.digest, { logStart, uploaderTerm, from, previous, terms, spanning, range });
  }
}
