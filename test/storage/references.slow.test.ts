/** Large batches are synced in their segment, and the journal only refers to them. */
import { describe, expect, it } from 'vitest';
import { createAtRest, overwriteAtRest } from '../../chaos/sim/disk-damage.ts';
import { LatencyHistogram } from '../../storage/latency-histogram.ts';
import { ReferencePolicy } from '../../storage/log/write/reference-policy.ts';
import { SegmentReferences } from '../../storage/log/write/segment-references.ts';
import { change, GROUP, makeBatch, OTHER, StoreRig } from './store-rig.ts';

const SMALL = { segmentBytesMax: 10_000 };
const batches = Array.from({ length: 15 }, (_, index) => makeBatch(index, 1, { bytes: 2000 }));
const segment = (base: number, log = 'topic-a-0') => `/data/logs/${log}/${String(base).padStart(20, '0')}.log`;

async function opened(seed: string, level = 2) {
  const rig = new StoreRig(seed);
  const store = await rig.open();
  await rig.run(store.setFeatureLevel(level));
  return { rig, store, log: await rig.openLog(store, SMALL), disk: rig.machine.disk };
}

/** Three segments of five batches, none of them in a checkpoint. */
async function filled(seed: string, level = 2) {
  const parts = await opened(seed, level);
  for (const batch of batches) await parts.rig.persist(parts.log, { append: [batch] });
  return parts;
}

async function expectAfterRestart(rig: StoreRig, expected = batches) {
  const log = await rig.openLog(await rig.open(), SMALL);
  expect(log.failure).toBeNull();
  expect((await rig.readAll(log)).map(({ bytes }) => bytes)).toEqual(expected.map(({ bytes }) => bytes));
}

describe('large batches', () => {
  it.each([
    [1, true],
    [2, false],
  ])('at level %i survive a power loss; copied into the journal: %s', async (level, isCopied) => {
    const { rig, disk } = await filled('once', level);
    const journal = Buffer.from(disk.cachedBytes('/data/journal/00000001.journal'));
    expect(journal.includes(batches[3].bytes)).toBe(isCopied);
    rig.powerLoss('lose-all');
    await expectAfterRestart(rig);
  });

  it('count towards the next checkpoint with their full size', async () => {
    const { store } = await filled('counted');
    expect(store.status().journalBytes).toBeGreaterThan(30_000);
  });

  it('are replaced after a truncation, and followed by small ones', async () => {
    const { rig, log } = await filled('truncated');
    const later = [makeBatch(7, 2, { bytes: 3000 }), makeBatch(8, 2)];
    await rig.persist(log, { truncateTo: 7 });
    for (const batch of later) await rig.persist(log, { append: [batch] });
    rig.powerLoss('lose-all');
    await expectAfterRestart(rig, [...batches.slice(0, 7), ...later]);
  });

  it.each([
    ['small batches, some retained', 100, 12],
    ['small batches, none retained', 100, 15],
    ['large batches, some retained', 2000, 12],
    ['large batches, none retained', 2000, 15],
  ])('are still written once after recovering a log start beyond the checkpoint: %s', async (name, bytes, logStart) => {
    const { rig, log, disk } = await opened(name);
    const written = Array.from({ length: 15 }, (_, index) => makeBatch(index, 1, { bytes }));
    for (const batch of written) await rig.persist(log, { append: [batch] });
    await rig.persist(log, { logStart });
    rig.powerLoss('lose-all');
    const recovered = await rig.openLog(await rig.open(), SMALL);
    const later = [15, 16].map((base) => makeBatch(base, 1, { bytes: 2000 }));
    for (const batch of later) await rig.persist(recovered, { append: [batch] });
    const journals = disk.paths().filter((path) => path.endsWith('.journal'));
    const journal = Buffer.concat(journals.map((path) => disk.cachedBytes(path)));
    expect(journal.length).toBeGreaterThan(0);
    expect(later.map((batch) => journal.includes(batch.bytes))).toEqual([false, false]);
    rig.powerLoss('lose-all');
    await expectAfterRestart(rig, [...written.slice(logStart), ...later]);
  });

  it.each(['write', 'datasync'])('are journaled whole when the segment refuses a %s', async (operation) => {
    const { rig, store, log, disk } = await opened(operation);
    const other = await rig.openLog(store, SMALL, OTHER);
    await rig.persist(log, { append: [batches[0]] });
    const repair = disk.inject({ operation, path: /topic-a-0\/\d+\.log/, times: Number.POSITIVE_INFINITY });
    log.persist(change({ append: [batches[1]] }), () => undefined);
    await rig.persist(other, { append: [makeBatch(0, 1)] });
    expect(log.failure).toMatchObject({ kind: 'disk' });
    await rig.run(store.checkpoint());
    rig.powerLoss('lose-all');
    repair();
    await expectAfterRestart(rig, batches.slice(0, 2));
  });

  it('wait for another sync when they were written during one', async () => {
    const resolved: number[] = [];
    const syncs: (() => void)[] = [];
    const references = new SegmentReferences(
      { resolve: (sequence) => void resolved.push(sequence) },
      { sync: () => new Promise((resolve) => syncs.push(resolve)) },
      (error) => expect.unreachable(String(error)),
    );
    for (const sequence of [0, 1]) {
      references.add(batches[sequence], sequence);
      references.onWritten([batches[sequence]]);
    }
    for (const expected of [[0], [0, 1]]) {
      expect(syncs).toHaveLength(1);
      syncs.shift()();
      await new Promise((resolve) => setImmediate(resolve));
      expect(resolved).toEqual(expected);
    }
  });

  it('do not block other logs when their log is deleted', async () => {
    const { rig, store, log } = await opened('deleted');
    const other = await rig.openLog(store, SMALL, OTHER);
    log.persist(change({ append: batches }), () => undefined);
    await rig.run(store.deleteLog(GROUP));
    await rig.persist(other, { append: batches });
    expect(other.failure).toBeNull();
  });
});

