/** Reading a listed segment without its group record. */
import { expect, it } from 'vitest';
import { overwriteAtRest, removeTreeAtRest } from '../../chaos/sim/index.ts';
import { isHoleMark } from '../../storage/batch/index.ts';
import { DamagedDirectory } from '../../storage/index.ts';
import { GROUP, makeBatch, StoreRig } from './store-rig.ts';

const LOG = `/data/logs/topic-a-0/${'0'.repeat(20)}.log`;
const batches = (bases: number[], term = 2, options = {}) => bases.map((base) => makeBatch(base, term, options));
const bytesOf = (all) => Buffer.concat(all.map(({ bytes }) => bytes));
const PLAIN = batches([0, 1, 2, 3, 4]);

async function written(append, hasJournal = false) {
  const rig = new StoreRig('salvage');
  const store = await rig.open();
  await rig.run(store.setFeatureLevel(6));
  const log = await rig.openLog(store, { compact: true });
  await rig.persist(log, { append });
  await rig.run(store.checkpoint());
  const { disk } = rig.machine;
  const doubts = [];
  const note = (doubt) => doubts.push(doubt);
  const collect = async () => {
    const source = await DamagedDirectory.open(rig.options().disk, '/data');
    const found = [];
    for await (const batch of source.batches(GROUP, 'topic-a-0', () => undefined, {
      onUnproven: note,
      onForeign: note,
    })) {
      const { base, end, term } = batch.position;
      found.push(isHoleMark(batch.bytes) ? `${base}-${end} in ${term}` : batch);
    }
    return found;
  };
  const read = (content: Buffer) => {
    rig.kill();
    if (!hasJournal && disk.find('/data/journal') !== null) removeTreeAtRest(disk, '/data/journal');
    overwriteAtRest(disk, LOG, 0, content);
    disk.truncateAtRest(LOG, content.length);
    return rig.run(collect());
  };
  return { rig, log, disk, read, doubts };
}

it('restores a damaged offset, length or term', async () => {
  const append = batches([1, 3, 5]);
  const { read } = await written(append);
  for (const start of [0, 100, 200])
    for (let at = 0; at < 21; at += 1) {
      const content = bytesOf(append);
      content[start + at] ^= 1;
      expect(await read(content), `byte ${start + at}`).toEqual(append);
    }
});

it.each([false, true])('takes no batch of another log (journal: %s)', async (hasJournal) => {
  const { read } = await written(PLAIN, hasJournal);
  for (const at of [0, 1, 3])
    expect(await read(bytesOf(PLAIN.toSpliced(at, 2, ...batches([at, at + 1], 2, { fill: 99 }))))).toEqual(
      hasJournal ? PLAIN : PLAIN.toSpliced(at, 2, `${at}-${at + 2} in 2`),
    );
});

it('keeps the offsets and terms of a lost tail', async () => {
  const { read } = await written([...PLAIN, ...batches([5, 6], 3)]);
  for (const size of [250, 200, 0]) {
    const kept = PLAIN.slice(0, size / 100);
    expect(await read(bytesOf(PLAIN).subarray(0, size))).toEqual([...kept, `${kept.length}-5 in 2`, '5-7 in 3']);
  }
});

it('does not take a journaled truncation for a loss', async () => {
  const { rig, log, read } = await written(PLAIN, true);
  await rig.persist(log, { truncateTo: 2 });
  expect(await read(bytesOf(PLAIN.slice(0, 2)))).toEqual(PLAIN.slice(0, 2));
});

it.each([
  ['before a truncation', PLAIN, [...batches([0, 1]), ...batches([2, 3], 3)]],
  ['before a compaction', PLAIN, batches([0, 2, 4])],
  ['before a merge', PLAIN, batches([0, 2, 4, 6, 8])],
  ['before a batch shrank', PLAIN, [PLAIN[0], ...batches([1], 2, { bytes: 80 })]],
  ['after a compaction', batches([0, 2, 4]), PLAIN],
])('a list from %s costs no record', async (_name, listed, stored) => {
  expect(await (await written(listed)).read(bytesOf(stored))).toEqual(stored);
});

it.each([3, 5, 7])("another log's file of %i batches is refused", async (count) => {
  const { read, doubts } = await written(PLAIN);
  expect(await read(bytesOf(batches([...Array(count).keys()], 2, { fill: 99 })))).toEqual(['0-5 in 2']);
  expect(doubts).toEqual([LOG]);
});

it('reports the batches that no list proves', async () => {
  const { read, doubts } = await written(PLAIN);
  const stored = batches([0, 1, 2, 3, 4, 5]);
  expect([await read(bytesOf(stored)), doubts]).toEqual([stored, [{ base: 5, end: 6 }]]);
});

it('a damaged list costs no record', async () => {
  const { disk, read } = await written(PLAIN);
  for (let at = 3; at < 120; at += 4) {
    disk.flipBit(LOG.replace(/log$/, 'batches'), 8 * at);
    expect(await read(bytesOf(PLAIN)), `byte ${at}`).toEqual(PLAIN);
    disk.flipBit(LOG.replace(/log$/, 'batches'), 8 * at);
  }
});

it.each([[[3]], [[3, 4]], [[3, 4, 5]]])(
  'prefers the journal to unlisted batches %j, of which the first has lost its offset',
  async (kept) => {
    const all = batches([0, 1, 2, 3, 4, 5]);
    const { disk, read } = await written(all, true);
    disk.truncateAtRest(LOG.replace(/log$/, 'batches'), 0);
    // A power loss has left zeros up to the middle of a header.
    const content = bytesOf(all.slice(0, kept.at(-1) + 1)).fill(0, 0, bytesOf(all.slice(0, 3)).length + 8);
    expect(bytesOf(await read(content))).toEqual(bytesOf(all));
  },
);

it.each([true, false])('takes no torn range for a compaction gap (journal: %s)', async (hasJournal) => {
  const all = batches([0, 1, 2, 3, 4, 5, 6]);
  const { disk, read } = await written(all, hasJournal);
  disk.truncateAtRest(LOG.replace(/log$/, 'batches'), 0);
  const content = bytesOf(all).fill(0, bytesOf(all.slice(0, 2)).length, bytesOf(all.slice(0, 4)).length + 8);
  const found = (await read(content)).map((each) => each.position?.base ?? each);
  expect(found).toEqual(hasJournal ? [0, 1, 2, 3, 4, 5, 6] : [0, 1, '2-5 in 2', 5, 6]);
});

it('takes no batch inside a segment for the first of the log', async () => {
  const { disk, read } = await written(PLAIN);
  disk.truncateAtRest(LOG.replace(/log$/, 'batches'), 0);
  const found = await read(bytesOf(PLAIN).fill(0, 0, bytesOf(PLAIN.slice(0, 2)).length + 8));
  expect(found.map((each) => each.position?.base ?? each)).toEqual(['0-3 in 2', 3, 4]);
});
