/**
 * Memory for bytes that may be kept for long.
 *
 * A view pins the whole buffer that it came in. `Buffer.from` is no way out: its copy pins a slab of Node's pool, which has 64 KiB since
 * Node 24.18. test/node/kept-buffers.slow.test.ts finds the places that keep such copies.
 */

/** Small copies share chunks of this size, because an allocation for each is slow. */
export const KEPT_CHUNK_BYTES = 2048;

const shared = { chunk: Buffer.alloc(0), used: 0 };

/** Uninitialised. It pins no more than its own size or `KEPT_CHUNK_BYTES`. */
export function allocKept(size: number): Buffer {
  if (size > KEPT_CHUNK_BYTES / 2) return Buffer.allocUnsafeSlow(size);
  if (shared.used + size > shared.chunk.length) {
    shared.chunk = Buffer.allocUnsafeSlow(KEPT_CHUNK_BYTES);
    shared.used = 0;
  }
  return shared.chunk.subarray(shared.used, (shared.used += size));
}

/** A copy of the bytes, or the text in UTF-8. */
export function keptCopy(source: Uint8Array | string): Buffer {
  const isText = typeof source === 'string';
  const copy = allocKept(isText ? Buffer.byteLength(source) : source.length);
  if (isText) copy.write(source);
  else copy.set(source);
  return copy;
}
