/** Logs that are blocked or have failed: reopened, rebuilt or salvaged without deleting a record. */
import { describe, expect, it } from 'vitest';
import { spoilSectors } from '../../chaos/sim/index.ts';
import type { FlushPolicy, ReplicaLog, Store } from '../../storage/index.ts';
import { change, GROUP, makeBatch, OTHER, StoreRig, vote } from './store-rig.ts';

const DIRECTORY = '/data/logs/topic-a-0';
const RESCUED = '/data/journal/rescued-1';
const batches = Array.from({ length: 41 }, (_, index) => makeBatch(index, index < 25 ? 1 : 2, { bytes: 1000 }));
const newTerm = (base: number) => [0, 1, 2, 3].map((index) => makeBatch(base + index, 3));

function segment(base: number): string {
  return `${DIRECTORY}/${String(base).padStart(20, '0')}.log`;
}

/** Forty batches in segments of ten. The checkpoint covers fifteen. */
class Rig extends StoreRig {
  readonly disk = this.machine.disk;
  flush: FlushPolicy;
  store: Store;
  log: ReplicaLog;

  static async filled(flush: FlushPolicy, level = 5, seed = 1): Promise<Rig> {
    const rig = new Rig(seed);
    rig.flush = flush;
    await rig.start();
    await rig.run(rig.store.setFeatureLevel(level));
    await rig.persist(rig.log, { hardState: vote(1), append: batches.slice(0, 15) });
    rig.log.noteHighWatermark(12);
    await rig.run(rig.store.checkpoint());
    await rig.persist(rig.log, { hardState: vote(2), append: batches.slice(15, 40) });
    await rig.world.runFor(100);
    return rig;
  }

  async start(): Promise<void> {
    this.store = await this.tryOpen({ referenceBytesMin: Infinity }, { isRepairable: () => true });
    await this.reopen(Promise.resolve());
  }

  async reopen(closed: Promise<unknown> = this.store.closeLog(GROUP)): Promise<void> {
    await this.run(closed);
    this.log = await this.openLog(this.store, { segmentBytesMax: 10_000, flush: this.flush });
  }

  async restartAfter(damage: (rig: Rig) => unknown): Promise<void> {
    this.kill();
    await damage(this);
    this.kill();
    await this.start();
  }

  remove(path: string): Promise<void> {
    const { disk } = this.machine.ports();
    return this.run(path === DIRECTORY ? disk.removeTree(path) : disk.removeFile(path));
  }

  /** Refuses `operation` from the next append and checkpoint on. */
  async refuse(operation: string, error = 'denied'): Promise<void> {
    this.disk.inject({ operation, error, path: DIRECTORY, times: Infinity });
    this.log.persist(change({ append: batches.slice(40) }), () => undefined);
    void this.store.checkpoint();
    await this.world.runFor(1000);
  }

  /** The log end, and the offsets of the holes. */
  async shape(): Promise<unknown> {
    const { integrity, logStart, logEnd, failure } = this.log;
    expect(failure).toBeNull();
    for (let base = logStart; base < logEnd;)
      base = (await this.run(integrity.verify({ base, end: logEnd }, 1 << 20))).end;
    return [logEnd, ...integrity.holes.map(({ base, end }) => `${base}-${end}`)];
  }

  /** The batches that no segment has durably, neither in the log nor in the quarantine. */
  gone(): readonly number[] {
    const paths = this.disk.paths().filter((path) => path.includes('topic-a-0'));
    const files = paths.map((path) => Buffer.from(this.disk.durableBytes(path) ?? []));
    return batches.slice(0, 40).flatMap(({ bytes }, at) => (files.some((file) => file.includes(bytes)) ? [] : at));
  }
}

