/** What the account of disk space admits, and how compaction uses it. */
import { expect, it } from 'vitest';
import { SpaceAccount } from '../../storage/index.ts';
import { expired, keyed, records } from './keyed-batches.ts';
import { GROUP, makeBatch, StoreRig } from './store-rig.ts';

const MIB = 1 << 20;

async function accountWith(free) {
  const disk = { free, freeBytes: () => Promise.resolve(disk.free) };
  const space = new SpaceAccount({ disk, clock: { now: () => 0 }, directory: '/', limits: { freeBytesMin: 64 * MIB } });
  await space.measure();
  return { space, disk };
}

it.each([
  [66, ['copy', 'records', 'decision', 'freeing']],
  [64.5, ['records', 'decision', 'freeing']],
  [63, ['decision', 'freeing']],
  [16.5, ['freeing']],
])('with %d MiB free, admits 1 MiB of %j', async (free, uses) => {
  const { space } = await accountWith(free * MIB);
  expect(['copy', 'records', 'decision', 'freeing'].filter((use) => space.admits(use, MIB))).toEqual(uses);
});

it('adds up what was charged since the last measurement began', async () => {
  const { space } = await accountWith(70 * MIB);
  space.charge(4 * MIB);
  expect([space.admits('copy', 2 * MIB), space.admits('copy', 3 * MIB)]).toEqual([true, false]);
  const measuring = space.measure();
  space.charge(MIB);
  await measuring;
  expect(space.spareBytes).toBe(5 * MIB);
});

it.each([
  [100, 'repair', 36],
  [60, 'repair', 16],
  [20, 'repair', 4],
  [100, 'compaction', 80],
  [60, 'compaction', 40],
  [20, 'compaction', 4],
])('with %d MiB free, stops a %s after %d MiB, without making the disk full', async (free, work, written) => {
  const { space, disk } = await accountWith(free * MIB);
  const wasFull = space.isInReserve;
  const writing = space.replace(work, 1000 * MIB, async (take) => {
    for (;;) {
      await take(MIB);
      expect(space.isInReserve).toBe(wasFull);
      disk.free -= MIB;
    }
  });
  await expect(writing).rejects.toMatchObject({ kind: 'full' });
  expect(free - disk.free / MIB).toBe(written);
  expect(space.waiting()).toEqual([work]);
  disk.free = 200 * MIB;
  await space.measure();
  expect(space.waiting()).toEqual([]);
});

it('compacts the segments that fit behind one that does not, and keeps their tombstones until it does', async () => {
  const rig = new StoreRig('tight compaction');
  const store = await rig.open({ freeBytesMin: 40_000, tailBytesPerLogMax: 100 });
  const log = await rig.openLog(store, { compact: true, deleteRetentionMs: 1000, segmentBytesMax: 30_000 });
  const large = 'x'.repeat(1000);
  const append = [keyed(0, 'gone=1')];
  while (append.length < 28) append.push(keyed(append.length, `once${append.length}=${large}`));
  while (append.length < 120)
    append.push(append.length === 40 ? expired(keyed(40, 'gone=')) : keyed(append.length, `k=${large}`));
  await rig.persist(log, { append });
  await rig.run(store.checkpoint());
  const { disk } = rig.machine;
  disk.capacityBytes = disk.usedBytes() + 39_000;
  const gone = async () => (await records(rig, log)).filter((record) => record.includes('gone'));

  await expect(rig.run(log.compact(1e12, log.logEnd, []))).rejects.toMatchObject({ name: 'CompactionNeedsSpace' });
  expect(disk.capacityBytes - disk.usedBytes()).toBeGreaterThan(100_000);
  expect(await gone()).toEqual(['0:gone=1', '40:gone=']);
  await rig.run(log.compact(1e12, log.logEnd, []));
  expect(await gone()).toEqual([]);
});

it('lends the reserve to one large compaction at a time', async () => {
  const { space, disk } = await accountWith(64 * MIB);
  await space.replace('compaction', 100 * MIB, async (take) => {
    await take(20 * MIB);
    disk.free -= 20 * MIB;
    await expect(space.replace('compaction', 100 * MIB, (other) => other(MIB))).rejects.toMatchObject({ kind: 'full' });
  });
});

