/** A segment that cannot be written: what only the journal held was acknowledged, and outlives the journal's files. */
import { describe, expect, it } from 'vitest';
import type { ReplicaLog, Store } from '../../storage/index.ts';
import { change, GROUP, makeBatch, OTHER, StoreRig } from './store-rig.ts';

const SMALL_JOURNAL = { journalFileBytes: 16_000, checkpointBytes: 30_000, segmentLagMs: 50 };
const RESCUED = '/data/logs/topic-a-0/rescued.journal';
const batches = Array.from({ length: 30 }, (_, index) => makeBatch(index, 1, { bytes: 1000 }));

interface Failing {
  readonly rig: StoreRig;
  readonly store: Store;
  readonly log: ReplicaLog;
  /** The disk is sound again. */
  readonly mend: () => void;
}

/** Twenty batches, ten of them in the journal only, and a log that is about to fail by `operation`. */
async function failing(seed: string, operation: 'write' | 'datasync' = 'write'): Promise<Failing> {
  const rig = new StoreRig(seed);
  const store = await rig.open(SMALL_JOURNAL);
  const log = await rig.openLog(store);
  await rig.persist(log, { append: batches.slice(0, 10) });
  await rig.run(store.checkpoint());
  // Until the spare journal file exists, a full one starts a checkpoint, which would fail the log too early.
  await rig.world.runFor(100);
  const mend = rig.machine.disk.inject({ operation, path: /topic-a-0\/\d+\.log/, times: Number.POSITIVE_INFINITY });
  for (const batch of batches.slice(10, 20)) await rig.persist(log, { append: [batch] });
  return { rig, store, log, mend };
}

/** So much of another log that all journal files are used again. */
async function recycleJournal(rig: StoreRig, store: Store): Promise<void> {
  const other = await rig.openLog(store, {}, OTHER);
  for (let count = 0; count < 100; count += 1)
    await rig.persist(other, { append: [makeBatch(other.logEnd, 1, { bytes: 2000 })] });
}

async function expectAll(rig: StoreRig, log: ReplicaLog, end = 20): Promise<void> {
  expect([log.failure, log.logEnd, log.lossy]).toEqual([null, end, false]);
  expect((await rig.readAll(log)).map(({ bytes }) => bytes)).toEqual(batches.slice(0, end).map(({ bytes }) => bytes));
}

describe('records whose segment could not be written', () => {
  it.each(['write', 'datasync'] as const)('are in the log again after a restart (%s)', async (operation) => {
    const { rig, store, log, mend } = await failing(operation, operation);
    await recycleJournal(rig, store);
    expect(log.failure).toMatchObject({ kind: 'disk' });
    rig.powerLoss('lose-all');
    mend();
    const again = await rig.open(SMALL_JOURNAL);
    const found = await rig.openLog(again);
    await expectAll(rig, found);
    expect(rig.machine.disk.find(RESCUED)).toBeNull();
    await rig.persist(found, { append: batches.slice(20) });
    rig.powerLoss('lose-all');
    await expectAll(rig, await rig.openLog(await rig.open()), 30);
  });

  it('are in the log again when an operator recovers it, though its old file takes no writes any more', async () => {
    const { rig, store } = await failing('operator');
    await recycleJournal(rig, store);
    rig.machine.disk.faults.clear();
    rig.machine.disk.inject({ operation: 'write', path: '/00000000000000000000.log', times: Number.POSITIVE_INFINITY });
    expect(await rig.run(store.salvageLog(GROUP))).toEqual({ end: 20, damage: null, aside: [] });
    await expectAll(rig, await rig.openLog(store));
    rig.powerLoss('lose-all');
    await expectAll(rig, await rig.openLog(await rig.open()));
  });

  it('are not given up by an operator while only the disk refuses them', async () => {
    const { rig, store, mend } = await failing('refused operator');
    await recycleJournal(rig, store);
    expect(await rig.run(store.salvageLog(GROUP).then(() => null, String))).toContain('no data is lost');
    mend();
    expect(await rig.run(store.salvageLog(GROUP))).toMatchObject({ end: 20 });
    await expectAll(rig, await rig.openLog(store));
  });

  it('are in the log again when an older one is damaged, if that can be repaired', async () => {
    const { rig, store, mend } = await failing('damaged, too');
    await recycleJournal(rig, store);
    mend();
    rig.machine.disk.flipBit('/data/logs/topic-a-0/00000000000000000000.log', 4500 * 8);
    rig.kill();
    const log = await rig.openLog(await rig.tryOpen({}, { isRepairable: () => true }));
    expect((await rig.readAll(log, 10)).map(({ bytes }) => bytes)).toEqual(
      batches.slice(10, 20).map(({ bytes }) => bytes),
    );
  });

  it('are kept while the disk goes on refusing them', async () => {
    const { rig, store, mend } = await failing('again', 'datasync');
    await recycleJournal(rig, store);
    for (let start = 0; start < 3; start += 1) {
      rig.powerLoss('lose-all');
      const again = await rig.open(SMALL_JOURNAL);
      expect((await rig.openLog(again)).failure).not.toBeNull();
      await recycleJournal(rig, again);
    }
    rig.powerLoss('lose-all');
    mend();
    await expectAll(rig, await rig.openLog(await rig.open()));
  });

  it('are kept when a start has written them into a new file, and cannot sync that', async () => {
    const { rig, store, mend } = await failing('new file');
    await recycleJournal(rig, store);
    rig.powerLoss('lose-all');
    mend();
    rig.machine.disk.inject({ operation: 'datasync', path: 'topic-a-0/00000000000000000010.log', times: 1 });
    const again = await rig.open(SMALL_JOURNAL);
    expect((await rig.openLog(again)).failure).toMatchObject({ kind: 'disk' });
    await recycleJournal(rig, again);
    // A power loss would bring back a file whose removal was not synced.
    rig.kill();
    await expectAll(rig, await rig.openLog(await rig.open()));
  });

  it('are kept when the node dies at any moment, and the disk is well then', async () => {
    for (let steps = 1; steps < 1000; steps += 7) {
      const { rig, store, mend } = await failing(`crash ${steps}`);
      let left = steps;
      rig.machine.disk.watch = () => {
        left -= 1;
        if (left === 0) rig.powerLoss();
      };
      const isWhole = await rig.run(store.checkpoint().then(() => store.checkpoint())).then(
        () => true,
        () => false,
      );
      rig.machine.disk.watch = null;
      if (isWhole) rig.powerLoss();
      mend();
      await expectAll(rig, await rig.openLog(await rig.open()));
      if (isWhole) return;
    }
    expect.unreachable('the checkpoint never ended');
  });
});

