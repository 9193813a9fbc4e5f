/** What callers of an embedded log see when nodes, links and disks fail. */
import { describe, expect, it } from 'vitest';
import { LogError } from '../../src/log/errors.ts';
import type { Log } from '../../src/log/open-log.ts';
import { at, bytes, contents, rejection, SimNodes, SMALL_SIZES } from './harness.ts';

async function started(seed: string, options: Parameters<SimNodes['openAll']>[0] = {}) {
  const nodes = new SimNodes(seed);
  const logs = await nodes.openAll(options);
  await nodes.run(logs[0].append(bytes('start')));
  await nodes.world.runFor(1000);
  const leader = nodes.leader();
  const follower = (leader % 3) + 1;
  return { nodes, leader, follower, other: (follower % 3) + 1, log: (id: number): Log => at(logs, id) };
}

describe('appends', () => {
  it('resume within 300 ms after the leader is killed', async () => {
    const { nodes, leader, follower, log } = await started('kill');
    const pending = log(follower).append(bytes('during'));
    await nodes.world.runFor(0.3);
    nodes.machine(leader).kill();
    const killedAt = nodes.world.now();
    await nodes.run(pending);
    expect(nodes.world.now() - killedAt).toBeLessThan(300);
    expect(await nodes.run(contents(log(follower)))).toEqual(['start', 'during']);
  });

  it('of a deposed leader go to the next one, in order', async () => {
    const { nodes, leader, follower, log } = await started('deposed');
    nodes.world.network.isolate(nodes.machine(leader));
    const first = log(leader).append(bytes('a'));
    await nodes.run(log(follower).append(bytes('majority')));
    const second = log(leader).append(bytes('b'));
    nodes.world.network.heal();
    await nodes.run(Promise.all([first, second]));
    expect(await nodes.run(contents(log(follower)))).toEqual(['start', 'majority', 'a', 'b']);
  });

  it('are appended once when they are sent again to the same leader', async () => {
    const { nodes, leader, follower, log } = await started('resent');
    nodes.world.network.block(nodes.machine(leader), nodes.machine(follower));
    const pending = log(follower).append(bytes('once'));
    await nodes.world.runFor(5000);
    expect(await nodes.run(contents(log(leader)))).toEqual(['start', 'once']);
    nodes.world.network.heal();
    await nodes.run(Promise.all([pending, log(follower).append(bytes('next'))]));
    expect(await nodes.run(contents(log(leader)))).toEqual(['start', 'once', 'next']);
  });

  it.each(['timeout', 'aborted', 'closed'] as const)(
    'that end as %s say whether they may have committed',
    async (code) => {
      const { nodes, leader, follower, log } = await started(code, { timeoutMs: 8000 });
      const abort = new AbortController();
      const append = (data: string) => rejection(log(follower).append(bytes(data), { signal: abort.signal }));
      nodes.world.network.block(nodes.machine(leader), nodes.machine(follower));
      const sent = append('sent');
      await nodes.world.runFor(4000);
      const unsent = append('unsent');
      const read = rejection(log(follower).bounds({ signal: abort.signal }));
      if (code === 'aborted') abort.abort();
      if (code === 'closed') await nodes.run(log(follower).close());
      expect(await nodes.run(sent)).toMatchObject({
        code,
        mayHaveCommitted: true,
        message: expect.stringContaining('may or may not'),
      });
      expect(await nodes.run(unsent)).toMatchObject({ code, mayHaveCommitted: false });
      expect(await nodes.run(read)).toMatchObject({ code, mayHaveCommitted: false });
      nodes.world.network.heal();
      await nodes.world.runFor(3000);
      expect(await nodes.run(contents(log(leader)))).toEqual(['start', 'sent']);
    },
  );

  it('have an unknown outcome when their entries were trimmed before the caller saw them', async () => {
    const { nodes, leader, follower, log } = await started('unknown');
    nodes.world.network.block(nodes.machine(leader), nodes.machine(follower));
    const sent = rejection(log(follower).append(bytes('sent')));
    await nodes.world.runFor(4000);
    await nodes.run(log(leader).trim(await nodes.run(log(leader).append(bytes('kept')))));
    await nodes.world.runFor(500);
    nodes.world.network.heal();
    expect(await nodes.run(sent)).toMatchObject({ code: 'outcome-unknown', mayHaveCommitted: true });
    await nodes.run(log(follower).append(bytes('next')));
    expect(await nodes.run(contents(log(follower)))).toEqual(['kept', 'next']);
  });

  it('commit at most once, in order, and survive crashes and partitions', async () => {
    const nodes = new SimNodes('faults 2');
    const { world } = nodes;
    const random = world.random.fork('test');
    const logs = await nodes.openAll({ timeoutMs: 3000 });
    const acknowledged = new Map<string, number>();
    const refused: string[] = [];
    for (let step = 0; step < 240; step += 1) {
      const id = random.below(3) + 1;
      const value = `${id} ${step} ${'.'.repeat(random.below(1500))}`;
      at(logs, id)
        .append(bytes(value))
        .then(
          (offset) => acknowledged.set(value, offset),
          (error: unknown) =>
            error instanceof LogError ? error.mayHaveCommitted || refused.push(value) : world.fail(error),
        );
      await world.runFor(random.below(2) === 0 ? random.fraction() * 2 : random.below(300));
      const victim = random.below(2) === 0 ? nodes.leader() : random.below(3) + 1;
      const fault = random.below(40);
      if (fault === 0) world.network.isolate(nodes.machine(victim));
      else if (fault < 5) world.network.heal();
      else if (fault < 8) world.network.cut(nodes.machine(id), nodes.machine(victim), 'reset', random.below(500), null);
      else if (fault < 11) {
        if (fault === 8) nodes.machine(victim).powerLoss();
        else if (fault === 9) nodes.machine(victim).kill();
        else await nodes.run(at(logs, victim).close());
        logs[victim - 1] = await nodes.open(victim, { timeoutMs: 3000 });
      }
    }
    world.network.heal();
    await world.runFor(15_000);
    const final = await nodes.run(contents(logs[0]));
    expect(acknowledged.size).toBeGreaterThan(100);
    expect(await nodes.run(contents(logs[2]))).toEqual(final);
    expect(final.filter((value) => refused.includes(value))).toEqual([]);
    expect(new Set(final).size).toBe(final.length);
    const found = await nodes.run(Promise.all([...acknowledged.values()].map((offset) => logs[1].get(offset))));
    expect(found.map((entry) => String(entry?.data))).toEqual([...acknowledged.keys()]);
    for (const id of nodes.ids) {
      const steps = final
        .filter((value) => acknowledged.has(value) && value.startsWith(`${id} `))
        .map((value) => Number(value.split(' ')[1]));
      expect(steps).toEqual(steps.toSorted((left, right) => left - right));
    }
  });
});

