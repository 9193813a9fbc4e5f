/** The size of a node's state memory, and its division among the kinds. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  clusterLimit,
  describeNames,
  HEAP_SHORT_STATE_BYTES,
  STATE_KINDS,
  StateMemory,
} from '../../../src/cluster/memory/index.ts';
import { stateBytes } from '../../../src/config/index.ts';
import { oldSpaceBytes } from '../../../src/platform/runtime/old-space.ts';

const MIB = 2 ** 20;

// The charges of the largest values that the reference allows, and that really take under a tenth of the heap.
it.each([
  ['1,000 schedules of a queue, which every replica may come to run', 'schedules', 3 * (1000 * 4608 + 2 * 256 * 1024)],
  ['20,000 policies', 'routing', 20_000 * 140 * STATE_KINDS.routing.costs.tableByte],
  ['a subject of 8 MiB', 'schemas', 8 * MIB * STATE_KINDS.schemas.costs.registryByte],
  ['10,000 ACLs in one request', 'security', 10_000 * 700],
  ['1,000 fetch sessions of 50 partitions', 'sessions', 50_000 * STATE_KINDS.sessions.costs.partition],
])('has room in 512 MiB for %s', (_, kind, bytes) => {
  const host = { memoryLimitBytes: () => 512 * MIB, oldSpaceBytes: () => 224 * MIB };
  expect(new StateMemory(stateBytes({ settings: [] }, host)).limit(kind)).toBeGreaterThan(bytes);
});

it('lets connections borrow what is unused, refuses the largest holder first, and keeps a floor for the other kinds', () => {
  const memory = new StateMemory(100 * MIB);
  const fill = (held, holder) => {
    while (held.admits(holder, MIB / 8)) held.add(holder, MIB / 8);
    return Math.round(held.bytes() / MIB);
  };
  expect(fill(memory.connections, 'leak')).toBe(62);
  expect(memory.connections.admits('other', MIB)).toBe(true);
  expect(memory.connections.describe()).toBe('100% of that for leak');
  expect([fill(memory.locks, 'leak'), fill(memory.consumers, 'leak')]).toEqual([11, 7]);
});

it('keeps all kinds together within the state memory, in whatever order they fill', async () => {
  const kinds = Object.keys(STATE_KINDS).filter((kind) => !STATE_KINDS[kind].isOffHeap && kind !== 'producers');
  await fc.assert(
    fc.asyncProperty(fc.shuffledSubarray(kinds, { minLength: kinds.length }), async (order) => {
      const memory = new StateMemory(1000 * MIB);
      for (const kind of order) {
        const settings = { stateBytes: memory.stateBytes, loweredLimits: memory.recount() };
        const reported = clusterLimit({ brokers: new Map([[1, { settings }]]) }, kind);
        const bytes = memory[kind]?.limit() ?? (kind === 'sessions' ? memory.available(kind) : reported);
        expect(bytes).toBeGreaterThanOrEqual(Math.floor(memory.limit(kind) / 14));
        if (kind in memory) memory[kind].add('leak', bytes);
        else memory.report(kind, { bytes: () => bytes });
      }
      expect(memory.heapBytes()).toBeLessThanOrEqual(1000 * MIB);
    }),
  );
});

it('reports no limit while every share fits, and does not follow small changes', () => {
  const memory = new StateMemory(640 * MIB);
  expect(memory.recount()).toBeUndefined();
  memory.locks.add('jobs', 200 * MIB);
  const lowered = memory.recount();
  expect(Object.keys(lowered)).toEqual(['replicas']);
  memory.locks.add('jobs', -10 * MIB);
  expect(memory.recount()).toEqual(lowered);
  memory.locks.add('jobs', -190 * MIB);
  expect(memory.recount()).toBeUndefined();
});

it('takes a nearly full heap for a limit of 0, but not once its node is fenced', () => {
  const limit = (fenced) =>
    clusterLimit({ brokers: new Map([[1, { fenced, settings: { stateBytes: HEAP_SHORT_STATE_BYTES } }]]) }, 'routing');
  expect([limit(false), limit(true)]).toEqual([0, Infinity]);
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
  expect(clusterLimit(image(800, undefined, 400), 'routing')).toBe(100);
  expect(clusterLimit(image(undefined), 'routing')).toBe(Infinity);
});

it('names what has grown from 80% of a limit', () => {
  const memory = new StateMemory(400);
  const names = ['billing', 'web', ...Array.from({ length: 20 }, (_, index) => `app-${100 + index}`)];
  let bytes = 79;
  memory.report('routing', { bytes: () => bytes, describe: () => describeNames(names.length, 'ids', names) });
  expect(memory.usage().at(-1)).toEqual({ kind: 'routing', bytes: 79, limitBytes: 100, grown: null });
  bytes = 80;
  expect(memory.usage().at(-1).grown).toBe('22 ids, most named "app-*"');
  expect(describeNames(3, 'ids', ['a', 'b', 'c'])).toBe('3 ids');
});

it('remembers an id for each of five million jobs in 512 MiB', () => {
  const host = { memoryLimitBytes: () => 512 * MIB, oldSpaceBytes: () => 224 * MIB };
  const memory = new StateMemory(stateBytes({ settings: [] }, host));
  expect(memory.limit('deduplication') / STATE_KINDS.deduplication.costs.id).toBeGreaterThan(5_000_000);
});
