/** Which producers a node forgets when they exceed their share of its memory. */
import { expect, it } from 'vitest';
import { STATE_KINDS } from '../../src/cluster/memory/index.ts';
import { ProducerMemory } from '../../src/partition/producers/producer-memory.ts';
import { ProducerState } from '../../src/partition/producers/producer-state.ts';

function rig(areRecent) {
  const warnings = [];
  const sink = { log: (_level, message) => warnings.push(message) };
  const memory = new ProducerMemory(100 * STATE_KINDS.producers.costs.producer, sink);
  const holder = { topic: 't', size: () => state.size, shrinkTo: (size) => state.shrinkTo(size, () => areRecent) };
  const state = new ProducerState(undefined, (added) => memory.onAdded(holder, added));
  let end = 0;
  function write(from, to, transactional = false) {
    for (let producerId = from; producerId < to; producerId += 1) {
      const sequences = { firstSequence: 0, lastSequence: 0 };
      const batch = { producerId, producerEpoch: 0, ...sequences, base: end, end: ++end, timestamp: 0, transactional };
      state.apply({ kind: 'data', batch }, 0);
    }
  }
  return { memory, holder, state, write, warnings, ids: () => state.describe().map(({ producerId }) => producerId) };
}

it('forgets the least recent producers, without a warning if they were idle', () => {
  const { write, ids, warnings } = rig(false);
  write(0, 100);
  write(0, 1);
  expect(ids()).toHaveLength(100);
  write(100, 101);
  expect(ids().slice(0, 3)).toEqual([0, 7, 8]);
  expect(warnings).toEqual([]);
});

it('keeps open transactions and the newest producer above the limit, and warns', () => {
  const { state, write, warnings } = rig(true);
  write(0, 150, true);
  write(150, 400);
  expect([...state.transactions.openProducers].filter((id) => state.get(id) !== null)).toHaveLength(150);
  expect(state.get(399)).not.toBeNull();
  expect(state.size).toBeLessThan(160);
  expect([...new Set(warnings)]).toEqual([expect.stringContaining('no memory for more producers')]);
});

it('counts a restored state, and not a closed one', () => {
  const { memory, holder, state } = rig(false);
  const saved = new ProducerState();
  for (let producerId = 0; producerId < 300; producerId += 1) {
    const marker = { producerId, producerEpoch: 0, committed: true, coordinatorTerm: 0, timestamp: 0 };
    saved.apply({ kind: 'marker', ...marker, markerOffset: producerId }, 0);
  }
  state.restore(saved.encode(), 0);
  expect(state.size).toBe(95);
  memory.remove(holder);
  expect(memory.bytes()).toBe(0);
});
