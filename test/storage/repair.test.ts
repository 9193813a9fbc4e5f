/** Holes: what a damaged log still does, and how it is repaired. */
import { describe, expect, it } from 'vitest';
import { copyAtRest, overwriteAtRest, removeAtRest, spoilSectors } from '../../chaos/sim/disk-damage.ts';
import { byteCount, offset, present } from '../../raft/index.ts';
import { positionOf } from '../../src/replication/replica/batch-bytes.ts';
import { emptyBatch, holeMark, readBatchHeader, writeBatchHeader } from '../../storage/batch/index.ts';
import { LogFailed, RangeDamaged } from '../../storage/index.ts';
import { keyed, records } from './keyed-batches.ts';
import { Copy, healAll, hex } from './repair-rig.ts';
import { GROUP, makeBatch, OTHER } from './store-rig.ts';

const SMALL = { segmentBytesMax: 2000, indexIntervalBytes: 500 };
const batchesOf = (term = 1, more = {}) =>
  Array.from({ length: 30 }, (_, index) => makeBatch(index * 2, term, { records: 2, bytes: 200, ...more }));
const BATCHES = batchesOf();
const range = (base: number, end: number) => ({ base: offset(base), end: offset(end) });
const place = (copy: Copy, index: number) => present(copy.find(present(BATCHES[index], 'a batch')), 'its place');
const read = async ({ log }: Copy, from: number, failsAtHole = false) =>
  log.read(offset(from), { end: log.logEnd, bytesMax: byteCount(1e6), atLeastOne: true, failsAtHole });

describe('a hole', () => {
  it('is exactly the batch with the flipped bit, whichever field that is in', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, SMALL);
    await copy.restart();
    for (const index of [0, 3, 4, 9, 29])
      for (let byte = 0; byte < 63; byte += 1) {
        copy.flip(BATCHES[index], byte, byte % 8);
        await copy.verify();
        expect(copy.holes, `byte ${byte}`).toEqual([[index * 2, index * 2 + 2]]);
        await copy.heal([donor]);
      }
    expect(await copy.contents()).toEqual(hex(BATCHES));
    expect(copy.receivedBytes).toBe(5 * 63 * 200);
  });

  it('leaves other ranges and appends working, and makes its reader wait or fail', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, SMALL);
    copy.flip(BATCHES[4]);
    expect(await copy.contents(10)).toEqual(hex(BATCHES.slice(5)));
    expect((await copy.run(read(copy, 0))).positions.at(-1)?.end).toBe(8);
    await expect(copy.run(read(copy, 9, true))).rejects.toBeInstanceOf(RangeDamaged);
    await expect(copy.run(copy.log.findTimestamp(1008, offset(60)))).rejects.toBeInstanceOf(RangeDamaged);
    const waiting = read(copy, 8);
    await copy.persist(copy.log, { append: [makeBatch(60, 1)] });
    await copy.heal([donor]);
    expect((await copy.run(waiting)).positions[0]?.base).toBe(8);
    expect(copy.log.failure).toBeNull();
  });

  it('releases its readers when the log start passes it, or the log is deleted', async () => {
    const [copy] = await Copy.many(1, BATCHES, SMALL);
    for (const index of [4, 14]) copy.flip(BATCHES[index]);
    await copy.verify();
    const [first, second] = [read(copy, 8), read(copy, 28).catch((error: unknown) => error)];
    await copy.persist(copy.log, { logStart: 10 });
    expect((await copy.run(first)).positions[0]?.base).toBe(10);
    await copy.run(copy.store.deleteLog(GROUP));
    expect(await copy.run(second)).toBeInstanceOf(LogFailed);
  });

  it.each([24, 26, 28, 30, 32])('survives a truncation to %i and a power loss', async (to) => {
    const [copy, donor] = await Copy.many(2, BATCHES, SMALL);
    await copy.restart(() => overwriteAtRest(copy.disk, place(copy, 12).path, 400, Buffer.alloc(500)));
    const next = makeBatch(to, 2);
    await copy.persist(copy.log, { truncateTo: to, append: [next] });
    copy.powerLoss();
    await copy.start();
    await copy.heal([donor]);
    await copy.restart();
    expect(await copy.contents()).toEqual(hex([...BATCHES.slice(0, to / 2), next]));
  });

  it('does not end at a batch inside a payload', async () => {
    const outer = makeBatch(2, 1, { records: 2, bytes: 300 });
    outer.bytes.set(makeBatch(3, 1).bytes, 150);
    writeBatchHeader(outer.bytes, readBatchHeader(outer.bytes));
    const [copy] = await Copy.many(1, BATCHES.with(1, outer), {});
    overwriteAtRest(copy.disk, place(copy, 0).path, 200, Buffer.alloc(100));
    await copy.verify();
    await copy.run(copy.log.integrity.narrow());
    expect(copy.holes).toEqual([[2, 4]]);
  });

  it.each([200, 190, 210])("is the whole file if that is another log's, with batches of %i bytes", async (bytes) => {
    const [copy, donor] = await Copy.many(2, BATCHES, {});
    await copy.persist(await copy.openLog(copy.store, {}, OTHER), { append: batchesOf(1, { fill: 255, bytes }) });
    const { path } = place(copy, 0);
    await copy.restart(() => copyAtRest(copy.disk, path.replace('topic-a', 'topic-b'), path));
    expect(copy.holes).toEqual([[0, 60]]);
    await copy.heal([donor]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });

  it('is what a follower makes of a hole mark, also after a restart', async () => {
    const mark = holeMark(range(8, 12), 1, -1);
    const [copy] = await Copy.many(1, BATCHES.toSpliced(4, 2, { position: positionOf(mark), bytes: mark }), SMALL);
    expect(copy.holes).toEqual([[8, 12]]);
    await copy.restart();
    await expect(copy.run(read(copy, 8, true))).rejects.toBeInstanceOf(RangeDamaged);
    const other = await copy.openLog(copy.store, {}, OTHER);
    await copy.persist(other, { append: BATCHES });
    await copy.run(copy.log.integrity.repair([(request) => other.integrity.copy(request)]));
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });

  it('is found among the unjournaled batches of a killed process', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, { ...SMALL, flush: 'os' });
    copy.kill();
    copy.flip(BATCHES[14]);
    await copy.start();
    expect(copy.holes).toEqual([[28, 30]]);
    await copy.heal([donor]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });
});

