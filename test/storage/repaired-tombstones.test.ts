/** What a log tells a new copy about its tombstones, after a repair from a donor that has compacted more or less. */
import { expect, it } from 'vitest';
import { keyed, records } from './keyed-batches.ts';
import { Copy, zeroBatches } from './repair-rig.ts';

class CurrentCopy extends Copy {
  static override level = 9;
}

const BATCHES = [
  keyed(0, 'early=1', 'a=1'),
  keyed(2, 'early=', 'b=1'),
  keyed(4, 'late=1', 'c=1'),
  keyed(6, 'late=', 'd=1'),
  keyed(8, `last=${'v'.repeat(300)}`),
];

async function twoCopies() {
  const segmentBytesMax = BATCHES.slice(0, -1).reduce((sum, { bytes }) => sum + bytes.length, 0);
  const [compacted, whole] = await CurrentCopy.many(2, BATCHES, { compact: true, segmentBytesMax });
  for (const now of [1e4, 1e12, 2e12]) await compacted.run(compacted.log.compact(now, compacted.log.logEnd, []));
  expect([compacted.log.goneEnd, whole.log.goneEnd]).toEqual([8, 0]);
  return { compacted, whole };
}

async function repaired(copy, donor, base) {
  await copy.restart(() => zeroBatches(copy, base));
  await copy.heal([donor]);
  await copy.restart();
  expect(copy.holes).toEqual([]);
  return (await records(copy, copy.log)).filter((record) => /early|late/.test(record));
}

it('a log that loses a tombstone in a repair says so, and promises nothing about its later records', async () => {
  const { compacted, whole } = await twoCopies();
  expect(await repaired(whole, compacted, 2)).toEqual(['4:late=1', '6:late=']);
  expect([whole.log.goneEnd, whole.log.cleanEnd]).toEqual([4, 4]);
});

it('a log that gets a deleted value back does not call that part clean', async () => {
  const { compacted, whole } = await twoCopies();
  expect(await repaired(compacted, whole, 4)).toEqual(['4:late=1', '6:late=']);
  expect([compacted.log.goneEnd, compacted.log.cleanEnd]).toEqual([4, 4]);
});
