/** Repairs whose sources mislead, and repairs that meet other work on the log. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest, removeAtRest } from '../../chaos/sim/disk-damage.ts';
import { byteCount, millis, offset, present } from '../../raft/index.ts';
import { emptyBatch, holeMark, readBatchHeader, writeBatchHeader } from '../../storage/batch/index.ts';
import { positionOf } from '../../src/replication/replica/batch-bytes.ts';
import { LogFailed } from '../../storage/index.ts';
import type { Donor, ReplicaLog } from '../../storage/index.ts';
import type { DiskLog } from '../../storage/log/disk-log.ts';
import { keyed, records } from './keyed-batches.ts';
import { Copy, healAll, hex } from './repair-rig.ts';
import { change, GROUP, makeBatch } from './store-rig.ts';

const BATCHES = Array.from({ length: 30 }, (_, index) => makeBatch(index * 2, 1, { records: 2, bytes: 200 }));
const NO_INDEX = { indexIntervalBytes: 1e6 };
const down: Donor = () => Promise.resolve(null);
const pathOf = (copy: Copy) => present(copy.segments[0], 'a segment');
const donorOf = (copy: Copy, other: Copy) => present(copy.donors([other])[0], 'a donor');
const read = async (log: ReplicaLog, from: number) =>
  log.read(offset(from), { end: log.logEnd, bytesMax: byteCount(200), atLeastOne: true, failsAtHole: true });

/** As if an earlier format had written the log. */
async function dropChecksums(copy: Copy): Promise<void> {
  await copy.verify();
  await copy.run((copy.log as DiskLog).set.saveLists(4));
}

async function retry(copy: Copy, donors: () => readonly Donor[]): Promise<void> {
  await copy.verify();
  for (let attempt = 0; attempt < 6; attempt += 1) await copy.run(copy.log.integrity.repair(donors()));
}

const KINDS = ['plain', 'plain, of 0.4.0', 'compacted', 'compacted, of 0.4.0'];

