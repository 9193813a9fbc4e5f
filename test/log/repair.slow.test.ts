/** Embedded logs heal damaged segments, and say so when they cannot. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest, removeAtRest } from '../../chaos/sim/index.ts';
import { recoverLogOn } from '../../src/log/backup/index.ts';
import { openLogOn } from '../../src/log/open-log.ts';
import type { Log } from '../../src/log/open-log.ts';
import { crc32c } from '../../storage/batch/index.ts';
import { scanSegmentBytes } from '../../storage/segment/batch-scan.ts';
import { at, bytes, contents, rejection, SimNodes, SMALL_SIZES, text } from './harness.ts';
import { SimMachines } from './machine/sim-machines.ts';

const SIZES = { ...SMALL_SIZES, tailBytes: 0 };
/** The ledger is saved only on close, so an open after a kill scans the whole log. */
const UNSAVED = { ...SIZES, segmentBytes: 1 << 20 };
const ENTRIES = ['entry-a', 'entry-b', 'entry-c', 'entry-d'];
const CHECKPOINT_MS = 31_000;
const list = { initial: () => [], apply: (state: string[], entry: string) => state.push(entry) };

function damage(nodes: SimNodes, id: number, entry: string, suffix = '.log'): void {
  const { disk } = nodes.machine(id);
  const find = (path: string): number => Buffer.from(disk.cachedBytes(path)).indexOf(entry);
  const path = disk.paths().find((each) => each.includes('log-default') && each.endsWith(suffix) && find(each) >= 0);
  disk.flipBit(path, 8 * find(path));
}

async function filled(sizes = SIZES, options = {}) {
  const nodes = new SimNodes('repair', 3, sizes);
  const logs: Log[] = await nodes.openAll(options);
  const offsets: number[] = [];
  for (const entry of ENTRIES) offsets.push(await nodes.run(logs[0].append(bytes(entry))));
  await nodes.world.runFor(CHECKPOINT_MS);
  return { nodes, logs, offsets };
}

/** Each of three entries stays intact on one node only. */
function damageAll(nodes: SimNodes): void {
  for (const id of nodes.ids) for (const other of nodes.ids) if (other !== id) damage(nodes, id, ENTRIES[other]);
}

