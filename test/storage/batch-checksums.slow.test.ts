/** The last copy of a batch, amid damage and with no peer that can vouch for it. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest, removeAtRest } from '../../chaos/sim/disk-damage.ts';
import { byteCount, offset, present, term } from '../../raft/index.ts';
import { dumpFiles } from '../../src/cli/log-dump/index.ts';
import { ENTRY_BYTES } from '../../storage/unlisted/checksum-entries.ts';
import { keyed, records } from './keyed-batches.ts';
import { Copy, healAll, hex } from './repair-rig.ts';
import { makeBatch } from './store-rig.ts';

const PAIRS = ['a=1', 'b=1', 'c=1', 'only=1', 'd=1', 'e=1', 'a=2', 'b=2', 'c=2', 'd=2', 'e=2', 'f=1', 'g=1'];
const BATCHES = PAIRS.map((pair, index) => keyed(index, pair));
const SETTINGS = { compact: true, indexIntervalBytes: 1e6, segmentBytesMax: 800 };
const compact = (copy: Copy) => copy.run(copy.log.compact(1e4, copy.log.logEnd, []));
const filesOf = (copy: Copy) => copy.disk.paths().filter((path) => path.includes('.checksums'));

function destroy(copy: Copy, ...indexes: number[]): void {
  for (const index of indexes) {
    const { path, at } = copy.find(BATCHES[index]);
    overwriteAtRest(copy.disk, path, at, Buffer.alloc(BATCHES[index].bytes.length, 7));
  }
}

function replace(copy: Copy, index: number): void {
  const { path, at } = present(copy.find(BATCHES[index]), 'the batch');
  overwriteAtRest(copy.disk, path, at, keyed(index, PAIRS[index].replace(/^./, 'x')).bytes);
}

describe('a buried batch', () => {
  it.each(['at once', 'after a restart', 'after a kill'])('is served %s', async (when) => {
    const [copy, donor] = await Copy.many(2, BATCHES, SETTINGS);
    await compact(donor);
    if (when === 'after a restart') await copy.restart();
    if (when === 'after a kill') {
      copy.kill();
      await copy.start();
    }
    await copy.verify();
    destroy(copy, 1, 2, 4, 5);
    destroy(donor, 3);
    await healAll([copy, donor]);
    expect(copy.holes.filter(([base, end]) => base <= 3 && end > 3)).toEqual([]);
  });

  it('is served by the only replica of a plain log', async () => {
    const [copy] = await Copy.many(1, BATCHES, { ...SETTINGS, compact: false });
    await copy.restart();
    destroy(copy, 1, 4);
    await copy.verify();
    await copy.run(copy.log.integrity.salvage());
    expect(copy.holes).toEqual([
      [1, 2],
      [4, 5],
    ]);
  });

  it("is served from the cleaner's file", async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, SETTINGS);
    await compact(copy);
    await copy.restart();
    destroy(copy, 6, 8);
    destroy(donor, 6, 7, 8);
    await healAll([copy, donor]);
    expect(copy.holes).toEqual([
      [6, 7],
      [8, 9],
    ]);
  });

  it('is rejected if another is listed at its offset, although a peer has a rotted copy of it', async () => {
    const copies = await Copy.many(2, BATCHES, { ...SETTINGS, compact: false });
    const foreign = [keyed(3, 'x=1'), keyed(4, 'y=1')];
    for (const copy of copies) {
      await copy.restart();
      const { path, at } = copy.find(BATCHES[1]);
      destroy(copy, 1, 2, 3, 4, 5);
      overwriteAtRest(copy.disk, path, at + 30, Buffer.concat(foreign.map(({ bytes }) => bytes)));
    }
    copies[1].flip(foreign[0]);
    await healAll(copies);
    expect(copies[0].holes).toEqual([[1, 6]]);
  });

  it('is served although a bit of its entry has rotted', async () => {
    const [copy] = await Copy.many(1, BATCHES, { ...SETTINGS, compact: false });
    await copy.restart();
    destroy(copy, 1, 5);
    copy.disk.flipBit(filesOf(copy)[0], (3 * ENTRY_BYTES + 9) * 8);
    await copy.verify();
    await copy.run(copy.log.integrity.salvage());
    expect(copy.holes).toEqual([
      [1, 2],
      [5, 6],
    ]);
  });

  it('that nothing proves is kept, and does not stop the rest of its hole from being filled', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, SETTINGS);
    await copy.restart(() => removeAtRest(copy.disk, filesOf(copy)[0]));
    destroy(copy, 1, 2, 4, 5, 6, 7, 8);
    destroy(donor, 1, 2, 3, 4, 5, 8);
    for (let round = 0; round < 5; round += 1) await healAll([copy, donor]);
    expect(copy.holes).toEqual([
      [1, 6],
      [8, 9],
    ]);
    expect(copy.find(BATCHES[3])).toBeDefined();
  });

  it('is served from the remains of another hole, if its own copy rots before a donor fills that hole', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, { ...SETTINGS, compact: false });
    for (const each of [copy, donor]) await each.restart();
    for (const each of [copy, donor]) each.flip(BATCHES[0]);
    destroy(copy, 3, 7);
    await copy.verify();
    await copy.run(copy.log.integrity.salvage());
    const [{ path, holes }] = copy.log.set.segments;
    const at = Buffer.from(copy.disk.cachedBytes(path)).indexOf(BATCHES[5].bytes, holes[1].to);
    copy.disk.flipBit(path, (at + 62) * 8);
    donor.flip(BATCHES[5]);
    await donor.verify();
    await copy.run(copy.log.integrity.repair(copy.donors([donor])));
    await healAll([copy, donor]);
    expect([...copy.holes, ...donor.holes]).toEqual([
      [0, 1],
      [0, 1],
    ]);
  });

  it('is not moved next to another one by a block that skips what lay between them', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, SETTINGS);
    await copy.restart();
    const { path, at } = copy.find(BATCHES[1]);
    destroy(copy, 1, 2, 3, 4, 5);
    overwriteAtRest(copy.disk, path, at + 30, Buffer.concat([BATCHES[2].bytes, BATCHES[4].bytes]));
    destroy(donor, 1, 2, 3, 4, 5);
    await healAll([copy, donor]);
    expect(copy.holes).toContainEqual([3, 4]);
  });
});

it('keeps a batch with a rotted offset out of the log, whatever is damaged around it', async () => {
  const bases = [0, 3, 5, 6, 8, 9, 11, 12];
  const batches = bases.map((base) => keyed(base, `k${base}=1`, ...(base === 6 ? ['second=1'] : [])));
  for (const bit of [0, 1])
    for (const damaged of [[1], [0, 1], [3], [1, 3], [1, 4], [3, 4]]) {
      const [copy] = await Copy.many(1, batches, SETTINGS);
      await copy.restart();
      const { path, at } = copy.find(batches[2]);
      copy.disk.flipBit(path, (at + 7) * 8 + bit);
      for (const index of damaged) copy.flip(batches[index]);
      await copy.verify();
      await copy.run(copy.log.integrity.narrow());
      await copy.run(copy.log.integrity.salvage());
      const missing = bases.filter((each) => copy.holes.some(([base, end]) => base <= each && each < end));
      expect(missing, `bit ${bit}, ${damaged.join()}`).toEqual(
        bases.filter((_, index) => index === 2 || damaged.includes(index)),
      );
    }
});

describe('in a log with gaps', () => {
  const batches = [
    keyed(0, 'a=1'),
    keyed(5, 'b=1'),
    keyed(6, 'c=1'),
    keyed(7, 'd=1'),
    keyed(8, 'e=1'),
    keyed(9, 'd=2'),
    keyed(10, 'f=1'),
  ];

  it('a repair restores a batch whose offset has rotted far from the hole', async () => {
    const [copy, donor] = await Copy.many(2, batches.slice(0, 3), SETTINGS);
    await copy.persist(copy.log, { append: batches.slice(3) });
    await donor.persist(donor.log, { append: batches.slice(4) });
    copy.flip(batches[1], 7);
    copy.flip(batches[3]);
    await copy.heal([donor]);
    expect(await records(copy, copy.log)).toEqual(await records(donor, donor.log));
  });

  it.each([0, 1])('so it does without checksums, if bit %i of the offset has rotted', async (bit) => {
    const all = [keyed(0, 'a=1'), keyed(5, 'b=1'), keyed(8, 'c=1'), keyed(9, 'd=1'), keyed(10, 'd=2')];
    const [copy, donor] = await Copy.many(2, all.slice(0, 3), SETTINGS);
    await copy.persist(copy.log, { append: all.slice(3) });
    await donor.persist(donor.log, { append: all.slice(4) });
    await copy.restart(() => removeAtRest(copy.disk, filesOf(copy)[0]));
    copy.flip(all[1], 7, bit);
    copy.flip(all[3]);
    await copy.heal([donor]);
    expect(await records(copy, copy.log)).toEqual(await records(donor, donor.log));
  });

  it('a batch beside a hole is served although the offset in its entry has rotted', async () => {
    const [copy] = await Copy.many(1, batches, SETTINGS);
    await copy.restart();
    const [path] = filesOf(copy);
    const crcAt = Buffer.from(copy.disk.cachedBytes(path)).indexOf(batches[2].bytes.subarray(17, 21));
    copy.disk.flipBit(path, (crcAt - 5) * 8 + 1);
    copy.flip(batches[3]);
    await copy.verify();
    expect(copy.holes).toEqual([[7, 8]]);
  });

  it('damaged bytes whose offsets an unlisted batch has taken are a hole', async () => {
    const [copy] = await Copy.many(1, batches.toSpliced(2, 1), SETTINGS);
    await copy.restart(() => removeAtRest(copy.disk, filesOf(copy)[0]));
    copy.flip(batches[1], 7, 1);
    copy.flip(batches[3], 0, 6);
    await copy.verify();
    expect(copy.holes).toEqual([[1, 8]]);
  });
});

it('has one file per segment, which shrinks and goes with it', async () => {
  const [copy] = await Copy.many(1, BATCHES, SETTINGS);
  await compact(copy);
  await copy.restart();
  const bytes = filesOf(copy).reduce((sum, path) => sum + copy.disk.cachedBytes(path).length, 0);
  expect(bytes).toBe(ENTRY_BYTES * (await records(copy, copy.log)).length);
  await copy.persist(copy.log, { logStart: 12 });
  await copy.restart();
  expect(copy.segments).toHaveLength(1);
  expect(filesOf(copy)).toEqual(copy.segments.map((path) => path.replace(/log$/, 'checksums')));
});

it.each([
  ['write', 'io', 1, 4],
  ['write', 'io', 2, 2],
  ['write', 'io', 3, 2],
  ['write', 'full', Infinity, 4],
] as const)(
  'keeps the log online if a %s of the file fails (%s, %d times)',
  async (operation, error, times, entries) => {
    const [copy] = await Copy.many(1, BATCHES.slice(0, 2), SETTINGS);
    await copy.restart();
    const mend = copy.disk.inject({ operation, error, times, path: '.checksums' });
    for (const batch of BATCHES.slice(2, 4)) {
      await copy.persist(copy.log, { append: [batch] });
      await copy.run(copy.store.checkpoint());
      expect(copy.log.failure).toBeNull();
      mend();
    }
    // A failed write may have stored its entry, which the retry then repeats.
    const hex = Buffer.from(copy.disk.cachedBytes(filesOf(copy)[0])).toString('hex');
    expect(new Set(hex.match(new RegExp(`.{1,${2 * ENTRY_BYTES}}`, 'g'))).size).toBe(entries);
  },
);

it('fails the log if a new file cannot be written either', async () => {
  const [copy] = await Copy.many(1, BATCHES, SETTINGS);
  copy.disk.inject({ operation: 'write', times: Infinity, path: '.checksums' });
  await copy.run(copy.store.checkpoint());
  expect(copy.log.failure?.kind).toBe('disk');
});

it('is read by a dump of the whole directory', async () => {
  const [copy] = await Copy.many(1, BATCHES, SETTINGS);
  await copy.restart();
  const paths = copy.disk.paths().filter((path) => path.includes('/topic-a'));
  const options = { output: 'jsonl', records: false, disk: copy.log.set.ports.disk } as const;
  const lines = [];
  expect(await copy.run(dumpFiles(paths, options, (line) => lines.push(JSON.parse(line))))).toBe(0);
  const crcs = (kind) => lines.filter((line) => line.kind === kind).map(({ lastOffset, crc }) => [lastOffset, crc]);
  expect(crcs('checksum-entry')).toEqual(crcs('batch'));
});

describe.each([false, true])("another log's batch with a fitting offset and term (compact: %s)", (isCompacted) => {
  const settings = { ...SETTINGS, compact: isCompacted };

  describe.each(['unsaved', 'saved'])('with %s checksums', (state) => {
    async function replaced(index: number): Promise<[Copy, Copy, Copy]> {
      const copies = await Copy.many(3, BATCHES, settings);
      if (state === 'saved') await copies[0].restart();
      replace(copies[0], index);
      return copies;
    }

    it.each([0, 4, 11])('is found by a scrub at offset %i, and repaired', async (index) => {
      const [copy, donor] = await replaced(index);
      await copy.verify();
      expect(copy.holes).toEqual([[index, index + 1]]);
      await copy.heal([donor]);
      expect(await copy.contents()).toEqual(hex(BATCHES));
    });

    it('is not served', async () => {
      const [copy] = await replaced(4);
      const limit = { end: copy.log.logEnd, bytesMax: byteCount(1e6), atLeastOne: true, failsAtHole: true };
      const run = await copy.run(Promise.resolve(copy.log.read(offset(0), limit)));
      expect(run.positions.map(({ base }) => base)).toEqual([0, 1, 2, 3]);
      expect(copy.holes).toEqual([[4, 5]]);
    });

    it('is not donated', async () => {
      const [bad, copy, good] = await replaced(4);
      copy.flip(BATCHES[4]);
      await copy.heal([bad, good]);
      expect(await copy.contents()).toEqual(hex(BATCHES));
    });
  });
});

it("another log's batch stops the cleaner, which would list it in the new file", async () => {
  const [copy] = await Copy.many(1, BATCHES, SETTINGS);
  replace(copy, 4);
  await compact(copy);
  expect(copy.holes).toEqual([[4, 5]]);
});

it.each([0, 1])('a batch whose offset has moved within a gap is not served (bit %i)', async (bit) => {
  const batches = [keyed(0, 'a=1'), keyed(5, 'b=1'), keyed(9, 'c=1'), keyed(10, 'd=1')];
  const [copy, donor] = await Copy.many(2, batches, SETTINGS);
  await copy.restart();
  copy.flip(batches[1], 7, bit);
  const limit = { end: copy.log.logEnd, bytesMax: byteCount(1e6), atLeastOne: true, failsAtHole: true };
  await expect(copy.run(Promise.resolve(copy.log.read(offset(5), limit)))).rejects.toThrow('are damaged');
  await copy.heal([donor]);
  expect(await copy.contents()).toEqual(hex(batches));
});

it.each([
  ['the first of its segment', [4]],
  ['which the index is rebuilt with', [0, 4]],
])('a batch that has moved up in a gap before another term is not served (%s)', async (_, bases) => {
  const later = [keyed(9, 'c=1'), keyed(10, 'c=2')].map(({ position, bytes }) => {
    bytes.writeInt32BE(2, 12);
    return { position: { ...position, term: term(2) }, bytes };
  });
  const batches = [...bases.map((base) => keyed(base, `k${base}=1`)), ...later];
  const [copy, donor] = await Copy.many(2, batches, { ...SETTINGS, indexIntervalBytes: 1 });
  await copy.restart();
  copy.flip(batches.at(-3), 7, 1);
  const limit = { end: copy.log.logEnd, bytesMax: byteCount(1e6), atLeastOne: true, failsAtHole: true };
  await expect(copy.run(Promise.resolve(copy.log.read(offset(6), limit)))).rejects.toThrow('are damaged');
  await copy.heal([donor]);
  expect(await copy.contents()).toEqual(hex(batches));
});

describe.each([0, 2])('a listed batch that lies in the place of its predecessor at offset %i', (index) => {
  const batches = [0, 1, 3, 4, 6, 7].map((base) => keyed(base, `k${base}=1`));

  /** Two logs can have the same marker at the same offset, so a misplaced block can do this. */
  async function overwritten(): Promise<[Copy, Copy]> {
    const [copy, donor] = await Copy.many(2, batches, SETTINGS);
    await copy.restart();
    const { path, at } = copy.find(batches[index]);
    const { bytes } = batches[index + 1];
    overwriteAtRest(copy.disk, path, at, Buffer.concat([bytes, Buffer.alloc(bytes.length, 7)]));
    return [copy, donor];
  }

  it('does not hide it from a repair', async () => {
    const [copy, donor] = await overwritten();
    await copy.heal([donor]);
    expect(await copy.contents()).toEqual(hex(batches));
  });

  it('does not hide it from a reader', async () => {
    const [copy] = await overwritten();
    const limit = { end: copy.log.logEnd, bytesMax: byteCount(1e6), atLeastOne: true, failsAtHole: true };
    const read = copy.log.read(batches[index].position.base, limit);
    await expect(copy.run(Promise.resolve(read))).rejects.toThrow('are damaged');
  });
});