describe('close', () => {
  it.each([1, 2, 3])(
    'does not strand the slowest of three nodes that each append and close (node %i)',
    async (slow) => {
      const nodes = new SimNodes(`slow ${slow}`);
      const logs = await nodes.openAll({ timeoutMs: 5000 });
      const work = logs.map(async (log, index) => {
        await log.bounds();
        if (index + 1 === slow) await new Promise<void>((resolve) => nodes.world.after(150, resolve));
        await log.append(bytes('entry'));
        const { length } = await contents(log);
        await log.close();
        return length;
      });
      expect(at(await nodes.run(Promise.all(work)), slow)).toBe(3);
    },
  );

  it('waits only while the remaining voters need this one, and not for long', async () => {
    const { nodes, leader, follower, other, log } = await started('linger');
    const timeToClose = async (id: number): Promise<number> => {
      const since = nodes.world.now();
      await nodes.run(log(id).close());
      return nodes.world.now() - since;
    };
    expect(await timeToClose(other)).toBeLessThan(250);
    const write = (): Promise<unknown> =>
      log(follower)
        .append(bytes('busy'))
        .then(() => new Promise<void>((resolve) => nodes.world.after(50, resolve)))
        .then(write);
    const writing = rejection(write());
    expect(Math.floor((await timeToClose(leader)) / 300)).toBe(4);
    expect(await timeToClose(follower)).toBeLessThan(250);
    expect((await nodes.run(writing)).code).toBe('closed');
  });
});

