/** The flags of V8 for processes that run the simulator. */

/**
 * Functions are optimized later, and call sites may see more shapes before they fall back to a lookup. Measured on Node 20 only, and later
 * versions refuse to start with `--interrupt-budget`.
 */
const NODE_20_FLAGS = [
  '--interrupt-budget=200000',
  '--max-valid-polymorphic-map-count=8',
  '--no-allocation-site-pretenuring',
];

/**
 * For less CPU a seed; none changes what runs. A world's objects live for seconds and die together, so new ones get room enough that
 * few are copied, and no thread marks them meanwhile. Much code runs for a short time: it is compiled plainly at its first call, and
 * the optimizing compiler, whose threads took a third of a worker's first thirty seeds, inlines less.
 */
export const V8_FLAGS = [
  '--always-sparkplug',
  '--max-inlined-bytecode-size-cumulative=500',
  '--no-flush-bytecode',
  '--single-threaded-gc',
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=256',
  ...(process.versions.node.startsWith('20.') ? NODE_20_FLAGS : []),
];
