/** A block of another log that looks like the start of another log's file must not cost the rest of the segment. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest } from '../../chaos/sim/disk-damage.ts';
import { Copy, healAll, hex, ListedCopy } from './repair-rig.ts';
import { makeBatch } from './store-rig.ts';

const foreign = (base: number, bytes: number): Uint8Array => makeBatch(base, 1, { bytes, fill: 255 }).bytes;
/** The later ones are large enough for the journal to only refer to them. */
const BATCHES = [400, 200, 2000, 2000, 2000].map((bytes, base) => makeBatch(base, 1, { bytes }));

describe.each(['always', 'os'] as const)('with flush=%s, batches after the checkpoint survive', (flush) => {
  it.each([
    ['ends inside a batch', [foreign(23, 420), foreign(24, 300)]],
    ['ends in a header that points beyond the file', [foreign(23, 420), foreign(24, 30_000)]],
  ])('a block that covers the checkpointed ones and %s', async (_, block) => {
    const [copy, donor] = await Copy.many(2, BATCHES.slice(0, 2), { flush, indexIntervalBytes: 100 });
    await copy.run(copy.store.checkpoint());
    for (const each of [copy, donor]) await each.persist(each.log, { append: BATCHES.slice(2) });
    donor.flip(BATCHES[3]);
    copy.kill();
    overwriteAtRest(copy.disk, copy.segments[0], 0, Buffer.concat(block, 512));
    await copy.start();
    await healAll([copy, donor]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });
});

it('a last batch that another log has replaced does not discredit the listed ones before it', async () => {
  const [copy, donor] = await Copy.many(2, BATCHES, {});
  donor.flip(BATCHES[3]);
  await copy.restart(() => overwriteAtRest(copy.disk, copy.segments[0], 4600, foreign(4, 2000)));
  expect(copy.holes).toEqual([[4, 5]]);
  await healAll([copy, donor]);
  expect(await copy.contents()).toEqual(hex(BATCHES));
});

it.each([
  [1, 'both'],
  [3, 'both'],
  [3, 'one'],
])('two segments with exchanged names keep all batches (%i replicas, %s noticed)', async (count, noticed) => {
  const batches = [0, 1, 2, 3, 4].map((base) => makeBatch(base, 1, { bytes: 400, fill: base + 1 }));
  const copies = await ListedCopy.many(count, batches, { segmentBytesMax: 800 });
  for (const copy of copies)
    await copy.restart(() => {
      const paths = copy.segments.toSorted().slice(0, 2);
      const files = paths.map((path) => Buffer.from(copy.disk.cachedBytes(path)));
      for (const [at, path] of paths.entries()) overwriteAtRest(copy.disk, path, 0, files[1 - at]);
    });
  for (const copy of copies)
    await copy.run(copy.log.integrity.verify({ base: 0, end: noticed === 'one' ? 1 : 5 }, Infinity));
  if (count === 1) await copies[0].run(copies[0].log.integrity.salvage());
  for (const copy of copies) await copy.run(copy.log.integrity.repair(copy.donors(copies)));
  await healAll(copies);
  for (const { disk } of copies) {
    const paths = disk.paths().filter((path) => path.startsWith('/data/logs') && path.endsWith('.log'));
    const stored = Buffer.concat(paths.map((path) => disk.cachedBytes(path)));
    expect(batches.map(({ bytes }) => stored.includes(bytes))).toEqual(batches.map(() => true));
  }
});