it('a log that is deleted while its records are rescued leaves nothing behind', async () => {
  for (let wait = 0; wait < 4; wait += 0.25) {
    const { rig, store, mend } = await failing(`deleted ${wait}`);
    const checkpoint = store.checkpoint();
    await rig.world.runFor(wait);
    await rig.run(store.deleteLog(GROUP));
    await rig.run(checkpoint);
    expect(rig.machine.disk.paths().filter((path) => path.includes('topic-a-0'))).toEqual([]);
    mend();
    expect((await rig.openLog(store)).logEnd).toBe(0);
  }
});

describe('a disk that does not take what is to be rescued', () => {
  it('is asked once, and other logs go on', async () => {
    const { rig, store, log } = await failing('refused');
    const phases: string[] = [];
    rig.machine.disk.inject({ operation: 'write', path: RESCUED, times: Number.POSITIVE_INFINITY });
    rig.machine.disk.watch = (operation, phase, path) => {
      if (operation === 'write' && path === RESCUED) phases.push(phase);
    };
    await recycleJournal(rig, store);
    expect(log.failure).toMatchObject({ kind: 'disk' });
    expect(phases).toEqual([...new Set(phases)]);
    expect(phases).not.toEqual([]);
    expect(rig.fatal).toEqual([]);
  });

  it('because it is full is waited for: the journal keeps them', async () => {
    const { rig, store, log, mend } = await failing('full');
    const free = rig.machine.disk.inject({
      operation: 'write',
      path: RESCUED,
      error: 'full',
      times: Number.POSITIVE_INFINITY,
    });
    const other = await rig.openLog(store, {}, OTHER);
    await rig.world.runFor(5000);
    expect([log.failure?.kind, other.failure?.kind]).toEqual(['disk', 'full']);
    free();
    await rig.world.runFor(2000);
    expect(other.failure).toBeNull();
    await recycleJournal(rig, store);
    rig.powerLoss('lose-all');
    mend();
    await expectAll(rig, await rig.openLog(await rig.open()));
  });

  it('because it is full does not hold up the close, and the next start finds them in the journal', async () => {
    const { rig, store, mend } = await failing('closed full');
    rig.machine.disk.inject({ operation: 'write', path: RESCUED, error: 'full', times: Number.POSITIVE_INFINITY });
    await rig.world.runFor(1000);
    await rig.run(store.close());
    rig.kill();
    mend();
    rig.machine.disk.faults.clear();
    await expectAll(rig, await rig.openLog(await rig.open()));
  });

  it('at a start, which finds that it cannot sync what it has recovered, keeps the node from starting', async () => {
    const rig = new StoreRig('start');
    const log = await rig.openLog(await rig.open());
    await rig.persist(log, { append: batches.slice(0, 20) });
    rig.powerLoss('lose-all');
    rig.machine.disk.inject({ operation: 'datasync', path: 'topic-a-0', times: Number.POSITIVE_INFINITY });
    expect(await rig.tryOpen()).toMatchObject({ kind: 'disk', path: RESCUED });
    rig.kill();
    rig.machine.disk.faults.clear();
    await expectAll(rig, await rig.openLog(await rig.open()));
  });
});

it('a log that cannot be synced by the start that recovered it has its records again after the next', async () => {
  const rig = new StoreRig('start and rescue');
  const log = await rig.openLog(await rig.open());
  await rig.persist(log, { append: batches.slice(0, 20) });
  rig.powerLoss('lose-all');
  const mend = rig.machine.disk.inject({
    operation: 'datasync',
    path: /topic-a-0\/\d+\.log/,
    times: Number.POSITIVE_INFINITY,
  });
  const store = await rig.open(SMALL_JOURNAL);
  const failed = await rig.openLog(store);
  expect(failed.failure).toMatchObject({ kind: 'disk' });
  failed.persist(change({ append: batches.slice(20) }), () => expect.unreachable());
  await recycleJournal(rig, store);
  rig.powerLoss('lose-all');
  mend();
  await expectAll(rig, await rig.openLog(await rig.open()));
});