describe.each(['always', 'os'] as const)('a log with flush=%s', (flush) => {
  it.each(['open', 'write', 'rename', 'syncDirectory'])('is whole after %s was denied', async (operation) => {
    const rig = await Rig.filled(flush);
    await rig.refuse(operation);
    await rig.reopen();
    await rig.restartAfter(() => undefined);
    if (operation !== 'rename') expect(rig.log.failure).toMatchObject({ transient: 'denied' });
    rig.disk.faults.clear();
    await rig.reopen();
    rig.powerLoss('lose-all');
    await rig.start();
    expect([rig.log.failure, rig.log.lossy, rig.gone()]).toEqual([null, false, []]);
    expect([rig.disk.find(RESCUED), rig.store.status().quarantine]).toEqual([null, []]);
  });

  it('remembers a power loss while it was blocked', async () => {
    const rig = await Rig.filled(flush);
    await rig.refuse('write');
    rig.powerLoss('lose-all');
    await rig.start();
    await rig.restartAfter(() => rig.disk.faults.clear());
    expect([rig.log.failure, rig.log.lossy]).toEqual([null, flush === 'os']);
  });

  it('holds the journal below format 5 until its directory takes the rescued records', async () => {
    const rig = await Rig.filled(flush, 4);
    const other = await rig.openLog(rig.store, {}, OTHER);
    await rig.refuse('write');
    expect(other.failure?.kind).toBe('full');
    rig.disk.faults.clear();
    await rig.reopen();
    expect([other.failure, rig.log.failure, rig.gone()]).toEqual([null, null, []]);
  });

  it('has failed if a sync returned EROFS', async () => {
    const rig = await Rig.filled(flush);
    await rig.refuse('datasync');
    expect([rig.log.failure?.kind, rig.log.failure?.transient]).toEqual(['disk', undefined]);
  });

  it('leaves no rescued records when it is deleted', async () => {
    const rig = await Rig.filled(flush);
    await rig.refuse('write');
    expect(rig.disk.find(RESCUED)).not.toBeNull();
    await rig.run(rig.store.deleteLog(GROUP));
    expect(rig.disk.find(RESCUED)).toBeNull();
  });

  it('is not salvaged while it is sound or only blocked', async () => {
    const rig = await Rig.filled(flush);
    expect(await rig.run(rig.store.salvageLog(GROUP))).toBeNull();
    await rig.refuse('write');
    expect(await rig.run(rig.store.salvageLog(GROUP).catch(String))).toContain('no data is lost');
  });

  it('keeps the end that it had when a write failed', async () => {
    const rig = await Rig.filled(flush);
    await rig.refuse('write', 'io');
    rig.disk.faults.clear();
    await rig.reopen(rig.store.salvageLog(GROUP));
    expect(await rig.shape()).toEqual(flush === 'os' ? [41, '40-41'] : [41]);
    expect([rig.gone(), rig.store.status().quarantine]).toEqual([[], []]);
  });

  it('keeps the state of its deleted prefix in a rebuild', async () => {
    const rig = await Rig.filled(flush);
    rig.log.saveStartState({ end: 22, term: 1, state: Buffer.from('producers') }, true);
    await rig.persist(rig.log, { logStart: 22 });
    await rig.refuse('write', 'io');
    rig.disk.faults.clear();
    await rig.reopen(rig.store.rebuildLog(GROUP, false));
    expect([rig.log.logStart, await rig.shape()]).toEqual([22, [flush === 'os' ? 40 : 41]]);
    expect(await rig.run(rig.log.loadStartState())).toMatchObject({ end: 22 });
  });

  // The ends are those of levels 4, 5 and 6. The checkpoint's high watermark is 12.
  it.each([
    ['without an append', { truncateTo: 13 }, [12, 13, 13]],
    ['before a new term', { truncateTo: 13, append: newTerm(13) }, [12, 12, 13]],
    ['of committed records', { truncateTo: 11, append: newTerm(11) }, [11, 11, 11]],
    ['after the checkpoint', { truncateTo: 20 }, [12, 15, 15]],
    ['above the new log start', { truncateTo: 13, append: newTerm(13), logStart: 5 }, [12, 12, 13]],
    ['that the log start has passed', { truncateTo: 12, append: newTerm(12), logStart: 14 }, [0, 0, 0]],
    ['when the log starts after the checkpoint', { truncateTo: 13, append: newTerm(13), logStart: 16 }, [0, 0, 0]],
  ])('is rebuilt without its journal records, and keeps a truncation %s', async (_, changed, ends) => {
    for (const [index, level] of [4, 5, 6].entries()) {
      const rig = await Rig.filled(flush, level);
      await rig.persist(rig.log, { hardState: vote(3), ...changed });
      // Under flush=os, the truncation has synced it already.
      rig.log.set.segments.at(-1).dirty = true;
      rig.disk.inject({ operation: 'datasync', path: /topic-a-0|rescued/, times: Infinity });
      await rig.run(rig.store.checkpoint());
      await rig.restartAfter(() => rig.disk.faults.clear());
      await rig.reopen(rig.store.rebuildLog(GROUP, false));
      expect(await rig.shape(), `level ${level}`).toEqual([ends[index]]);
    }
  });

  it.each([
    [5, 12],
    [6, 15],
  ])('keeps its vote and position if its rescued records are damaged at level %i', async (level, end) => {
    const rig = await Rig.filled(flush, level);
    await rig.refuse('write');
    rig.disk.faults.clear();
    await rig.restartAfter(() => rig.disk.flipBit(RESCUED, 100));
    await rig.reopen(rig.store.rebuildLog(GROUP, true));
    rig.powerLoss('lose-all');
    await rig.start();
    expect([await rig.shape(), rig.gone()]).toEqual([[end], []]);
    expect([rig.log.recovered.hardState, rig.log.rebuildTo]).toEqual([vote(2), { end: 41, term: 2 }]);
  });

  it('is all holes when it is salvaged without its directory', async () => {
    const rig = await Rig.filled(flush);
    await rig.run(rig.store.close());
    await rig.restartAfter(() => rig.remove(DIRECTORY));
    await rig.reopen(rig.store.salvageLog(GROUP));
    expect(await rig.shape()).toEqual([40, '0-10', '10-20', '20-30', '30-40']);
  });
});

