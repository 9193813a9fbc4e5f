/**
 * Numbers for values: a world of a few numbers can be kept, compared and hashed by the million.
 *
 *   value ─▶ text under the first permutation ─▶ number      (equal texts, one number, one value)
 *         └▶ texts under all of them ─▶ two hashes of 32 bits each, for symmetry
 */
import { present } from '../../raft/index.ts';
import type { Permutation } from './fingerprint.ts';
import { hashOf } from './hash.ts';

export class Symbols<Value> {
  readonly names: readonly Permutation[];
  readonly #text: (value: Value, names: Permutation) => string;
  readonly #numbers = new Map<string, number>();
  readonly #values: Value[] = [];
  /** For each value a pair of hashes per permutation. */
  #hashes = new Int32Array(2 ** 10);

  constructor(text: (value: Value, names: Permutation) => string, names: readonly Permutation[]) {
    this.#text = text;
    this.names = names;
  }

  /** The number of `value`; the same for all that look the same. */
  numberOf(value: Value): number {
    const hashes = hashOf(this.#text(value, present(this.names[0], 'a permutation')));
    // The texts themselves would take most of the memory.
    const key = String.fromCharCode(hashes[0], hashes[0] >>> 16, hashes[1], hashes[1] >>> 16);
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.#values.length;
    this.#numbers.set(key, number);
    this.#values.push(value);
    if ((number + 1) * this.names.length * 2 > this.#hashes.length) this.#grow();
    for (const [at, names] of this.names.entries())
      this.#hashes.set(at === 0 ? hashes : hashOf(this.#text(value, names)), (number * this.names.length + at) * 2);
    return number;
  }

  value(number: number): Value {
    const value = this.#values[number];
    if (value === undefined) throw new RangeError(`symbol ${number} was never made`);
    return value;
  }

  /** Hash `half` (0 or 1) of a value with nodes renamed by permutation number `names`. */
  hash(number: number, names: number, half: 0 | 1): number {
    return this.#hashes[(number * this.names.length + names) * 2 + half] ?? 0;
  }

  #grow(): void {
    const hashes = new Int32Array(this.#hashes.length * 2);
    hashes.set(this.#hashes);
    this.#hashes = hashes;
  }
}
