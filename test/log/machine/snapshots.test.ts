/** Snapshots of a state machine: consistency, hooks, versions, the schedule, and the comparison of hashes. */
import { describe, expect, it } from 'vitest';
import { failure, FakeCluster } from './fake-group.ts';

const counters = {
  initial: () => new Map(Array.from({ length: 600 }, (_, key) => [key, 'x'.repeat(1000)])),
  apply: (state, value) => state.forEach((_, key) => state.set(key, value)),
};
const sum = { initial: () => ({ total: 0 }), apply: (state, add) => (state.total += add) };
const lines = {
  ...sum,
  *save({ total }) {
    yield* ['total', '', String(total)].map((text) => Buffer.from(text));
  },
  async restore(chunks, { version }) {
    const texts = [];
    for await (const chunk of chunks) texts.push(String(chunk));
    return { total: Number(texts[2]), texts, version };
  },
};

/** The state that `next` restores from a snapshot of `machine`. */
async function restored(machine, next) {
  const cluster = new FakeCluster();
  const node = await cluster.open(1, machine);
  await node.submit(5);
  await node.snapshot();
  const reopened = await cluster.open(1, next, { stored: node.group.stored });
  return reopened.query((state) => state, { stale: true });
}

describe('a snapshot', () => {
  it.each([
    ['commands wait', counters, 0],
    ['commands continue with capture', { ...counters, capture: (state) => new Map(state) }, 1],
  ])('is of one moment while %s', async (_, machine, appliedMeanwhile) => {
    const cluster = new FakeCluster();
    const node = await cluster.open(1, machine);
    let resume;
    const paused = new Promise((resolve) => (resume = resolve));
    node.group.onBlock = () => paused;
    const snapshot = node.snapshot();
    const command = node.submit('y');
    await cluster.settle();
    expect(node.machineStatus().commands).toBe(appliedMeanwhile);
    resume();
    await Promise.all([snapshot, command]);
    const copy = await new FakeCluster().open(2, counters, { stored: node.group.stored });
    expect(await copy.query((state) => [state.size, new Set(state.values()).size, state.get(0).length])).toEqual([
      600, 1, 1000,
    ]);
  });

  it('lets the event loop run between slow chunks', async () => {
    const cluster = new FakeCluster();
    const turns = new Set();
    function* save() {
      for (let chunk = 0, turn = { count: 0 }; chunk < 20; chunk += 1) {
        cluster.block(20);
        cluster.clock.defer(() => (turn.count += 1));
        turns.add(turn.count);
        yield Buffer.of(chunk);
      }
    }
    await (await cluster.open(1, { ...lines, save })).snapshot();
    expect(turns.size).toBeGreaterThan(9);
  });

  it('gives restore the chunks of save and their version', async () => {
    expect(await restored(lines, { ...lines, version: 2 })).toEqual({
      total: 5,
      texts: ['total', '', '5'],
      version: 1,
    });
  });

  it('is migrated from an older version, also from the default encoding to hooks', async () => {
    const migrate = ({ total }, version) => ({ total: total * 100, version });
    expect(await restored(sum, { ...lines, version: 2, migrate })).toEqual({ total: 500, version: 1 });
  });

  it.each([
    [sum, { ...sum, version: 2 }, 'has version 1, but machine.version is 2: define machine.migrate'],
    [{ ...sum, version: 3 }, sum, 'has version 3, but machine.version is 1: upgrade this node'],
    [lines, sum, 'define machine.restore'],
    [lines, { ...lines, restore: () => undefined }, 'machine.restore returned undefined'],
  ])('is refused by a machine that cannot read it: %#', async (machine, next, message) => {
    await expect(restored(machine, next)).rejects.toThrow(message);
  });

  it('is restored only after the old state is disposed of', async () => {
    const cluster = new FakeCluster();
    const events = [];
    const dispose = ({ total }) => void events.push(`dispose ${total}`);
    const restore = (...args) => (events.push('restore'), lines.restore(...args));
    const [one, two] = [await cluster.open(1, lines), await cluster.open(2, { ...lines, dispose, restore })];
    two.group.lagging = true;
    await one.submit(5);
    await one.snapshot();
    two.group.install(one.group);
    await cluster.settle();
    expect(await two.submit(1)).toBe(6);
    await two.group.close();
    expect(events).toEqual(['dispose 0', 'restore', 'dispose 6']);
  });

  it('fails for state that is not plain, keeps the log and lets commands continue', async () => {
    const machine = { ...sum, apply: (state, bad) => void (state.timer = bad ? () => 1 : null) };
    const node = await new FakeCluster().open(1, machine);
    await node.submit(true);
    expect(await failure(node.snapshot())).toMatchObject({ code: 'snapshot-failed' });
    expect(node.machineStatus()).toMatchObject({
      snapshot: null,
      snapshotError: expect.stringContaining('state.timer is a function'),
    });
    expect(node.group.logStart).toBe(0);
    await node.submit(false);
    const snapshot = await node.snapshot();
    expect(node.machineStatus()).toMatchObject({ snapshot, snapshotError: null });
  });
});

