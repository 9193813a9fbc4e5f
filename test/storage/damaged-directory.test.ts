/** Reading a log without its group record. */
import { expect, it } from 'vitest';
import { removeTreeAtRest } from '../../chaos/sim/index.ts';
import { isHoleMark } from '../../storage/batch/index.ts';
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