describe('a log', () => {
  it('repairs what its scrub finds on all members', async () => {
    const { nodes, logs } = await filled(SIZES, { scrubIntervalMs: 10_000 });
    damageAll(nodes);
    await nodes.world.runFor(15_000);
    for (const log of logs) {
      expect(log.metrics()).toMatch(/damage_repaired_total [12]/);
      expect(log.status()).toMatchObject({ damaged: [], problems: [] });
      expect(await nodes.run(contents(log))).toEqual(ENTRIES);
    }
  });

  it('replaces a batch of another log that fits exactly', async () => {
    const nodes = new SimNodes('repair', 3, SIZES);
    const logs: Log[] = await nodes.openAll({ scrubIntervalMs: 10_000 });
    for (const entry of ENTRIES) await nodes.run(logs[0].append(bytes(entry)));
    await nodes.world.runFor(CHECKPOINT_MS);
    const filesOf = (id: number) => nodes.machine(id).disk.paths();
    expect(nodes.ids.filter((id) => filesOf(id).some((path) => path.endsWith('.batches')))).toEqual([1, 2, 3]);
    const { disk } = nodes.machine(1);
    const path = filesOf(1).find((each) => each.endsWith('.log') && each.includes('log-default'));
    const file = Buffer.from(disk.cachedBytes(path));
    const at = file.indexOf('entry-a');
    const { position, header } = scanSegmentBytes(file).batches.findLast((each) => each.position < at);
    file.write('foreign', at);
    file.writeUInt32BE(crc32c(file.subarray(position + 21, position + header.bytes)), position + 17);
    overwriteAtRest(disk, path, 0, file);
    damage(nodes, 2, 'entry-b');
    await nodes.world.runFor(15_000);
    for (const log of logs) expect(await nodes.run(contents(log))).toEqual(ENTRIES);
  });

  it('opens with damage on all members, and checks no condition before the repair', async () => {
    const { nodes, offsets } = await filled(UNSAVED);
    for (const id of nodes.ids) nodes.machine(id).kill();
    damageAll(nodes);
    const logs = await nodes.openAll();
    await nodes.run(logs[0].append(bytes('next'), { after: offsets[3] }));
    for (const log of logs) expect(await nodes.run(contents(log))).toEqual([...ENTRIES, 'next']);
  });

  it('names the member that it waits for, and serves other entries meanwhile', async () => {
    const { nodes, logs, offsets } = await filled(SIZES, { timeoutMs: 5000 });
    nodes.machine(3).kill();
    for (const id of [1, 2]) damage(nodes, id, 'entry-b');
    const waiting = rejection(logs[0].get(offsets[1]));
    expect(text((await nodes.run(logs[0].get(offsets[2]))).data)).toBe('entry-c');
    expect((await nodes.run(waiting)).message).toMatch(/timed out.*damaged.*node 3 is not connected/);
    await nodes.open(3, { timeoutMs: 5000 });
    expect(await nodes.run(contents(logs[0]))).toEqual(ENTRIES);
  });

  it('fails reads and backups of a lost entry, and keeps running until it is trimmed', async () => {
    const { nodes, logs, offsets } = await filled();
    for (const id of nodes.ids) damage(nodes, id, 'entry-b');
    const lost = { code: 'damaged', message: expect.stringContaining('no member has an intact copy') };
    expect(await nodes.failure(contents(logs[0]))).toMatchObject(lost);
    expect(await nodes.failure(logs[0].backup('/backup'))).toMatchObject(lost);
    expect(logs[0].status().damaged).toEqual([{ firstOffset: offsets[1], endOffset: offsets[2] }]);
    await nodes.run(logs[0].trim(offsets[2]));
    await nodes.world.runFor(1000);
    for (const log of logs)
      expect([await nodes.run(contents(log)), log.status().problems]).toEqual([ENTRIES.slice(2), []]);
  });

  it.each(['read', 'get'])('serves every %s that began behind one of a lost entry', async (how) => {
    const { nodes, logs, offsets } = await filled();
    for (const id of nodes.ids) damage(nodes, id, 'entry-b');
    await nodes.failure(contents(logs[0]));
    const find = async (from: number) =>
      how === 'get' ? logs[0].get(from) : (await logs[0].read({ from })[Symbol.asyncIterator]().next()).value;
    const outcome = (at: number) =>
      find(offsets[at]).then(
        ({ data }) => text(data),
        ({ code }) => code,
      );
    const outcomes = await nodes.run(Promise.all([1, 2, 3, 0].map(outcome)));
    expect(outcomes).toEqual(['damaged', 'entry-c', 'entry-d', 'entry-a']);
  });

  it('serves no entry that no list proves, and names no command of the broker', async () => {
    const nodes = new SimNodes('repair', 1, UNSAVED);
    const first = await nodes.open(1);
    for (const entry of ENTRIES) await nodes.run(first.append(bytes(entry)));
    await nodes.run(first.close());
    const { disk, log: output } = nodes.machine(1);
    const path = disk.paths().find((each) => each.endsWith('.log') && each.includes('log-default'));
    const { batches } = scanSegmentBytes(Buffer.from(disk.cachedBytes(path)));
    removeAtRest(disk, path.replace(/log$/, 'batches'));
    overwriteAtRest(disk, path, batches.at(-2).position, Buffer.alloc(40));
    expect(await nodes.failure(contents(await nodes.open(1)))).toMatchObject({ code: 'damaged' });
    await nodes.world.runFor(30_000);
    expect(output.lines.join()).toContain('lost their batch list: restore a backup');
  });

  it('stops if its recovery needs a lost entry', async () => {
    const { nodes } = await filled(UNSAVED);
    nodes.machine(1).kill();
    for (const id of nodes.ids) damage(nodes, id, 'entry-b');
    expect((await nodes.run((await nodes.open(1)).closed)).message).toContain('no member has an intact copy');
  });

  it('does not give an entry up while a donor may still find its copy', async () => {
    const { nodes } = await filled(UNSAVED);
    nodes.machine(1).kill();
    for (const id of nodes.ids) damage(nodes, id, 'entry-b');
    const log = await nodes.open(1);
    await nodes.world.runFor(2000);
    // Flips the bit back.
    damage(nodes, 3, 'dntry-b');
    expect(await nodes.run(contents(log))).toEqual(ENTRIES);
  });

  it('gives up a leadership whose uncommitted entry is damaged', async () => {
    const { nodes, logs } = await filled();
    const leader = nodes.leader();
    const [second, third] = nodes.ids.filter((id) => id !== leader);
    for (const id of [second, third]) nodes.machine(id).kill();
    const failed = rejection(at(logs, leader).append(bytes('uncommitted')));
    await nodes.world.runFor(CHECKPOINT_MS);
    await failed;
    damage(nodes, leader, 'uncommitted');
    await nodes.open(second);
    await nodes.world.runFor(12_000);
    expect(nodes.machine(leader).log.lines.join()).toContain('resigning because of damage');
    await nodes.run((await nodes.open(third)).append(bytes('next')));
    expect(await nodes.run(contents(at(logs, leader)))).toEqual([...ENTRIES, 'next']);
  });
});

