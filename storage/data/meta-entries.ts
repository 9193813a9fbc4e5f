/**
 * The entries of the key-value store, in memory. LevelDB skips corrupt log records and does not verify table blocks, so it can
 * return a changed, stale or missing value without an error.
 *
 * Every entry has a CRC-32C over its key and value. Every batch also writes the seal: a sequence number, and the count and the sum
 * of all checksums. A start compares the whole store with the seal, and later reads are served from here.
 * Values are stored unchanged, so releases without checksums can read them.
 */
import { present } from '../../raft/index.ts';
import { isJsonObject, isWhole, readJson } from '../json.ts';
import type { KeyRange, KeyValueChange, KeyValueEntries, KeyValueReader } from '../key-value.ts';
import { scan } from '../key-value-scan.ts';
import { checksum } from '../segment/batch-header.ts';
import { putJson } from './data-keys.ts';

const SEAL_KEY = 'seal';
const SUM_MODULUS = 2 ** 48;

function entryChecksum(key: string, value: Uint8Array): number {
  return checksum(value, checksum(Buffer.from(`${key}\0`, 'utf8')));
}

function familyOf(key: string): string | null {
  return /^[^/]*\/[^/]*\//.exec(key)?.[0] ?? null;
}

/** One per store; call `load` first. */
export class MetaEntries implements KeyValueReader {
  /** The number of the last batch. */
  sequence = 0;
  readonly #values = new Map<string, Uint8Array>();
  /** The keys by all that precedes their second slash, such as `state/7/`. Deleting a log must not search all keys. */
  readonly #families = new Map<string, Set<string>>();
  readonly #checksums = new Map<string, number>();
  #sum = 0;

  /** Including the seal. */
  get all(): KeyValueEntries {
    return this.#values;
  }

  /** False if a value has changed in memory. */
  get areIntact(): boolean {
    return [...this.#values].every(
      ([key, value]) => key === SEAL_KEY || this.#checksums.get(key) === entryChecksum(key, value),
    );
  }

  /** Reads the whole store, and compares it with its seal. Rejects with the store's error. */
  async load(keyValue: KeyValueReader): Promise<'valid' | 'missing' | 'mismatch'> {
    const isOrdered = await scan(keyValue, (key, value) => {
      this.#apply({ kind: 'put', key, value });
      return true;
    });
    if (!isOrdered) return 'mismatch';
    const stored = this.#values.get(SEAL_KEY);
    if (stored === undefined) return 'missing';
    const seal = readJson(stored);
    if (!isJsonObject(seal) || !isWhole(seal['sequence'])) return 'mismatch';
    this.sequence = seal['sequence'];
    return seal['count'] === this.#checksums.size && seal['sum'] === this.#sum ? 'valid' : 'mismatch';
  }

  /** Applies the next batch and returns it with its seal. */
  seal(changes: readonly KeyValueChange[]): readonly KeyValueChange[] {
    for (const change of changes) this.#apply(change);
    this.sequence += 1;
    const seal = putJson(SEAL_KEY, { sequence: this.sequence, count: this.#checksums.size, sum: this.#sum });
    this.#apply(seal);
    return [...changes, seal];
  }

  get(key: string): Promise<Uint8Array | null> {
    return Promise.resolve(this.#values.get(key)?.slice() ?? null);
  }

  /** The bounds must be ASCII. */
  range({ from = '', to, limit }: KeyRange): ReturnType<KeyValueReader['range']> {
    const found: (readonly [string, Uint8Array])[] = [];
    const isFamily = familyOf(from) === from && to === `${from.slice(0, -1)}0`;
    for (const key of isFamily ? (this.#families.get(from) ?? []) : this.#values.keys())
      if (key >= from && (to === undefined || key < to))
        found.push([key, present(this.#values.get(key), 'a value').slice()]);
    return Promise.resolve(found.sort(([left], [right]) => (left < right ? -1 : 1)).slice(0, limit));
  }

  #apply(change: KeyValueChange): void {
    // A copy, because a small Buffer would keep its whole pool alive.
    if (change.kind === 'put') this.#values.set(change.key, new Uint8Array(change.value));
    else this.#values.delete(change.key);
    if (change.key === SEAL_KEY) return;
    this.#index(change);
    const added = change.kind === 'put' ? entryChecksum(change.key, change.value) : 0;
    this.#sum = (this.#sum + SUM_MODULUS + added - (this.#checksums.get(change.key) ?? 0)) % SUM_MODULUS;
    if (change.kind === 'put') this.#checksums.set(change.key, added);
    else this.#checksums.delete(change.key);
  }

  #index({ kind, key }: KeyValueChange): void {
    const family = familyOf(key);
    if (family === null) return;
    const keys = this.#families.get(family) ?? new Set();
    if (kind === 'put') this.#families.set(family, keys.add(key));
    else if (keys.delete(key) && keys.size === 0) this.#families.delete(family);
  }
}
