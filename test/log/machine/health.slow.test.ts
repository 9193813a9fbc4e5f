/** Replicas whose machine, clock or id is wrong: what they report, and what they give up. */
import { describe, expect, it, vi } from 'vitest';
import { openLogOn } from '../../../src/log/open-log.ts';
import { sleep } from '../../../src/platform/ports/index.ts';
import { counter, SimMachines } from './sim-machines.ts';

const never = () => new Promise(() => undefined);
const DAY = 86_400_000;

/** Node 1 runs `machine`, and is the preferred leader. */
async function ledBy(machine) {
  const nodes = new SimMachines('health');
  for (const id of nodes.ids) await nodes.start(id, id === 1 ? machine : counter);
  await nodes.run(nodes.logs[1].setPreferredLeader(1));
  await nodes.world.runFor(2000);
  expect(nodes.leader()).toBe(1);
  return nodes;
}

describe('an unhealthy machine', () => {
  it('that is stuck says so, stops leading, keeps its vote and can be closed', async () => {
    const nodes = await ledBy({ ...counter, apply: never });
    await nodes.submit(2, 1);
    await nodes.world.runFor(15_000);
    for (const id of nodes.ids) expect(nodes.problems(id)).toContain('the machine of node 1 is stuck');
    expect(nodes.logs[1].status().role).toBe('follower');
    await expect(nodes.run(nodes.logs[2].transferLeadership(1))).rejects.toMatchObject({ code: 'refused' });
    nodes.machine(3).kill();
    expect(await nodes.submit(2, 1)).toBe(2);
    await nodes.deploy(1, counter);
    expect(await nodes.totals([1])).toEqual([2]);
  });

  it('that is slow is behind until it has caught up', async () => {
    const nodes = await ledBy({
      ...counter,
      apply: () => new Promise((done) => nodes.ports(1).clock.setTimer(1000, done)),
    });
    for (let count = 0; count < 10; count += 1) await nodes.submit(2, 0);
    await nodes.world.runFor(8000);
    expect(nodes.logs[1].status()).toMatchObject({ role: 'follower', machine: { health: 'behind' } });
    await nodes.world.runFor(8000);
    expect(nodes.logs[1].status()).toMatchObject({ role: 'leader', problems: [] });
  });

  it.each([
    ['is stuck', { apply: never }],
    ['is restoring', { initial: never }],
  ])('that %s gains no vote', async (text, hooks) => {
    const nodes = await new SimMachines('vote').startAll(counter);
    await nodes.submit(1, 1);
    void openLogOn(nodes.ports(4), { ...nodes.options(4), listen: 'node4:7000', machine: { ...counter, ...hooks } });
    await expect(nodes.run(nodes.logs[1].addVoter('4@node4:7000', { timeoutMs: 8000 }))).rejects.toThrow(text);
  });

  it('that the majority contradicts answers only stale queries, and ends its watches', async () => {
    const nodes = await ledBy({
      ...counter,
      initial: () => ({ total: 100 }),
      queries: { total: ({ total }) => total },
    });
    const log = nodes.logs[1];
    const watch = log.watch('total');
    await nodes.run(watch.next());
    await nodes.submit(2, 1);
    await nodes.run(nodes.logs[2].snapshot());
    await nodes.world.runFor(1000);
    for (const read of [
      () => log.query(({ total }) => total),
      () => log.query('total'),
      () => watch.next(),
      () => log.watch('total').next(),
    ])
      expect(await nodes.failure(read())).toMatchObject({
        code: 'refused',
        message: expect.stringContaining('majority contradicts'),
      });
    expect(await nodes.run(log.query('total', null, { stale: true }))).toBe(101);
    expect(await nodes.totals([2, 3])).toEqual([1, 1]);
  });

  it('that the majority contradicts passes its state to nobody, also after a restart', async () => {
    const wrong = { ...counter, apply: (state, add) => (state.total += 100 * add) };
    const nodes = await ledBy(wrong);
    const compare = async (add) => {
      await nodes.submit(2, add);
      await nodes.run(nodes.logs[2].snapshot());
      await nodes.world.runFor(1000);
    };
    await compare(1);
    expect(nodes.ids.map((id) => nodes.logs[id].status().machine.health)).toEqual(['diverged', 'ok', 'ok']);
    expect(nodes.leader()).not.toBe(1);
    await nodes.run(nodes.logs[3].close());
    for (let round = 0; round < 3; round += 1) await compare(0);
    await nodes.run(nodes.logs[2].close());
    await nodes.run(nodes.logs[1].close());
    await nodes.start(3, counter);
    void openLogOn(nodes.ports(1), { ...nodes.options(1), machine: { ...wrong, version: 2, migrate: never } });
    await expect(nodes.totals([3])).rejects.toMatchObject({ code: 'timeout' });
    nodes.machine(1).kill();
    await nodes.start(1, wrong);
    await expect(nodes.totals([3])).rejects.toMatchObject({ code: 'timeout' });
    await nodes.start(2, counter);
    expect(await nodes.totals([2, 3])).toEqual([1, 1]);
  });
});

