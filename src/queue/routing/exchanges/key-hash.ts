/**
 * Hashes routing keys to the value of Erlang's `phash2` for a list of binaries, so that `x-modulus-hash` picks RabbitMQ's queue.
 * The mixing is Bob Jenkins's lookup2. The hash decides where stored messages are, so it must never change.
 */

const GOLDEN_RATIO = 0x9e37_79b9;
const BINARY_SEED = Math.imul(GOLDEN_RATIO, 13);
const LIST_END_SEED = Math.imul(GOLDEN_RATIO, 2);
const LIST_END_TAG = 2;
const BLOCK_BYTES = 12;
/** Of the three words, in each of the three rounds. */
const SHIFTS = [
  [13, 8, 13],
  [12, 16, 5],
  [3, 10, 15],
] as const;

const state = new Int32Array(3);

function mix(): number {
  let [a, b, c] = [state[0] ?? 0, state[1] ?? 0, state[2] ?? 0];
  for (const shifts of SHIFTS) {
    a = (a - b - c) ^ (c >>> shifts[0]);
    b = (b - c - a) ^ (a << shifts[1]);
    c = (c - a - b) ^ (b >>> shifts[2]);
  }
  state[0] = a;
  state[1] = b;
  state[2] = c;
  return c;
}

function add(word: number, value: number): void {
  state[word] = (state[word] ?? 0) + value;
}

export function hashBytes(bytes: Uint8Array, seed: number): number {
  if (bytes.length === 0) return seed | 0;
  state.fill(GOLDEN_RATIO)[2] = seed;
  const tail = bytes.length - (bytes.length % BLOCK_BYTES);
  for (let at = 0; at < bytes.length; at += 1) {
    // In the last block, the lowest byte of the third word is kept for the length.
    const place = (at % BLOCK_BYTES) + (at >= tail + 8 ? 1 : 0);
    add(place >>> 2, (bytes[at] ?? 0) << (8 * (place & 3)));
    if (at < tail && place === BLOCK_BYTES - 1) mix();
  }
  add(2, bytes.length);
  return mix();
}

/** A signed 32-bit number. `phash2` with a range of 2^n returns its lowest n bits. */
export function hashKeys(keys: readonly string[]): number {
  const hash = keys.reduce((earlier, key) => hashBytes(Buffer.from(key), BINARY_SEED + earlier), 0);
  state.fill(LIST_END_SEED)[2] = hash;
  add(0, LIST_END_TAG);
  return mix();
}
