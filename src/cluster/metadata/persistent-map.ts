/**
 * An immutable map with string keys, for the large maps of the metadata image. It iterates in insertion order, like `Map`.
 * `with` and `without` take logarithmic time, and `changes` takes time proportional to the difference between two versions.
 */
import { SparseArray } from './sparse-array.ts';

interface Entry<V> {
  readonly key: string;
  readonly value: V;
  /** Rank in insertion order. */
  readonly rank: number;
}

/** At least one side is defined. */
export interface Change<V> {
  readonly before: V | undefined;
  readonly after: V | undefined;
}

const BUCKETS = 2 ** 15;
const SPARE_RANKS = 1000;

export class PersistentMap<V> implements ReadonlyMap<string, V> {
  readonly size: number;
  readonly #buckets: SparseArray<readonly Entry<V>[]>;
  readonly #ranked: SparseArray<Entry<V>>;
  readonly #nextRank: number;
  #copy: Map<string, V> | null = null;

  private constructor(
    buckets: SparseArray<readonly Entry<V>[]>,
    ranked: SparseArray<Entry<V>>,
    size: number,
    nextRank: number,
  ) {
    this.#buckets = buckets;
    this.#ranked = ranked;
    this.size = size;
    this.#nextRank = nextRank;
    // Deep comparisons ignore private fields, and would find any two maps of one size equal.
    Object.defineProperty(this, 'contents', { enumerable: true, get: PersistentMap.#contents });
  }

  /** Returns `entries` itself if it is a persistent map. */
  static from<V>(entries: Iterable<readonly [string, V]> = []): PersistentMap<V> {
    if (entries instanceof PersistentMap) return entries as PersistentMap<V>;
    let map = new PersistentMap<V>(new SparseArray(), new SparseArray(), 0, 0);
    for (const [key, value] of entries) map = map.with(key, value);
    return map;
  }

  /** Removals in the order of `before`, then additions and replacements in the order of `after`. Values compare by identity. */
  static changes<V>(before: ReadonlyMap<string, V>, after: ReadonlyMap<string, V>): readonly Change<V>[] {
    if (before === after) return [];
    const removed: Change<V>[] = [];
    const written: Change<V>[] = [];
    // Maps without a common ancestor rank a key differently, so a difference in rank only names a key to look up.
    PersistentMap.from(before).#ranked.compare(PersistentMap.from(after).#ranked, (old, current) => {
      if (old !== undefined && !after.has(old.key)) removed.push({ before: old.value, after: undefined });
      if (current === undefined) return;
      const previous = before.get(current.key);
      if (previous !== current.value) written.push({ before: previous, after: current.value });
    });
    return [...removed, ...written];
  }

  static #contents<V>(this: PersistentMap<V>): ReadonlyMap<string, V> {
    return this.#asMap();
  }

  get(key: string): V | undefined {
    return this.#find(key)?.value;
  }

  has(key: string): boolean {
    return this.#find(key) !== undefined;
  }

  with(key: string, value: V): PersistentMap<V> {
    // Renumbering keeps the ranks small when keys come and go. Its cost is spread over the insertions since the last time.
    if (this.#nextRank > 4 * this.size + SPARE_RANKS) return PersistentMap.from(this.entries()).with(key, value);
    const old = this.#find(key);
    const entry = { key, value, rank: old?.rank ?? this.#nextRank };
    const added = old === undefined ? 1 : 0;
    const ranked = this.#ranked.with(entry.rank, entry);
    return new PersistentMap(this.#bucketsWith(key, [entry]), ranked, this.size + added, this.#nextRank + added);
  }

  without(key: string): PersistentMap<V> {
    const old = this.#find(key);
    if (old === undefined) return this;
    const ranked = this.#ranked.with(old.rank, undefined);
    return new PersistentMap(this.#bucketsWith(key, []), ranked, this.size - 1, this.#nextRank);
  }

  keys(): MapIterator<string> {
    return this.#asMap().keys();
  }

  values(): MapIterator<V> {
    return this.#asMap().values();
  }

  entries(): MapIterator<[string, V]> {
    return this.#asMap().entries();
  }

  [Symbol.iterator](): MapIterator<[string, V]> {
    return this.entries();
  }

  forEach(visit: (value: V, key: string, map: ReadonlyMap<string, V>) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }

  #find(key: string): Entry<V> | undefined {
    const bucket = this.#buckets.get(bucketOf(key));
    if (bucket !== undefined) for (const entry of bucket) if (entry.key === key) return entry;
    return undefined;
  }

  #bucketsWith(key: string, entries: readonly Entry<V>[]): SparseArray<readonly Entry<V>[]> {
    const index = bucketOf(key);
    const bucket = entries.concat(this.#buckets.get(index)?.filter((entry) => entry.key !== key) ?? []);
    return this.#buckets.with(index, bucket.length === 0 ? undefined : bucket);
  }

  /** Built by the first iteration. */
  #asMap(): ReadonlyMap<string, V> {
    if (this.#copy !== null) return this.#copy;
    const copy = new Map<string, V>();
    this.#ranked.compare(new SparseArray(), (entry) => {
      if (entry !== undefined) copy.set(entry.key, entry.value);
    });
    this.#copy = copy;
    return copy;
  }
}

/** FNV-1a, folded. */
function bucketOf(key: string): number {
  let hash = 0x811c_9dc5 | 0;
  for (let at = 0; at < key.length; at += 1) hash = Math.imul(hash ^ key.charCodeAt(at), 0x0100_0193);
  return (hash ^ (hash >>> 15)) & (BUCKETS - 1);
}
