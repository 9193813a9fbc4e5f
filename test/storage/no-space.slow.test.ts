/** ENOSPC from any one call of a store: the log goes on, or can be reopened, and has every acknowledged batch. */
import { describe, expect, it } from 'vitest';
import { DiskError, lastingFailure } from '../../storage/index.ts';
import { keyed } from './keyed-batches.ts';
import { change, GROUP, StoreRig } from './store-rig.ts';

const READS = new Set(['read', 'readFile', 'list', 'exists', 'size', 'close', 'freeBytes']);
const BATCHES = 12;

/** Refuses the calls for which `isRefused` holds, by their number. Resolves to the number of calls. */
async function run(flush: 'always' | 'os', referenceBytesMin: number, isRefused: (call: number) => boolean) {
  const rig = new StoreRig('no space');
  const { disk } = rig.machine;
  const limits = { referenceBytesMin, journalFileBytes: 4096 };
  const settings = { flush, compact: true, segmentBytesMax: 300 };
  const store = await rig.open(limits);
  await rig.run(store.setFeatureLevel(8));
  let calls = 0;
  const refused: string[] = [];
  disk.faults.strike = (operation, path) => {
    if (READS.has(operation) || !isRefused(calls++)) return null;
    refused.push(`${operation} ${path}`);
    return new DiskError('full', path, 'no space');
  };

  let log = await rig.openLog(store, settings);
  const reopenIfOffline = async () => {
    for (let tries = 0; tries < 5 && lastingFailure(log) !== null; tries += 1) {
      expect(log.failure.transient ?? log.failure.kind, refused.join()).toMatch(/full|unmade/);
      await rig.run(store.closeLog(GROUP));
      log = await rig.openLog(store, settings);
    }
    expect(lastingFailure(log), refused.join()).toBeNull();
  };
  await reopenIfOffline();
  while (log.logEnd < BATCHES) {
    let isDurable = false;
    const end = log.logEnd + 1;
    log.persist(change({ append: [keyed(log.logEnd, `k${log.logEnd % 2}=${log.logEnd}`)] }), () => (isDurable = true));
    await rig.world.run(() => isDurable || lastingFailure(log) !== null, { milliseconds: 10_000 });
    if (end % 4 === 0) await rig.run(store.checkpoint());
    if (end === 9)
      await rig.run(
        log.compact(5000, log.logEnd, []).catch((error) => expect(error.name).toMatch(/NeedsSpace|LogFailed/)),
      );
    await reopenIfOffline();
    expect(log.logEnd, refused.join()).toBeGreaterThanOrEqual(isDurable ? end : end - 1);
  }
  const count = calls;
  disk.faults.strike = () => null;
  await rig.run(store.checkpoint());
  rig.powerLoss('lose-all');
  const kept = await rig.readAll(await rig.openLog(await rig.open(limits), settings));
  expect(
    kept.slice(-4).map(({ position }) => position.base),
    refused.join(),
  ).toEqual([8, 9, 10, 11]);
  return count;
}

describe.each([
  ['always', 1000],
  ['always', 1],
  ['os', 1000],
] as const)('ENOSPC with flush=%s, references from %i bytes', (flush, referenceBytesMin) => {
  it.each([1, 4])('costs nothing at any call, %i times in a row', async (times) => {
    const calls = await run(flush, referenceBytesMin, () => false);
    expect(calls).toBeGreaterThan(50);
    for (let first = 0; first < calls; first += 1)
      await run(flush, referenceBytesMin, (call) => first <= call && call < first + times);
  });
});
