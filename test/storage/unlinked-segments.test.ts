/** A segment that loses its name under a running node is written back from the open file. */
import { expect, it, vi } from 'vitest';
import { removeAtRest, removeTreeAtRest } from '../../chaos/sim/index.ts';
import { makeBatch, OTHER, StoreRig } from './store-rig.ts';

const DIRECTORY = '/data/logs/topic-a-0';
const SEGMENT = `${DIRECTORY}/${'0'.repeat(20)}.log`;
const BATCHES = Array.from({ length: 9 }, (_, base) => makeBatch(base, 1));
const LARGE = BATCHES.map((_, base) => makeBatch(base, 1, { bytes: 1000 }));

async function running(limits = {}, level = 5, batches = BATCHES) {
  const rig = new StoreRig('unlinked');
  const store = await rig.tryOpen({ openFilesMax: 1, ...limits }, { isRepairable: () => true });
  await rig.run(store.setFeatureLevel(level));
  const log = await rig.openLog(store);
  await rig.persist(log, { append: batches.slice(0, 6) });
  await rig.run(store.checkpoint());
  return { rig, store, log, disk: rig.machine.disk };
}

async function expectKept(rig: StoreRig, end: number) {
  rig.powerLoss('lose-all');
  expect(await rig.readAll(await rig.openLog(await rig.open()))).toEqual(BATCHES.slice(0, end));
}

const verify = ({ rig, log }) => rig.run(log.integrity.verify({ base: 0, end: log.logEnd }, Infinity));
const LOSSES = {
  deleted: ({ disk }) => removeAtRest(disk, SEGMENT),
  'deleted with its directory': ({ disk }) => removeTreeAtRest(disk, DIRECTORY),
  replaced: ({ disk }) => disk.find(DIRECTORY).damage(SEGMENT.slice(DIRECTORY.length + 1), disk.newFile()),
};
const OCCASIONS = {
  checkpoint: async ({ rig, store, log }) => {
    await rig.persist(log, { append: BATCHES.slice(6) });
    await rig.run(store.checkpoint());
  },
  verification: verify,
  stop: ({ rig, store }) => rig.run(store.close()),
  'closing of the log': ({ rig, store, log }) => rig.run(store.closeLog(log.group)),
  eviction: async ({ rig, store }) => {
    await rig.persist(await rig.openLog(store, {}, OTHER), { append: BATCHES });
    await rig.world.runFor(1000);
  },
};

it.each(Object.keys(LOSSES).flatMap((loss) => Object.keys(OCCASIONS).map((occasion) => [loss, occasion])))(
  'a segment that was %s is back after the next %s',
  async (loss, occasion) => {
    const node = await running();
    LOSSES[loss](node);
    await OCCASIONS[occasion](node);
    expect(node.log.integrity.holes).toEqual([]);
    await expectKept(node.rig, node.log.logEnd);
  },
);

it('without space, the open file is still read, and new records go to a file with a name', async () => {
  const node = await running({ freeBytesMin: 1000 });
  const { rig, log, disk } = node;
  LOSSES.deleted(node);
  disk.capacityBytes = disk.usedBytes() + 1100;
  await expect(verify(node)).rejects.toThrow('bytes are free');
  expect(await rig.readAll(log)).toEqual(BATCHES.slice(0, 6));
  expect(log.closedSegmentEnds()).toEqual([6]);
  disk.capacityBytes = Infinity;
  await OCCASIONS.checkpoint(node);
  await expectKept(rig, 9);
});

/** Batches 6 to 8 are in the journal when the segment is deleted. Its copy would use the reserve. */
async function checkpointedWithoutSpace(level: number, isTruncated = false) {
  const node = await running({ freeBytesMin: 20_000, openFilesMax: 8 }, level, LARGE);
  const { rig, store, log, disk } = node;
  await rig.world.runFor(1000);
  await rig.persist(log, isTruncated ? { truncateTo: 5, append: LARGE.slice(5) } : { append: LARGE.slice(6) });
  LOSSES.deleted(node);
  disk.capacityBytes = disk.usedBytes() + 21_000;
  await rig.run(store.checkpoint());
  await rig.world.runFor(120_000);
  expect([log.unlinked.restored, await rig.readAll(log)]).toEqual([0, LARGE]);
  return node;
}

// Without a batch list, they are inside the hole until a repair searches it.
it('without space at level 5, the bytes that the journal had outlive it', async () => {
  const { rig, disk } = await checkpointedWithoutSpace(5);
  rig.powerLoss('lose-all');
  await rig.openLog(await rig.tryOpen({}, { isRepairable: () => true }));
  const journaled = LARGE.slice(6).map(({ bytes }) => bytes);
  expect(Buffer.concat([Buffer.alloc(6000), ...journaled]).equals(disk.cachedBytes(SEGMENT))).toBe(true);
});

it.each([6, 5])('without space, the records that the journal had from offset %i outlive it', async (from) => {
  const { rig } = await checkpointedWithoutSpace(6, from < 6);
  rig.powerLoss('lose-all');
  const log = await rig.openLog(await rig.tryOpen({}, { isRepairable: () => true }));
  await verify({ rig, log });
  expect(log.integrity.holes).toMatchObject([{ base: 0, end: from }]);
  expect(await rig.readAll(log, from)).toEqual(LARGE.slice(from));
});

it('the whole segment replaces its partial copy, which needs no quarantine', async () => {
  const { rig, store, disk } = await checkpointedWithoutSpace(6);
  disk.capacityBytes = Infinity;
  await rig.world.runFor(120_000);
  expect(store.status().quarantine).toEqual([]);
  rig.powerLoss('lose-all');
  expect(await rig.readAll(await rig.openLog(await rig.open()))).toEqual(LARGE);
});

it('a checkpoint leaves a deleted journal file', async () => {
  const { rig, store, log, disk } = await running();
  removeAtRest(disk, '/data/journal/00000001.journal');
  await rig.run(store.checkpoint());
  await rig.persist(log, { append: BATCHES.slice(6) });
  await expectKept(rig, 9);
});

async function withFailedWriteBack() {
  const node = await running({ freeBytesMin: 1000, openFilesMax: 8 });
  LOSSES.deleted(node);
  node.disk.capacityBytes = node.disk.usedBytes() + 1100;
  await expect(verify(node)).rejects.toThrow('bytes are free');
  await node.rig.world.runFor(120_000);
  expect(node.log.unlinked.restored).toBe(0);
  return node;
}

it('an idle log repeats a failed write-back', async () => {
  const { rig, disk } = await withFailedWriteBack();
  disk.capacityBytes = Infinity;
  await rig.world.runFor(120_000);
  await expectKept(rig, 6);
});

it('a stop does not wait for the space of a write-back', async () => {
  await expect(OCCASIONS.stop(await withFailedWriteBack())).resolves.toBeUndefined();
});

it.each(['verification', 'stop', 'closing of the log', 'eviction'])(
  'a checkpoint leaves a closed, synced segment to the next %s',
  async (occasion) => {
    const node = await running({ openFilesMax: 2 });
    await node.rig.run(node.log.roll());
    await node.rig.run(node.store.checkpoint());
    const checks = vi.spyOn(node.log.set.ports.files, 'isUnlinked');
    await OCCASIONS.checkpoint(node);
    expect(checks).not.toHaveBeenCalledWith(SEGMENT);
    LOSSES.deleted(node);
    await OCCASIONS[occasion](node);
    await expectKept(node.rig, 9);
  },
);