describe('a snapshot that blocks the event loop', () => {
  /** Returns one second into a snapshot that blocks these nodes, in steps of the given lengths. */
  async function blocking(ids, steps) {
    const nodes = new SimMachines('blocked');
    const captureOn = (id) => async (state) => {
      for (const ms of ids.includes(id) ? steps : []) {
        await nodes.machine(id).block(ms);
        await sleep(nodes.ports(id).clock, 1);
      }
      return state;
    };
    for (const id of nodes.ids) await nodes.start(id, { ...counter, capture: captureOn(id) });
    const others = await nodes.openAll({ name: 'other' });
    for (const log of [nodes.logs[1], others[0]]) await nodes.run(log.transferLeadership(1));
    await nodes.world.runFor(500);
    const signals = [...Object.values(nodes.logs), ...others].map((log) => log.leadership().signal);
    const snapshot = Promise.allSettled([nodes.logs[2].snapshot()]);
    await nodes.world.runFor(1000);
    return { nodes, signals, snapshot };
  }

  it.each([[[1]], [[2, 3]], [[1, 2, 3]]])('of nodes %j ends no leadership in the directory', async (ids) => {
    const { nodes, signals, snapshot } = await blocking(ids, [25_000]);
    await nodes.world.runFor(23_000);
    expect(nodes.ids.filter((id) => nodes.logs[id].machineStatus().snapshot === null)).toEqual(ids);
    await nodes.world.runFor(1000);
    expect(await nodes.run(snapshot)).toMatchObject([{ status: 'fulfilled' }]);
    await nodes.world.runFor(3000);
    expect(signals.filter(({ aborted }) => aborted)).toEqual([]);
    nodes.machine(1).pause();
    await nodes.world.runFor(2500);
    expect(nodes.logs[2].leadership().leader).toBeGreaterThan(1);
  });

  it.each([
    ['kill', 1000],
    ['pause', 2000],
    ['powerLoss', 2000],
  ])('lets the others replace a leader after a %s within %i ms', async (fault, ms) => {
    const { nodes } = await blocking([1], [25_000]);
    nodes.machine(1)[fault]();
    await nodes.world.runFor(ms);
    expect(nodes.logs[2].leadership().leader).toBeGreaterThan(1);
  });

  it('blocks the leader and its followers at the same time', async () => {
    const { nodes, snapshot } = await blocking([1, 2, 3], [5000]);
    await nodes.run(snapshot);
    await nodes.world.runFor(1000);
    const start = nodes.world.now();
    await nodes.run(nodes.logs[2].snapshot());
    expect(nodes.world.now() - start).toBeLessThan(6000);
  });

  it('for over a minute loses the leadership', async () => {
    const { nodes } = await blocking([1], [DAY]);
    await nodes.world.runFor(58_000);
    expect(nodes.logs[2].leadership().leader).toBe(1);
    await nodes.world.runFor(4000);
    expect(nodes.logs[2].leadership().leader).toBeGreaterThan(1);
  });

  it('again and again does not hide a lost leader', async () => {
    const { nodes } = await blocking(
      [2, 3],
      Array.from({ length: 200 }, () => 150),
    );
    nodes.machine(1).powerLoss();
    await nodes.world.runFor(8000);
    expect(nodes.logs[2].leadership().leader).toBeGreaterThan(1);
  });
});

it('keeps a leader that falls behind while it writes a snapshot', async () => {
  const nodes = await ledBy({
    ...counter,
    restore: never,
    async *save() {
      for (;;) yield await sleep(nodes.ports(1).clock, 2000).then(() => Buffer.alloc(1 << 20));
    },
  });
  await nodes.run(nodes.logs[2].snapshot());
  await nodes.world.runFor(10_000);
  expect(nodes.logs[1].status()).toMatchObject({ role: 'leader', machine: { health: 'behind' } });
});