describe('a repair', () => {
  it('takes nothing from a log with another term at that offset', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, SMALL);
    await donor.persist(donor.log, { truncateTo: 4, append: batchesOf(2).slice(2) });
    copy.flip(BATCHES[4]);
    await copy.heal([donor]);
    expect(copy.holes).toEqual([[8, 10]]);
  });

  it('fills what it can around a batch that nobody has', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, SMALL);
    await copy.restart(() => removeAtRest(copy.disk, place(copy, 14).path));
    donor.flip(BATCHES[14]);
    await healAll([copy, donor]);
    await copy.restart();
    await copy.verify();
    expect(copy.holes).toEqual([[28, 30]]);
    expect(await copy.contents(30)).toEqual(hex(BATCHES.slice(15)));
  });

  it.each([false, true])('uses a last copy that lies between two destroyed headers (compact: %s)', async (compact) => {
    const [copy, donor] = await Copy.many(2, BATCHES, { compact, indexIntervalBytes: 1e6 });
    const { path } = place(copy, 0);
    for (const index of [4, 6]) overwriteAtRest(copy.disk, path, index * 200, Buffer.alloc(100));
    for (const index of [4, 5]) donor.flip(BATCHES[index]);
    await healAll([copy, donor]);
    expect([copy.holes, donor.holes]).toEqual([[[8, 10]], [[8, 10]]]);
    expect(await donor.contents(10)).toEqual(hex(BATCHES.slice(5)));
  });

  it('brings back nothing below the log start', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, SMALL);
    await copy.persist(copy.log, { logStart: 9 });
    await copy.restart(() => removeAtRest(copy.disk, place(copy, 0).path));
    await copy.heal([donor]);
    expect(await copy.contents()).toEqual(hex(BATCHES.slice(4)));
    expect(BATCHES.slice(0, 4).filter((batch) => copy.find(batch))).toEqual([]);
  });

  it('needs no donor once the file is restored', async () => {
    const [copy] = await Copy.many(1, BATCHES, SMALL);
    const { path } = place(copy, 0);
    copyAtRest(copy.disk, path, '/data/logs/saved');
    spoilSectors(copy.disk, path, 512, 512);
    await expect(copy.run(read(copy, 6, true))).rejects.toBeInstanceOf(RangeDamaged);
    copyAtRest(copy.disk, '/data/logs/saved', path);
    await copy.run(copy.log.integrity.repair([]));
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });
});

