/** A state machine on three simulated nodes: failover, restart from a snapshot, and snapshot transfer. */
import { describe, expect, it } from 'vitest';
import { openLogOn } from '../../../src/log/open-log.ts';
import { SimNodes } from '../harness.ts';

const machine = { initial: () => ({ items: [] }), apply: (state, item) => state.items.push(item) };
const range = (from, count) => Array.from({ length: count }, (_, index) => from + index);

async function started(seed, options = {}) {
  const nodes = new SimNodes(seed);
  const logs = new Map();
  const open = async (id, more = {}) =>
    logs.set(id, await nodes.run(openLogOn(nodes.ports(id), { ...nodes.options(id), machine, ...options, ...more })));
  for (const id of nodes.ids) await open(id);
  const items = (id) => nodes.run(logs.get(id).query((state) => state.items));
  for (const id of nodes.ids) await items(id);
  const leader = nodes.leader();
  return { nodes, logs, open, items, leader, follower: (leader % 3) + 1 };
}

describe('a replicated state machine', () => {
  it('applies pipelined commands once and in order when the leader is killed', async () => {
    const { nodes, logs, open, items, leader, follower } = await started('kill', { snapshotEveryBytes: 500 });
    const calls: Promise<number>[] = [];
    for (const item of range(1, 100)) {
      calls.push(logs.get(follower).submit(item));
      await nodes.world.runFor(1);
      if (item === 50) nodes.machine(leader).kill();
    }
    expect(await nodes.run(Promise.all(calls))).toEqual(range(1, 100));
    await open(leader);
    expect(await items(leader)).toEqual(range(1, 100));
  });

  it('returns results to a node that catches up by a snapshot', async () => {
    const { nodes, logs, items, leader, follower } = await started('transfer');
    await nodes.run(logs.get(follower).submit('first'));
    nodes.world.network.block(nodes.machine(leader), nodes.machine(follower));
    const call = logs.get(follower).submit('cut off');
    await nodes.world.runFor(5000);
    await nodes.run(logs.get(leader).submit('x'.repeat(10_000)));
    await nodes.run(logs.get(leader).snapshot());
    await nodes.run(logs.get(leader).snapshot());
    nodes.world.network.isolate(nodes.machine(follower));
    await nodes.world.runFor(15_000);
    nodes.world.network.heal();
    expect(await nodes.run(call)).toBe(2);
    expect(nodes.machine(follower).log.lines.join('\n')).toContain('snapshot restored');
    expect(await items(follower)).toEqual(await items(leader));
  });

  it('continues from its snapshot after all nodes lose power', async () => {
    const { nodes, logs, open, items } = await started('power', { snapshotEveryBytes: 300 });
    for (const item of range(1, 40)) await nodes.run(logs.get(1).submit(item));
    for (const id of nodes.ids) nodes.machine(id).powerLoss();
    for (const id of nodes.ids) await open(id);
    expect(logs.get(2).machineStatus().snapshot).not.toBe(null);
    expect(await items(2)).toEqual(range(1, 40));
  });

  it('replays what it knew to be committed before it answers a stale query', async () => {
    const { nodes, logs } = await started('survivor');
    for (const item of range(1, 5)) await nodes.run(logs.get(1).submit(item));
    await nodes.run(logs.get(1).close());
    for (const id of nodes.ids) nodes.machine(id).kill();
    const opening = openLogOn(nodes.ports(1), { ...nodes.options(1), machine });
    const read = opening.then((log) => log.query((state) => state.items, { stale: true }));
    expect(await nodes.run(read)).toEqual(range(1, 5));
  });

  it('refuses commands while its disk is full, and applies none of them later', async () => {
    const { nodes, logs, items, leader, follower } = await started('full');
    await nodes.run(logs.get(leader).submit('first'));
    const { disk } = nodes.machine(leader);
    disk.capacityBytes = disk.usedBytes();
    for (const _ of range(1, 30)) {
      await nodes.run(logs.get(follower).submit('x'.repeat(1000)));
      await nodes.world.runFor(50);
    }
    const refused = { code: 'disk-full', mayHaveCommitted: false };
    for (const item of range(1, 3)) expect(await nodes.failure(logs.get(leader).submit(item))).toMatchObject(refused);
    disk.capacityBytes = Number.POSITIVE_INFINITY;
    await nodes.world.runFor(5000);
    expect(await nodes.run(logs.get(leader).submit('last'))).toBe(32);
    expect(await items(leader)).toEqual(await items(follower));
  });

  it('releases the directory when the state cannot be loaded', async () => {
    const { nodes, logs, open, items } = await started('version');
    await nodes.run(logs.get(1).submit('kept'));
    await nodes.run(logs.get(1).snapshot());
    await nodes.run(logs.get(1).close());
    await expect(open(1, { machine: { ...machine, version: 2 } })).rejects.toThrow('define machine.migrate');
    await open(1);
    expect(await items(1)).toEqual(['kept']);
  });
});
