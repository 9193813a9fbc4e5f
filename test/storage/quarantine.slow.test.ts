/** The quarantine keeps unknown logs and truncated suffixes; system files are neither refused nor quarantined. */
import { describe, expect, it } from 'vitest';
import { copyAtRest, removeTreeAtRest } from '../../chaos/sim/index.ts';
import { change, GROUP, makeBatch, OTHER, SETTINGS, StoreRig, vote } from './store-rig.ts';

const BATCHES = Array.from({ length: 12 }, (_, base) => makeBatch(base, 1));
const FIRST = '00000000000000000000.log';
const REPLACEMENT = makeBatch(3, 2);
const TRUNCATION = { ...change({ truncateTo: 3, append: [REPLACEMENT] }), quarantine: true };
const bytesOf = (batches) => Buffer.concat(batches.map(({ bytes }) => bytes));

async function filled(seed: string, flush = 'always', limits = {}) {
  const rig = new StoreRig(seed);
  const store = await rig.open({ segmentLagMs: 50, ...limits });
  const log = await rig.openLog(store, { segmentBytesMax: 500, flush });
  await rig.persist(log, { append: BATCHES });
  const persist = (what) => new Promise((resolve) => log.persist(what, resolve));
  return { rig, store, log, persist, disk: rig.machine.disk };
}

function contents({ machine: { disk } }: StoreRig, store) {
  return store.status().quarantine.map(({ path }) => {
    const files = disk.paths().filter((file) => file.startsWith(`${path}/`));
    return Buffer.concat(files.sort().map((file) => disk.cachedBytes(file)));
  });
}

describe('a truncated suffix', () => {
  it('is kept and counted until an operator deletes it', async () => {
    const { rig, persist, disk } = await filled('kept');
    await rig.run(persist(TRUNCATION));
    rig.powerLoss('lose-all');
    const store = await rig.open();
    expect(store.status().quarantine).toMatchObject([{ reason: 'truncated-suffix', log: 'topic-a-0', bytes: 900 }]);
    expect(await rig.readAll(await rig.openLog(store))).toEqual([...BATCHES.slice(0, 3), REPLACEMENT]);
    await rig.run(store.deleteLog(GROUP));
    expect(contents(rig, store)).toEqual([bytesOf(BATCHES.slice(3))]);
    removeTreeAtRest(disk, '/data/logs/@quarantine');
    await rig.world.runFor(6000);
    expect(store.status().quarantine).toEqual([]);
  });

  it('is not kept when it is empty or nobody asked', async () => {
    const { rig, store, persist } = await filled('plain');
    await rig.run(persist({ ...change({ truncateTo: 12 }), quarantine: true }));
    await rig.run(persist(change({ truncateTo: 3 })));
    expect(store.status().quarantine).toEqual([]);
  });

  it('stays in order with a change of flush policy and a reset', async () => {
    const { rig, store, log, persist } = await filled('order');
    const reset = { ...change({ reset: { end: 50, term: 3 } }), quarantine: true };
    await rig.run(Promise.all([persist(TRUNCATION), log.configure({ ...SETTINGS, flush: 'os' }), persist(reset)]));
    expect(contents(rig, store)).toEqual([bytesOf(BATCHES.slice(3)), bytesOf([...BATCHES.slice(0, 3), REPLACEMENT])]);
    rig.kill();
    expect(await rig.openLog(await rig.open())).toMatchObject({ logEnd: 50, failure: null });
  });

  it.each(['always', 'os'])('is in the log or the quarantine whenever the power fails (flush=%s)', async (flush) => {
    const outcomes = new Set();
    for (let wait = 0; wait < 20; wait += 0.5) {
      const { rig, store, persist } = await filled(`power ${wait}`, flush);
      await rig.run(store.checkpoint());
      void persist(TRUNCATION);
      void store.checkpoint();
      await rig.world.runFor(wait);
      rig.powerLoss();
      const again = await rig.open();
      const left = await rig.readAll(await rig.openLog(again, { flush }));
      outcomes.add(left.length === 12);
      if (left.length === 12) expect(left).toEqual(BATCHES);
      else expect(contents(rig, again)).toEqual([bytesOf(BATCHES.slice(3))]);
    }
    expect(outcomes.size).toBe(2);
  });

  it.each([
    [500_000, [bytesOf(BATCHES.slice(3))]],
    [100_000, [bytesOf(BATCHES.slice(3))]],
    [20_000, []],
  ])('may use the reserve, except for the space of metadata (%i bytes free)', async (freeBytes, kept) => {
    const { rig, store, persist, disk } = await filled('reserve', 'always', { freeBytesMin: 1_000_000 });
    await rig.run(store.checkpoint());
    disk.capacityBytes = disk.usedBytes() + freeBytes;
    void persist(TRUNCATION);
    await rig.world.runFor(1000);
    expect(contents(rig, store)).toEqual(kept);
  });

  it.each(['space returns', 'the store closes'])('stays in the log on a full disk until %s', async (ending) => {
    const { rig, store, persist, disk } = await filled('full');
    const mend = disk.inject({ operation: 'write', path: /@quarantine/, error: 'full', times: Infinity });
    const done = persist(TRUNCATION);
    await rig.world.runFor(7000);
    await rig.run(store.checkpoint());
    mend();
    await rig.run(ending === 'space returns' ? done : store.close());
    rig.kill();
    const again = await rig.open();
    const { logEnd, failure } = await rig.openLog(again);
    expect([logEnd, again.status().quarantine.length, failure]).toEqual(
      ending === 'space returns' ? [4, 1, null] : [12, 0, null],
    );
  });
});

