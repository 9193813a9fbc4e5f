/** Tombstones: they go when their horizon has passed, and never before what they have deleted. */
import { describe, expect, it } from 'vitest';
import type { ReplicaLog } from '../../storage/index.ts';
import { expired, keyed, records } from './keyed-batches.ts';
import { change, StoreRig } from './store-rig.ts';

const SETTINGS = { compact: true, deleteRetentionMs: 1000, segmentBytesMax: 300 } as const;

async function append(rig: StoreRig, log: ReplicaLog, ...pairs: string[]): Promise<void> {
  for (const pair of pairs) await rig.persist(log, { append: [keyed(log.logEnd, pair)] });
}

describe('a tombstone', () => {
  it('drops a tombstone when its horizon has passed, not before', async () => {
    const rig = new StoreRig('tombstone');
    const store = await rig.open({ tailBytesPerLogMax: 0 });
    const log = await rig.openLog(store, { ...SETTINGS, segmentBytesMax: 200 });
    for (const [base, pair] of ['k=v', 'k=', 'x=1', 'y=1', 'z=1', 'w=1', 'v=1', 'u=1'].entries()) {
      await rig.persist(log, { append: [keyed(base, pair)] });
    }
    await rig.run(store.checkpoint());
    const keys = async (wallNow: number): Promise<string> => {
      await rig.run(log.compact(wallNow, log.logEnd, []));
      await rig.run(store.checkpoint());
      return (await records(rig, log)).map((record) => record.split(':')[1]).join(' ');
    };
    expect(await keys(10_000)).toContain('k=');
    expect(await keys(10_900)).toContain('k=');
    expect(await keys(11_100)).not.toContain('k=');
  });

  it('stays while what it deleted could not be taken out, because the log start was raised beside it', async () => {
    for (let event = 1; event < 40; event += 1) {
      const rig = new StoreRig(`raised ${event}`);
      const store = await rig.open({ tailBytesPerLogMax: 0 });
      const log = await rig.openLog(store, SETTINGS);
      await append(rig, log, 'a=1', 'x=1', 'x=1', 'x=1', 'k=v', 'x=1', 'x=1', 'x=1', 'x=1', 'x=1', 'x=1', 'x=1');
      // Now `a` and `k` are in small neighbours, which the next pass writes into one file.
      await rig.run(log.compact(5000, log.logEnd, []));
      await rig.persist(log, { append: [expired(keyed(log.logEnd, 'k='))] });
      await append(rig, log, 'f=1', 'g=1', 'h=1', 'i=1', 'j=1');
      await rig.run(store.checkpoint());
      let left = event;
      rig.machine.disk.watch = () => {
        left -= 1;
        if (left === 0) log.persist(change({ logStart: 4 }), () => undefined);
      };
      await rig.run(log.compact(5000, log.logEnd, []));
      rig.machine.disk.watch = null;
      await rig.run(store.checkpoint());
      await rig.run(log.compact(5000, log.logEnd, []));
      expect(await records(rig, log), `event ${event}`).not.toContain('4:k=v');
    }
  });

  it('takes what it deleted with it when its batch has more keys than a pass may remember', async () => {
    const rig = new StoreRig('large');
    const store = await rig.open({ tailBytesPerLogMax: 0 });
    const log = await rig.openLog(store, SETTINGS);
    const many = Array.from({ length: 1000 }, (_, at) => `m${at}=1`);
    await append(rig, log, 'k=v');
    await rig.persist(log, { append: [expired(keyed(1, 'k=', ...many))] });
    await append(rig, log, 'y=1');
    for (let pass = 0; pass < 3; pass += 1) {
      await rig.run(log.compact(5000, log.logEnd, [], { keyBytesMax: 0, pace: () => undefined }));
      await rig.run(store.checkpoint());
    }
    expect((await records(rig, log)).filter((record) => record.includes(':k='))).toEqual([]);
  });

  it('takes what it deleted with it where the log was cut below what was compacted, and the node died', async () => {
    const rig = new StoreRig('cut');
    const limits = { tailBytesPerLogMax: 0 };
    const log = await rig.openLog(await rig.open(limits), SETTINGS);
    await append(rig, log, ...[...'abcdefghijkl'].map((key) => `${key}=1`));
    await rig.run(log.compact(5000, log.logEnd, []));
    // An unclean election.
    await rig.persist(log, { truncateTo: 2, append: [keyed(2, 'k=v'), expired(keyed(3, 'k='))] });
    await append(rig, log, ...'m=1', 'n=1');
    rig.kill();
    const again = await rig.openLog(await rig.open(limits), SETTINGS);
    await append(rig, again, 'u=1');
    await rig.run(again.compact(5000, again.logEnd, []));
    expect((await records(rig, again)).filter((record) => record.includes(':k='))).toEqual([]);
  });

  it('takes what it deleted with it where the log was cut below what was compacted, beside a checkpoint', async () => {
    const rig = new StoreRig('cut beside');
    const store = await rig.open({ tailBytesPerLogMax: 0 });
    const log = await rig.openLog(store, SETTINGS);
    await append(rig, log, ...[...'abcdefghijkl'].map((key) => `${key}=1`));
    await rig.run(log.compact(5000, log.logEnd, []));
    log.noteHighWatermark(log.logEnd);
    const recorded = store.checkpoint();
    // An unclean election.
    await rig.persist(log, { truncateTo: 2, append: [keyed(2, 'k=v'), expired(keyed(3, 'k='))] });
    await rig.run(recorded);
    await append(rig, log, ...[...'mnopqrstu'].map((key) => `${key}=1`));
    await rig.run(log.compact(5000, log.logEnd, []));
    expect((await records(rig, log)).filter((record) => record.includes(':k='))).toEqual([]);
  });
});