describe('medium batches', () => {
  const medium = (base: number, bytes = 400) => makeBatch(base, 1, { bytes, fill: base + 1 });
  const isCopied = (disk, batch) =>
    Buffer.from(disk.cachedBytes('/data/journal/00000001.journal')).includes(batch.bytes);

  it('are copied in a small round and referenced in a large one, like small ones that share their sync', async () => {
    const { rig, store, log, disk } = await opened('medium');
    const other = await rig.openLog(store, SMALL, OTHER);
    const written = [medium(0), medium(1, 100), medium(2), medium(3, 100), medium(4, 100)];
    await rig.persist(log, { append: [written[0]] });
    other.persist(change({ append: [batches[0]] }), () => undefined);
    for (const batch of written.slice(1, 3)) log.persist(change({ append: [batch] }), () => undefined);
    for (const batch of written.slice(3)) await rig.persist(log, { append: [batch] });
    expect(written.map((batch) => isCopied(disk, batch))).toEqual([true, true, false, false, true]);
    rig.powerLoss('lose-all');
    await expectAfterRestart(rig, written);
  });

  it('count together when they come in one change', async () => {
    const { rig, log, disk } = await opened('together');
    const written = Array.from({ length: 10 }, (_, base) => medium(base, 100));
    await rig.persist(log, { append: written });
    expect(written.filter((batch) => isCopied(disk, batch))).toEqual([]);
    rig.powerLoss('lose-all');
    await expectAfterRestart(rig, written);
  });

  it('must be larger while all recent syncs were slow', () => {
    let now = 0;
    const syncLatency = new LatencyHistogram();
    const journal = { counters: { waitingBytes: 1 << 20 } };
    const policy = new ReferencePolicy({ journal, clock: { now: () => now }, syncLatency });
    policy.roundBytesMin = 256 << 10;
    const leastAfter = (syncMs: number) => {
      syncLatency.record(syncMs);
      const least = [16, 32, 64, 128, 256].find((kib) => policy.prefersSync(kib << 10));
      now += 30_000;
      return least;
    };
    expect([20, 4, 0.2, 20, 20, 20].map(leastAfter)).toEqual([256, 128, 32, 32, 256, 256]);
  });
});

