/** Which records a restore takes from a store with leftovers, deletions and damage. */
import { expect, it } from 'vitest';
import { batchesIn } from '../../../src/backup/index.ts';
import { readLog, settleUnlinked } from '../../../src/backup/tier/chain.ts';
import type { ChainOptions } from '../../../src/backup/tier/chain.ts';
import { readCheckedChunk } from '../../../src/backup/tier/objects.ts';
import { TierSurvey } from '../../../src/backup/tier/survey.ts';
import { indexKeys } from '../../../src/tier/format/index.ts';
import { chunkKeyAt, ModelTier } from './model-tier.ts';

/** The bounds, then each chunk as `<start>-<end>@<term>`, with `?` if it is unlinked, then the warnings. */
function logOf(model: ModelTier, options: Partial<ChainOptions> = {}): Promise<string> {
  return model.run(async (source) => {
    const log = await readLog(await TierSurvey.of(source, 'tier1'), 0, { noticedStart: 0, ...options });
    const parts = [`[${log.start},${log.end})`];
    for (const chunk of log.chunks) {
      const [batch] = chunk.absence === undefined ? batchesIn(await readCheckedChunk(source, chunk), '') : [];
      parts.push(`${chunk.start}-${chunk.end}@${batch?.header.term ?? 'absent'}${chunk.isUnlinked ? '?' : ''}`);
    }
    return [...parts, ...log.warnings].join(' ');
  });
}

it("prefers a later term to a deposed uploader's longer chain", async () => {
  const model = new ModelTier();
  const first = model.upload({ end: 10 });
  model.upload({ end: 50, after: model.upload({ end: 30, after: first }) });
  model.upload({ end: 20, after: first, uploaderTerm: 2, newRange: true });
  expect(await logOf(model)).toBe('[0,20) 0-10@1 10-20@2');
});

it('prefers an upload that continued a recorded one to a longer failed attempt', async () => {
  const model = new ModelTier();
  const failed = model.upload({ end: 40 });
  model.store.objects.delete(chunkKeyAt(failed, 30));
  const recorded = model.upload({ end: 15 });
  expect(await logOf(model)).toBe(
    '[0,15) 0-10@1 10-15@1 offsets 15 to 39 are only in an incomplete upload, and are left out',
  );
  model.upload({ end: 20, after: recorded });
  expect(await logOf(model)).toBe('[0,20) 0-10@1 10-15@1 15-20@1');
});

it('follows links to keys that no listing shows, and lists twice for the newest index', async () => {
  const model = new ModelTier();
  const newest = model.upload({ end: 20, after: model.upload({ end: 10 }), newRange: true });
  let listings = 0;
  model.store.fault = ({ operation }) => {
    if (operation !== 'list') return null;
    const isFirst = (listings += 1) === 1;
    return { kind: 'omit', keys: (key) => isFirst || !key.includes(newest.digest) };
  };
  expect(await logOf(model)).toBe('[0,20) 0-10@1 10-20@1');
});

it('starts at the higher of the log starts in the index and in the notices', async () => {
  const model = new ModelTier();
  model.upload({ end: 40, after: model.upload({ end: 20 }), newRange: true, logStart: 12 });
  model.expire(10);
  expect(await logOf(model)).toBe('[12,40) 10-20@1 20-30@1 30-40@1');
  expect(await logOf(model, { noticedStart: 30 })).toBe('[30,40) 30-40@1');
  expect(await logOf(model, { noticedStart: 45 })).toBe('[45,45)');
  expect(await logOf(model, { noticedStart: 45, undelete: true })).toBe('[10,40) 10-20@1 20-30@1 30-40@1');
  model.expire(20);
  expect(await logOf(model, { noticedStart: 30, undelete: true })).toBe('[20,40) 20-30@1 30-40@1');
  model.expire(45);
  expect(await logOf(model, { noticedStart: 45, undelete: true })).toBe('[45,45)');
});

it('undeletes across offsets that were never uploaded, up to the batch that holds the log start', async () => {
  const model = new ModelTier();
  model.upload({ end: 37, after: model.upload({ end: 10 }), logStart: 27 });
  expect(await logOf(model)).toBe('[27,37) 27-37@1');
  expect(await logOf(model, { undelete: true })).toBe('[0,37) 0-10@1 10-25@absent 25-37@1');
});

