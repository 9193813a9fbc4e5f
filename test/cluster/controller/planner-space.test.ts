/** How far Autopilot's plans may fill a disk. */
import { describe, expect, it } from 'vitest';
import { unrepairableLosses } from '../../../src/cluster/controller/autopilot/unrepairable-losses.ts';
import { planMoves } from '../../../src/cluster/controller/placement/index.ts';
import { ALL_GOALS, MIB, nameOf, node, topic } from './planning.ts';

const DEAD = { liveness: 'dead' };
const disk = (usedMib, device?) => ({
  disk: { capacityBytes: 1000 * MIB, usedBytes: usedMib * MIB, reservedBytes: 20 * MIB, device },
});
const sized = (name, mibs, replicas, change = {}) =>
  topic(
    name,
    mibs.map((mib) => mib * MIB),
    replicas,
    { liveMin: 2, ...change },
  );

function plan(nodes, partitions, options = {}) {
  const { steps, obstacles } = planMoves({ nodes, partitions }, { goals: ['copies'], automatic: true, ...options });
  return [
    ...steps.map((step) => `${nameOf(step)} to ${step.target.join()}`),
    ...obstacles.map((each) => `${each.machine ?? nameOf(each)} ${each.reason}`),
  ];
}

describe('a repair', () => {
  const nodes = (usedMib) => [node(1), node(2), node(3, DEAD), node(4, disk(usedMib))];

  it('stops at 85%, unless an operator asks for it', () => {
    const partitions = sized('t', [100, 100], [1, 2, 3]);
    expect(plan(nodes(700), partitions)).toEqual(['t-0 to 1,2,4', 't-1 no-space']);
    expect(plan(nodes(700), partitions, { automatic: false })).toEqual(['t-0 to 1,2,4', 't-1 to 1,2,4']);
  });

  it('passes 85% with copies that together take under a tenth of the free space', () => {
    const planned = (mibs, options) => plan(nodes(880), sized('t', mibs, [1, 2, 3]), options).sort();
    expect(planned([5, 4])).toEqual(['t-0 to 1,2,4', 't-1 to 1,2,4']);
    expect(planned([5, 4, 50])).toEqual(['t-0 to 1,2,4', 't-1 to 1,2,4', 't-2 no-space']);
    expect(planned([6, 5], { stepsMax: 1 })).toEqual(['t-0 no-space', 't-1 no-space']);
    expect(planned([6, 5, 0.01])).toEqual(['t-0 no-space', 't-1 no-space', 't-2 to 1,2,4']);
  });

  it('counts the copies that are running', () => {
    const running = sized('running', [100], [1, 2, 4], { move: { adding: [4], removing: [3], copiedBytes: 0 } });
    expect(plan(nodes(700), [...running, ...sized('t', [100], [1, 2, 3])])).toEqual(['t-0 no-space']);
  });

  it.each([
    [
      'a queue that is there',
      [...sized('q', [1], [1, 2, 4], { reserveBytes: 400 * MIB }), ...sized('t', [100], [1, 2, 3])],
    ],
    ['the queue that it copies', sized('t', [100], [1, 2, 3], { reserveBytes: 400 * MIB })],
  ])('leaves the reserve of %s', (_, partitions) => {
    expect(plan(nodes(480), partitions)).toEqual(['t-0 to 1,2,4']);
    expect(plan(nodes(481), partitions)).toEqual(['t-0 no-space']);
  });

  it('goes further only for the replica that writes need, and only if no queue stops', () => {
    const cluster = [node(1), node(2, DEAD), node(3, DEAD), node(4, disk(800)), node(5, disk(800))];
    const partitions = sized('t', [100], [1, 2, 3]);
    expect(plan(cluster, partitions)).toEqual(['t-0 to 1,4,3', 't-0 no-space']);
    const queue = sized('q', [1], [1, 4, 5], { reserveBytes: 128 * MIB });
    expect(plan(cluster, [...partitions, ...queue])).toEqual(['t-0 no-space']);
  });
});

describe('a worker with its own disk', () => {
  const machine = (first, second) => [node(1, disk(first, 7)), node(1001, { machine: 1, ...disk(second, 8) })];
  const alone = { liveMin: 1 };

  it('is relieved, within its machine if it can be', () => {
    const partitions = sized('t', [200, 100], [1001], alone);
    expect(plan([...machine(100, 920), node(2, disk(0))], partitions, { goals: ['disks'] })).toEqual(['t-0 to 1']);
    expect(plan([...machine(700, 920), node(2, disk(0))], partitions, { goals: ['disks'] })).toEqual(['t-0 to 2']);
    expect(plan(machine(700, 920), partitions, { goals: ['disks'] })).toEqual(['1 no-move']);
  });

  it('receives only what fits there', () => {
    const partitions = sized('t', [100, 100], [2, 3], alone);
    expect(plan([...machine(820, 100), node(2), node(3, DEAD)], partitions)).toEqual([
      't-0 to 2,1001',
      't-1 to 2,1001',
    ]);
    const uneven = sized('t', [100, 100, 100, 100], [1], alone);
    expect(plan(machine(500, 700), uneven, { goals: ALL_GOALS })).toEqual([]);
  });
});

it('evens out the preferred leaders of partitions that have just moved', () => {
  const partitions = sized('t', Array(6).fill(0), [1, 2, 3], { isResting: true });
  const nodes = [1, 2, 3].map((id) => node(id, disk(0)));
  const { steps } = planMoves({ nodes, partitions }, { goals: ALL_GOALS, automatic: true, balancing: null });
  expect(steps.map(({ target, bytes }) => `${target[0]} ${bytes}`).sort()).toEqual(['2 0', '2 0', '3 0', '3 0']);
});

it('names the losses that the other disks could not absorb, but not those that lack only a machine', () => {
  const lossesOf = (nodes, partitions) => {
    const search = unrepairableLosses({ nodes, partitions });
    for (let next = search.next(); ; next = search.next()) if (next.done) return next.value;
  };
  const zones = (usedMib) => [1, 2, 3, 4, 5, 6].map((id) => node(id, { rack: `zone-${id % 3}`, ...disk(usedMib) }));
  const partitions = [...sized('a', [100, 100, 100], [1, 2, 3]), ...sized('b', [100, 100, 100], [4, 5, 6])];
  expect(lossesOf(zones(500), partitions)).toEqual([]);
  expect(lossesOf(zones(700), partitions)).toEqual([1, 2, 0].map((id) => ({ lost: `rack zone-${id}`, partitions: 2 })));
  expect(lossesOf(zones(800), partitions)).toContainEqual({ lost: 'node 4', partitions: 3 });
  expect(lossesOf(zones(800).slice(0, 3), partitions.slice(0, 3))).toEqual([]);
});