describe('damage to referenced batches', () => {
  it.each([
    ['a flipped bit in the last batch', 10, (disk) => disk.flipBit(segment(10), 9000 * 8)],
    ['a flipped term', 5, (disk) => disk.flipBit(segment(5), 2015 * 8 + 1)],
    ['a missing last batch', 10, (disk) => disk.truncateAtRest(segment(10), 8000)],
    ['a truncated middle segment', 5, (disk) => disk.truncateAtRest(segment(5), 4000)],
  ])('%s takes the log offline', async (name, base, damage) => {
    const { rig, disk } = await filled(name);
    rig.powerLoss('lose-all');
    damage(disk);
    const log = await rig.openLog(await rig.open(), SMALL);
    expect(log.failure).toMatchObject({ kind: 'damaged', path: segment(base) });
  });

  it("another log's segment with the same offsets and terms is detected", async () => {
    const { rig, store } = await filled('swapped');
    const other = await rig.openLog(store, SMALL, OTHER);
    await rig.persist(other, { append: batches.map((_, index) => makeBatch(index, 1, { bytes: 2000, fill: 99 })) });
    rig.kill();
    await rig.run(rig.machine.ports().disk.rename(segment(5, 'topic-b-0'), segment(5)));
    rig.kill();
    const log = await rig.openLog(await rig.open(), SMALL);
    expect(log.failure).toMatchObject({ kind: 'damaged', path: segment(5) });
  });

  it('is undone by restoring the file', async () => {
    const { rig, disk } = await filled('restored');
    rig.kill();
    disk.flipBit(segment(5), 4500 * 8);
    await rig.run((await rig.open()).close());
    rig.kill();
    disk.flipBit(segment(5), 4500 * 8);
    await expectAfterRestart(rig);
  });

  it.each([
    ['large', [2000, 2000, 2000, 2000, 2000], [1]],
    ['large, between two damaged ones', [2000, 2000, 2000, 2000, 2000], [0, 2, 4]],
    ['small, before a large one', [2000, 100, 100, 100, 100, 2000], [1, 3]],
  ])('that zeroes a header hides no intact batch after it: %s', async (name, sizes, zeroed) => {
    const { rig, log, disk } = await opened(name);
    // The journal also has batches that were truncated.
    await rig.persist(log, { append: [makeBatch(0, 1, { bytes: 3000 }), makeBatch(1, 1, { bytes: 200 })] });
    await rig.persist(log, { truncateTo: 0 });
    const written = sizes.map((bytes, index) => makeBatch(index, 2, { bytes }));
    for (const batch of written) await rig.persist(log, { append: [batch] });
    rig.kill();
    const startOf = (index) => sizes.slice(0, index).reduce((sum, bytes) => sum + bytes, 0);
    for (const index of zeroed) overwriteAtRest(disk, segment(0), startOf(index), Buffer.alloc(sizes[index]));
    const reopened = await rig.openLog(await rig.tryOpen({}, { isRepairable: () => true }), SMALL);
    expect([reopened.failure, reopened.logEnd]).toEqual([null, sizes.length]);
    expect(reopened.integrity.holes).toMatchObject(zeroed.map((base) => ({ base, end: base + 1 })));
  });

  it('that replaces a file becomes a hole in a rebuild, and that file is quarantined', async () => {
    const { rig } = await filled('salvaged');
    rig.kill();
    const file = await rig.run(rig.machine.ports().disk.open(segment(5), 'write'));
    const others = batches
      .slice(5, 10)
      .map(({ position: { base, term, bytes } }) => makeBatch(base, term, { bytes, fill: 99 }));
    await rig.run(
      Promise.resolve(
        file.write(
          others.map(({ bytes }) => bytes),
          0,
        ),
      ),
    );
    rig.kill();
    const store = await rig.tryOpen({}, { isRepairable: () => true });
    await rig.run(store.rebuildLog(GROUP, false));
    const log = await rig.openLog(store, SMALL);
    expect([log.failure, log.logEnd, store.status().quarantine.length]).toEqual([null, 15, 1]);
    expect(log.integrity.holes).toMatchObject([{ base: 5, end: 10 }]);
  });
});

