/** A cheap hash of 32-bit values, for batch lists, checksums and digests, and the salts of segments. */

/** Salts for new segments. They never repeat within one start of a store, and otherwise only by chance. */
export function saltSequence(directorySalt: number, start: number): () => number {
  const seed = mix(mix(0, directorySalt), start);
  let count = 0;
  return () => mix(seed, (count += 1)) >>> 0;
}

/** Invertible, so one differing value always changes the result. Checks on disk and digests on the wire depend on it. */
export function mix(sum: number, value: number): number {
  const product = Math.imul(sum ^ value, 0x9e37_79b1);
  return product ^ (product >>> 15);
}

/** The other argument of a {@link mix} with this result. */
export function unmix(result: number, known: number): number {
  return Math.imul(result ^ (result >>> 15) ^ (result >>> 30), 0x0e8b_2f51) ^ known;
}