describe('a good batch is served', () => {
  const plain = { ...SETTINGS, compact: false };

  it('whichever byte of the checksums is damaged, and whatever follows it', async () => {
    for (let at = 0; at < 3 * ENTRY_BYTES; at += 1)
      for (const length of [1, 20]) {
        const [copy] = await Copy.many(1, BATCHES.slice(0, 5), plain);
        await copy.restart(() => overwriteAtRest(copy.disk, filesOf(copy)[0], at, Buffer.alloc(length, 2)));
        await copy.verify();
        expect(copy.holes, `${length} bytes at ${at}`).toEqual([]);
      }
  });

  it('if only the truncated batch at its offset is listed', async () => {
    const old = [0, 1, 2, 3].map((base) => makeBatch(base, 1));
    const [copy] = await Copy.many(1, old, plain);
    await copy.restart();
    const fresh = [2, 3, 4].map((base) => makeBatch(base, 2));
    await copy.persist(copy.log, { truncateTo: 2, append: fresh });
    const mend = copy.disk.inject({ operation: 'write', error: 'full', times: Infinity, path: '.checksums' });
    await copy.restart(mend);
    await copy.verify();
    expect(await copy.contents()).toEqual(hex([...old.slice(0, 2), ...fresh]));
  });
});

it('is searched, not read whole, for one batch of a large segment', async () => {
  const batches = Array.from({ length: 32_768 }, (_, base) => makeBatch(base, 1, { bytes: 61 }));
  const [copy] = await Copy.many(1, batches, { segmentBytesMax: 1e9 });
  await copy.restart();
  const reads = copy.countReads('.checksums');
  const limit = { end: copy.log.logEnd, bytesMax: byteCount(610), atLeastOne: true };
  for (let from = 20_000; from < 20_100; from += 10)
    await copy.run(Promise.resolve(copy.log.read(offset(from), limit)));
  expect(reads.count).toBeGreaterThan(0);
  expect(reads.count).toBeLessThanOrEqual(6);
});

describe('the first batch of a plain log', () => {
  const plain = { ...SETTINGS, compact: false };

  it('is listed if a rewrite puts a hole mark after it', async () => {
    const [copy] = await Copy.many(1, BATCHES, plain);
    destroy(copy, 1, 4);
    await copy.verify();
    await copy.run(copy.log.integrity.salvage());
    replace(copy, 0);
    await copy.verify();
    expect(copy.holes[0]).toEqual([0, 2]);
  });

  it('needs no file while it is alone, and is listed with the second one after a restart', async () => {
    const [copy] = await Copy.many(1, BATCHES.slice(0, 1), plain);
    await copy.restart();
    expect(filesOf(copy)).toEqual([]);
    await copy.persist(copy.log, { append: BATCHES.slice(1) });
    await copy.restart();
    replace(copy, 0);
    await copy.verify();
    expect(copy.holes).toEqual([[0, 1]]);
  });
});
