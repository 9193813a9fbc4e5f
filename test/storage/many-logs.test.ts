/** What a start and a checkpoint cost for each log, counted in disk operations. */
import { expect, it } from 'vitest';
import { groupId } from '../../raft/index.ts';
import { forEachConcurrently, RECOVERY_CONCURRENCY } from '../../storage/index.ts';
import { makeBatch, StoreRig, vote } from './store-rig.ts';

const GROUPS = Array.from({ length: 30 }, (_, index) => groupId(`t:${index}`));

/** The operations on the logs' files from now on, and how many were in flight at most. */
function watch(rig: StoreRig): { readonly operations: string[]; inFlightMax: number } {
  const seen = { operations: [] as string[], inFlightMax: 0 };
  let inFlight = 0;
  rig.machine.disk.watch = (operation, phase, path) => {
    if (!path.startsWith('/data/logs/t-')) return;
    if (phase === 'start') seen.operations.push(operation);
    inFlight += phase === 'start' ? 1 : -1;
    seen.inFlightMax = Math.max(seen.inFlightMax, inFlight);
  };
  return seen;
}

it('recovers logs that only opened a term with one listing each, a few at a time', async () => {
  const rig = new StoreRig('terms');
  const store = await rig.open();
  for (const group of GROUPS)
    await rig.persist(await rig.openLog(store, {}, group), { hardState: vote(2), openTerms: [{ term: 2, start: 0 }] });
  rig.kill();
  const seen = watch(rig);
  await rig.open();
  expect(seen).toEqual({ operations: GROUPS.map(() => 'list'), inFlightMax: RECOVERY_CONCURRENCY });
  rig.powerLoss('lose-all');
  const last = await rig.open();
  for (const group of GROUPS)
    expect((await rig.openLog(last, {}, group)).recovered).toMatchObject({
      hardState: vote(2),
      terms: [{ term: 2, start: 0 }],
    });
});

it('syncs the directory of a log whose journal has more than terms', async () => {
  const rig = new StoreRig('trimmed');
  const store = await rig.open();
  const log = await rig.openLog(store, {}, GROUPS[0]);
  await rig.persist(log, { append: [makeBatch(0, 1), makeBatch(1, 1)] });
  await rig.run(store.checkpoint());
  await rig.persist(log, { logStart: 1 });
  await rig.persist(log, { hardState: vote(2) });
  rig.kill();
  const seen = watch(rig);
  await rig.open();
  expect(seen.operations).toEqual(expect.arrayContaining(['datasync', 'syncDirectory']));
});

it('writes leader-epoch-checkpoint when a term gets its first batch, and not again after a restart', async () => {
  const rig = new StoreRig('file');
  const store = await rig.open();
  const log = await rig.openLog(store, {}, GROUPS[0]);
  const afterCheckpoint = async (change: Parameters<StoreRig['persist']>[1]): Promise<string> => {
    await rig.persist(log, change);
    await rig.run(store.checkpoint());
    return Buffer.from(rig.machine.disk.cachedBytes('/data/logs/t-0/leader-epoch-checkpoint') ?? []).toString();
  };
  expect(await afterCheckpoint({ append: [makeBatch(0, 1)] })).toBe('0\n1\n1 0\n');
  expect(await afterCheckpoint({ openTerms: [{ term: 2, start: 1 }] })).toBe('0\n1\n1 0\n');
  expect(await afterCheckpoint({ append: [makeBatch(1, 2)] })).toBe('0\n2\n1 0\n2 1\n');
  expect(await afterCheckpoint({ truncateTo: 1 })).toBe('0\n1\n1 0\n');
  await rig.persist(log, { append: [makeBatch(1, 1)] });
  rig.kill();
  const seen = watch(rig);
  await rig.open();
  expect(seen.operations).not.toContain('rename');
});

it('starts no more work after a failure, and reports it when the running work has ended', async () => {
  const events: string[] = [];
  const all = forEachConcurrently([1, 2, 3, 4], 2, async (item) => {
    if (item === 1) throw new Error('first');
    await new Promise((resolve) => setImmediate(resolve));
    events.push(`ended ${item}`);
  });
  await expect(all).rejects.toThrow('first');
  expect(events).toEqual(['ended 2']);
});
