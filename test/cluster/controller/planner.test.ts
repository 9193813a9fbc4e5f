/** Examples of the planner's choices: balance, drains, replication factors, workers, space, limits and obstacles. */
import { expect, it } from 'vitest';
import { planInSlices, planMoves } from '../../../src/cluster/controller/placement/index.ts';
import { ALL_GOALS, bytesOn, MIB, nameOf, node, settled, topic } from './planning.ts';

const BALANCE = { goals: ['racks', 'balance'] };
const DRAINING = { restriction: 'draining' };
const inRacks = (...racks) => racks.map((rack, at) => node(at + 1, { rack }));
const plain = (count) => inRacks(...Array(count).fill(null));
const disk = (usedMib, capacityMib = 1000) => ({
  disk: { capacityBytes: capacityMib * MIB, usedBytes: usedMib * MIB, reservedBytes: 50 * MIB },
});
const plan = (nodes, partitions, options = {}) => planMoves({ nodes, partitions }, { goals: ALL_GOALS, ...options });
const targets = ({ steps }) => steps.map(({ target }) => target.join());
const obstacles = (result) =>
  result.obstacles.map((each) => `${each.machine ?? nameOf(each)} ${each.goal} ${each.reason}`);
const held = (partitions, id) => partitions.filter(({ replicas }) => replicas.includes(id));
const led = (partitions, id) => partitions.filter(({ replicas }) => replicas[0] === id);

it('evens the counts of small partitions by moving the smallest of every topic', () => {
  const before = [...topic('a', [900, 10, 30, 20], [1, 2, 3]), ...topic('b', [0, 0, 0, 0], [1, 2, 3])];
  const { partitions, rounds } = settled({ nodes: plain(4), partitions: before }, BALANCE);
  expect(held(partitions, 4).map(({ bytes }) => bytes)).toEqual([10, 30, 20, 0, 0, 0]);
  expect([1, 2, 3, 4].map((id) => led(partitions, id).length)).toEqual([2, 2, 2, 2]);
  expect(rounds).toBe(1);
});

it('gives new nodes their share of bytes, and not only the empty queues', () => {
  const partitions = [1, 2, 3, 4, 5, 6].flatMap((at) => [
    ...topic(`q${at}`, [8 * MIB], [1, 2, 3]),
    ...topic(`q${at}.dlq`, [0], [1, 2, 3]),
  ]);
  const after = settled({ nodes: plain(6), partitions }, BALANCE);
  for (const { node: id } of after.nodes)
    expect([bytesOn(after, [id]), held(after.partitions, id).length]).toEqual([24 * MIB, 6]);
  expect(after.copied).toBe(72 * MIB);
});

it('starts to balance at 20% from the share, and goes on to 10% over several plans', () => {
  const cluster = (first, second) => ({
    nodes: plain(2),
    partitions: [
      ...topic('a', Array(50).fill(first * MIB), [1]).map((each) => ({ ...each, topic: `a${each.partition}` })),
      ...topic('b', Array(50).fill(second * MIB), [2]).map((each) => ({ ...each, topic: `b${each.partition}` })),
    ],
  });
  expect(settled(cluster(119, 81), BALANCE).rounds).toBe(0);
  const after = settled(cluster(125, 75), { ...BALANCE, stepsMax: 1 });
  expect(bytesOn(after, [1])).toBeLessThanOrEqual(5500 * MIB);
});

it('gives a larger disk more bytes', () => {
  const nodes = [node(1, disk(400)), node(2, disk(0, 3000))];
  const after = settled({ nodes, partitions: topic('t', Array(40).fill(10 * MIB), [1]) }, BALANCE);
  expect(bytesOn(after, [1])).toBe(110 * MIB);
});

it('spreads topics of one partition, but not to cordoned nodes', () => {
  const partitions = [5, 1, 9, 2].flatMap((bytes) => topic(`t${bytes}`, [bytes], [1]));
  expect(plan([...plain(2), node(3, { restriction: 'cordoned' })], partitions).steps).toMatchObject([
    { topic: 't1', target: [2] },
    { topic: 't2', target: [2] },
  ]);
});

it('puts racks before even counts', () => {
  const { steps } = plan(inRacks('a', 'a', 'a', 'b'), topic('t', [1, 1, 1], [1, 2]));
  expect(steps.map(({ target }) => target.toSorted((a, b) => a - b).join()).sort()).toEqual(['1,4', '2,4', '3,4']);
});

it('keeps the rack spread in a drain, and names what cannot move', () => {
  const nodes = inRacks('a', 'b', 'a', 'b').with(1, node(2, { rack: 'b', ...DRAINING }));
  const partitions = [
    ...topic('lost', [1], [2], { leader: null }),
    ...topic('wide', [1], [1, 2, 3, 4]),
    ...topic('weak', [1], [2, 9], { liveMin: 2 }),
    ...topic('t', [1], [1, 2], { pinned: true }),
  ];
  const result = plan(nodes, partitions, { goals: ['drains'], stepsMax: 1 });
  expect(targets(result)).toEqual(['1,4']);
  expect(obstacles(result)).toEqual([
    'lost-0 drains no-leader',
    'weak-0 drains too-few-live',
    'wide-0 drains no-machine',
  ]);
});

