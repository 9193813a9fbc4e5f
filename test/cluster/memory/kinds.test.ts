/** The size of a node's state memory, and its division among the kinds. */
import { expect, it } from 'vitest';
import { clusterLimit, describeNames, STATE_KINDS, StateMemory } from '../../../src/cluster/memory/index.ts';
import { stateBytes } from '../../../src/config/index.ts';
import { oldSpaceBytes } from '../../../src/platform/runtime/old-space.ts';

const MIB = 2 ** 20;

it('divides all of the state memory', () => {
  const inHeap = Object.values(STATE_KINDS).filter(({ isOffHeap, isExtra }) => !isOffHeap && !isExtra);
  expect(inHeap.reduce((sum, { share }) => sum + share, 0)).toBeCloseTo(1);
});

it.each([
  [160, '--max-old-space-size=64', 64],
  [608, '--max_old_space_size=64 --expose-gc --max-old-space-size=512', 512],
  [1120, '--max-old-space-size=64 --max-old-space-size-percentage=50', 1024],
  [1216, '--max-semi-space-size=64', 1024],
  [4288, '', 4096],
  [256, '', 224],
])('finds the old space in a heap of %i MiB with the flags "%s"', (limit, flags, expected) => {
  expect(oldSpaceBytes(limit * MIB, 2048 * MIB, flags)).toBe(expected * MIB);
});

it('takes the smaller of the old space and the budget, and nothing if the old space is unknown', () => {
  const of = (budget, old) =>
    stateBytes({ settings: [] }, { memoryLimitBytes: () => budget * MIB, oldSpaceBytes: () => old && old * MIB });
  expect([of(512, 4096), of(4096, 64), of(256, undefined)]).toEqual([160 * MIB, 24 * MIB, undefined]);
});

it('limits the cluster by its smallest node of known size', () => {
  const image = (...sizes) => ({
    brokers: new Map(sizes.map((size, node) => [node, { settings: { stateBytes: size } }])),
  });
  expect(clusterLimit(image(4000, undefined, 2000), 'routing')).toBe(100);
  expect(clusterLimit(image(undefined), 'routing')).toBe(Infinity);
});

it('names what has grown from 80% of a limit', () => {
  const memory = new StateMemory(2000);
  const names = ['billing', 'web', ...Array.from({ length: 20 }, (_, index) => `app-${100 + index}`)];
  let bytes = 79;
  memory.report('routing', { bytes: () => bytes, describe: () => describeNames(names.length, 'ids', names) });
  expect(memory.usage()).toEqual([{ kind: 'routing', bytes: 79, limitBytes: 100, grown: null }]);
  bytes = 80;
  expect(memory.usage()[0].grown).toBe('22 ids, most named "app-*"');
  expect(describeNames(3, 'ids', ['a', 'b', 'c'])).toBe('3 ids');
});

it('remembers an id for each of five million jobs in 512 MiB', () => {
  const host = { memoryLimitBytes: () => 512 * MIB, oldSpaceBytes: () => 224 * MIB };
  const memory = new StateMemory(stateBytes({ settings: [] }, host));
  expect(memory.limit('deduplication') / STATE_KINDS.deduplication.costs.id).toBeGreaterThan(5_000_000);
});