describe('reads', () => {
  it('are not answered from a deposed leader', async () => {
    const { nodes, leader, follower, log } = await started('stale', { timeoutMs: 5000 });
    nodes.machine(leader).pause();
    nodes.world.network.isolate(nodes.machine(leader));
    const offset = await nodes.run(log(follower).append(bytes('new')));
    const stale = log(leader).get(offset);
    nodes.machine(leader).resume();
    expect((await nodes.failure(stale)).code).toBe('timeout');
  });
});

describe('a disk', () => {
  it.each([
    ['datasync', 'journal/'],
    ['write', 'journal/'],
    ['write', 'logs/log-default/'],
    ['datasync', 'meta'],
  ] as const)(
    'whose %s fails in %s stops its replica, not the process, and can be opened again',
    async (operation, path) => {
      const { nodes, leader, follower, log } = await started(`${operation} ${path}`);
      nodes.machine(leader).disk.inject({ operation, path });
      void Promise.allSettled([log(leader).append(bytes('doubtful'))]);
      expect((await nodes.run(log(leader).closed))?.code).toBe('disk');
      expect(await nodes.failure(log(leader).append(bytes('late')))).toMatchObject({
        code: 'disk',
        mayHaveCommitted: false,
      });
      expect([nodes.machine(leader).running, nodes.machine(leader).disk.openFiles]).toEqual([true, 0]);
      await nodes.run(log(follower).append(bytes('after')));
      const texts = await nodes.run(contents(await nodes.open(leader)));
      expect(texts.filter((each) => each !== 'doubtful')).toEqual(['start', 'after']);
    },
  );

  it('is read again when one read of a segment fails during recovery', async () => {
    const nodes = new SimNodes('recovery read', 1);
    const log = await nodes.open(1);
    await nodes.run(log.append(bytes('kept')));
    await nodes.run(log.close());
    nodes.machine(1).disk.inject({ operation: 'read', path: 'log-default' });
    expect(await nodes.run(contents(await nodes.open(1)))).toEqual(['kept']);
  });

  it.each([
    ['close', 'list'],
    ['kill', 'write'],
    ['kill', 'open'],
  ] as const)('is not called damaged when, after a %s, one %s fails during recovery', async (ending, operation) => {
    const nodes = new SimNodes(`recovery ${operation}`, 1);
    const log = await nodes.open(1);
    await nodes.run(log.append(bytes('kept')));
    if (ending === 'kill') nodes.machine(1).kill();
    else await nodes.run(log.close());
    nodes.machine(1).disk.inject({ operation, path: 'log-default' });
    expect((await rejection(nodes.open(1))).code).toBe('disk');
    expect(await nodes.run(contents(await nodes.open(1)))).toEqual(['kept']);
  });

  it.each([1, 3])('that appends have filled has room left for a trim (%i voters)', async (count) => {
    const nodes = new SimNodes('reserve', count, { ...SMALL_SIZES, segmentBytes: 100_000 });
    const logs: Log[] = [];
    for (const id of nodes.ids) logs.push(await nodes.open(id));
    const log = at(logs, 1);
    let last = await nodes.run(log.append(bytes('first')));
    await nodes.world.runFor(1000);
    for (const { disk } of nodes.ids.map((id) => nodes.machine(id))) disk.capacityBytes = disk.usedBytes() + 700_000;
    await nodes.world.runFor(1000);
    const fill = async (): Promise<void> => {
      for (;;) {
        last = await log.append(Buffer.alloc(10_000));
        await new Promise<void>((resolve) => nodes.world.after(50, resolve));
      }
    };
    expect(await nodes.failure(fill())).toMatchObject({ code: 'disk-full', mayHaveCommitted: false });
    expect(log.status().problems).toEqual([expect.stringContaining('the disk is full')]);
    expect(log.metrics()).toContain('flotilla_embedded_disk_full 1');
    await nodes.run(log.trim(last));
    await nodes.world.runFor(2000);
    await nodes.run(log.append(bytes('after')));
    expect(await nodes.run(contents(log))).toHaveLength(2);
  });

  it('that is full refuses local appends, lets the others go on, and catches up once it has room', async () => {
    const { nodes, leader, follower, log } = await started('full');
    const { disk } = nodes.machine(leader);
    disk.capacityBytes = disk.usedBytes();
    for (let index = 0; index < 30; index += 1) {
      await nodes.run(log(follower).append(Buffer.alloc(1000)));
      await nodes.world.runFor(50);
    }
    expect(nodes.leader()).not.toBe(leader);
    expect(await nodes.failure(log(leader).append(bytes('refused')))).toMatchObject({
      code: 'disk-full',
      mayHaveCommitted: false,
    });
    disk.capacityBytes = Number.POSITIVE_INFINITY;
    await nodes.world.runFor(5000);
    await nodes.run(log(leader).append(bytes('accepted')));
    expect(await nodes.run(contents(log(leader)))).toHaveLength(32);
  });

  it('that is full does not keep a log from closing', async () => {
    const nodes = new SimNodes('full close', 1);
    const [first, second] = [await nodes.open(1), await nodes.open(1, { name: 'second' })];
    await nodes.run(first.append(bytes('kept')));
    const { disk } = nodes.machine(1);
    disk.capacityBytes = disk.usedBytes();
    const stuck = rejection(first.append(Buffer.alloc(200_000)));
    await nodes.world.runFor(2000);
    await nodes.run(first.close());
    await nodes.run(second.close());
    expect(await stuck).toMatchObject({ code: 'closed', mayHaveCommitted: true });
    disk.capacityBytes = Number.POSITIVE_INFINITY;
    expect((await nodes.run(contents(await nodes.open(1))))[0]).toBe('kept');
  });

  it('that was rolled back does not elect a leader without an acknowledged entry', async () => {
    const { nodes, leader, follower, other, log } = await started('rollback');
    nodes.machine(other).kill();
    const backup = nodes.machine(follower).disk.snapshot();
    await nodes.run(log(leader).append(bytes('acknowledged')));
    nodes.machine(leader).kill();
    nodes.machine(follower).kill();
    nodes.machine(follower).disk.restore(backup);
    const [restored] = [await nodes.open(follower), await nodes.open(other)];
    await nodes.world.runFor(4000);
    await nodes.open(leader);
    expect(await nodes.run(contents(restored))).toEqual(['start', 'acknowledged']);
  });

  it('that was replaced neither founds a new group nor votes before it has caught up', async () => {
    const { nodes, log } = await started('wipe');
    await nodes.run(Promise.all(nodes.ids.map((id) => log(id).close())));
    for (const id of [1, 2]) {
      nodes.machine(id).kill();
      nodes.machine(id).wipe();
    }
    const [one] = await nodes.openAll();
    expect((await nodes.failure(one.bounds())).message).toContain(
      'node 1 at node1:7000 has a new directory and does not vote',
    );
  });

  it.each(['identity', '.snapshot', '.log'])('with a damaged or missing %s file is refused', async (suffix) => {
    for (const damage of ['flip', 'remove']) {
      const nodes = new SimNodes(`damage ${suffix}`, 1);
      const log = await nodes.open(1);
      await nodes.run(log.trim(await nodes.run(log.append(Buffer.alloc(500)))));
      await nodes.world.runFor(500);
      await nodes.run(log.close());
      const path =
        nodes
          .machine(1)
          .disk.paths()
          .findLast((each) => each.includes('log-default') && each.endsWith(suffix)) ?? suffix;
      if (damage === 'flip') nodes.machine(1).disk.flipBit(path, suffix === '.log' ? 8 * 400 : 80);
      else await nodes.run(nodes.ports(1).disk.removeFile(path));
      const error = await rejection(nodes.open(1).then((opened) => nodes.run(contents(opened))));
      expect([damage, error.code]).toEqual([damage, 'damaged']);
    }
  });
});
