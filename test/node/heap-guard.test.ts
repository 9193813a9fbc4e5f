/** The steps of the backstop, on a heap of 1,000 bytes whose contents the test sets. */
import { expect, it } from 'vitest';
import { StateMemory } from '../../src/cluster/memory/index.ts';
import { HeapGuard } from '../../src/node/heap-guard.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

function guarded(freedByRound) {
  const [clock, memory, heap] = [new TestClock(), new StateMemory(), { live: 0, rounds: 0, drops: 0, collections: 0 }];
  let collect;
  const watchHeap = (listener) => {
    collect = () => ((heap.collections += 1), listener(heap.live));
    return { collect, stop() {} };
  };
  const misses = [];
  const closeLargest = (_, missed) => (
    misses.push(missed),
    (heap.rounds += 1),
    (heap.live -= freedByRound),
    [{ remote: 'client' }]
  );
  const ports = { clock, log: { log() {} }, host: { oldSpaceBytes: () => 1000, watchHeap } };
  memory.addCache(() => (heap.drops += 1));
  new HeapGuard({ ports, memory, clients: { closeLargest } }).start();
  const reach = async (live) => {
    heap.live = live;
    collect();
    await clock.advance(60_000);
    return [memory.isHeapShort, heap.rounds];
  };
  return { heap, reach, misses };
}

it('refuses growth first, and closes nothing while the heap stays as it is', async () => {
  const { heap, reach } = guarded(20);
  expect([await reach(790), await reach(810), await reach(815), await reach(760)]).toEqual([
    [false, 0],
    [true, 0],
    [true, 0],
    [true, 0],
  ]);
  expect([await reach(740), heap.drops]).toEqual([[false, 0], 1]);
  expect(heap.collections).toBeLessThan(40);
});

it('closes connections when the heap still rises, until there is room', async () => {
  const { heap, reach } = guarded(20);
  await reach(810);
  expect([await reach(850), heap.live]).toEqual([[false, 6], 730]);
});

it('stops closing connections when that frees nothing', async () => {
  const { reach } = guarded(0);
  expect([await reach(920), await reach(925), await reach(950)]).toEqual([
    [true, 1],
    [true, 1],
    [true, 2],
  ]);
});

it('widens each round while the heap goes on rising, and starts anew in the next shortage', async () => {
  const { reach, misses } = guarded(0);
  for (const live of [810, 835, 860, 885, 700, 810, 835]) await reach(live);
  expect(misses).toEqual([0, 1, 2, 0]);
});