describe.each(KINDS)("another log's batches inside a hole (%s)", (kind) => {
  async function many(count: number, batches = BATCHES) {
    const copies = await Copy.many(count, batches, { ...NO_INDEX, compact: kind.startsWith('compacted') });
    for (const copy of kind.endsWith('0.4.0') ? copies : []) await dropChecksums(copy);
    return copies;
  }

  async function misplace(fill = 0, at = 250) {
    const copies = await many(3);
    const foreign = [10, 12].map((base) => makeBatch(base, 1, { records: 2, bytes: 150, fill: 255 }).bytes);
    const block = Buffer.concat([Buffer.alloc(at, fill), ...foreign, Buffer.alloc(500 - at, fill)]);
    overwriteAtRest(copies[0].disk, pathOf(copies[0]), 800, block);
    return copies;
  }

  it('are not used if a peer contradicts one of them', async () => {
    const [copy, donor] = await misplace();
    for (const index of [4, 5]) donor.flip(BATCHES[index]);
    await healAll([copy, donor]);
    expect(copy.holes).toEqual([[8, 12]]);
    expect(await copy.contents(12)).toEqual(hex(BATCHES.slice(6)));
  });

  it.each([0, 7])('are not used where no replica has those offsets (amid bytes of %i)', async (fill) => {
    const [copy, donor] = await misplace(fill);
    for (const index of [4, 5, 6, 7]) donor.flip(BATCHES[index]);
    await retry(copy, () => copy.donors([donor]));
    await copy.run(copy.log.integrity.narrow());
    expect(copy.holes).toEqual([[8, 16]]);
  });

  it("differ from the log's own by their place", async () => {
    const [copy, donor] = await many(2);
    for (const index of [4, 6]) overwriteAtRest(copy.disk, pathOf(copy), index * 200, Buffer.alloc(100, 7));
    for (const index of [4, 5]) donor.flip(BATCHES[index]);
    await copy.heal([donor]);
    expect(copy.holes).toEqual([[8, 10]]);
  });

  it("differ from the log's own by a peer's damaged copy", async () => {
    const [copy, donor] = await many(2);
    for (const index of [4, 6]) overwriteAtRest(copy.disk, pathOf(copy), index * 200, Buffer.alloc(100));
    for (const index of [4, 5, 6]) donor.flip(BATCHES[index]);
    await healAll([copy, donor]);
    expect(donor.holes.join(' ')).toBe('8,10 12,14');
  });

  it("differ from the log's own by the damaged batches that follow", async () => {
    const [copy, donor] = await many(2);
    for (const index of [4, 8]) overwriteAtRest(copy.disk, pathOf(copy), index * 200, Buffer.alloc(100));
    for (const index of [6, 7]) copy.flip(BATCHES[index]);
    overwriteAtRest(donor.disk, pathOf(donor), 800, Buffer.alloc(600));
    await healAll([copy, donor]);
    expect(donor.holes.join(' ')).toBe('8,10 12,14');
  });

  it("do not discredit the log's own batches right after them", async () => {
    const [copy, donor] = await many(2);
    const foreign = makeBatch(0, 1, { records: 2, bytes: 200, fill: 255 }).bytes;
    overwriteAtRest(copy.disk, pathOf(copy), 600, Buffer.concat([Buffer.alloc(200), foreign]));
    overwriteAtRest(copy.disk, pathOf(copy), 1400, Buffer.alloc(100));
    for (const index of [3, 5]) donor.flip(BATCHES[index]);
    await healAll([copy, donor]);
    expect(donor.holes).toEqual([[6, 8]]);
  });

  it('are not used because a peer has them too', async () => {
    const [copy, donor] = await misplace();
    const block = Buffer.from(copy.disk.cachedBytes(pathOf(copy))).subarray(800, 1300);
    overwriteAtRest(donor.disk, pathOf(donor), 800, Buffer.concat([block, Buffer.alloc(300)]));
    await healAll([copy, donor]);
    expect([copy.holes, donor.holes]).toEqual([[[8, 16]], [[8, 16]]]);
  });

  it('are not used because a peer has a rotted copy of them', async () => {
    const [copy, donor, third] = await misplace(0, 240);
    overwriteAtRest(copy.disk, pathOf(copy), 1300, Buffer.alloc(50));
    overwriteAtRest(
      donor.disk,
      pathOf(donor),
      800,
      Buffer.from(copy.disk.cachedBytes(pathOf(copy))).subarray(800, 1600),
    );
    donor.disk.flipBit(pathOf(donor), 8 * 1150);
    third.flip(BATCHES[5]);
    await healAll([copy, donor, third]);
    expect(third.holes).toEqual([[10, 12]]);
  });

  it('are not used because both logs have the same marker', async () => {
    const marker = Buffer.from(BATCHES[6].bytes);
    writeBatchHeader(marker, { ...readBatchHeader(marker), control: true });
    const batches = BATCHES.with(6, { ...BATCHES[6], bytes: marker });
    const [copy, donor] = await many(2, batches);
    const foreign = makeBatch(10, 1, { records: 2, bytes: 150, fill: 255 }).bytes;
    overwriteAtRest(
      copy.disk,
      pathOf(copy),
      800,
      Buffer.concat([Buffer.alloc(100), foreign, marker, Buffer.alloc(350)]),
    );
    donor.flip(BATCHES[5]);
    await healAll([copy, donor]);
    expect(donor.holes).toEqual([[10, 12]]);
  });

  it('stay where they are until their place can be checked', async () => {
    const [copy, donor, late] = await many(3);
    for (const index of [4, 7]) overwriteAtRest(copy.disk, pathOf(copy), index * 200, Buffer.alloc(300, 7));
    for (const index of [4, 6, 7]) donor.flip(BATCHES[index]);
    late.flip(BATCHES[6]);
    await retry(copy, () => copy.donors([donor]));
    await copy.heal([late]);
    expect(copy.holes).toEqual([]);
  });

  it('are not used while a peer is down', async () => {
    const [copy, donor, whole] = await misplace();
    for (const index of [4, 5, 6]) donor.flip(BATCHES[index]);
    await retry(copy, () => [donorOf(copy, donor), down]);
    await copy.heal([whole]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });

  it('are not used before a peer has narrowed its own hole', async () => {
    const [copy, donor] = await misplace();
    overwriteAtRest(donor.disk, pathOf(donor), 400, Buffer.alloc(100));
    await healAll([copy, donor]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });
});

describe('a compacted log whose donors are damaged too', () => {
  const pairs = ['gone=1', 'a=1', 'b=1', 'c=1', 'gone=', 'd=1', 'e=1', 'f=1', 'e=2', 'g=1', 'h=1'];
  const batches = pairs.map((pair, index) => keyed(index, pair));
  const live = pairs.map((pair, index) => `${index}:${pair}`).filter((record) => !/gone|e=1/.test(record));
  const three = () => Copy.many(3, batches, { compact: true, segmentBytesMax: 150 });
  const compacted = async (copy: Copy) => {
    for (const now of [1e4, 2e4]) await copy.run(copy.log.compact(now, copy.log.logEnd, []));
    return records(copy, copy.log);
  };

  it('takes a value from one and its tombstone from another', async () => {
    const [copy, first, second] = await three();
    await compacted(copy);
    for (const each of [copy, second]) each.flip(batches[1]);
    second.flip(batches[0]);
    first.flip(batches[4]);
    await retry(copy, () => copy.donors([first, second]));
    expect(await compacted(copy)).toEqual(live);
  });

  it('does not take a timeout for a lost tombstone', async () => {
    const [copy, other] = await three();
    await compacted(copy);
    copy.flip(batches[1]);
    await retry(copy, () => [(request) => (request.base < 2 ? donorOf(copy, other) : down)(request)]);
    await copy.heal([other]);
    expect(await compacted(copy)).toEqual(live);
  });

  it.each([false, true])('takes the batch in which its padding lies (earlier hole: %s)', async (hasEarlierHole) => {
    const all = [keyed(0, 'x=1', 'a=1'), keyed(2, 'b=1', 'c=1'), keyed(4, 'gone=1', 'd=1'), keyed(6, 'gone=', 'x=')];
    const [copy, donor] = await Copy.many(2, all, { compact: true, segmentBytesMax: 170 });
    const padding = emptyBatch({ base: 7, end: 8 }, 1, 5);
    const markFor = (base: number) => holeMark({ base, end: base + 2 }, 1, 5);
    const own = all.map(({ bytes }, index) =>
      index === 2 || (index === 0 && hasEarlierHole) ? markFor(index * 2) : bytes,
    );
    const append = own.with(3, padding).map((bytes) => ({ position: positionOf(bytes), bytes }));
    await copy.persist(copy.log, { truncateTo: 0, append });
    await retry(copy, () => [donorOf(copy, donor), down]);
    expect(copy.holes).toEqual([]);
    expect(await copy.contents()).toEqual(hex(all));
  });

  it('is repaired although the donor has an earlier hole, and keeps the tombstones of that range', async () => {
    const [copy, donor] = await three();
    await compacted(donor);
    donor.flip(batches[1]);
    copy.flip(batches[6]);
    await retry(copy, () => copy.donors([donor]));
    expect(copy.holes).toEqual([]);
    expect(await compacted(copy)).toEqual(live);
  });
});

describe('a survey', () => {
  it("takes no anchor from another log's batches that a rebuilt index has met", async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, { indexIntervalBytes: 100 });
    const foreign = [4, 6, 8, 10].map((base) => makeBatch(base, 1, { records: 2, bytes: 330, fill: 255 }).bytes);
    overwriteAtRest(copy.disk, pathOf(copy), 0, Buffer.concat(foreign));
    await expect(copy.run(read(copy.log, 9))).rejects.toBeInstanceOf(LogFailed);
    await copy.heal([donor]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });

  it('blames the one batch of a compacted log that contradicts the next two', async () => {
    const thinned = BATCHES.filter((_, index) => index % 2 === 0);
    const [copy] = await Copy.many(1, thinned, { ...NO_INDEX, compact: true });
    copy.flip(thinned[1], 7, 4);
    await copy.verify();
    expect(copy.holes).toEqual([[2, 8]]);
  });
});

describe('a batch of a compacted log whose offset has risen', () => {
  it.each(['intact', 'damaged', 'destroyed'])('is not served if the next batch is %s', async (next) => {
    const large = Array.from({ length: 16 }, (_, index) =>
      makeBatch(index * 2, 1, { records: 2, bytes: index === 1 ? 2 << 20 : 200 }),
    );
    const [copy, donor] = await Copy.many(2, large, { indexIntervalBytes: 1e7, segmentBytesMax: 1e7, compact: true });
    await copy.restart();
    copy.flip(large[1], 7, 4);
    if (next === 'damaged') copy.flip(large[2]);
    if (next === 'destroyed') overwriteAtRest(copy.disk, pathOf(copy), copy.find(large[2]).at, Buffer.alloc(100));
    await expect(copy.run(read(copy.log, 2))).rejects.toThrow('are damaged');
    await copy.heal([donor]);
    expect((await copy.readAll(copy.log)).map(({ position }) => position.base)).toEqual(
      large.map(({ position }) => position.base),
    );
  });
});

describe('a batch of a compacted log whose offset is zeroed', () => {
  it('is not used while a peer is down', async () => {
    const [copy, donor, late] = await Copy.many(3, BATCHES, { ...NO_INDEX, compact: true });
    overwriteAtRest(copy.disk, pathOf(copy), 0, Buffer.alloc(808));
    overwriteAtRest(copy.disk, pathOf(copy), 1600, Buffer.alloc(100));
    overwriteAtRest(donor.disk, pathOf(donor), 0, Buffer.alloc(1000));
    await donor.heal([copy]);
    await retry(copy, () => [donorOf(copy, donor), down]);
    await copy.heal([late]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });
});

describe('damage outside the CRC', () => {
  it('is not served from the batch after a known hole', async () => {
    const [copy] = await Copy.many(1, BATCHES, NO_INDEX);
    await copy.restart();
    copy.flip(BATCHES[5]);
    await copy.verify();
    copy.flip(BATCHES[6], 7, 1);
    await expect(copy.run(read(copy.log, 12))).rejects.toThrow('are damaged');
  });

  it('does not end the hole that hides it', async () => {
    const [copy] = await Copy.many(1, BATCHES, { ...NO_INDEX, compact: true });
    await copy.restart();
    overwriteAtRest(copy.disk, pathOf(copy), 0, Buffer.alloc(100));
    copy.flip(BATCHES[6], 7, 2);
    await copy.verify();
    for (const _round of [1, 2]) await copy.run(copy.log.integrity.narrow());
    expect(copy.holes).toEqual([[0, 14]]);
  });

  it('is not served from the batch at which a survey would stop', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, { ...NO_INDEX, compact: true });
    await copy.restart();
    for (const index of [2, 4]) copy.flip(BATCHES[index]);
    copy.flip(BATCHES[5], 7, 0);
    await expect(copy.run(read(copy.log, 4))).rejects.toThrow('are damaged');
    expect(copy.holes).toContainEqual([8, 12]);
    await copy.heal([donor]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });

  it('fails a search by time', async () => {
    const [copy] = await Copy.many(1, BATCHES, NO_INDEX);
    await copy.restart();
    copy.flip(BATCHES[6], 7, 4);
    await expect(copy.run(copy.log.findTimestamp(1012, copy.log.logEnd))).rejects.toThrow('are damaged');
  });

  it('leaves the gaps around a batch that it discredits', async () => {
    const thinned = [4, 20, 28, 32].map((base) => makeBatch(base, 1, { records: 4, bytes: 200 + base }));
    const [copy] = await Copy.many(1, thinned, { ...NO_INDEX, compact: true });
    await copy.restart();
    copy.flip(thinned[0], 7, 4);
    await copy.verify();
    await copy.run(copy.log.integrity.salvage());
    expect(copy.holes).toEqual([[0, 20]]);
  });

  it('stops the cleaner', async () => {
    const batches = ['a=1', 'b=1', 'b=2', 'c=1', 'd=1'].map((pair, index) => keyed(index, pair));
    const [copy] = await Copy.many(1, batches, { compact: true, segmentBytesMax: 300 });
    await copy.restart();
    copy.flip(batches[0], 14, 1);
    await copy.run(copy.log.compact(1e4, copy.log.logEnd, []));
    expect(copy.holes).toEqual([[0, 1]]);
  });
});

describe('the last copy of a batch', () => {
  it('is not overwritten where a misdirected write has put it', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, NO_INDEX);
    const block = Buffer.concat([Buffer.alloc(50), BATCHES[6].bytes, BATCHES[7].bytes, Buffer.alloc(350)]);
    overwriteAtRest(copy.disk, pathOf(copy), 800, block);
    donor.flip(BATCHES[7]);
    await healAll([copy, donor]);
    expect(await donor.contents()).toEqual(hex(BATCHES));
  });

  it.each([1, 2])('survives a next batch of term %i whose offset has become its own', async (term) => {
    const thinned = [0, 4, 12, 16].map((base) =>
      makeBatch(base, base < 12 ? 1 : term, { records: 2, bytes: 200 + base }),
    );
    const [copy, donor] = await Copy.many(2, thinned, { ...NO_INDEX, compact: true });
    copy.flip(thinned[2], 7, 3);
    overwriteAtRest(donor.disk, pathOf(donor), 200, Buffer.alloc(100));
    await healAll([copy, donor]);
    expect(await donor.run(read(donor.log, 4))).toMatchObject({ positions: [{ base: 4, bytes: 204 }] });
  });
});

