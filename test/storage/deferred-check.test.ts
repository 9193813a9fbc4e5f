/** A store with many logs opens the idle ones without looking at their files. */
import { describe, expect, it, vi } from 'vitest';
import { removeAtRest } from '../../chaos/sim/index.ts';
import { change, GROUP, makeBatch, StoreRig } from './store-rig.ts';

const ALL = { end: 2, bytesMax: 1 << 20, atLeastOne: true };

/** Two checkpointed records, then `after`, then a crash. */
async function crashed({ level = 4, flush = 'always', after = null } = {}) {
  const rig = new StoreRig('deferred check');
  const first = await rig.open();
  await rig.run(first.setFeatureLevel(level));
  const written = await rig.openLog(first, { flush });
  await rig.persist(written, { append: [makeBatch(0, 1), makeBatch(1, 1)] });
  await rig.run(first.checkpoint());
  if (after !== null) await rig.persist(written, after);
  rig.kill();
  const { disk } = rig.machine;
  const path = disk.paths().find((each) => each.endsWith('.log') && each.includes('/logs/'));
  const reopen = async (checkedLogsMax = 0) => {
    const store = await rig.tryOpen({}, { checkedLogsMax });
    return { store, log: await rig.openLog(store, { flush }) };
  };
  return { rig, disk, path, reopen };
}

it.each([{}, { flush: 'os' }, { after: { openTerms: [{ term: 5, start: 2 }] } }])(
  'knows the end of an idle log without touching its directory: %j',
  async (options) => {
    const { rig, disk, path, reopen } = await crashed(options);
    const operations = vi.spyOn(disk, 'refusal');
    const { store, log } = await reopen();
    expect([log.isChecked, log.logEnd, log.sizeBytes]).toEqual([false, 2, disk.cachedBytes(path).length]);
    await rig.run(store.close());
    expect(operations.mock.calls.filter(([, each]) => each.startsWith(path.replace(/\/[^/]*$/, '')))).toEqual([]);
    rig.kill();
    expect(await rig.readAll((await reopen()).log)).toHaveLength(2);
  },
);

it.each([
  ['was written since the checkpoint', { after: { append: [makeBatch(2, 1)] } }, 0],
  ['was written past the journal', { flush: 'os', after: { append: [makeBatch(2, 1)] } }, 0],
  ['is below feature level 4', { level: 3 }, 0],
  ['is one of few', {}, 1],
])('checks a log at once that %s', async (_, options, checkedLogsMax) => {
  const { reopen } = await crashed(options);
  expect((await reopen(checkedLogsMax)).log.isChecked).toBe(true);
});

it('removes a torn tail before the first append', async () => {
  const { rig, disk, path, reopen } = await crashed();
  const size = disk.cachedBytes(path).length;
  const { store, log } = await reopen();
  const file = await rig.run(log.set.ports.disk.open(path, 'write'));
  await rig.run(Promise.resolve(file.write([Buffer.alloc(5000, 1)], size)));
  const batches = [makeBatch(2, 1), makeBatch(3, 1)];
  log.persist(change({ append: [batches[0]] }), () => undefined);
  await rig.persist(log, { append: [batches[1]] });
  await rig.run(store.checkpoint());
  expect(Buffer.from(disk.cachedBytes(path)).subarray(size)).toEqual(Buffer.concat(batches.map(({ bytes }) => bytes)));
});

describe('a damaged log', () => {
  it.each([
    ['a read', (log) => log.read(0, { ...ALL, end: 1 })],
    ['a search by time', (log) => log.findTimestamp(0, 1)],
    ['a search for the largest time', (log) => log.findMaxTimestamp(1)],
  ])('fails at %s', async (_, use) => {
    const { rig, disk, path, reopen } = await crashed();
    disk.truncateAtRest(path, disk.cachedBytes(path).length - 1);
    const { store, log } = await reopen();
    const failures = [];
    store.onLogFailure((group, { kind }) => failures.push([group, kind]));
    expect((await rig.run(use(log).catch((error) => error))).failure.reason).toContain('truncated');
    expect(failures).toEqual([[GROUP, 'damaged']]);
  });

  it('takes no change, and is whole again once its file is restored', async () => {
    const { rig, disk, path, reopen } = await crashed();
    const bit = disk.cachedBytes(path).length * 8 - 1;
    disk.flipBit(path, bit);
    const { store, log } = await reopen();
    const done = vi.fn();
    log.persist(change({ append: [makeBatch(2, 1)] }), done);
    await rig.run(log.check());
    await rig.run(store.close());
    expect([done.mock.calls, log.failure.kind]).toEqual([[], 'damaged']);
    rig.kill();
    disk.flipBit(path, bit);
    expect(await rig.readAll((await reopen()).log)).toHaveLength(2);
  });
});

it.each([true, false])('a deleted log leaves its successor alone (check running: %s)', async (isRunning) => {
  const { rig, disk, path, reopen } = await crashed();
  removeAtRest(disk, path);
  const { store, log } = await reopen();
  const onFailure = vi.fn();
  store.onLogFailure(onFailure);
  if (isRunning) void log.check();
  await rig.run(store.deleteLog(GROUP));
  const successor = await rig.openLog(store);
  await rig.persist(successor, { append: [0, 1, 2].map((base) => makeBatch(base, 1)) });
  await rig.run(store.checkpoint());
  await rig.run(log.check());
  expect([disk.cachedBytes(path).length, onFailure.mock.calls]).toEqual([successor.sizeBytes, []]);
});