it('repairs the partitions with the fewest copies first, then internal topics, and waits for a node that is only down', () => {
  const nodes = [...plain(3), node(4, { liveness: 'dead' }), node(5, { liveness: 'down' })];
  const partitions = [
    ...topic('absent', [1], [1, 2, 5]),
    ...topic('two', [1], [1, 2, 4]),
    ...topic('internal', [1], [1, 2, 4], { internal: true }),
    ...topic('one', [1], [1], { wanted: 3 }),
  ];
  expect(plan(nodes, partitions, { goals: ['copies'] }).steps.map((step) => step.topic)).toEqual([
    'one',
    'internal',
    'two',
  ]);
});

it('drops replicas only when asked, and those out of sync first', () => {
  const partitions = topic('t', [1], [1, 2, 3], { isr: [2, 3], wanted: 2 });
  expect(targets(plan(plain(3), partitions))).toEqual([]);
  expect(targets(plan(plain(3), partitions, { goals: ['shrink'] }))).toEqual(['2,3']);
});

it('counts running moves against space and the limit of copies, and redirects one whose receiver died', () => {
  const moving = topic('m', [600 * MIB], [2], {
    leader: 1,
    move: { adding: [2], removing: [1], copiedBytes: 100 * MIB },
  });
  const drain = (mib, options = {}) =>
    plan([node(1, DRAINING), node(2, disk(100))], [...moving, ...topic('t', [mib * MIB], [1])], {
      goals: ['drains'],
      ...options,
    });
  expect(targets(drain(350))).toEqual(['2']);
  expect(obstacles(drain(351))).toEqual(['t-0 drains no-space']);
  expect(drain(1, { copiesPerMachineMax: 1 })).toMatchObject({ steps: [], obstacles: [], hasMore: true });
  const redirected = plan([node(1, DRAINING), node(2, { liveness: 'dead' }), node(3)], moving, { goals: ['copies'] });
  expect(targets(redirected)).toEqual(['3']);
});

it('relieves a disk above 85%, if a receiver stays below 75%', () => {
  const relieve = (used) =>
    plan([node(1, disk(900)), node(2, disk(used))], topic('t', [60 * MIB, 50 * MIB, 40 * MIB], [1]), {
      goals: ['disks'],
    });
  expect(relieve(100).steps.map(nameOf)).toEqual(['t-0', 't-1']);
  expect(obstacles(relieve(720))).toEqual(['1 disks no-move']);
});

it('moves a partition that was just balanced only to relieve a disk', () => {
  const resting = topic('t', [60 * MIB, 50 * MIB], [1], { isResting: true });
  const moves = (goal) => plan([node(1, disk(900)), node(2, disk(100))], resting, { goals: [goal] }).steps.length;
  expect([moves('disks'), moves('balance')]).toEqual([2, 0]);
});

it('copies a replica unasked only if that evens out the machines, and not just one topic', () => {
  const partitions = [...topic('a', [10, 10], [1]), ...topic('b', [10, 10], [2], { isResting: true })];
  const moves = (automatic) => plan([node(1, disk(0)), node(2, disk(0))], partitions, { automatic }).steps.length;
  expect([moves(true), moves(false)]).toEqual([0, 1]);
});

it('calls the counts on unequal disks even from an equal share to that of the disk', () => {
  const nodes = [node(1, disk(0, 1000)), node(2, disk(0, 4000))];
  const onFirst = (count) => [...topic('a', Array(count).fill(0), [1]), ...topic('b', Array(20 - count).fill(0), [2])];
  const verdicts = [0, 4, 7, 10, 14].map((count) => plan(nodes, onFirst(count)).isUneven);
  expect(verdicts).toEqual([true, false, false, false, true]);
});

it('starts balancing beside a disk that can take nothing only for a noticeable gain', () => {
  const nodes = [node(1, disk(0)), node(2, disk(0)), node(3, disk(800, 1000))];
  const starts = (sizes) => {
    const partitions = [...topic('a', [60 * MIB, ...sizes], [1]), ...topic('b', [50 * MIB, 0, 0], [2])];
    return [[], null].map((balancing) => plan(nodes, partitions, { automatic: true, balancing }).steps.length > 0);
  };
  expect(starts([MIB / 2, MIB / 2])).toEqual([true, false]);
  expect(starts([5 * MIB, 5 * MIB])).toEqual([true, true]);
});

it('judges the gain by all moves, and starts only those within the limits', () => {
  const result = plan(plain(2), topic('t', Array(100).fill(MIB), [1]), { balancing: null, stepsMax: 1 });
  expect(result).toMatchObject({ steps: [{ target: [2] }], hasMore: true, balancing: [1, 2] });
});