describe('a rewrite', () => {
  it('quarantines a buried batch whose origin nothing proves', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, NO_INDEX);
    await dropChecksums(copy);
    for (const index of [4, 6]) overwriteAtRest(copy.disk, pathOf(copy), index * 200, Buffer.alloc(100));
    overwriteAtRest(donor.disk, pathOf(donor), 800, Buffer.alloc(600));
    await retry(copy, () => [donorOf(copy, donor), down]);
    expect(copy.holes).toEqual([[8, 14]]);
    await copy.run(copy.log.integrity.narrow());
    await copy.heal([donor]);
    expect(copy.holes).toEqual([[8, 14]]);
    const lost = { base: offset(8), end: offset(14) };
    await copy.run(copy.log.integrity.replace(lost, [emptyBatch(lost, 1, 5)]));
    const kept = copy.disk.paths().filter((path) => path.includes('@quarantine'));
    expect(hex(kept.map((path) => ({ bytes: present(copy.disk.cachedBytes(path), path) }))).join()).toContain(
      hex(BATCHES)[5],
    );
  });

  it('fills the whole batches of a mark that begins inside one', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, {});
    await donor.persist(donor.log, { logStart: 9 });
    const mark = holeMark({ base: 9, end: 14 }, 1, -1);
    await copy.persist(copy.log, {
      reset: { end: 9, term: 1 },
      append: [{ position: positionOf(mark), bytes: mark }, ...BATCHES.slice(7)],
    });
    await retry(copy, () => copy.donors([donor]));
    expect(await copy.contents(10)).toEqual(hex(BATCHES.slice(5)));
  });

  it('is not repeated without progress', async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, { compact: true });
    for (const index of [2, 3, 6, 9]) copy.flip(BATCHES[index]);
    for (const index of [2, 9]) donor.flip(BATCHES[index]);
    await copy.persist(copy.log, { logStart: 5 });
    await retry(copy, () => copy.donors([donor]));
    const synced: string[] = [];
    copy.disk.onSync = (path) => synced.push(path);
    await retry(copy, () => copy.donors([donor]));
    expect(synced).toEqual([]);
  });

  it('survives a log start that moves into a batch at any request', async () => {
    for (let moment = 0; moment < 16; moment += 1) {
      const [copy, other] = await Copy.many(2, BATCHES, {});
      await copy.restart(() => removeAtRest(copy.disk, pathOf(copy)));
      await other.persist(other.log, { logStart: 9 });
      other.flip(BATCHES[6]);
      let requests = 0;
      const donor: Donor = (request) => {
        if (requests++ === moment) copy.log.persist(change({ logStart: 9 }), () => undefined);
        return other.log.integrity.copy(request);
      };
      await retry(copy, () => [donor]);
      expect(copy.holes).toEqual([[12, 14]]);
    }
  });

  it("for a loss quarantines the damaged bytes in another hole's mark", async () => {
    const [copy, donor] = await Copy.many(2, BATCHES, { compact: true });
    for (const index of [2, 6, 9]) copy.flip(BATCHES[index]);
    for (const index of [2, 9]) donor.flip(BATCHES[index]);
    await copy.heal([donor]);
    const lost = { base: offset(18), end: offset(20) };
    await copy.run(copy.log.integrity.replace(lost, [emptyBatch(lost, 1, 5)]));
    expect(copy.store.status().quarantine.map(({ bytes }) => bytes)).toEqual([2 * 261]);
  });
});

