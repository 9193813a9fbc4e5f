/** A replica with a lost list and a foreign block, beside an intact donor whose compacted copy cannot be used yet. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest, removeAtRest } from '../../chaos/sim/disk-damage.ts';
import { offset, present } from '../../raft/index.ts';
import type { Donor } from '../../storage/index.ts';
import { ATTEMPTS_BEFORE_GUESS } from '../../storage/repair/disk-integrity.ts';
import { keyed, records } from './keyed-batches.ts';
import { healAll, ListedCopy } from './repair-rig.ts';
import type { Copy } from './repair-rig.ts';

const batchOf = (at: number, fill: string) => keyed(at, `${at % 3 === 0 ? 'same' : `key${at}`}=${fill.repeat(60)}`);
const BATCHES = Array.from({ length: 80 }, (_, at) => batchOf(at, 'v'));
const bytesOf = (batches: typeof BATCHES) => Buffer.concat(batches.map(({ bytes }) => bytes));
const SETTINGS = { segmentBytesMax: bytesOf(BATCHES.slice(0, 70)).length, compact: true };
const BEHIND = 50;

async function damagedBesideCompacted(written: number): Promise<[Copy, Copy]> {
  const [copy, donor] = await ListedCopy.many(2, BATCHES.slice(0, written), SETTINGS);
  if (written < BATCHES.length) await donor.persist(donor.log, { append: BATCHES.slice(written) });
  await donor.run(donor.log.compact(1e4, donor.log.logEnd, []));
  await copy.restart(() => {
    const { path, at } = present(copy.find(present(BATCHES[30], 'a batch')), 'its place');
    removeAtRest(copy.disk, path.replace(/log$/, 'batches'));
    overwriteAtRest(copy.disk, path, at, bytesOf([30, 31, 32, 33].map((base) => batchOf(base, 'w'))));
    copy.flip(BATCHES[12], 11);
  });
  await copy.verify();
  return [copy, donor];
}

async function expectRepairFrom(donor: Copy, copy: Copy): Promise<void> {
  await healAll([copy, donor]);
  expect(copy.holes).toEqual([]);
  const found = await records(copy, copy.log);
  expect(found.filter((record) => record.includes('=w'))).toEqual([]);
  expect(found).toEqual(expect.arrayContaining(await records(donor, donor.log)));
}

describe('a repair waits for an intact donor instead of guessing', () => {
  it.each([
    ['is behind', BEHIND],
    ['has truncated its tail', 60],
  ])('if the replica %s, and the donor has compacted beyond its log end', async (_, written) => {
    const [copy, donor] = await damagedBesideCompacted(written);
    if (written > BEHIND) await copy.persist(copy.log, { truncateTo: BEHIND });
    await healAll([copy, donor]);
    await copy.persist(copy.log, { append: await donor.readAll(donor.log, BEHIND) });
    await expectRepairFrom(donor, copy);
  });

  it('while the donor is compacting', async () => {
    const [copy, donor] = await damagedBesideCompacted(BATCHES.length);
    let responses = 0;
    const compacting: Donor = async (request) => {
      const response = await donor.log.integrity.copy(request);
      if (response.kind !== 'batches') return response;
      responses += 1;
      return { ...response, compacted: { ...response.compacted, end: offset(70 + (responses % 10)) } };
    };
    for (let attempt = 0; attempt <= ATTEMPTS_BEFORE_GUESS; attempt += 1)
      await copy.run(copy.log.integrity.repair([compacting]));
    await expectRepairFrom(donor, copy);
  });
});

it.each([5, 11, 20])(
  'no foreign batch replaces one that the donor has compacted, if its log starts at %i',
  async (logStart) => {
    const [copy, donor] = await damagedBesideCompacted(BATCHES.length);
    await donor.persist(donor.log, { logStart });
    await healAll([copy, donor]);
    await copy.persist(copy.log, { logStart });
    await expectRepairFrom(donor, copy);
  },
);
