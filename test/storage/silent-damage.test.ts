/** Damage that the damaged file cannot reveal by itself: a start must detect it, or lose nothing. */
import { describe, expect, it } from 'vitest';
import {
  overwriteAtRest,
  removeAtRest,
  removeTreeAtRest,
  SILENT_DAMAGE_KINDS,
  swapAtRest,
} from '../../chaos/sim/index.ts';
import { offset } from '../../raft/index.ts';
import { putJson } from '../../storage/data/data-keys.ts';
import { checksum } from '../../storage/segment/batch-header.ts';
import { makeBatch, StoreRig } from './store-rig.ts';

const SEQUENCES = '/data/logs/@sequences';
const JOURNAL = '/data/journal/00000001.journal';
const BATCHES = Array.from({ length: 12 }, (_, base) => makeBatch(base, 1));
const segment = (base: number) => `/data/logs/topic-a-0/${String(base).padStart(20, '0')}.log`;

/** A killed node with six batches in its checkpoint and six in its journal. */
async function killed(level = 1) {
  const rig = new StoreRig('silent');
  const store = await rig.open();
  await rig.run(store.setFeatureLevel(level));
  const log = await rig.openLog(store);
  await rig.persist(log, { append: BATCHES.slice(0, 6) });
  log.saveState('producers', offset(6), Buffer.from('state'));
  await rig.run(store.checkpoint());
  await rig.persist(log, { append: BATCHES.slice(6) });
  rig.kill();
  return rig;
}

/** Changes the store without updating its seal, as a release without checksums does. */
async function writeUnsealed(rig: StoreRig, values: object) {
  const store = await rig.run(rig.machine.ports().keyValues.openKeyValue('/data/meta'));
  await rig.run(
    store.apply(
      Object.entries(values).map(([key, value]) => putJson(key, value)),
      { sync: true },
    ),
  );
  rig.kill();
}

async function expectDamaged(rig: StoreRig, path: string) {
  // Twice: a refused start must not erase what revealed the damage.
  for (let start = 0; start < 2; start += 1) {
    expect(await rig.tryOpen()).toMatchObject({ kind: 'damaged', path: expect.stringContaining(path) });
    rig.kill();
  }
  expect(rig.machine.disk.cachedBytes(segment(0))).toHaveLength(1200);
}

async function expectIntact(rig: StoreRig) {
  expect(await rig.readAll(await rig.openLog(await rig.open()))).toEqual(BATCHES);
  rig.kill();
}

describe('the key-value store', () => {
  it.each(SILENT_DAMAGE_KINDS)('is refused after %s, wherever it hits', async (kind) => {
    for (let at = 0; at < 1; at += 1 / 8) {
      const rig = await killed();
      rig.machine.damageStore('/data/meta', { kind, at });
      await expectDamaged(rig, '/data/meta');
    }
  });

  it('is not taken for a new one when it was deleted', async () => {
    const rig = await killed();
    removeTreeAtRest(rig.machine.disk, '/data/meta');
    await expectDamaged(rig, '/data/meta');
  });

  it.each(['log', 'start'])(
    'is checked against the journal when there is no sequence file: a lost %s',
    async (lost) => {
      const rig = await killed();
      if (lost === 'start') await rig.persist(await rig.openLog(await rig.open()), { logStart: 1 });
      rig.kill();
      removeAtRest(rig.machine.disk, SEQUENCES);
      rig.machine.damageStore('/data/meta', { kind: 'lose-tail', at: lost === 'log' ? 0.4 : 0 });
      await expectDamaged(rig, '/data/meta');
    },
  );

  it('does not return a value that changes while it runs', async () => {
    const rig = await killed();
    const log = await rig.openLog(await rig.open());
    rig.machine.damageStore('/data/meta', { kind: 'flip-value', at: 0.99 });
    expect(Buffer.from((await rig.run(log.loadState('producers', log.logEnd))).state).toString()).toBe('state');
  });

  it('is sealed again after a release without checksums used it', async () => {
    const rig = await killed();
    await expectIntact(rig);
    await writeUnsealed(rig, { checkpoint: { sequence: 12, life: 3 }, 'log-number': 5 });
    await expectIntact(rig);
    await writeUnsealed(rig, { 'log-number': 6 });
    await expectDamaged(rig, '/data/meta');
  });

  it.each([
    ['a rollback to before the upgrade', 1, { sequence: 6, life: 1 }],
    ['a changed start number', 1, { sequence: 6, life: 3, sealed: true }],
    ['any change at format 2', 2, { sequence: 6, life: 3 }],
  ])('does not mistake %s for such a release', async (_name, level, checkpoint) => {
    const rig = await killed(level);
    await writeUnsealed(rig, { checkpoint });
    await expectDamaged(rig, '/data/meta');
  });

  it('keeps its format once the feature level has raised it', async () => {
    const rig = await killed(2);
    const store = await rig.open();
    await rig.run(store.setFeatureLevel(1));
    expect(store.identity.formatVersion).toBe(2);
  });
});

