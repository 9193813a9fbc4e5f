/** An operator's move may fill a disk further than Autopilot would. */
import { expect, it } from 'vitest';
import { judgeMoves } from '../../src/cli/placement/moves.ts';

it.each([
  [350, []],
  [200, [expect.stringContaining('warning: the disk of node 2 will be 90% full, with 100 B free')]],
])('moves 100 bytes to a disk with %i of 1,000 free', async (freeBytes, expected) => {
  const notes = [];
  const partition = { topic: 't', partition: 0, replicas: [1], hosts: [1], leader: 1, bytes: 100, ongoing: null };
  const layout = {
    nodes: [1, 2, 3].map((node) => ({ node, machine: node, availability: 'available' })),
    disks: new Map([2, 3].map((node) => [node, { totalBytes: 1000, freeBytes: node === 2 ? freeBytes : 1 }])),
    partitions: new Map([['t-0', partition]]),
  };
  const kafka = { any: async () => ({ errorCode: 0, responses: [] }) };
  const context = { access: { kafka, admin: { describeConfigs: async () => [] } }, note: (text) => notes.push(text) };
  const { moves } = await judgeMoves(context, layout, [{ topic: 't', partition: 0, target: [2] }]);
  expect([moves.length, notes]).toEqual([1, expected]);
});
