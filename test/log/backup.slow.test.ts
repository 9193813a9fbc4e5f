/** Backups, and new groups from a backup or a survivor. */
import { describe, expect, it } from 'vitest';
import { recoverLogOn, restoreLogOn, saveBackup } from '../../src/log/backup/index.ts';
import { ADMIN, openClient } from '../../src/log/remote/index.ts';
import { bytes, contents, SimNodes } from './harness.ts';
import { counter, SimMachines } from './machine/sim-machines.ts';

const tokens = { ...counter, minVersion: 1, apply: (state, add, { index }) => ((state.total += add), index) };
const NEW = { directory: '/new' };
const ALONE = { ...NEW, voters: ['1@node1:7000'] };

class Nodes extends SimMachines {
  async backup(id) {
    await this.run(this.logs[id].backup('/backup'));
    return Buffer.from(this.machine(id).disk.durableBytes('/backup'));
  }

  async put(id, content) {
    const file = await this.run(this.ports(id).disk.open('/copy', 'create'));
    await this.run(
      file
        .truncate(0)
        .then(() => file.write([content], 0))
        .then(() => file.close()),
    );
  }

  async restore(id, content, options = {}) {
    await this.put(id, content);
    return this.run(restoreLogOn(this.ports(id), { ...this.options(id), ...NEW, from: '/copy', ...options }));
  }

  recover(id, options = {}) {
    return this.run(recoverLogOn(this.ports(id), { ...this.options(id), ...NEW, from: '/data', ...options }));
  }

  killAll() {
    for (const id of this.ids) this.machine(id).kill();
  }

  async files(id, path = '/') {
    return (await this.run(this.ports(id).disk.list(path))).map(({ name }) => name);
  }
}

/** A total of 3, in a snapshot and a command after it. */
async function backedUp(count = 3) {
  const nodes = await new Nodes('backup', count).startAll(tokens);
  await nodes.run(nodes.logs[1].addLearner('8@node8:7000'));
  await nodes.submit(1, 1);
  await nodes.run(nodes.logs[1].snapshot());
  await nodes.run(nodes.logs[1].addLearner('9@node9:7000'));
  await nodes.submit(count, 2);
  return { nodes, content: await nodes.backup(1) };
}