describe('a checkpointed segment that has lost its end', () => {
  it('keeps its intact batches although the journal refers to later ones', async () => {
    const { rig, store, log } = await opened('short');
    await rig.persist(log, { append: batches.slice(0, 3) });
    await rig.run(store.checkpoint());
    await rig.persist(log, { append: [batches[3]] });
    rig.kill();
    const file = await rig.run(rig.machine.ports().disk.open(segment(0), 'write'));
    await rig.run(file.truncate(4000));
    rig.kill();
    const reopened = await rig.openLog(await rig.tryOpen({}, { isRepairable: () => true }), SMALL);
    expect([reopened.failure, reopened.logEnd]).toEqual([null, 4]);
    await rig.run(reopened.integrity.narrow());
    expect(reopened.integrity.holes[0].base).toBe(2);
  });
});

describe.each([true, false])('a file with a name that no segment has (repairable: %s)', (isRepairable) => {
  const pairs = Array.from({ length: 15 }, (_, index) => makeBatch(2 * index, 1, { bytes: 2000, records: 2 }));
  const names = Array.from({ length: 32 }, (_, base) => base).filter((base) => base % 10 !== 0);

  async function killed(logStart = 0) {
    const parts = await opened('stray');
    const { rig, store, log } = parts;
    for (const batch of pairs) {
      await rig.persist(log, { append: [batch] });
      if (log.logEnd === 16) await rig.run(store.checkpoint());
    }
    if (logStart > 0) await rig.persist(log, { logStart });
    rig.kill();
    const reopen = async () => rig.openLog(await rig.tryOpen({}, { isRepairable: () => isRepairable }), SMALL);
    return { ...parts, reopen };
  }

  it.each(['empty', 'copied'])('costs no record at any offset: %s', async (kind) => {
    for (const base of names) {
      const { rig, disk, reopen } = await killed();
      createAtRest(disk, segment(base), kind === 'empty' ? new Uint8Array(0) : disk.cachedBytes(segment(0)));
      const log = await reopen();
      expect([base, log.failure, log.integrity.holes]).toEqual([base, null, []]);
      expect((await rig.readAll(log)).map(({ bytes }) => bytes)).toEqual(pairs.map(({ bytes }) => bytes));
    }
  });

  it('does not hide the segment with the log start', async () => {
    const { rig, disk, reopen } = await killed(24);
    createAtRest(disk, segment(23), new Uint8Array(0));
    const log = await reopen();
    expect((await rig.readAll(log)).map(({ bytes }) => bytes)).toEqual(pairs.slice(12).map(({ bytes }) => bytes));
  });

  it('does not split the hole of a damaged batch', async () => {
    const { disk, reopen } = await killed();
    overwriteAtRest(disk, segment(20), 4000, new Uint8Array(100));
    createAtRest(disk, segment(25), new Uint8Array(0));
    const log = await reopen();
    if (isRepairable) expect(log.integrity.holes).toMatchObject([{ base: 24, end: 26 }]);
    else expect(log.failure).toMatchObject({ path: segment(20) });
  });
});

it('renames a stray file that has the name of the next segment', async () => {
  const { rig, log, disk } = await opened('in the way');
  createAtRest(disk, segment(5), Buffer.from('notes'));
  for (const batch of batches) await rig.persist(log, { append: [batch] });
  expect(Buffer.from(disk.cachedBytes(`${segment(5)}.stray`)).toString()).toBe('notes');
  rig.powerLoss('lose-all');
  await expectAfterRestart(rig);
});
