/** The order of successors, and when a leadership moves voluntarily. */
import { expect, it } from 'vitest';
import { betterSuccessor, mayReturnTo, rankSuccessors } from '../../../src/cluster/serving/index.ts';

const STATES = { 1: { fenced: true }, 2: { leaving: true }, 6: { demotion: {} }, 7: { machine: 6 } };
const NODES = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const facts = {
  image: { brokers: new Map(NODES.map((node) => [node, { node, fenced: false, leaving: false, ...STATES[node] }])) },
  isReachable: (node: number) => node !== 3,
  diskFull: [4],
  lowOnSpace: [4, 5],
  lagOf: (node: number) => (node === 8 ? 100 : 0),
};

it('ranks live nodes by reach, space, demotion, machine, lag and the given order', () => {
  expect(rankSuccessors(facts, NODES)).toEqual([9, 10, 8, 7, 6, 5, 4, 3]);
});

it('moves voluntarily only to a reachable node that is fitter', () => {
  expect(NODES.filter((node) => betterSuccessor(facts, 6, [node]) === node)).toEqual([7, 8, 9, 10]);
  expect(betterSuccessor(facts, 8, [9])).toBeUndefined();
  expect(betterSuccessor({ ...facts, sidelined: 8 }, 8, [9])).toBe(9);
});

it('never undoes a voluntary move', () => {
  for (const from of NODES)
    for (const to of NODES.filter((node) => betterSuccessor(facts, from, [node]) === node))
      expect([betterSuccessor(facts, to, [from]), mayReturnTo(facts, to, from)]).toEqual([undefined, false]);
});
