/** From format 6, a segment's list decides what is a batch. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest, removeAtRest, spoilSectors } from '../../chaos/sim/disk-damage.ts';
import { byteCount, offset } from '../../raft/index.ts';
import { dumpBatchList } from '../../src/cli/log-dump/index-dump.ts';
import { emptyPrefix, extended, LIST_ENTRY_BYTES, unknownEntry } from '../../storage/batch-list/list-entries.ts';
import { findLostEntries } from '../../storage/batch-list/list-search.ts';
import type { DiskLog } from '../../storage/log/disk-log.ts';
import { keyed, records } from './keyed-batches.ts';
import { Copy, healAll, hex, ListedCopy, recoverAll } from './repair-rig.ts';
import { change, makeBatch } from './store-rig.ts';

const PAIRS = ['first=1', 'b=1', 'c=1', 'only=1', 'd=1', 'e=1', 'a=2', 'b=2', 'c=2', 'd=2', 'e=2', 'f=1', 'g=1'];
const BATCHES = PAIRS.map((pair, index) => keyed(index, pair));
const PLAIN = { indexIntervalBytes: 1e6, segmentBytesMax: 800 };
const COMPACTED = { ...PLAIN, compact: true };

const compact = (copy: Copy) => copy.run(copy.log.compact(1e4, copy.log.logEnd, []));
const filesOf = (copy: Copy, pattern = /\.(batches|checksums)$/) =>
  copy.disk.paths().filter((path) => pattern.test(path));
const bytesOf = (copy: Copy, path = filesOf(copy)[0]) => Buffer.from(copy.disk.cachedBytes(path));
const zeroList = (copy: Copy) => overwriteAtRest(copy.disk, filesOf(copy)[0], 0, bytesOf(copy).fill(0));
const readAt = (copy: Copy, at: number) =>
  copy.run(
    Promise.resolve(
      copy.log.read(offset(at), { end: copy.log.logEnd, bytesMax: byteCount(1), atLeastOne: true, failsAtHole: true }),
    ),
  );

function overwrite(copy: Copy, index: number, bytes: Uint8Array = Buffer.alloc(BATCHES[index].bytes.length)): void {
  const { path, at } = copy.find(BATCHES[index]);
  overwriteAtRest(copy.disk, path, at, bytes);
}

describe("with a zeroed list and a flipped bit, offset 3's record is not served at offset 1", () => {
  it.each([false, true])('beside two peers (scrubbed in between: %s)', async (isScrubbed) => {
    const copies = await ListedCopy.many(3, BATCHES, COMPACTED);
    const [copy, peer] = copies;
    for (const each of copies) await compact(each);
    await copy.restart(() => zeroList(copy));
    if (isScrubbed) await copy.verify();
    await copy.restart(() => copy.flip(BATCHES[3], 7, 1));
    await expect(readAt(copy, 1)).rejects.toMatchObject({ hole: { path: copy.segments[0] } });
    await healAll(copies);
    await copy.restart();
    expect(await records(copy, copy.log)).toEqual(await records(peer, peer.log));
    expect(filesOf(copy, /quarantine.*log$/)).toEqual([]);
  });

  it('beside a peer that has not received it yet', async () => {
    const [copy, behind] = await ListedCopy.many(2, BATCHES, COMPACTED);
    await behind.persist(behind.log, { truncateTo: offset(1) });
    await compact(copy);
    await copy.restart(() => (zeroList(copy), copy.flip(BATCHES[3], 7, 1)));
    await healAll([copy, behind]);
    expect((await readAt(copy, 1)).positions).toMatchObject([{ base: 3 }]);
  });

  it('by the only replica, also when its loss is accepted', async () => {
    const [copy] = await ListedCopy.many(1, BATCHES, COMPACTED);
    await compact(copy);
    await copy.restart(() => (zeroList(copy), copy.flip(BATCHES[3], 7, 1)));
    await copy.verify();
    await copy.run(copy.log.integrity.salvage());
    await expect(readAt(copy, 1)).rejects.toMatchObject({ hole: { path: copy.segments[0] } });
  });
});

describe.each<[string, (copy: Copy, path: string) => unknown]>([
  ['flipped', ({ disk }, path) => disk.flipBit(path, 8 * 100)],
  ['zeroed', zeroList],
  ['cut', ({ disk }, path) => disk.truncateAtRest(path, 50)],
  ['deleted', ({ disk }, path) => removeAtRest(disk, path)],
  ['unreadable', ({ disk }, path) => spoilSectors(disk, path, 0, 1)],
  ["another segment's", (copy, path) => overwriteAtRest(copy.disk, path, 0, bytesOf(copy, filesOf(copy)[1]))],
])('a list that is %s', (_how, damage) => {
  it.each(['read', 'scrub'])('is rebuilt by a %s, without a peer', async (finder) => {
    const [copy] = await ListedCopy.many(1, BATCHES, PLAIN);
    await copy.restart();
    const [[path], written] = [filesOf(copy), bytesOf(copy)];
    // The scrub must not trust the cache.
    if (finder === 'scrub') await copy.contents();
    damage(copy, path);
    if (finder === 'scrub') expect((await copy.verify()).relisted).toMatchObject([{ base: 0 }]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
    await copy.run(copy.store.checkpoint());
    copy.powerLoss();
    await copy.start();
    expect(bytesOf(copy, path)).toEqual(written);
    expect((await copy.verify()).relisted).toBeUndefined();
  });

  it('does not widen the hole of a damaged record', async () => {
    const [copy] = await ListedCopy.many(1, BATCHES, PLAIN);
    await copy.restart(() => (damage(copy, filesOf(copy)[0]), copy.flip(BATCHES[4])));
    await copy.verify();
    expect(copy.holes).toEqual([[4, 5]]);
  });

  it('still takes appends and a truncation', async () => {
    const [copy] = await ListedCopy.many(1, BATCHES, PLAIN);
    await copy.restart(() => damage(copy, filesOf(copy)[0]));
    const added = makeBatch(6, 2);
    await copy.persist(copy.log, { truncateTo: offset(6), append: [added] });
    await copy.restart();
    expect(await copy.contents()).toEqual(hex([...BATCHES.slice(0, 6), added]));
  });
});

it('a list from before a truncation condemns nothing', async () => {
  const [copy] = await ListedCopy.many(1, BATCHES.slice(0, 6), PLAIN);
  await copy.restart();
  const old = bytesOf(copy);
  const added = [2, 3, 4, 5, 6].map((base) => makeBatch(base, 2, { records: 1, bytes: 80 }));
  await copy.persist(copy.log, { truncateTo: offset(2), append: added });
  await copy.restart(() => overwriteAtRest(copy.disk, filesOf(copy)[0], 0, old));
  await copy.verify();
  expect(copy.holes).toEqual([]);
  expect(await copy.contents()).toEqual(hex([...BATCHES.slice(0, 2), ...added]));
});

it('holes are exactly the destroyed batches, and a truncation inside one is exact', async () => {
  const [copy, peer] = await ListedCopy.many(2, BATCHES, PLAIN);
  await copy.restart(() => [1, 3, 4, 5].forEach((index) => overwrite(copy, index)));
  await copy.verify();
  expect(copy.holes.join(' ')).toBe('1,2 3,6');
  await copy.persist(copy.log, { truncateTo: offset(4) });
  copy.powerLoss();
  await copy.start();
  await copy.heal([peer]);
  expect(bytesOf(copy, copy.segments[0])).toEqual(Buffer.concat(BATCHES.slice(0, 4).map(({ bytes }) => bytes)));
});

it("another log's batch is not served, also once a rewrite has made a hole mark of its bytes", async () => {
  const [copy, peer] = await ListedCopy.many(2, BATCHES, COMPACTED);
  await copy.restart(() => (overwrite(copy, 4, keyed(4, 'x=1').bytes), overwrite(copy, 7)));
  await peer.restart(() => (overwrite(peer, 4), overwrite(peer, 1)));
  await healAll([copy, peer]);
  await copy.run(copy.log.integrity.salvage());
  expect(copy.holes).toEqual([[4, 5]]);
});

describe.each([PLAIN, COMPACTED])('a list that is lost together with a header (compact: $compact)', (settings) => {
  it('costs no batch, although every replica has that damage', async () => {
    const copies = await ListedCopy.many(3, BATCHES, settings);
    for (const [at, copy] of copies.entries())
      await copy.restart(() => {
        zeroList(copy);
        for (let index = 0; index < 9; index += 1) if (index % 3 !== at) overwrite(copy, index);
      });
    await healAll(copies);
    for (const copy of copies) expect([copy.holes, await copy.contents()]).toEqual([[], hex(BATCHES)]);
  });

  it('is repaired by its hash, although two replicas have the same block of another log', async () => {
    const copies = await ListedCopy.many(3, BATCHES, settings);
    const foreign = Buffer.concat([keyed(4, 'x=1').bytes, keyed(5, 'y=1').bytes]);
    for (const [at, copy] of copies.entries())
      await copy.restart(() => {
        zeroList(copy);
        if (at < 2) overwrite(copy, 4, foreign);
        else for (const index of [3, 6]) overwrite(copy, index);
      });
    await healAll(copies);
    for (const copy of copies) expect([copy.holes, await copy.contents()]).toEqual([[], hex(BATCHES)]);
  });

  it("does not let in a batch that a peer's list contradicts", async () => {
    const [copy, peer] = await ListedCopy.many(2, BATCHES, PLAIN);
    await copy.run(copy.log.configure({ ...copy.log.settings, ...settings }));
    await copy.restart(() => (zeroList(copy), overwrite(copy, 4, keyed(4, 'x=1').bytes)));
    await peer.restart(() => overwrite(peer, 4));
    await healAll([copy, peer]);
    expect(copy.holes).toEqual([[4, 5]]);
  });

  it('leaves the only replica as it is, until the loss of that one batch is accepted', async () => {
    const [copy] = await ListedCopy.many(1, BATCHES, settings);
    await copy.restart(() => (zeroList(copy), overwrite(copy, 4)));
    const damaged = bytesOf(copy, copy.segments[0]);
    await healAll([copy]);
    expect(bytesOf(copy, copy.segments[0])).toEqual(damaged);
    await copy.run(copy.log.integrity.salvage());
    expect(copy.holes).toEqual([[4, 5]]);
    expect(bytesOf(copy, filesOf(copy, /quarantine.*log$/)[0])).toEqual(damaged);
  });
});

describe.each([PLAIN, COMPACTED])('a last copy whose list is beyond repair (compact: $compact)', (settings) => {
  async function damaged() {
    const copies = await ListedCopy.many(2, BATCHES, settings);
    const [copy, peer] = copies;
    // The peer cannot report the header of the first batch.
    await peer.persist(peer.log, { logStart: offset(1) });
    await copy.restart(() => (zeroList(copy), overwrite(copy, 0)));
    await copy.persist(copy.log, { logStart: offset(1) });
    return copies;
  }

  it("is proven by a peer's entry", async () => {
    const [copy, peer] = await damaged();
    await peer.restart(() => overwrite(peer, 4));
    await peer.heal([copy]);
    await copy.heal([peer]);
    for (const each of [copy, peer]) expect([each.holes, await each.contents(1)]).toEqual([[], hex(BATCHES.slice(1))]);
  });

  it('stays as it is without one, until an operator accepts it', async () => {
    const [copy, peer] = await damaged();
    await peer.restart(() => (zeroList(peer), overwrite(peer, 0), overwrite(peer, 4)));
    const before = bytesOf(copy, copy.segments[0]);
    await healAll([peer, copy]);
    expect([copy.log.integrity.hasUnproven, bytesOf(copy, copy.segments[0])]).toEqual([true, before]);
    await recoverAll([peer, copy]);
    for (const each of [copy, peer]) expect([each.holes, await each.contents(1)]).toEqual([[], hex(BATCHES.slice(1))]);
  });
});

it('unproven batches that a peer serves do not wait for a batch that nobody has', async () => {
  const [copy, peer] = await ListedCopy.many(2, BATCHES, PLAIN);
  await peer.restart(() => (zeroList(peer), overwrite(peer, 4)));
  await peer.verify();
  await peer.run(peer.log.integrity.salvage());
  await copy.restart(() => (zeroList(copy), overwrite(copy, 4)));
  await copy.heal([peer]);
  expect([copy.holes, copy.log.integrity.hasUnproven]).toEqual([[[4, 5]], false]);
});

it('a compaction gap that only the lost entries recorded is recovered by an operator', async () => {
  const all = [
    keyed(0, 'a=1', 'x=1'),
    keyed(2, 'b=1'),
    keyed(3, 'c=1', 'x=2'),
    keyed(5, 'd=1', 'x=3'),
    keyed(7, 'b=2', 'x=4'),
    keyed(9, 'e=1'),
  ];
  const segmentBytesMax = Buffer.concat(all.slice(0, 5).map(({ bytes }) => bytes)).length;
  const [copy, peer] = await ListedCopy.many(2, all, { ...COMPACTED, segmentBytesMax });
  await compact(copy);
  const [expected, kept] = [await records(copy, copy.log), await copy.readAll(copy.log)];
  await copy.restart(
    () => (
      zeroList(copy),
      copy.flip(kept[2], 16),
      overwriteAtRest(copy.disk, copy.segments[0], kept[0].bytes.length + kept[1].bytes.length, Buffer.alloc(30))
    ),
  );
  await peer.restart(() => peer.flip(all[1]));
  await recoverAll([copy, peer]);
  expect([copy.holes, peer.holes]).toEqual([[], []]);
  expect(await records(peer, peer.log)).toEqual(expect.arrayContaining(expected));
});

it('such a gap is not swallowed by the hole before it', async () => {
  const all = [
    keyed(0, 'a=1', 'x=1'),
    keyed(2, 'c=1', 'x=2'),
    keyed(4, 'b=1', 'x=3'),
    keyed(6, 'd=1', 'x=4'),
    keyed(8, 'b=2', 'x=5'),
    keyed(10, 'e=1'),
  ];
  const segmentBytesMax = Buffer.concat(all.slice(0, 5).map(({ bytes }) => bytes)).length;
  const [copy, peer] = await ListedCopy.many(2, all, { ...COMPACTED, segmentBytesMax });
  await compact(copy);
  await copy.restart(() => (zeroList(copy), overwriteAtRest(copy.disk, copy.segments[0], 0, Buffer.alloc(70))));
  await peer.restart(() => (peer.flip(all[2]), peer.flip(all[3])));
  await recoverAll([copy, peer]);
  expect([copy.holes, peer.holes]).toEqual([[], []]);
});

it('a last copy is not overwritten where a misdirected write has put it', async () => {
  const [copy, peer] = await ListedCopy.many(2, BATCHES, PLAIN);
  await copy.restart(() => (overwrite(copy, 7), overwrite(copy, 1, BATCHES[7].bytes), overwrite(copy, 4)));
  await peer.restart(() => overwrite(peer, 7));
  await healAll([copy, peer]);
  expect([peer.holes, await peer.contents()]).toEqual([[], hex(BATCHES)]);
});

it('a lost entry that no peer has is replaced by a copy, and the old segment is quarantined', async () => {
  const [copy, peer] = await ListedCopy.many(2, BATCHES, COMPACTED);
  await compact(peer);
  await copy.restart(() => (zeroList(copy), overwrite(copy, 1)));
  await copy.heal([peer]);
  expect(await copy.contents()).toEqual(await peer.contents());
  expect(filesOf(copy, /quarantine.*log$/)).toHaveLength(1);
});

it.each([
  ['io', 1],
  ['full', Infinity],
] as const)('survives a write that fails (%s), and a power loss', async (error, times) => {
  const [copy] = await ListedCopy.many(1, BATCHES.slice(0, 2), PLAIN);
  await copy.restart();
  const mend = copy.disk.inject({ operation: 'write', error, times, path: '.batches' });
  await copy.persist(copy.log, { append: BATCHES.slice(2) });
  await copy.run(copy.store.checkpoint());
  expect(copy.log.failure).toBeNull();
  copy.powerLoss();
  mend();
  await copy.start();
  expect(await copy.contents()).toEqual(hex(BATCHES));
});

it('a rotted term does not prevent the repair of a list, although no peer has that batch', async () => {
  const [copy, peer] = await ListedCopy.many(2, BATCHES, COMPACTED);
  await compact(peer);
  await copy.restart(() => (zeroList(copy), copy.flip(BATCHES[1], 14)));
  await copy.heal([peer]);
  expect([copy.holes, filesOf(copy, /quarantine/)]).toEqual([[], []]);
});

describe.each([1, 3])('with %i replicas, a lost list is found although each has two rotted', (replicas) => {
  it.each([
    ['offsets', 6],
    ['lengths', 9],
  ])('%s', async (_field, byte) => {
    const copies = await ListedCopy.many(replicas, BATCHES, PLAIN);
    const written = await records(copies[0], copies[0].log);
    for (const [at, copy] of copies.entries())
      await copy.restart(() => {
        zeroList(copy);
        if (replicas > 1) overwrite(copy, 6 + at);
        for (const index of [1, 4]) copy.flip(BATCHES[index], byte, 1);
      });
    await healAll(copies);
    for (const copy of copies) {
      expect(copy.log.integrity.holes).toEqual([]);
      expect(await records(copy, copy.log)).toEqual(written);
    }
  });
});

it('the search for lost entries is not exhausted by damage that looks like gaps', () => {
  const key = { base: 0, salt: 1 };
  const batches = Array.from({ length: 300 }, (_, at) => ({
    base: 2 * at,
    end: 2 * at + 1,
    bytes: 100 + ((at * at) % 97),
    term: 1,
    crc: at,
  }));
  const lost = unknownEntry(
    emptyPrefix(key),
    batches.reduce((prefix, batch) => extended(key, prefix, batch), emptyPrefix(key)),
  );
  const sources = [0, 1, 2].map((source) => batches.filter((_, at) => at % 5 !== source));
  expect(findLostEntries(key, lost, sources, true)).toEqual(batches);
  expect(findLostEntries({ ...key, salt: 2 }, lost, sources, true)).toBeNull();
});

describe('a long list', () => {
  const many = Array.from({ length: 5000 }, (_, index) => makeBatch(index, 1, { records: 1, bytes: 80 }));

  it('is searched, not read whole', async () => {
    const [copy] = await ListedCopy.many(1, many, { segmentBytesMax: 1e6 });
    await copy.restart();
    const reads = copy.countReads('.batches');
    expect((await readAt(copy, 3000)).positions).toMatchObject([{ base: 3000 }]);
    expect(reads.bytes).toBeLessThan(bytesOf(copy).length / 2);
  });

  it('loses only its damaged entries', async () => {
    const [copy, peer] = await ListedCopy.many(2, many, { segmentBytesMax: 1e6 });
    await copy.restart(() => {
      overwriteAtRest(copy.disk, filesOf(copy)[0], 1500 * LIST_ENTRY_BYTES, Buffer.alloc(1200 * LIST_ENTRY_BYTES));
      copy.flip(many[2000], 7);
    });
    await copy.verify();
    expect(copy.holes).toEqual([[1500, 2701]]);
    expect(await copy.contents(2701)).toEqual(hex(many.slice(2701)));
    await copy.heal([peer]);
    expect(await copy.contents()).toEqual(hex(many));
  });
});

it('only a checkpoint writes the file, and only from the second batch on', async () => {
  const [copy] = await ListedCopy.many(1, BATCHES.slice(0, 1), PLAIN);
  await copy.restart();
  await copy.persist(copy.log, { append: BATCHES.slice(1, 2) });
  expect(await copy.contents()).toEqual(hex(BATCHES.slice(0, 2)));
  expect(filesOf(copy)).toEqual([]);
  await copy.restart();
  const facts: unknown[] = [];
  dumpBatchList(filesOf(copy)[0], bytesOf(copy), (fact) => facts.push(fact));
  expect(facts).toMatchObject([{ position: 0 }, { position: BATCHES[0].bytes.length, firstOffset: 1, term: 1 }]);
  await copy.persist(copy.log, { logStart: offset(2) });
  await copy.restart();
  expect(filesOf(copy)).toEqual([]);
});

describe('a segment of format 5', () => {
  const kindsOf = (copy: Copy) =>
    filesOf(copy)
      .toSorted()
      .map((path) => path.split('.').at(-1));

  async function list(copy: Copy, donors: ReturnType<Copy['donors']>, level = 6, pace = async () => true) {
    await copy.run(copy.store.setFeatureLevel(level));
    await copy.run(copy.log.integrity.listSegments(donors, pace));
    await copy.run(copy.store.checkpoint());
    await copy.restart();
    return kindsOf(copy);
  }

  it('gets its list at level 6, once every peer has answered', async () => {
    const [copy, peer] = await Copy.many(2, BATCHES, COMPACTED);
    await compact(peer);
    expect(await list(copy, copy.donors([peer]), 5)).toEqual(['checksums', 'checksums']);
    expect(await list(copy, [async () => null])).toEqual(['checksums', 'checksums']);
    expect(await list(copy, copy.donors([peer]))).toEqual(['batches', 'batches']);
    expect((await copy.verify()).relisted).toBeUndefined();
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });

  it('waits for a peer that has not received it yet', async () => {
    const [copy, behind] = await Copy.many(2, BATCHES, COMPACTED);
    await behind.persist(behind.log, { truncateTo: offset(1) });
    expect((await list(copy, copy.donors([behind])))[0]).toBe('checksums');
  });

  it('also lists what is appended meanwhile', async () => {
    const [copy] = await Copy.many(1, BATCHES.slice(0, 3), PLAIN);
    await copy.restart();
    const append = () =>
      new Promise<boolean>((done) => copy.log.persist(change({ append: [BATCHES[3]] }), () => done(true)));
    expect(await list(copy, [], 6, append)).toEqual(['batches']);
    expect(await copy.contents()).toEqual(hex(BATCHES.slice(0, 4)));
  });

  it('keeps its only batch, although its record has no CRC', async () => {
    const [copy] = await Copy.many(1, BATCHES.slice(0, 1), PLAIN);
    await copy.restart();
    await copy.verify();
    (copy.log as DiskLog).set.segments[0].lastCrc = null;
    await list(copy, []);
    await copy.verify();
    expect(copy.holes).toEqual([]);
    expect(await copy.contents()).toEqual(hex(BATCHES.slice(0, 1)));
  });

  it('is repaired first', async () => {
    const [copy, peer] = await Copy.many(2, BATCHES, COMPACTED);
    await copy.restart(() => overwrite(copy, 3));
    expect(await list(copy, copy.donors([peer]))).toEqual(['checksums', 'batches']);
    await copy.heal([peer]);
    expect(await list(copy, copy.donors([peer]))).toEqual(['batches', 'batches']);
  });

  it.each<[string, (copy: Copy) => void]>([
    ['at another offset', (copy) => copy.flip(BATCHES[3], 7, 1)],
    ['with other records', (copy) => overwrite(copy, 3, keyed(3, 'only=2').bytes)],
  ])('gets none if a peer has one of its batches %s', async (_how, damage) => {
    const [copy, peer] = await Copy.many(2, BATCHES, COMPACTED);
    for (const each of [copy, peer]) await compact(each);
    await copy.restart(() => (zeroList(copy), damage(copy)));
    expect(await list(copy, copy.donors([peer]))).toEqual(['checksums', 'batches']);
  });
});

describe.each([PLAIN, COMPACTED])('the only replica restores a rotted header (compact: $compact)', (settings) => {
  it.each([false, true])('(list lost: %s)', async (isListLost) => {
    const [copy] = await ListedCopy.many(1, BATCHES, settings);
    if (settings === COMPACTED) await compact(copy);
    const written = await copy.contents();
    const last = copy.log.closedSegmentEnds()[0] - 1;
    for (const index of [0, 3, last])
      for (const byte of [0, 6, 7, 8, 11, 15, 16, 18]) {
        await copy.restart(() => (isListLost && zeroList(copy), copy.flip(BATCHES[index], byte, 1)));
        await healAll([copy]);
        expect([index, byte, copy.holes]).toEqual([index, byte, []]);
        expect(await copy.contents()).toEqual(written);
      }
  });
});

it('the headers of a long hole are reported in pages', async () => {
  const many = Array.from({ length: 9000 }, (_, index) => makeBatch(index, 1, { records: 1, bytes: 80 }));
  const copies = await ListedCopy.many(2, many, { segmentBytesMax: 1e6 });
  for (const [at, copy] of copies.entries())
    await copy.restart(
      () => (zeroList(copy), overwriteAtRest(copy.disk, copy.segments[0], 80 * (8500 + 9 * at), Buffer.alloc(80))),
    );
  for (const copy of copies) await copy.verify();
  await copies[0].heal([copies[1]]);
  expect(copies[0].holes).toEqual([]);
});

it.each([
  [0, 1e6],
  [8, 1e6],
  [0, 1500],
])(
  'a misdirected write that has become the last copy is used (log start %i, %i bytes)',
  async (logStart, segmentBytesMax) => {
    const batches = Array.from({ length: 16 }, (_, at) => keyed(at, `k=${'v'.repeat(100 + at)}`));
    const copies = await ListedCopy.many(2, batches, { segmentBytesMax });
    const [copy] = copies;
    for (const each of copies) {
      await each.persist(each.log, { logStart });
      await each.restart(() => each.flip(batches[12]));
    }
    await copy.restart(() =>
      overwriteAtRest(copy.disk, copy.find(batches[2]).path, copy.find(batches[2]).at + 9, batches[12].bytes),
    );
    await copy.run(copy.log.integrity.verify({ base: logStart, end: logStart + 5 }, Infinity));
    await copy.run(copy.log.integrity.repair(copy.donors(copies)));
    expect(copy.holes).toEqual(logStart === 0 ? [] : [[12, 13]]);
    await healAll(copies);
    expect(copies.map(({ holes }) => holes)).toEqual([[], []]);
    for (const each of copies) expect(await each.contents(logStart)).toEqual(hex(batches.slice(logStart)));
  },
);