it('marks what precedes an index without a good copy as unlinked', async () => {
  const model = new ModelTier();
  const lost = model.upload({ end: 20, after: model.upload({ end: 10 }) });
  model.upload({ end: 30, after: lost, newRange: true });
  const [first, second] = indexKeys(lost, lost);
  model.store.corrupt(first);
  expect(await logOf(model)).toBe('[0,30) 0-10@1 10-20@1 20-30@1');
  model.store.objects.delete(second);
  expect(await logOf(model)).toBe('[0,30) 0-10@1? 10-20@absent 20-30@1');
});

it('does not end early in silence when the newest index is damaged or lost', async () => {
  const model = new ModelTier();
  const newest = model.upload({ end: 20, after: model.upload({ end: 10 }) });
  for (const key of indexKeys(newest, newest)) model.store.corrupt(key);
  expect(await logOf(model)).toBe('[0,20) 0-10@1 10-20@absent');
  for (const key of indexKeys(newest, newest)) model.store.objects.delete(key);
  expect(await logOf(model)).toMatch(/^\[0,10\) 0-10@1 no index describes the chunks from offset 10 to 19/);
});

it('offers the replacement of a lost index before the next range names it', async () => {
  const model = new ModelTier();
  const lost = model.upload({ end: 30, after: model.upload({ end: 20, after: model.upload({ end: 10 }) }) });
  model.upload({ end: 40, after: lost, newRange: true });
  for (const key of indexKeys(lost, lost)) model.store.objects.delete(key);
  model.upload({ end: 30 });
  expect(await logOf(model)).toBe('[0,40) 0-10@1? 10-20@1? 20-30@1? 30-40@1');
});

it('a salvage finds the chunks of lost indexes, unless they conflict', async () => {
  const model = new ModelTier();
  const first = model.upload({ end: 10 });
  const middle = model.upload({ end: 40, after: first });
  const newest = model.upload({ end: 70, after: model.upload({ end: 50, after: middle, newRange: true }) });
  const lose = (index) => indexKeys(index, index).map((key) => model.store.objects.delete(key));
  [middle, newest].forEach(lose);
  model.store.objects.delete(chunkKeyAt(middle, 20));
  const tail = '40-50@1 50-60@1? 60-70@1?';
  expect(await logOf(model, { salvage: true })).toBe(`[0,70) 0-10@1? 10-20@1? 20-30@absent 30-40@1? ${tail}`);
  lose(model.upload({ end: 20, after: first, label: 'other' }));
  expect(await logOf(model, { salvage: true })).toBe(`[0,70) 0-10@1? 10-30@absent 30-40@1? ${tail}`);
});

it('a salvage finds the chunks of a partition that has no index left above its log start', async () => {
  const model = new ModelTier();
  const first = model.upload({ end: 10 });
  const lose = (index) => indexKeys(index, index).map((key) => model.store.objects.delete(key));
  lose(model.upload({ end: 30, after: first }));
  expect(await logOf(model, { salvage: true, noticedStart: 15 })).toBe('[15,30) 10-20@1? 20-30@1?');
  lose(first);
  expect(await logOf(model, { salvage: true })).toBe('[0,30) 0-10@1? 10-20@1? 20-30@1?');
});

it.each([15, 20, 40, 45])("no loss of objects lets a history that ends at %i into another's log", async (end) => {
  // Each bit loses one of the two indexes, or the chunks of one.
  for (let bits = 1; bits < 16; bits += 2) {
    const model = new ModelTier();
    const first = model.upload({ end: 10 });
    const other = model.upload({ end, after: first, newRange: true, label: 'other' });
    const own = model.upload({ end: 40, after: first, newRange: true });
    model.upload({ end: 50, after: own, newRange: true });
    const groups = [
      indexKeys(own, own),
      indexKeys(other, other),
      [chunkKeyAt(own, 10)],
      [20, 30].map((at) => chunkKeyAt(own, at)),
    ];
    for (const key of groups.filter((_, at) => (bits >> at) % 2 === 1).flat()) model.store.objects.delete(key);
    const log = await model.run(async (source) =>
      readLog(await TierSurvey.of(source, 'tier1'), 0, { noticedStart: 0, salvage: true }),
    );
    const kept = (choice) => settleUnlinked(log, 't-0', choice).chunks.filter(({ absence }) => absence === undefined);
    expect(() => kept(undefined)).toThrow('t-0: an index is lost, and nothing shows');
    expect(kept('skip')).toMatchObject([{ start: 40, end: 50 }]);
    // Even then, it takes nothing that an intact chunk contradicts.
    const foreign = other.chunks.map(({ digest }) => digest);
    if (bits < 4) expect(kept('take').filter(({ digest }) => foreign.includes(digest))).toEqual([]);
  }
});
