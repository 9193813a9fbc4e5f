/** Plans for rebalancing, draining and changing the replication factor, with and without racks. */
import { expect, it } from 'vitest';
import { MachinePlanner } from '../../src/cli/placement/machine-planner.ts';

const nodes = (...racks) => racks.map((rack, at) => ({ node: at + 1, machine: at + 1, rack, eligible: true }));
const topic = (name, sizes, replicas) =>
  sizes.map((bytes, partition) => ({ topic: name, partition, replicas, isr: replicas, bytes }));

function rebalanced(cluster, partitions) {
  const planner = new MachinePlanner(cluster, partitions);
  planner.rebalance();
  return planner;
}

it('fills a new node with the smallest partitions of every topic, and then has nothing to do', () => {
  const cluster = nodes(null, null, null, null);
  const { partitions } = rebalanced(cluster, [
    ...topic('a', [900, 10, 30, 20], [1, 2, 3]),
    ...topic('b', [0, 0, 0, 0], [1, 2, 3]),
  ]);
  expect(partitions.filter(({ target }) => target.includes(4)).map(({ bytes }) => bytes)).toEqual([
    0, 0, 0, 10, 20, 30,
  ]);
  expect(new Set(partitions.map(({ target }) => target[0])).size).toBe(4);
  expect(
    rebalanced(
      cluster,
      partitions.map((each) => ({ ...each, replicas: each.target })),
    ).changes(),
  ).toEqual([]);
});

it('spreads topics of one partition, but not to drained nodes', () => {
  const cluster = [...nodes(null, null), { node: 3, machine: 3, rack: null, eligible: false }];
  const planner = rebalanced(
    cluster,
    [5, 1, 9, 2].flatMap((bytes) => topic(`t${bytes}`, [bytes], [1])),
  );
  expect(planner.changes()).toMatchObject([
    { topic: 't1', target: [2] },
    { topic: 't2', target: [2] },
  ]);
});

it('puts racks before even counts', () => {
  const { partitions } = rebalanced(nodes('a', 'a', 'a', 'b'), topic('t', [1, 1, 1], [1, 2]));
  expect(partitions.map(({ target }) => target.toSorted((a, b) => a - b).join()).sort()).toEqual(['1,4', '2,4', '3,4']);
});

it('keeps the rack spread when it drains a node, and reports when no node is left', () => {
  const cluster = nodes('a', 'b', 'a', 'b').map((each) => ({ ...each, eligible: each.node !== 2 }));
  const planner = new MachinePlanner(cluster, topic('t', [1], [1, 2]));
  const [partition] = planner.partitions;
  planner.evict(partition, 2);
  expect(partition.target).toEqual([1, 4]);
  expect(planner.resize(partition, 5)).toBe(false);
  const full = new MachinePlanner(cluster, topic('t', [1], [1, 2, 3, 4]));
  expect(full.evict(full.partitions[0], 2)).toBe(false);
});

it('drops out-of-sync replicas first', () => {
  const planner = new MachinePlanner(nodes(null, null, null), [{ ...topic('t', [1], [1, 2, 3])[0], isr: [2, 3] }]);
  planner.resize(planner.partitions[0], 2);
  expect(planner.changes()).toMatchObject([{ target: [2, 3] }]);
});

/** Worker k of machine m is node m + 10k. */
const workers = (machines, count, drained = []) =>
  machines.flatMap((machine) =>
    Array.from({ length: count }, (_, at) => machine + 10 * at).map((node) => ({
      node,
      machine,
      rack: null,
      eligible: !drained.includes(node),
    })),
  );
const held = (partitions, node) => partitions.filter(({ target }) => target.includes(node)).length;
const led = (partitions, node) => partitions.filter(({ target }) => target[0] === node).length;

it('gives new workers their share of replicas and leaders, copying only within machines', () => {
  const cluster = workers([1, 2, 3], 2);
  const before = [
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
  ].flatMap((replicas, at) => [
    ...topic('t', [1, 2, 3, 4], replicas).map((each) => ({ ...each, partition: each.partition + 4 * at })),
    ...['a', 'b'].flatMap((name) => topic(`${name}${at}`, [1], replicas)),
  ]);
  const { partitions } = rebalanced(cluster, before);
  for (const { node } of cluster) expect([held(partitions, node), led(partitions, node)]).toEqual([9, 3]);
  for (const { replicas, target } of partitions) expect(target.map((node) => node % 10)).toEqual(replicas);
  expect(
    rebalanced(
      cluster,
      partitions.map((each) => ({ ...each, replicas: each.target })),
    ).changes(),
  ).toEqual([]);
});

it('drains a worker into its own machine, and a machine into one that has no replica', () => {
  const drain = (drained) => {
    const planner = new MachinePlanner(workers([1, 2, 3], 3, drained), topic('t', [1, 1], [11, 2]));
    for (const each of planner.partitions) planner.evict(each, 11);
    return planner.partitions.map(({ target }) => target.join());
  };
  expect(drain([11])).toEqual(['1,2', '21,2']);
  expect(drain([1, 11, 21])).toEqual(['3,2', '13,2']);
});

it('counts machines for the replication factor', () => {
  const planner = new MachinePlanner(workers([1, 2], 2), topic('t', [1], [11]));
  expect([2, 3].map((size) => planner.resize(planner.partitions[0], size))).toEqual([true, false]);
  expect(planner.changes()).toMatchObject([{ target: [11, 2] }]);
});