describe.each([
  ['a bit in the last batch', (rig) => rig.disk.flipBit(segment(30), 9500 * 8), [39], [39]],
  ['a bit at the end of a file', (rig) => rig.disk.flipBit(segment(10), 9500 * 8), [40, '19-20'], [40, '19-20']],
  ['a bit where the term changes', (rig) => rig.disk.flipBit(segment(20), 5500 * 8), [25], [40, '25-26']],
  ['an unreadable header', (rig) => spoilSectors(rig.disk, segment(30), 3000, 10), [33], [40, '33-34']],
  ['a missing file', (rig) => rig.remove(segment(10)), [40, '10-15', '15-20'], [40, '10-15', '15-20']],
])('after the checkpoint, %s', (_, damage, rebuilt, salvaged) => {
  async function failed(seed = 1): Promise<Rig> {
    const rig = await Rig.filled('os', 5, seed);
    rig.disk.writeBack();
    await rig.restartAfter(damage);
    expect(rig.log.failure).toMatchObject({ kind: 'damaged' });
    return rig;
  }

  it('costs an operator no later record', async () => {
    const rig = await failed();
    await rig.reopen(rig.store.salvageLog(GROUP));
    expect([await rig.shape(), rig.log.lossy]).toEqual([salvaged, true]);
  });

  it('is rebuilt with nothing deleted, whenever the node dies', async () => {
    for (let steps = 1; steps < 2000; steps += 29) {
      const rig = await failed(steps);
      let left = steps;
      rig.disk.watch = () => (left -= 1) === 0 && rig.kill();
      const isDone = await rig.reopen(rig.store.rebuildLog(GROUP, false)).then(
        () => true,
        () => false,
      );
      rig.disk.watch = null;
      await rig.restartAfter(() => undefined);
      await rig.reopen(rig.store.rebuildLog(GROUP, false));
      expect([await rig.shape(), rig.log.rebuildTo !== undefined]).toEqual([rebuilt, true]);
      expect(rig.gone().filter((at) => !isLost(salvaged, at))).toEqual([]);
      if (isDone) return;
    }
    expect.unreachable('the rebuild never ended');
  });
});

function isLost([end, ...holes]: readonly (number | string)[], at: number): boolean {
  return at >= end || holes.map((hole) => hole.split('-').map(Number)).some(([from, to]) => from <= at && at < to);
}