describe('a repair of a compacted log', () => {
  const pairs = ['gone=1', 'a=1', 'b=1', 'c=1', 'gone=', 'd=1', 'e=1', 'f=1', 'g=1'];
  const batches = pairs.map((pair, index) => keyed(index, pair));
  const live = pairs.map((pair, index) => `${index}:${pair}`).filter((record) => !record.includes('gone'));
  const compact = async (copy: Copy) => {
    for (const now of [1e4, 2e4]) await copy.run(copy.log.compact(now, copy.log.logEnd, []));
  };

  it('blames only the batch whose offset has risen, also if a verification pauses there', async () => {
    const [copy] = await Copy.many(1, BATCHES, { compact: true });
    copy.flip(BATCHES[2], 7);
    await copy.verify(600);
    expect(copy.holes).toEqual([[4, 6]]);
  });

  it('drops the value whose tombstone the donor no longer has', async () => {
    const [copy, donor] = await Copy.many(2, batches, { compact: true, segmentBytesMax: 150 });
    await compact(donor);
    copy.flip(batches[4]);
    await copy.heal([donor]);
    expect(await records(copy, copy.log)).toEqual(live);
  });

  it('takes an old value only together with its tombstone, and compacts again', async () => {
    const [copy, donor] = await Copy.many(2, batches, { compact: true, segmentBytesMax: 150 });
    await compact(copy);
    copy.flip(batches[1]);
    await copy.heal([donor]);
    expect(await records(copy, copy.log)).toContain('4:gone=');
    expect(copy.log.compactionNeed(3e4, copy.log.logEnd)?.isDue).toBe(true);
    await compact(copy);
    expect(await records(copy, copy.log)).toEqual(live);
  });
});

describe('verify', () => {
  it('has the same digest for other segment sizes, another for other records, and none with a hole', async () => {
    const [one] = await Copy.many(1, BATCHES, SMALL);
    const [same] = await Copy.many(1, BATCHES, {});
    const [other] = await Copy.many(1, BATCHES.with(7, makeBatch(14, 1, { records: 2, bytes: 200, fill: 0 })), {});
    const step = await one.verify(3000, 5);
    expect(step).toEqual({ end: 34, bytes: 3000, digest: expect.any(Number) });
    expect(await same.verify(3000, 5)).toEqual(step);
    expect((await other.verify(3000, 5)).digest).not.toBe(step.digest);
    one.flip(BATCHES[29]);
    expect(await one.verify(3000, 34)).toMatchObject({ end: 60, digest: null });
  });
});

describe('replace', () => {
  it('leaves a gap across segments, keeps other holes, and quarantines the old bytes once', async () => {
    const [copy] = await Copy.many(1, BATCHES, SMALL);
    for (const index of [2, 9]) copy.flip(BATCHES[index]);
    for (let round = 0; round < 2; round += 1) {
      await copy.run(copy.log.integrity.replace(range(18, 22), [emptyBatch(range(18, 22), 1, 5)]));
      expect(copy.holes).toEqual([[4, 6]]);
      expect(copy.store.status().quarantine.map(({ bytes }) => bytes)).toEqual([400, 200]);
      await copy.restart();
    }
    const gap = [range(18, 20), range(20, 22)].map((part) => ({ bytes: emptyBatch(part, 1, 5) }));
    expect(await copy.contents(6)).toEqual(hex([...BATCHES.slice(3, 9), ...gap, ...BATCHES.slice(11)]));
  });
});
