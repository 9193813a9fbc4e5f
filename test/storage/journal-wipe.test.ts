/** Wiping the journal removes a deleted log's bytes and no record of another log, wherever it is interrupted. */
import { expect, it } from 'vitest';
import { change, GROUP, makeBatch, OTHER, StoreRig } from './store-rig.ts';

const LIMITS = { journalFileBytes: 2048 };

it.each(['nothing', 'power loss', 'kill'])('beside appends, with %s at any of its disk operations', async (fault) => {
  for (let at = 1; at < (fault === 'nothing' ? 2 : 120); at += 3) {
    const rig = new StoreRig(`wipe ${fault} ${at}`);
    const { disk } = rig.machine;
    const store = await rig.open(LIMITS);
    const [deleted, kept] = [await rig.openLog(store), await rig.openLog(store, {}, OTHER)];
    const secrets = Array.from({ length: 30 }, (_, index) => makeBatch(2 * index, 2));
    const stored = (): boolean =>
      disk.paths().some((path) => {
        const file = Buffer.from(disk.durableBytes(path) ?? []);
        return secrets.some(({ bytes }) => file.includes(Buffer.from(bytes)));
      });
    for (const batch of secrets) await rig.persist(deleted, { append: [batch] });
    await rig.run(store.deleteLog(GROUP));
    expect(stored()).toBe(true);

    let [operations, confirmed] = [0, 0];
    const append = (): void =>
      kept.persist(change({ append: [makeBatch(confirmed, 1)] }), () => ((confirmed += 1) < 60 ? append() : undefined));
    await rig.run(
      new Promise<void>((resolve) => {
        disk.watch = (_operation, _phase, path) => {
          if (operations === 0 && !path.endsWith('.journal')) return;
          if ((operations += 1) === 1) void Promise.resolve().then(append);
          if (operations === at) resolve();
        };
      }),
    );
    if (fault === 'power loss') rig.powerLoss();
    if (fault === 'kill') rig.kill();
    const log = fault === 'nothing' ? kept : await rig.openLog(await rig.open(LIMITS), {}, OTHER);
    await rig.world.runFor(65_000);
    expect((await rig.readAll(log)).length).toBeGreaterThanOrEqual(confirmed);
    expect(stored()).toBe(false);
  }
});
