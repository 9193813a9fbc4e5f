/** Cuts and deletions while a log is compacted, and cuts where compaction has left a gap. */
import { describe, expect, it } from 'vitest';
import { byteCount, offset } from '../../raft/index.ts';
import type { ReplicaLog, StoredBatch } from '../../storage/index.ts';
import { expired, keyed, records } from './keyed-batches.ts';
import { change, GROUP, SETTINGS, StoreRig } from './store-rig.ts';

const COMPACTED = { ...SETTINGS, compact: true, deleteRetentionMs: 1000, segmentBytesMax: 300 };
const KEYS = [...'abcdefghijkl'];

async function filled(rig: StoreRig) {
  const store = await rig.open({ tailBytesPerLogMax: 0 });
  const log = await rig.openLog(store, COMPACTED);
  for (const key of KEYS) await rig.persist(log, { append: [keyed(log.logEnd, `${key}=1`)] });
  await rig.run(store.checkpoint());
  return { store, log };
}

/** Compacts `log`, and calls `meanwhile` after the piece of that number; false: there are not so many. */
async function interrupted(rig: StoreRig, log: ReplicaLog, piece: number, meanwhile: () => void): Promise<boolean> {
  let left = piece;
  const pace = (): Promise<void> | undefined => {
    left -= 1;
    if (left !== 0) return undefined;
    meanwhile();
    return new Promise((resolve) => rig.world.after(50, resolve));
  };
  await rig.run(log.compact(5000, log.logEnd, [], { keyBytesMax: 1e6, pace }));
  return left <= 0;
}

/** What another leader has from offset 2 on: a record and its tombstone, new values of keys that were there behind the cut. */
function otherHistory(): readonly StoredBatch[] {
  const pairs = ['a=2', 'l=2', ...[...'mnopqrst'].map((key) => `${key}=1`)];
  return [keyed(2, 'k=v'), expired(keyed(3, 'k=')), ...pairs.map((pair, at) => keyed(4 + at, pair))];
}

describe('beside a pass', () => {
  it('a log that is deleted and made anew keeps what it takes on', async () => {
    let pieces = 0;
    for (let piece = 1; piece === pieces + 1; piece += 1) {
      const rig = new StoreRig(`deleted ${piece}`);
      const { store, log } = await filled(rig);
      let made: Promise<ReplicaLog> | null = null;
      const remake = (): void => {
        made = store.deleteLog(GROUP).then(() => store.openLog(GROUP, 'topic-a-0', COMPACTED));
      };
      if (!(await interrupted(rig, log, piece, remake)) || made === null) break;
      pieces = piece;
      await rig.persist(await rig.run(made), { append: [keyed(0, 'new=1')] });
      rig.kill();
      const again = await rig.openLog(await rig.open(), COMPACTED);
      expect([again.failure, again.logEnd], `piece ${piece}`).toEqual([null, 1]);
    }
    expect(pieces).toBeGreaterThan(3);
  });

  it('what is written behind a cut passes for neither compacted nor outdated', async () => {
    let pieces = 0;
    for (let piece = 1; piece === pieces + 1; piece += 1) {
      const rig = new StoreRig(`cut ${piece}`);
      const { store, log } = await filled(rig);
      const cut = (): void => log.persist(change({ truncateTo: 2, append: otherHistory() }), () => undefined);
      if (!(await interrupted(rig, log, piece, cut))) break;
      pieces = piece;
      await rig.persist(log, { append: [keyed(log.logEnd, 'u=1')] });
      await rig.run(store.checkpoint());
      await rig.run(log.compact(5000, log.logEnd, []));
      const left = await records(rig, log);
      expect(left, `piece ${piece}`).toEqual(expect.arrayContaining(['4:a=2', '5:l=2']));
      expect(left, `piece ${piece}`).not.toContain('2:k=v');
    }
    expect(pieces).toBeGreaterThan(3);
  });
});

