/** Stray files with the names of segments, among those that were written since the last checkpoint. */
import { describe, expect, it } from 'vitest';
import { createAtRest } from '../../chaos/sim/disk-damage.ts';
import { makeBatch, StoreRig } from './store-rig.ts';

const LOG_START = 24;
/** Four segments of ten offsets. */
const pairs = Array.from({ length: 20 }, (_, index) => makeBatch(2 * index, 1, { bytes: 2000, records: 2 }));
const segment = (base: number) => `/data/logs/topic-a-0/${String(base).padStart(20, '0')}.log`;
const CONTENTS = {
  empty: new Uint8Array(0),
  text: Buffer.from('notes\n'.repeat(50)),
  'a later batch': pairs[19].bytes,
};

describe.each([
  ['always', true],
  ['always', false],
  ['os', true],
  ['os', false],
] as const)('a file in a trimmed log with flush=%s, after a kill (repairable: %s)', (flush, isRepairable) => {
  const settings = { flush, segmentBytesMax: 10_000 };

  it.each(Object.entries(CONTENTS))('costs no record: %s', async (_, bytes) => {
    for (const base of [3, 7, 15, 21, 24, 33]) {
      const rig = new StoreRig('stray');
      const store = await rig.open();
      await rig.run(store.setFeatureLevel(8));
      const written = await rig.openLog(store, settings);
      for (const batch of pairs) {
        await rig.persist(written, { append: [batch] });
        if (written.logEnd === 6) await rig.run(store.checkpoint());
      }
      await rig.persist(written, { logStart: LOG_START });
      await rig.world.run(() => false, { milliseconds: 100 });
      rig.kill();
      createAtRest(rig.machine.disk, segment(base), bytes);

      const log = await rig.openLog(await rig.tryOpen({}, { isRepairable: () => isRepairable }), settings);
      expect([base, log.failure, log.integrity.holes, log.logEnd]).toEqual([base, null, [], 40]);
      const kept = Buffer.concat((await rig.readAll(log)).map((batch) => batch.bytes));
      expect(kept.equals(Buffer.concat(pairs.slice(LOG_START / 2).map((batch) => batch.bytes)))).toBe(true);
    }
  });
});

describe('a file beyond the end of a log with flush=os, after a kill', () => {
  async function reopened(strays: Record<number, Uint8Array>) {
    const settings = { flush: 'os', segmentBytesMax: 10_000 } as const;
    const rig = new StoreRig('beyond');
    const log = await rig.openLog(await rig.open(), settings);
    for (const batch of pairs) await rig.persist(log, { append: [batch] });
    rig.kill();
    for (const [base, bytes] of Object.entries(strays)) createAtRest(rig.machine.disk, segment(Number(base)), bytes);
    return rig.openLog(await rig.open(), settings);
  }

  it.each([[[50]], [[40, 50, 9000]]])('counts as a power loss if it is empty: %j', async (bases) => {
    const log = await reopened(Object.fromEntries(bases.map((base) => [base, CONTENTS.empty])));
    expect([log.failure, log.logEnd, log.lossy]).toEqual([null, 40, true]);
  });

  it('fails the log if it may hold records', async () => {
    const log = await reopened({ 45: CONTENTS.empty, 50: makeBatch(50, 1).bytes });
    expect(log.failure).toMatchObject({ kind: 'damaged', path: segment(40) });
  });
});