describe.each([
  ['saved', SIZES],
  ['unsaved', UNSAVED],
])('a machine with a %s ledger', (_, sizes) => {
  async function applied(count = 3, options = {}): Promise<SimMachines> {
    const nodes = await new SimMachines('repair', count, sizes).startAll(list, options);
    for (const entry of ENTRIES) await nodes.submit(1, entry);
    await nodes.world.runFor(CHECKPOINT_MS);
    return nodes;
  }

  async function expectHealed(nodes: SimMachines): Promise<void> {
    await nodes.submit(1, 'next');
    await nodes.world.runFor(12_000);
    for (const id of nodes.ids) {
      expect(await nodes.run(nodes.logs[id].query((state) => [...state]))).toEqual([...ENTRIES, 'next']);
      expect(nodes.problems(id)).toBe('');
    }
  }

  it('replays through damage on all members', async () => {
    const nodes = await applied();
    for (const id of nodes.ids) nodes.machine(id).kill();
    damageAll(nodes);
    await expectHealed(await nodes.startAll(list));
  });

  it("takes a peer's snapshot if only running machines have the entry", async () => {
    const nodes = await applied();
    nodes.machine(1).kill();
    for (const id of nodes.ids) damage(nodes, id, 'entry-a');
    await nodes.start(1, list);
    await expectHealed(nodes);
    expect(nodes.machine(1).log.lines.join()).toContain('snapshot restored');
  });

  it('is recovered offline only if its snapshot covers the damage', async () => {
    const nodes = await applied(1);
    await nodes.run(nodes.logs[1].snapshot());
    await nodes.submit(1, 'entry-e');
    await nodes.world.runFor(CHECKPOINT_MS);
    nodes.machine(1).kill();
    const recover = (directory: string) =>
      recoverLogOn(nodes.ports(1), { ...nodes.options(1), directory, from: '/data' });
    damage(nodes, 1, 'entry-a');
    expect(await nodes.run(recover('/first'))).toHaveLength(1);
    damage(nodes, 1, 'entry-e');
    expect((await nodes.failure(recover('/second'))).code).toBe('damaged');
  });

  it('stops at a lost entry', async () => {
    const nodes = await applied(1);
    nodes.machine(1).kill();
    damage(nodes, 1, 'entry-a');
    const opened = openLogOn(nodes.ports(1), { ...nodes.options(1), machine: list });
    const error = await nodes.failure(opened.then((log) => log.query(() => 0)));
    expect(error.message).toContain('no member has an intact copy: restore a backup');
  });

  it('replaces a damaged snapshot before it is needed', async () => {
    const nodes = await applied(1, { scrubIntervalMs: 5000 });
    await nodes.run(nodes.logs[1].snapshot());
    damage(nodes, 1, 'entry-a', '.snapshot');
    await nodes.world.runFor(10_000);
    nodes.machine(1).kill();
    await expectHealed(await nodes.startAll(list));
  });
});