it('a rebuild may use the reserve for the batches that it quarantines', async () => {
  const rig = new StoreRig('rebuild');
  const { disk } = rig.machine;
  const open = () => rig.tryOpen({ freeBytesMin: 1_000_000 }, { isRepairable: () => true });
  const settings = { segmentBytesMax: 10_000, flush: 'os' };
  const batches = Array.from({ length: 40 }, (_, base) => makeBatch(base, base < 25 ? 1 : 2, { bytes: 1000 }));
  const first = await open();
  await rig.run(first.setFeatureLevel(6));
  const log = await rig.openLog(first, settings);
  await rig.persist(log, { hardState: vote(1), append: batches.slice(0, 15) });
  await rig.run(first.checkpoint());
  await rig.persist(log, { hardState: vote(2), append: batches.slice(15) });
  rig.kill();
  disk.flipBit('/data/logs/topic-a-0/00000000000000000020.log', 8 * 4500);
  disk.flipBit('/data/logs/topic-a-0/00000000000000000030.log', 8 * 9500);
  disk.capacityBytes = disk.usedBytes() + 900_000;
  const store = await open();
  await rig.openLog(store, settings);
  await rig.run(store.rebuildLog(GROUP, false));
  expect(store.status().quarantine).toMatchObject([{ bytes: 16_000 }]);
});

it.each(['a start', 'the creation of a log'])('an unknown log directory is quarantined by %s', async (when) => {
  const { rig, store, disk } = await filled('unknown');
  await rig.run(store.checkpoint());
  disk.makeDirectory('/data/logs/topic-b-0');
  copyAtRest(disk, `/data/logs/topic-a-0/${FIRST}`, `/data/logs/topic-b-0/${FIRST}`);
  if (when !== 'a start') await rig.openLog(store, {}, OTHER);
  rig.kill();
  const again = await rig.open();
  expect(again.status().quarantine).toMatchObject([{ reason: 'unknown-log', log: 'topic-b-0' }]);
  expect(contents(rig, again)).toEqual([bytesOf(BATCHES.slice(0, 5))]);
});

it('an unknown metadata log is damage', async () => {
  const { rig, store, disk } = await filled('metadata');
  await rig.run(store.close());
  rig.kill();
  disk.makeDirectory('/data/logs/@metadata');
  copyAtRest(disk, `/data/logs/topic-a-0/${FIRST}`, `/data/logs/@metadata/${FIRST}`);
  expect(await rig.tryOpen()).toMatchObject({ kind: 'damaged', path: '/data/logs/@metadata' });
});

it('system entries are ignored in every directory', async () => {
  const rig = new StoreRig('system');
  const { disk } = rig.machine;
  const names = [
    'lost+found',
    '.DS_Store',
    `._${FIRST}`,
    `._${FIRST}.cleaned`,
    '.snapshot',
    '.nfs0001',
    '@eaDir',
    '#recycle',
  ];
  const litter = (path) => names.map((name) => disk.makeDirectory(`/data${path}/${name}/content`));
  for (const path of ['', '/logs', '/journal']) litter(path);
  await rig.persist(await rig.openLog(await rig.open()), { append: BATCHES });
  rig.kill();
  litter('/logs/topic-a-0');
  const store = await rig.open();
  expect(await rig.readAll(await rig.openLog(store))).toEqual(BATCHES);
  disk.inject({ operation: 'removeTree', path: /topic-a-0/, times: Infinity });
  await rig.run(store.deleteLog(GROUP));
  expect(disk.find(`/data/logs/topic-a-0/${FIRST}`)).toBeNull();
  rig.kill();
  expect((await rig.open()).status().quarantine).toEqual([]);
});