const FILE_DAMAGE = Object.entries({
  deleted: (disk, path) => removeAtRest(disk, path),
  truncated: (disk, path) => disk.truncateAtRest(path, 20),
  'flipped in its last record': (disk, path) => disk.flipBit(path, 8 * disk.cachedBytes(path).findLastIndex(Boolean)),
});

it.each(FILE_DAMAGE)('a journal that was %s is refused', async (_name, damage) => {
  const rig = await killed();
  damage(rig.machine.disk, JOURNAL);
  await expectDamaged(rig, '/data/journal');
});

it.each(FILE_DAMAGE)('a sequence file that was %s is rewritten', async (_name, damage) => {
  const rig = await killed();
  damage(rig.machine.disk, SEQUENCES);
  await expectIntact(rig);
  rig.machine.damageStore('/data/meta', { kind: 'lose-tail', at: 0 });
  await expectDamaged(rig, '/data/meta');
});

it('a journal of a newer version is refused as such', async () => {
  const rig = await killed();
  const header = Buffer.from(rig.machine.disk.cachedBytes(JOURNAL).subarray(0, 16));
  header.writeUInt32BE(2, 4);
  header.writeUInt32BE(checksum(header.subarray(0, 12)), 12);
  overwriteAtRest(rig.machine.disk, JOURNAL, 0, header);
  expect(await rig.tryOpen()).toEqual({ kind: 'format', path: JOURNAL, found: 2, supported: 1 });
});

describe('replaying a truncation', () => {
  async function truncated(compact: boolean) {
    const rig = new StoreRig('gap');
    const store = await rig.open();
    const log = await rig.openLog(store, { segmentBytesMax: 500, compact });
    await rig.persist(log, { append: BATCHES.slice(0, 4) });
    await rig.run(store.checkpoint());
    await rig.persist(log, { truncateTo: 3, append: BATCHES.slice(3) });
    await rig.world.runFor(100);
    rig.kill();
    return rig;
  }

  it.each([false, true])('does not take a swapped segment for a gap (compacted: %s)', async (compact) => {
    const rig = await truncated(compact);
    swapAtRest(rig.machine.disk, segment(0), segment(5));
    expect((await rig.openLog(await rig.open())).failure).toMatchObject({ kind: 'damaged', path: segment(0) });
  });

  it('does not take a changed base offset for a gap', async () => {
    const rig = await truncated(false);
    overwriteAtRest(rig.machine.disk, segment(0), 207, Uint8Array.of(3));
    expect((await rig.openLog(await rig.open())).failure?.reason).toMatch('offsets [2, 3) are missing');
  });
});

it('a changed time index does not make a timestamp lookup skip records', async () => {
  const rig = new StoreRig('time index');
  const store = await rig.open();
  await rig.persist(await rig.openLog(store, { indexIntervalBytes: 150 }), { append: BATCHES });
  await rig.run(store.close());
  rig.kill();
  // The first entry, (1002, offset 2), becomes (746, offset 2).
  overwriteAtRest(rig.machine.disk, segment(0).replace(/log$/, 'timeindex'), 6, Uint8Array.of(2));
  const log = await rig.openLog(await rig.open());
  expect(await rig.run(log.findTimestamp(1001, log.logEnd))).toMatchObject({ offset: 1 });
});