describe('automatic snapshots', () => {
  it('follow the bytes of commands, trim the log but for a tail, and wait for a transfer', async () => {
    const cluster = new FakeCluster();
    const [one, two] = [
      await cluster.open(1, sum, { snapshotEveryBytes: 1000 }),
      await cluster.open(2, sum, { snapshotEveryBytes: 1000 }),
    ];
    for (let count = 0; count < 50; count += 1) await two.submit(1);
    const { offset } = one.machineStatus().snapshot;
    expect(two.group.stored.end).toBe(offset);
    expect(offset - two.group.logStart).toBeGreaterThan(5);
    expect(offset - two.group.logStart).toBeLessThan(20);
    one.group.isSendingSnapshot = true;
    for (let count = 0; count < 100; count += 1) await two.submit(1);
    expect(one.group.stored.end).toBe(offset);
    for (let count = 0; count < 200; count += 1) await two.submit(1);
    expect(one.group.stored.end).toBeGreaterThan(offset);
  });

  it('follow time, but only after a command', async () => {
    const cluster = new FakeCluster();
    const node = await cluster.open(1, sum);
    await node.submit(1);
    await cluster.advance(59_000);
    expect(node.group.stored).toBe(null);
    await cluster.advance(5000);
    const { stored } = node.group;
    expect(stored).not.toBe(null);
    await cluster.advance(600_000);
    expect(node.group.stored).toBe(stored);
  });
});

describe('state hashes', () => {
  async function reports(first, second) {
    const cluster = new FakeCluster();
    const found = [];
    const onDivergence = ({ local, remote }) => found.push([local.id, remote.id]);
    const one = await cluster.open(1, first, { onDivergence });
    const two = await cluster.open(2, second, { onDivergence });
    two.group.onBlock = () => cluster.settle();
    await one.submit(1);
    await two.snapshot();
    await cluster.settle();
    expect(one.machineStatus().divergence === null).toBe(found.length === 0);
    return found.map(String).sort();
  }
  const double = (state, add) => (state.total += 2 * add);

  it('agree for equal states', async () => {
    expect(await reports(sum, sum)).toEqual([]);
  });

  it('report different states on both replicas', async () => {
    expect(await reports(sum, { ...sum, apply: double })).toEqual(['1,2', '2,1']);
    expect(await reports(lines, { ...lines, apply: double })).toEqual(['1,2', '2,1']);
  });

  it('stop being reported once the replica that differed is repaired', async () => {
    const cluster = new FakeCluster();
    const one = await cluster.open(1, sum);
    const two = await cluster.open(2, { ...sum, apply: double });
    const compared = async () => {
      await one.submit(1);
      await one.snapshot();
      await cluster.settle();
    };
    await compared();
    await compared();
    expect(one.machineStatus().divergence).toMatchObject({ remote: { id: 2 } });
    await two.group.close();
    const repaired = await cluster.open(2, sum, { stored: one.group.stored });
    await compared();
    expect([one, repaired].map((node) => node.machineStatus().divergence)).toEqual([null, null]);
  });

  it('are not compared across versions', async () => {
    expect(await reports(sum, { ...sum, apply: double, version: 2 })).toEqual([]);
  });

  it('come from the hash hook if there is one', async () => {
    const hashed = { ...lines, hash: ({ total }) => String(total) };
    expect(await reports(hashed, { ...hashed, save: () => [Buffer.from('other bytes')] })).toEqual([]);
    expect(await reports(hashed, { ...hashed, apply: double })).toEqual(['1,2', '2,1']);
  });
});