describe('a restored group', () => {
  it.each([[[1, 2, 3]], [[2]]])('has the state, higher tokens and only the new members, from nodes %j', async (ids) => {
    const { nodes, content } = await backedUp();
    await nodes.submit(1, 100);
    nodes.killAll();
    const reports = [];
    for (const id of ids) reports.push(...(await nodes.restore(id, content)));
    for (const id of ids) nodes.machine(id).powerLoss();
    await nodes.startAll(tokens, NEW);
    expect(await nodes.submit(1, 1)).toBe(reports.at(-1).nextIndex);
    expect(reports[0].nextIndex).toBeGreaterThan(1_000_000_003);
    await nodes.world.runFor(3000);
    expect(nodes.logs[1].status()).toMatchObject({
      problems: [],
      members: nodes.ids.map((id) => ({ id, role: 'voter' })),
    });
    expect(nodes.logs[1].status().term).toBeGreaterThan(100_000);
    nodes.killAll();
    for (const id of [1, 3]) await nodes.start(id, tokens, NEW);
    expect(await nodes.totals([1, 3])).toEqual([4, 4]);
  });

  it('mixes neither with old members nor with another restore of the same backup', async () => {
    const { nodes, content } = await backedUp();
    for (const [directory, add] of [
      ['/first', 10],
      ['/second', 20],
    ]) {
      nodes.killAll();
      for (const id of nodes.ids) await nodes.restore(id, content, { directory });
      await nodes.startAll(tokens, { directory });
      await nodes.submit(1, add);
    }
    for (const directory of ['/data', '/first']) {
      const stopped = await nodes.deploy(3, tokens, { directory }).then(
        (log) => nodes.run(log.closed),
        (error) => error,
      );
      expect(stopped).toMatchObject({ code: 'wrong-directory' });
    }
    await nodes.restore(3, content);
    await nodes.start(3, tokens, { ...NEW, timeoutMs: 2000 });
    await expect(nodes.totals([3])).rejects.toThrow('another group than this restored directory');
    expect(await nodes.totals([1, 2])).toEqual([23, 23]);
  });

  it.each([
    ['a machine', tokens, (log) => log.submit(1)],
    ['a plain log', undefined, (log) => log.append(bytes('entry'))],
  ])('of %s uses no token of an earlier restore of the same backup', async (_, machine, write) => {
    const nodes = new Nodes('twice', 1);
    await nodes.start(1, machine);
    const content = await nodes.backup(1);
    let used = { term: 0, index: 0 };
    for (const [round, days] of [0, 0, 400, 400].entries()) {
      const directory = `/new${round}`;
      nodes.machine(1).clock.setWallSkew(days * 86_400_000);
      await nodes.restore(1, content, { directory });
      const log = await nodes.deploy(1, machine, { directory });
      expect(await nodes.run(write(log))).toBeGreaterThan(used.index);
      expect(log.status().term).toBeGreaterThan(used.term);
      used = { term: log.status().term, index: await nodes.run(write(log)) };
    }
  });

  it.each([-1, 4000])('is warned if a clock that is off by %i days cannot tell restores apart', async (days) => {
    const { nodes, content } = await backedUp(1);
    nodes.machine(1).clock.setWallSkew(days * 86_400_000);
    expect((await nodes.restore(1, content))[0].warning).toContain('set minTerm and minIndex');
  });

  it('commits nothing that the node which was restored last would overwrite', async () => {
    const { nodes, content } = await backedUp();
    nodes.killAll();
    for (const id of [3, 2, 1]) await nodes.restore(id, content).then(() => nodes.world.runFor(20_000));
    for (const id of nodes.ids) await nodes.start(id, tokens, NEW);
    await nodes.world.run(() => nodes.logs[2].status().role !== 'learner', { milliseconds: 5000 });
    nodes.killAll();
    for (const id of [2, 3]) await nodes.start(id, tokens, NEW);
    const written = nodes.logs[2].submit(1);
    await nodes.world.runFor(15_000);
    await nodes.start(1, tokens, NEW);
    await nodes.run(written);
    await nodes.world.runFor(5000);
    expect(await nodes.totals()).toEqual([4, 4, 4]);
  });

  it('is not founded from different backups', async () => {
    const { nodes, content } = await backedUp(2);
    await nodes.submit(1, 1);
    const later = await nodes.backup(1);
    nodes.killAll();
    await nodes.restore(1, content);
    await nodes.restore(2, later);
    await expect(nodes.startAll(tokens, { ...NEW, timeoutMs: 2000 })).rejects.toThrow('restored from other data');
  });

  it('starts at the given floors, checks the outcomes, and can be backed up itself', async () => {
    const { nodes, content } = await backedUp(1);
    const [{ nextTerm, nextIndex }] = await nodes.restore(1, content, { minTerm: 500_000, minIndex: 7e12 });
    expect([nextTerm, nextIndex]).toEqual([500_001, 7e12 + 1e6]);
    await expect(nodes.deploy(1, { ...counter, minVersion: 1 }, NEW)).rejects.toMatchObject({
      code: 'outcome-changed',
    });
    await nodes.start(1, tokens, NEW);
    expect([await nodes.submit(1, 1), nodes.logs[1].status().term]).toEqual([nextIndex, nextTerm]);
    const again = await nodes.restore(1, await nodes.backup(1), { directory: '/again' });
    expect(again).toMatchObject([{ nextTerm: nextTerm + 100_001, nextIndex: nextIndex + 1 + 1e9 + 1e6 }]);
  });

  it('without a machine keeps its offsets and its start, and continues after a gap', async () => {
    const nodes = new Nodes('plain', 2);
    const [old] = [await nodes.start(1), await nodes.start(2)];
    const [, kept] = await nodes.run(old.appendBatch([bytes('trimmed'), bytes('kept')]));
    await nodes.run(old.trim(kept));
    await nodes.restore(1, await nodes.backup(2), { minIndex: 5e9 });
    const reopen = async () => (nodes.killAll(), await nodes.start(1, undefined, NEW), nodes.start(2, undefined, NEW));
    expect(await nodes.run((await reopen()).append(bytes('new'), { after: kept }))).toBeGreaterThan(5e9);
    const log = await reopen();
    expect(await nodes.run(Promise.all([contents(log), log.get(3e9)]))).toEqual([['kept', 'new'], null]);
    await nodes.run(log.trim(3e9));
    expect(await nodes.run(contents(log))).toEqual(['new']);
  });
});