it('plans once for a cluster that stays uneven, and keeps the repairs and obstacles', () => {
  const nodes = [node(1, disk(0)), node(2, disk(0)), node(3, { ...disk(0), lowOnSpace: true })];
  const partitions = [
    ...topic('a', [60 * MIB, MIB / 2, MIB / 2], [1]),
    ...topic('b', [50 * MIB, 0, 0], [2]),
    ...topic('short', [0], [3], { wanted: 2 }),
    ...topic('c', [0, 0], [3]),
  ];
  let passes = 0;
  const snapshot = {
    nodes,
    get partitions() {
      passes += 1;
      return partitions;
    },
  };
  const result = planMoves(snapshot, { goals: ALL_GOALS, automatic: true, balancing: null, stepsMax: 1 });
  expect(result).toMatchObject({ steps: [{ topic: 'short' }], hasMore: false });
  expect(obstacles(result)).toEqual([1, 2, 3].map((id) => `${id} balance no-move`));
  expect(passes).toBe(1);
});

it('balances unasked only onto disks that are known to have room', () => {
  const moves = (change, automatic) =>
    plan([node(1, disk(20)), node(2, change)], topic('t', [9 * MIB, 9 * MIB], [1]), { automatic }).steps.length;
  expect([disk(0), disk(800), {}].map((change) => moves(change, true))).toEqual([1, 0, 0]);
  expect([disk(0), disk(800), {}, { lowOnSpace: true }].map((change) => moves(change, false))).toEqual([1, 1, 1, 0]);
});

/** Worker k of machine m is node m + 10k. */
const workers = (machines, count, drained = []) =>
  machines.flatMap((machine) =>
    Array.from({ length: count }, (_, at) => machine + 10 * at).map((id) =>
      node(id, { machine, ...(drained.includes(id) && DRAINING) }),
    ),
  );

it('gives new workers their share of replicas and leaders, copying only within machines', () => {
  const nodes = workers([1, 2, 3], 2);
  const before = [
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
  ].flatMap((replicas, at) => [
    ...topic('t', [1, 2, 3, 4], replicas).map((each) => ({ ...each, partition: each.partition + 4 * at })),
    ...['a', 'b'].flatMap((name) => topic(`${name}${at}`, [1], replicas)),
  ]);
  const { partitions, rounds } = settled({ nodes, partitions: before }, BALANCE);
  for (const { node: id } of nodes) expect([held(partitions, id).length, led(partitions, id).length]).toEqual([9, 3]);
  expect(partitions.map(({ replicas }) => replicas.map((id) => id % 10))).toEqual(
    before.map(({ replicas }) => replicas),
  );
  expect(rounds).toBe(1);
});

it('drains a worker into its own machine, and a machine into one that has no replica', () => {
  const drain = (drained) =>
    targets(plan(workers([1, 2, 3], 3, drained), topic('t', [1, 1], [11, 2]), { goals: ['drains'] }));
  expect(drain([11])).toEqual(['1,2', '21,2']);
  expect(drain([1, 11, 21])).toEqual(['3,2', '13,2']);
});

it('counts machines for the replication factor', () => {
  const result = plan(workers([1, 2], 2), topic('t', [1], [11], { wanted: 3 }), { goals: ['copies'] });
  expect([targets(result), obstacles(result)]).toEqual([['11,2'], ['t-0 copies no-machine']]);
});

it('repairs 25 nodes and 5,000 partitions in slices that each look at a part of them', () => {
  const seen = new Set();
  const partitions = Array.from({ length: 5000 }, (_, at) => ({
    ...topic(
      `t${at % 500}`,
      [0],
      [0, 1, 2].map((step) => 1 + ((at + step) % 25)),
    )[0],
    partition: at,
    get replicas() {
      seen.add(at);
      return this.isr;
    },
  }));
  const nodes = plain(25).with(0, node(1, { liveness: 'dead' }));
  const slices = planInSlices({ nodes, partitions }, { goals: ['copies', 'racks'] });
  let slice;
  do {
    seen.clear();
    slice = slices.next();
    expect(seen.size).toBeLessThanOrEqual(2500);
  } while (!slice.done);
  expect(slice.value.steps).toHaveLength(600);
});

it('gives replicas only to nodes that have the memory for them', () => {
  const memory = (repairBytes, spareBytes) => ({ memory: { repairBytes, spareBytes } });
  const partitions = topic('a', Array(8).fill(0), [1, 2]).map((each) => ({ ...each, memoryBytes: 10 }));
  const received = ({ steps }, id) => steps.filter(({ target }) => target.includes(id)).length;
  const repair = plan([node(1), node(2, { liveness: 'dead' }), node(3, memory(10, 0)), node(4)], partitions, {
    goals: ['copies'],
  });
  expect([received(repair, 3), received(repair, 4)]).toEqual([1, 7]);
  const balance = plan([node(1), node(2), node(3, memory(100, 0)), node(4, memory(100, 100))], partitions, BALANCE);
  expect(received(balance, 3)).toBe(0);
  expect(received(balance, 4)).toBeGreaterThan(0);
});
