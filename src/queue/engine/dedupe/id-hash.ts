/**
 * The hash that stands for a deduplication id. It is stored in the log, so it must never change.
 *
 * It has the rounds of HalfSipHash-2-4, and three words of output. The key comes from the topic id, so ids that are made of
 * outsiders' text cannot be chosen to collide. A call to `node:crypto` for each id would cost more than the rest of its send.
 */
import { hashOf } from '../machine/index.ts';
import { wordAt } from './id-rows.ts';
import type { HashedId } from './id-rows.ts';

const rotate = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));

export class IdHash {
  readonly #key0: number;
  readonly #key1: number;

  /** Each kind of id has its own key, so a job id never matches a deduplication id. */
  constructor(topicId: string, kind: 'dedupe' | 'job' = 'dedupe') {
    this.#key0 = hashOf(topicId) | 0;
    this.#key1 = hashOf(`${kind} ${topicId}`) | 0;
  }

  /** Sets `id` to the hash of the bytes from `from` to below `to`. */
  fill(id: HashedId, bytes: Uint8Array, from: number, to: number, isDebounced: boolean): void {
    let v0 = this.#key0 | 0;
    let v1 = this.#key1 ^ 0xee;
    let v2 = this.#key0 ^ 0x6c79_6765;
    let v3 = this.#key1 ^ 0x7465_6462;
    const words = ((to - from) >>> 2) + 1;
    let last = (to - from) << 24;
    for (let at = from + 4 * (words - 1), shift = 0; at < to; at += 1, shift += 8) last |= (bytes[at] ?? 0) << shift;
    for (let step = 0; step < words + 3; step += 1) {
      const word = step < words - 1 ? wordAt(bytes, from + 4 * step) : step < words ? last : 0;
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
      if (step === words) id.hashA = (v1 ^ v3) >>> 2;
      else if (step === words + 1) id.hashB = (v1 ^ v3) >>> 2;
    }
    id.hashC = (((v1 ^ v3) >>> 3) << 1) | Number(isDebounced);
  }
}