it('recovers all logs of a survivor, says what may be lost, and ignores old members that return', async () => {
  const { nodes } = await backedUp();
  const [events] = await nodes.openAll({ name: 'events' });
  await nodes.run(events.append(bytes('event')));
  await nodes.run(nodes.logs[1].transferLeadership(1));
  await nodes.totals();
  await expect(nodes.recover(1)).rejects.toMatchObject({ code: 'directory-in-use' });
  nodes.world.network.isolate(nodes.machine(1));
  await nodes.failure(nodes.logs[1].submit(4));
  nodes.killAll();
  nodes.world.network.heal();
  const warning = expect.stringMatching(/from offset \d+ on \(after 20.*is lost.*may never have committed/);
  expect(await nodes.recover(1, ALONE)).toMatchObject([
    { name: 'default', unconfirmed: 1, warning },
    { name: 'events' },
  ]);
  await nodes.start(1, tokens, ALONE);
  for (const id of [2, 3]) await nodes.start(id, tokens);
  await nodes.world.runFor(2000);
  expect(await nodes.totals([1])).toEqual([7]);
  expect(await nodes.run(contents(await nodes.open(1, { ...ALONE, name: 'events' })))).toEqual(['event']);
});

describe('a backup over the network', () => {
  const connect = (nodes) =>
    nodes.run(openClient(nodes.ports(5), { servers: nodes.ids.map((id) => `node${id}:7000`) }));

  it('starts again on another member if its own dies', async () => {
    const { nodes } = await backedUp();
    const client = await connect(nodes);
    let starts = 0;
    async function* parts() {
      for await (const part of client.stream(ADMIN.backup, () => null)) {
        if ('start' in part) starts += 1;
        else if (starts === 1) nodes.world.machine(client.servers.current.server.host).kill();
        yield part;
      }
    }
    await nodes.run(saveBackup(nodes.ports(5), '/backup', parts()));
    nodes.killAll();
    await nodes.restore(1, nodes.machine(5).disk.durableBytes('/backup'), ALONE);
    await nodes.start(1, tokens, ALONE);
    expect([starts, await nodes.totals([1])]).toEqual([2, [3]]);
  });

  it('counts against the limit and holds trimming only while its client lives', async () => {
    const { nodes } = await backedUp(1);
    const [client, log] = [await connect(nodes), nodes.logs[1]];
    for (let count = 0; count < 4; count += 1) await nodes.run(client.stream(ADMIN.backup, () => null).next());
    await expect(nodes.backup(1)).rejects.toMatchObject({ code: 'overloaded' });
    await nodes.run(log.snapshot());
    expect(log.status().logStart).toBe(0);
    nodes.machine(5).kill();
    await nodes.world.runFor(1000);
    expect(log.status().logStart).toBeGreaterThan(0);
    await nodes.backup(1);
  });
});

describe('changes nothing', () => {
  it('for a damaged backup, a wrong argument or a full disk', async () => {
    const { nodes, content } = await backedUp(1);
    const flipped = (at) => content.with(at, content[at] ^ 2);
    for (const [file, options, message] of [
      [flipped(0), {}, 'is not a backup'],
      [flipped(15), {}, 'has format 3'],
      ...[16, 30, content.length >> 1, content.length - 20, content.length - 1].map((at) => [
        flipped(at),
        {},
        'is damaged',
      ]),
      [content.subarray(0, -8), {}, 'is truncated'],
      [Buffer.concat([content, content]), {}, 'bytes after its end'],
      [content, { from: ['/copy', '/backup'] }, 'two backups of log "default"'],
      [content, { from: '/missing' }, 'does not exist'],
      [content, { from: '/data' }, 'call recoverLog'],
      [content, { directory: '/data' }, 'is not empty'],
      [content, { id: 2 }, 'not among the voters'],
      [content, { minTerm: 2 ** 31 }, 'minTerm must be'],
    ])
      await expect(nodes.restore(1, file, options)).rejects.toThrow(message);
    await expect(nodes.recover(1, { from: '/missing' })).rejects.toThrow('holds no log');
    const { disk } = nodes.machine(1);
    disk.capacityBytes = disk.usedBytes() + 1000;
    await expect(nodes.restore(1, content)).rejects.toMatchObject({ code: expect.stringContaining('disk') });
    expect(await nodes.files(1)).toEqual(['backup', 'copy', 'data']);
  });

  it('if a backup is refused, aborted or closed', async () => {
    const { nodes, content } = await backedUp(1);
    const log = nodes.logs[1];
    await nodes.submit(1, 1);
    await expect(nodes.run(log.backup('/data/backup'))).rejects.toThrow('outside');
    await expect(nodes.run(log.backup('/missing/backup'))).rejects.toThrow('does not exist');
    const { disk } = nodes.ports(1);
    await nodes.run(disk.makeDirectory('/folder'));
    for (const path of ['/folder', '/'])
      expect(await nodes.failure(log.backup(path))).toMatchObject({
        code: 'invalid-argument',
        message: expect.stringContaining('is a directory'),
      });
    await expect(nodes.run(log.backup('/backup/file'))).rejects.toThrow('/backup is not a directory');
    await nodes.run(disk.removeTree('/folder'));
    const controller = new AbortController();
    const calls = Promise.allSettled([log.backup('/backup', { signal: controller.signal }), log.backup('/backup')]);
    controller.abort();
    await nodes.run(log.close());
    expect((await calls).map(({ reason }) => reason.code)).toEqual(['aborted', 'closed']);
    expect(await nodes.files(1)).toEqual(['backup', 'data']);
    expect(content.equals(nodes.machine(1).disk.durableBytes('/backup'))).toBe(true);
  });
});

it('does not open a directory whose restore was killed', async () => {
  const { nodes } = await backedUp(1);
  void restoreLogOn(nodes.ports(1), { ...nodes.options(1), ...NEW, from: '/backup' });
  await nodes.world.run(
    () =>
      nodes
        .machine(1)
        .disk.paths()
        .some((path) => /^\/new.*snapshot$/.test(path)),
    { milliseconds: 5000 },
  );
  nodes.killAll();
  await expect(nodes.start(1, tokens, NEW)).rejects.toThrow('unfinished restore');
});

it('a restore keeps the process alive while it waits for the next second', async () => {
  const nodes = new SimNodes('keep alive', 1);
  await nodes.run((await nodes.open(1)).backup('/backup'));
  const calls: string[] = [];
  const ports = { ...nodes.ports(1), keepAlive: () => (calls.push('hold'), () => void calls.push('release')) };
  await nodes.run(restoreLogOn(ports, { ...nodes.options(1), directory: '/restored', from: '/backup' }));
  expect(calls).toEqual(['hold', 'release']);
});