it('takes a snapshot and reports it when the heartbeat thread cannot start', async () => {
  const nodes = new SimMachines('no thread');
  vi.spyOn(nodes.ports(1), 'startHeartbeatThread').mockRejectedValueOnce(new Error('no threads'));
  await nodes.startAll(counter);
  await nodes.run(nodes.logs[1].snapshot());
  expect(nodes.problems(1)).toMatch(/heartbeat thread failed.*no threads/);
  await nodes.run(nodes.logs[1].snapshot());
  expect(nodes.problems(1)).toBe('');
});

it.each(['BEAT2 earlier\n.', 'BEAT9 x\n', 'BEAT\n', 'BEAT'.padEnd(200)])(
  'refuses heartbeats of no connected process (%#)',
  async (text) => {
    const nodes = await new SimMachines('greeting').startAll(counter);
    const onClose = vi.fn();
    const opened = (connection) => {
      connection.write([Buffer.from(text)]);
      return { onData: never, onDrain: never, onClose };
    };
    nodes.ports(4).network.connect('node1', 7000, opened, (reason) => expect.unreachable(reason));
    await nodes.world.runFor(500);
    expect(onClose).toHaveBeenCalled();
  },
);

it.each([[[1]], [[2, 3]]])('replaces a leader that is cut off while nodes %j write a long snapshot', async (ids) => {
  const nodes = new SimMachines('long snapshot');
  const slow = { ...counter, capture: (state) => ({ ...state }), hash: never };
  for (const id of nodes.ids) await nodes.start(id, ids.includes(id) ? slow : counter);
  await nodes.run(nodes.logs[1].transferLeadership(1));
  await nodes.run(nodes.logs[ids.includes(1) ? 2 : 1].snapshot());
  await nodes.world.runFor(1000);
  nodes.world.network.isolate(nodes.machine(1));
  await nodes.world.runFor(2500);
  expect(nodes.logs[1].leadership().isLeader).toBe(false);
  expect(nodes.logs[2].leadership().leader).toBeGreaterThan(1);
});

it('applies commands again when a query that never ends has timed out', async () => {
  const nodes = await new SimMachines('query', 1).startAll(counter, { timeoutMs: 2000 });
  await nodes.failure(nodes.logs[1].query(never));
  expect(await nodes.submit(1, 1)).toBe(1);
});

describe("the log's time", () => {
  const clock = { ...counter, apply: (_state, _command, { timestamp }) => timestamp };

  it("does not follow the leader's clock alone", async () => {
    const nodes = await new SimMachines('clock').startAll(clock);
    const [before, leader] = [await nodes.submit(1, 0), nodes.leader()];
    nodes.machine(leader).clock.setWallSkew(DAY);
    await nodes.submit(1, 0);
    await nodes.world.runFor(15_000);
    expect(nodes.problems(leader)).toContain('the clock of this node is 86400 s ahead');
    await nodes.deploy(leader, clock);
    await nodes.run(nodes.logs[leader].transferLeadership(leader));
    expect((await nodes.submit(1, 0)) - before).toBeLessThan(30_000);
  });

  it('keeps running after the clock of a sole voter was ahead', async () => {
    const nodes = await new SimMachines('sole', 1).startAll(clock);
    nodes.machine(1).clock.setWallSkew(DAY);
    const before = await nodes.submit(1, 0);
    nodes.machine(1).clock.setWallSkew(0);
    await nodes.world.runFor(10_000);
    expect((await nodes.submit(1, 0)) - before).toBeCloseTo(5000, -3);
    expect(nodes.problems(1)).toContain("the log's time is");
  });
});

it('reports a duplicate node id while it lasts, but no restarts', async () => {
  const nodes = await new SimMachines('twin').startAll(counter);
  for (let round = 0; round < 5; round += 1) await nodes.deploy(3, counter).then(() => nodes.totals());
  expect(nodes.problems(1)).not.toContain('duplicate');
  await nodes.start(4, counter, { id: 3, listen: 'node4:7000' });
  await nodes.world.runFor(5000);
  expect(nodes.problems(1)).toContain('duplicate node id: two processes run as node 3');
  nodes.machine(4).kill();
  await nodes.world.runFor(35_000);
  expect(nodes.problems(1)).toBe('');
});
