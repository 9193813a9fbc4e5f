/**
 * Tells in which chunks an id may be, in about 8 bytes of memory per id. With 10 million ids, it names a chunk for one new id in 400.
 *
 * It is 256 hash tables with linear probing, each resized by itself so that no pause is long. A slot has 24 bits of the hash and
 * 24 bits of a chunk number. Slots of dropped chunks are ignored, and removed when their table is resized.
 */
const TABLES = 256;
/** 16-bit words: the tag's low part, which is 0 in a free slot; its high part with that of the chunk; the chunk's low part. */
const SLOT_WORDS = 3;
const RANGE = 2 ** 24;
const LOAD_MAX = 0.85;
const LOAD_AFTER_RESIZE = 0.68;
const SLOTS_MIN = 8;
const NONE: readonly number[] = [];

const tagOf = (hash: number): number => (hash & (RANGE - 1)) | Number((hash & 0xffff) === 0);
const tagAt = (words: Uint16Array, at: number): number => (words[at] ?? 0) | (((words[at + 1] ?? 0) >>> 8) << 16);
const chunkAt = (words: Uint16Array, at: number): number =>
  (((words[at + 1] ?? 0) & 0xff) << 16) | (words[at + 2] ?? 0);
const homeOf = ({ length }: Uint16Array, tag: number): number =>
  Math.floor((tag * length) / SLOT_WORDS / RANGE) * SLOT_WORDS;
const after = ({ length }: Uint16Array, at: number): number => (at + SLOT_WORDS === length ? 0 : at + SLOT_WORDS);

/** Fills the slot with this tag and the chunk `replaced`, or else a free one. Returns whether it was free. */
function store(words: Uint16Array, tag: number, chunk: number, replaced: number): boolean {
  let at = homeOf(words, tag);
  while (words[at] !== 0 && (replaced < 0 || tagAt(words, at) !== tag || chunkAt(words, at) !== replaced))
    at = after(words, at);
  const wasFree = words[at] === 0;
  words[at] = tag;
  words[at + 1] = ((tag >>> 16) << 8) | (chunk >>> 16);
  words[at + 2] = chunk;
  return wasFree;
}

export class IdLocator {
  readonly #tables: Uint16Array[] = Array.from<Uint16Array>({ length: TABLES }).fill(new Uint16Array(0));
  readonly #used = new Uint32Array(TABLES);
  #oldest = 0;
  #newest = 0;
  #nextShrunk = 0;

  /** Slots in use, including those of dropped chunks. */
  get size(): number {
    return this.#used.reduce((sum, used) => sum + used, 0);
  }

  /** `first` and `second` are two words of the id's hash. */
  chunks(first: number, second: number): readonly number[] {
    const words = this.#tables[first % TABLES];
    if (words === undefined || words.length === 0) return NONE;
    const tag = tagOf(second);
    const low = tag & 0xffff;
    let found = NONE;
    for (let at = homeOf(words, tag); words[at] !== 0; at = after(words, at))
      if (words[at] === low && tagAt(words, at) === tag && this.#chunk(words, at) >= this.#oldest)
        found = [...found, this.#chunk(words, at)];
    return found;
  }

  /** Chunk numbers never fall. `previous` is where the id was until now, or -1. */
  put(first: number, second: number, chunk: number, previous: number): void {
    const table = first % TABLES;
    this.#newest = chunk;
    const used = this.#used[table] ?? 0;
    const known = this.#tables[table];
    const words =
      known !== undefined && (used + 1) * SLOT_WORDS <= known.length * LOAD_MAX ? known : this.#resize(table);
    if (store(words, tagOf(second), chunk % RANGE, previous < 0 ? -1 : previous % RANGE))
      this.#used[table] = (this.#used[table] ?? 0) + 1;
  }

  dropBelow(chunk: number): void {
    this.#oldest = chunk;
  }

  /** Frees the slots of dropped chunks in the next sixteenth of the tables. */
  shrink(): void {
    for (let step = 0; step < TABLES / 16; step += 1) {
      if (this.#used[this.#nextShrunk] !== 0) this.#resize(this.#nextShrunk);
      this.#nextShrunk = (this.#nextShrunk + 1) % TABLES;
    }
  }

  #chunk(words: Uint16Array, at: number): number {
    return this.#newest - ((this.#newest - chunkAt(words, at)) & (RANGE - 1));
  }

  #resize(table: number): Uint16Array {
    const old = this.#tables[table] ?? new Uint16Array(0);
    let kept = 0;
    for (let at = 0; at < old.length; at += SLOT_WORDS) {
      if (old[at] !== 0 && this.#chunk(old, at) >= this.#oldest) kept += 1;
      else old[at] = 0;
    }
    const words = new Uint16Array(Math.max(SLOTS_MIN, Math.ceil(kept / LOAD_AFTER_RESIZE)) * SLOT_WORDS);
    for (let at = 0; at < old.length; at += SLOT_WORDS)
      if (old[at] !== 0) store(words, tagAt(old, at), chunkAt(old, at), -1);
    this.#tables[table] = words;
    this.#used[table] = kept;
    return words;
  }
}