describe('a log that is cut in a gap', () => {
  const gap = [keyed(0, 'a=1'), keyed(5, 'b=1')];

  it.each(['before', 'after'])('is whole when its node dies %s the next checkpoint', async (when) => {
    const rig = new StoreRig(`gap ${when}`);
    const store = await rig.open();
    const log = await rig.openLog(store, COMPACTED);
    await rig.persist(log, { append: gap });
    await rig.run(store.checkpoint());
    await rig.persist(log, { truncateTo: 3 });
    if (when === 'after') await rig.run(store.checkpoint());
    rig.kill();
    const again = await rig.openLog(await rig.open(), COMPACTED);
    expect([again.failure, again.logEnd]).toEqual([null, 3]);
  });

  it('is read on from there, also in the next segment', async () => {
    const rig = new StoreRig('gap read');
    const log = await rig.openLog(await rig.open({ tailBytesPerLogMax: 0 }), COMPACTED);
    await rig.persist(log, { append: gap });
    await rig.persist(log, { truncateTo: 3 });
    for (const base of [3, 4, 5]) await rig.persist(log, { append: [keyed(base, `k=${'x'.repeat(250)}`)] });
    const limit = { end: log.logEnd, bytesMax: byteCount(1), atLeastOne: true };
    const run = await rig.run(Promise.resolve(log.read(offset(1), limit)));
    expect(run.positions.map(({ base }) => base)).toEqual([3]);
  });
});

describe('a pass whose files cannot be renamed', () => {
  it.each(['full', 'io'])('makes no read skip the old segments: %s', async (error) => {
    const rig = new StoreRig(`rename ${error}`);
    const { store, log } = await filled(rig);
    for (const pair of ['b=2', 'm=1', 'n=1', 'o=1', 'p=1'])
      await rig.persist(log, { append: [keyed(log.logEnd, pair)] });
    await rig.run(store.checkpoint());
    await rig.run(log.compact(5000, log.logEnd, []));
    for (const pair of ['c=2', 'q=1', 'r=1', 's=1', 't=1'])
      await rig.persist(log, { append: [keyed(log.logEnd, pair)] });
    await rig.run(store.checkpoint());
    const limit = { end: log.logEnd, bytesMax: byteCount(1e6), atLeastOne: true };
    const read = async () => (await log.read(offset(0), limit)).positions[0]?.base;
    const reads: Promise<unknown>[] = [];
    const attempt = () => reads.push(read().catch((failed) => failed.constructor.name));
    rig.machine.disk.watch = (operation, phase) => void (operation === 'rename' && phase === 'start' && attempt());
    rig.machine.disk.inject({ operation: 'rename', path: '.cleaned', error });
    void log.compact(5000, log.logEnd, []);
    await rig.world.run(() => log.failure !== null);
    attempt();
    expect(new Set(await rig.run(Promise.all(reads)))).toEqual(new Set(['LogFailed']));
  });
});

describe('a swap that a full disk interrupts', () => {
  const steps = [
    ['the rename of the segment', 'rename', '.log.cleaned'],
    ['the rename of its list', 'rename', '.batches.cleaned'],
    ['the removal of a merged neighbour', 'removeFile', '.log'],
    ['the sync of the directory', 'syncDirectory', 'topic'],
  ];

  it.each(steps.flatMap((step) => [false, true].map((isTruncated) => [step[0], isTruncated, ...step.slice(1)])))(
    'is finished when there is space: %s; truncated meanwhile: %s',
    async (name, isTruncated, operation, path) => {
      const rig = new StoreRig(name);
      const store = await rig.open({ tailBytesPerLogMax: 0 });
      await rig.run(store.setFeatureLevel(6));
      const log = await rig.openLog(store, COMPACTED);
      const append = async (keys, value) => {
        for (const key of keys) await rig.persist(log, { append: [keyed(log.logEnd, `${key}=${value}`)] });
        await rig.run(store.checkpoint());
      };
      // The first pass leaves small neighbours, which the second merges.
      await append(KEYS, 1);
      await append('bcdfghjklmnop', 2);
      await rig.run(log.compact(5000, log.logEnd, []));
      await append('qrstuvwxyz', 3);
      const expected = (await records(rig, log)).slice(0, isTruncated ? -1 : undefined);
      const { disk } = rig.machine;
      let makeSpace;
      const fill = () => disk.inject({ operation, path, error: 'full', times: Infinity });
      if (operation === 'rename') makeSpace = fill();
      else disk.watch = (each) => void (each === 'rename' && (makeSpace ??= fill()));
      const pass = log.compact(5000, offset(log.logEnd - 1), []);
      await rig.world.run(() => log.failure !== null);
      expect(log.failure).toMatchObject({ kind: 'full' });
      if (isTruncated) log.persist(change({ truncateTo: log.logEnd - 1 }), () => undefined);
      makeSpace();
      await rig.run(pass);
      expect(await records(rig, log)).toEqual(expected);
      await rig.run(store.checkpoint());
      rig.kill();
      expect(await records(rig, await rig.openLog(await rig.open(), COMPACTED))).toEqual(expected);
    },
  );
});
