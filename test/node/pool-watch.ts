/**
 * Finds the places whose allocations from Node's buffer pool are kept. Each such buffer may pin a whole slab, which has
 * 64 KiB since Node 24.18.
 * While it watches, every pooled allocation gets a slab of its own, and is remembered weakly with the product's function that made it.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const SLAB_BYTES = 64 << 10;
const PRODUCT = /\/((?:src|storage|raft)\/[^:)]+)\.[jt]s/;

export function watchPool() {
  const { allocUnsafe, allocUnsafeSlow, concat, from } = Buffer;
  const slabs: { readonly site: string; readonly slab: WeakRef<ArrayBufferLike> }[] = [];
  const unshared = (made: Buffer): Buffer => {
    if (made.length === 0 || made.length >= SLAB_BYTES / 2) return made;
    const caller =
      new Error('stack').stack
        .split('\n')
        .slice(3)
        .find((frame) => !frame.includes('node:')) ?? '';
    const file = PRODUCT.exec(caller)?.[1];
    if (file === undefined) return made;
    const slab = allocUnsafeSlow(SLAB_BYTES);
    slab.set(made);
    slabs.push({ site: `${file} ${/at (\S+) \(/.exec(caller)?.[1] ?? ''}`, slab: new WeakRef(slab.buffer) });
    return slab.subarray(0, made.length);
  };
  Object.assign(Buffer, {
    allocUnsafe: (size) => unshared(allocUnsafe(size)),
    concat: (...args) => unshared(concat(...args)),
    from: (source, ...rest) => {
      const made = from(source, ...rest);
      return made.buffer === source ? made : unshared(made);
    },
  });
  return {
    /** Stops watching. Returns the places that keep at least `count` slabs, with their numbers. */
    async keepers(count: number): Promise<Record<string, number>> {
      Object.assign(Buffer, { allocUnsafe, concat, from });
      // A weak reference holds its target until the current job has ended.
      await new Promise(setImmediate);
      setFlagsFromString('--expose-gc');
      runInNewContext('gc')();
      const kept = new Map<string, number>();
      for (const { site, slab } of slabs) if (slab.deref() !== undefined) kept.set(site, (kept.get(site) ?? 0) + 1);
      return Object.fromEntries([...kept].filter(([, slabsKept]) => slabsKept >= count));
    },
  };
}
