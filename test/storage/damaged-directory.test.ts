/** Reading a log without its group record. */
import { expect, it } from 'vitest';
import { removeTreeAtRest } from '../../chaos/sim/index.ts';
import { crc32c, isHoleMark } from '../../storage/batch/index.ts';
import { DamagedDirectory } from '../../storage/index.ts';
import { GROUP, makeBatch, StoreRig } from './store-rig.ts';

async function read(rig: StoreRig) {
  const source = await DamagedDirectory.open(rig.options().disk, '/data');
  const batches = [];
  for await (const batch of source.batches(GROUP, 'topic-a-0', () => undefined)) batches.push(batch);
  return batches;
}

it.each([
  ['plain', 5, 1],
  ['unlisted', 4, 1],
  ['compacted', 5, 4],
])('a changed header in a %s log costs one batch at most, and moves none', async (_name, level, step) => {
  const rig = new StoreRig('salvage');
  const store = await rig.open();
  await rig.run(store.setFeatureLevel(level));
  const append = Array.from({ length: 5 }, (_, at) => makeBatch(at * step, 2));
  await rig.persist(await rig.openLog(store, { compact: step > 1 }), { append });
  await rig.run(store.close());
  const [{ disk }, path] = [rig.machine, `/data/logs/topic-a-0/${'0'.repeat(20)}.log`];
  removeTreeAtRest(disk, '/data/journal');
  for (const [at, { position }] of append.entries())
    // Offset, length and payload, and the term where it has two neighbours.
    for (const bit of [24, 56, 57, 58, 88, 600, ...(at % 4 === 0 ? [] : [120, 121])]) {
      disk.flipBit(path, 800 * at + bit);
      rig.kill();
      const found = await rig.run(read(rig));
      expect(
        found.filter(({ bytes }) => !isHoleMark(bytes)),
        `${at} ${bit}`,
      ).toEqual(append.toSpliced(at, 1));
      const mark = found.find(({ bytes }) => isHoleMark(bytes))?.position;
      expect(at === 4 || (mark.base <= position.base && position.end <= mark.end)).toBe(true);
      disk.flipBit(path, 800 * at + bit);
    }
});

/** The offsets that a salvage keeps after these bytes have changed. */
async function keptAfter(level: number, append, damagedBytes: number[]) {
  const rig = new StoreRig('salvage');
  const store = await rig.open();
  await rig.run(store.setFeatureLevel(level));
  await rig.persist(await rig.openLog(store), { append });
  await rig.run(store.close());
  removeTreeAtRest(rig.machine.disk, '/data/journal');
  for (const at of damagedBytes) rig.machine.disk.flipBit(`/data/logs/topic-a-0/${'0'.repeat(20)}.log`, 8 * at);
  rig.kill();
  const found = (await rig.run(read(rig))).filter(({ bytes }) => !isHoleMark(bytes));
  return found.map(({ position: { base }, bytes }) => (append[base]?.bytes.equals(bytes) ? base : `wrong ${base}`));
}

it.each([4, 5, 6])('at level %i, batches in the payload of a damaged one are not taken for records', async (level) => {
  const append = [0, 1, 2, 3].map((base) => makeBatch(base, 1, { bytes: base === 1 ? 400 : 100 }));
  const { bytes } = append[1];
  Buffer.concat([1, 2, 3].map((base) => makeBatch(base, 1, { fill: 99 }).bytes)).copy(bytes, 80);
  bytes.writeUInt32BE(crc32c(bytes.subarray(21)), 17);
  // Offset, length, magic, CRC, last offset and payload. Only a list helps when both the length and the CRC are lost.
  for (const damaged of [[100], [109], [116], [118], [126], [170], ...(level > 4 ? [[109, 118]] : [])])
    expect(await keptAfter(level, append, damaged), damaged.join()).toEqual(
      level === 6 && damaged[0] < 121 ? [0, 1, 2, 3] : [0, 2, 3],
    );
});

it.each([4, 5, 6])('at level %i, a batch between two damaged ones is kept', async (level) => {
  const append = [0, 1, 2, 3, 4].map((base) => makeBatch(base, 1));
  expect(await keptAfter(level, append, [170, 316])).toEqual(level === 6 ? [0, 2, 3, 4] : [0, 2, 4]);
});

it.each([
  { old: 1, terms: [2] },
  { old: 3, terms: [2, 4] },
  { old: 3, terms: [2, 2, 4] },
])('takes terms $terms from the journal when the truncation of term $old is not on disk', async ({ old, terms }) => {
  const rig = new StoreRig('salvage');
  const store = await rig.open();
  const log = await rig.openLog(store);
  await rig.persist(log, { append: [1, old, old, old].map((term, base) => makeBatch(base, term)) });
  await rig.run(store.checkpoint());
  const append = terms.map((term, at) => makeBatch(1 + at, term));
  await rig.persist(log, { truncateTo: 1, append });
  rig.powerLoss('lose-all');
  expect(await rig.run(read(rig))).toEqual([makeBatch(0, 1), ...append]);
});
