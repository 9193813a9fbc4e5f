/** The planner agrees with preferred racks. */
import { expect, it } from 'vitest';
import { planMoves } from '../../../src/cluster/controller/placement/index.ts';
import { ALL_GOALS, MIB, node, settled, topic } from './planning.ts';

const inRacks = (racks) => [...racks].map((rack, at) => node(at + 1, { rack }));
const small = (count) => Array(count).fill(0);

it('evens out the leaders within the preferred racks, and then rests', () => {
  const partitions = topic('t', small(12), [3, 1, 2], { leaderRacks: ['a', 'b'] });
  const options = { goals: ALL_GOALS, automatic: true, balancing: null };
  expect(planMoves({ nodes: inRacks('abc'), partitions }, options).steps).toHaveLength(6);
  const after = settled({ nodes: inRacks('abc'), partitions }, options);
  expect(after.partitions.filter(({ replicas }) => replicas.find((id) => id < 3) === 2)).toHaveLength(6);
  expect(after.plan.isUneven).toBe(false);
});

it('does not balance away the last replica in a preferred rack', () => {
  const partitions = topic('t', Array(6).fill(8 * MIB), [1], { leaderRacks: ['a'] });
  const after = settled({ nodes: inRacks('aabc'), partitions }, { goals: ALL_GOALS });
  expect(after.partitions.map(({ replicas }) => replicas[0]).toSorted()).toEqual([1, 1, 1, 2, 2, 2]);
});

it('drains into a preferred rack, and shrinks outside of it', () => {
  const nodes = inRacks('abca').with(0, node(1, { rack: 'a', restriction: 'draining' }));
  const partitions = [
    ...topic('t', small(3), [1], { leaderRacks: ['a'] }),
    ...topic('s', [0], [2, 4], { leaderRacks: ['a'], wanted: 1 }),
  ];
  const { steps } = planMoves({ nodes, partitions }, { goals: ['drains', 'shrink'] });
  expect(steps.map(({ target }) => target.join())).toEqual(['4', '4', '4', '4']);
});
