/** A few seeds of the `growth` chaos profile, and the sizes that `flotilla/testing` starts. */
import { expect, it } from 'vitest';
import { growthCampaign, invalidGrowthShape } from '../../chaos/growth/index.ts';
import { startCluster } from '../../chaos/start-cluster.ts';

const USUAL = { mode: 'balance', upgraded: false, racks: 0 } as const;

it('grows from one node, and survives the deaths that its status allows', async () => {
  const shape = { ...USUAL, nodes: 5, founders: 1, changes: ['join', 'join', 'wipe-first', 'join', 'death'] } as const;
  const { failure, faults, markers } = await growthCampaign({ seed: '1', shape });
  expect(failure?.details).toBeUndefined();
  expect(faults).toMatchObject({ death: 1, 'wipe-first': 1 });
  expect(markers).toEqual(expect.arrayContaining(['voters-grown', 'moved-for-copies', 'moved-for-balance']));
});

it('ends copies that stall or find a full disk', async () => {
  const changes = ['stall-copy', 'fill-receiver', 'decommission'] as const;
  const shape = { ...USUAL, nodes: 5, founders: 3, unequalDisks: true, changes };
  const { failure, markers } = await growthCampaign({ seed: '2', shape });
  expect(failure?.details).toBeUndefined();
  expect(markers).toEqual(expect.arrayContaining(['stalled-copy-ended', 'full-copy-ended']));
});

it('balances unequal disks by bytes while their replica counts are even', async () => {
  const shape = { ...USUAL, nodes: 5, founders: 5, replicas: 3, unequalDisks: true, changes: [] };
  const { failure, markers } = await growthCampaign({ seed: '2', shape });
  expect(failure?.details).toBeUndefined();
  expect(markers).toContain('balanced-by-bytes');
});

it('keeps what an operator has moved, and accepts the loss of a quorum partition', async () => {
  const changes = ['join', 'operator-move', 'power-loss', 'lose-quorum'] as const;
  const shape = { ...USUAL, mode: 'repair', nodes: 4, founders: 3, changes } as const;
  const { failure, faults, markers } = await growthCampaign({ seed: '3', shape });
  expect(failure?.details).toBeUndefined();
  expect(Object.keys(faults)).toEqual(changes);
  expect(markers).toContain('loss-accepted');
});

it('reads the records back after a death while the writers never pause', async () => {
  const workload = { phases: { kind: 'always-busy' }, everyMs: 15, queues: null, transactions: 0 } as const;
  const shape = { ...USUAL, mode: 'repair', nodes: 3, founders: 3, changes: [], workload } as const;
  const { failure } = await growthCampaign({ seed: '1', shape });
  expect(failure?.text).toBeUndefined();
});

it('spreads a topic that was created during the maintenance of the only node in a rack', async () => {
  const shape = { ...USUAL, mode: 'repair', founders: 5, racks: 3, changes: ['maintenance'] } as const;
  const { failure, markers } = await growthCampaign({ seed: '7161', shape });
  expect(failure?.text).toBeUndefined();
  expect(markers).toContain('moved-for-racks');
});

it('keeps the records and the balance away from nodes that join with other settings', async () => {
  const changes = ['join', 'join', 'death', 'decommission'] as const;
  const shape = { ...USUAL, nodes: 6, founders: 1, mixedSettings: true, changes };
  const { failure, markers } = await growthCampaign({ seed: '1', shape });
  expect(failure?.details).toBeUndefined();
  expect(markers).toContain('last-resort-used');
});

it('refuses a shape that it cannot run', () => {
  expect(invalidGrowthShape({ nodes: 9, founders: 5, replicas: 5, changes: ['join'] })).toBeNull();
  expect(invalidGrowthShape({ nodes: 2, founders: 3 })).toMatch(/^founders must be/);
  expect(invalidGrowthShape({ changes: ['grow'] })).toMatch(/^changes must be/);
});

it.each([2, 4, 9] as const)('starts a test cluster of %i nodes', async (nodes) => {
  const cluster = await startCluster({ clock: 'virtual', nodes });
  await cluster.createTopic('orders', 1);
  expect(cluster.simulation.image().brokers.size).toBe(nodes);
  expect(cluster.simulation.record('orders', 0).isr).toHaveLength(Math.min(3, nodes));
  cluster.close();
});
