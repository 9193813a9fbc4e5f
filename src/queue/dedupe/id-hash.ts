/**
 * The hash that stands for a deduplication id. It is stored in the log, so it must never change.
 *
 * It has the rounds of HalfSipHash-2-4, and three words of output. The key comes from the topic id, so ids that are made of
 * outsiders' text cannot be chosen to collide. A call to `node:crypto` for each id would cost more than the rest of its send.
 */
import { hashOf } from '../machine/index.ts';

const rotate = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));

export class IdHash {
  readonly #key0: number;
  readonly #key1: number;

  constructor(topicId: string) {
    this.#key0 = hashOf(topicId) | 0;
    this.#key1 = hashOf(`dedupe ${topicId}`) | 0;
  }

  /** Appends the hash columns of an id row for the bytes from `from` to below `to`. */
  append(bytes: Uint8Array, from: number, to: number, isDebounced: boolean, rows: number[]): void {
    let v0 = this.#key0;
    let v1 = this.#key1 ^ 0xee;
    let v2 = this.#key0 ^ 0x6c79_6765;
    let v3 = this.#key1 ^ 0x7465_6462;
    const words = ((to - from) >>> 2) + 1;
    for (let step = 0, at = from; step < words + 3; step += 1) {
      let word = step === words - 1 ? (to - from) << 24 : 0;
      for (let shift = 0; shift < 32 && at < to; shift += 8, at += 1) word |= (bytes[at] ?? 0) << shift;
      v3 ^= word;
      if (step === words) v2 ^= 0xee;
      else if (step > words) v1 ^= 0xdd;
      for (let round = step < words ? 2 : 4; round > 0; round -= 1) {
        v0 = (v0 + v1) | 0;
        v1 = rotate(v1, 5) ^ v0;
        v2 = (v2 + v3) | 0;
        v3 = rotate(v3, 8) ^ v2;
        v0 = (rotate(v0, 16) + v3) | 0;
        v3 = rotate(v3, 7) ^ v0;
        v2 = (v2 + v1) | 0;
        v1 = rotate(v1, 13) ^ v2;
        v2 = rotate(v2, 16);
      }
      v0 ^= word;
      if (step === words + 2) rows.push((((v1 ^ v3) >>> 3) << 1) | Number(isDebounced));
      else if (step >= words) rows.push((v1 ^ v3) >>> 2);
    }
  }
}