describe.each([false, true])('a repair under reads and verification (compact: %s)', (compact) => {
  it.each(['truncation', 'trim', 'reset', 'deletion', 'full disk', 'close'])('meets a %s', async (event) => {
    for (const seed of [1, 4, 8, 17, 25]) {
      const [copy, donor] = await Copy.many(
        2,
        BATCHES,
        { compact, segmentBytesMax: 3000, indexIntervalBytes: 300 },
        seed,
      );
      await copy.restart(() =>
        copy.segments.forEach((path) => overwriteAtRest(copy.disk, path, 800, Buffer.alloc(900))),
      );
      donor.flip(BATCHES[20]);
      await copy.verify();
      const { log } = copy;
      let isOver = false;
      const quietly = (work: Promise<unknown>) =>
        work.then(
          () => true,
          (error: unknown) => {
            if (!(error instanceof LogFailed)) throw error;
            return false;
          },
        );
      const loop = async (step: () => Promise<unknown>) => {
        for (let count = 0; count < 300 && !isOver; count += 1) await quietly(step());
      };
      const work = Promise.all([
        quietly(log.integrity.repair(copy.donors([donor]))).finally(() => (isOver = true)),
        loop(() => log.integrity.verify({ base: offset(54), end: log.logEnd }, 200)),
        ...[26, 56].map((from) => loop(() => read(log, from))),
      ]);
      await copy.world.runFor(millis(seed * 3));
      let expected = BATCHES;
      if (event === 'truncation') {
        const to = [10, 14, 42, 44, 52][seed % 5] ?? 0;
        const append = [0, 1, 2, 3].map((index) => makeBatch(to + index, 2));
        await copy.persist(log, { truncateTo: to, append });
        expected = [...BATCHES.slice(0, to / 2), ...append];
      } else if (event === 'trim') {
        await copy.persist(log, { logStart: [11, 30, 41, 45, 50][seed % 5] ?? 0 });
        expected = BATCHES.slice(log.logStart >> 1);
      } else if (event === 'reset') {
        expected = [makeBatch(30, 2)];
        await copy.persist(log, { reset: { end: 30, term: 2 }, append: expected });
      } else if (event === 'deletion') {
        await copy.run(copy.store.deleteLog(GROUP));
        copy.log = await copy.openLog(copy.store, copy.settings);
        expected = [makeBatch(0, 2)];
        await copy.persist(copy.log, { append: expected });
      } else if (event === 'full disk') {
        copy.disk.capacityBytes = copy.disk.usedBytes();
        await copy.world.runFor(millis(200));
        copy.disk.capacityBytes = Infinity;
      } else await copy.run(copy.store.close());
      await copy.run(work);
      if (event === 'close') {
        copy.kill();
        await copy.start();
      }
      donor.disk.flipBit(present(donor.segments[1], 'a segment'), 1062 * 8);
      await donor.heal([]);
      await copy.heal([donor]);
      expect(await copy.contents(), `seed ${seed}`).toEqual(hex(expected));
      // A handle of a replaced file would have caused such errors.
      expect((copy.log as DiskLog).set.segments.filter(({ unconfirmedErrors }) => unconfirmedErrors > 0)).toEqual([]);
      copy.powerLoss();
      await copy.start();
      expect(await copy.contents(), `seed ${seed}`).toEqual(hex(expected));
    }
  });
});

it('keeps the damaged bytes on both sides of a gap that splits their hole', async () => {
  const batches = Array.from({ length: 12 }, (_, at) => keyed(at, `k${at}=1`));
  const [copy, donor] = await Copy.many(2, batches, { compact: true, ...NO_INDEX });
  for (const at of [1, 2, 3, 4]) copy.flip(batches[at]);
  const lacking =
    (...missing: number[]): Donor =>
    async (request) => {
      const end = offset(request.base + 1);
      if (missing.includes(request.base)) return { kind: 'missing', end };
      const response = await donor.log.integrity.copy({ ...request, end });
      return request.base === 3 ? { ...response, bytes: Buffer.alloc(0) } : response;
    };
  await retry(copy, () => [lacking(2, 4)]);
  await retry(copy, () => [lacking(4)]);
  expect(copy.holes).toEqual([[4, 5]]);
  expect(copy.find({ bytes: batches[4].bytes.subarray(0, 61) })).toBeDefined();
});