/** Writes `keys` in turn with values of 1,000 bytes, and then leaves 95% of a reserve of 100,000 bytes free. */
async function fullOfKeys(keys, settings, limits = {}) {
  const rig = new StoreRig('full of keys');
  const store = await rig.open({ freeBytesMin: 100_000, tailBytesPerLogMax: 100, ...limits });
  const log = await rig.openLog(store, { compact: true, ...settings });
  const write = async (names) => {
    for (const name of names) await rig.persist(log, { append: [keyed(log.logEnd, `k${name}=${'x'.repeat(1000)}`)] });
  };
  const fill = async () => {
    rig.machine.disk.capacityBytes = rig.machine.disk.usedBytes() + 95_000;
    store.watchSpace();
    await rig.world.runFor(5000);
  };
  await write(keys);
  return { rig, store, log, write, fill };
}

const inTurn = (count, keys) => Array.from({ length: count }, (_, at) => at % keys);

it.each([
  ['closed', 120_000, 120],
  ['active', 10_000_000, 110],
])('frees a full disk when half a reserve of live keys lies in the %s segment', async (_, segmentBytesMax, count) => {
  const { rig, store, log, fill } = await fullOfKeys(
    inTurn(count, 50),
    { segmentBytesMax },
    { checkpointBytes: 20_000 },
  );
  await fill();
  expect(store.status().isFull).toBe(true);
  await rig.run(log.rollIfOld(0));
  await rig.run(log.compact(0, log.logEnd, []));
  await rig.world.runFor(2000);
  expect(store.status().isFull).toBe(false);
  expect(new Set((await records(rig, log)).map((record) => /k\d+/.exec(record)[0])).size).toBe(50);
});

it('compacts below the dirty ratio on a full disk', async () => {
  const { rig, log, write, fill } = await fullOfKeys(
    inTurn(100, 100),
    { segmentBytesMax: 10_000 },
    { checkpointBytes: 20_000 },
  );
  await rig.run(log.compact(0, log.logEnd, []));
  await write(inTurn(30, 1));
  expect(log.compactionNeed(0, log.logEnd).isDue).toBe(false);
  await fill();
  expect(log.compactionNeed(0, log.logEnd).isDue).toBe(true);
});

it('gives back the journal files of a burst when the disk is full, and keeps every record through a power loss', async () => {
  const limits = { journalFileBytes: MIB, checkpointBytes: 100 * MIB, referenceBytesMin: Infinity };
  const { rig, store, log, fill } = await fullOfKeys([], { compact: false }, limits);
  const write = async (count) => {
    for (let at = 0; at < count; at += 1) {
      await rig.persist(log, { append: [makeBatch(log.logEnd, 1, { bytes: 250_000 })] });
      // A journal that runs out of spare files would begin a checkpoint.
      await rig.world.runFor(50);
    }
  };
  await rig.persist(log, { openTerms: [{ term: 1, start: 0 }] });
  await write(60);
  await fill();
  expect(store.status().isFull).toBe(false);
  expect(store.status().freeBytes).toBeGreaterThan(5 * MIB);
  await write(8);
  rig.powerLoss();
  expect(await rig.readAll(await rig.openLog(await rig.open(limits)))).toHaveLength(68);
});

it('reports a surplus journal file that the disk does not delete, and still wipes it', async () => {
  const rig = new StoreRig('surplus');
  const { disk } = rig.machine;
  const warnings = [];
  const limits = { journalFileBytes: 4 * MIB, checkpointBytes: 100 * MIB, referenceBytesMin: Infinity };
  const store = await rig.tryOpen({ ...limits, freeBytesMin: 100_000 }, { warn: (message) => warnings.push(message) });
  const log = await rig.openLog(store);
  const secret = makeBatch(0, 1, { bytes: 1_000_000 }).bytes.subarray(100, 400);
  for (let at = 0; at < 14; at += 1) {
    await rig.persist(log, { append: [makeBatch(at, 1, { bytes: 1_000_000 })] });
    await rig.world.runFor(50);
  }
  const files = () => disk.paths().filter((path) => path.endsWith('.journal'));
  const heal = disk.inject({ operation: 'removeFile', path: '.journal', times: Infinity });
  await rig.run(store.deleteLog(GROUP));
  disk.capacityBytes = disk.usedBytes() + 95_000;
  store.watchSpace();
  await rig.world.runFor(65_000);
  expect(files().filter((path) => Buffer.from(disk.durableBytes(path)).includes(secret))).toEqual([]);
  expect(warnings).toEqual(['cannot delete a spare journal file']);
  const before = files().length;
  heal();
  await rig.world.runFor(2000);
  expect(files().length).toBeLessThan(before);
});
