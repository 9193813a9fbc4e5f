/** Reads of many logs at once. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { byteCount, groupId, offset } from '../../raft/index.ts';
import { makeBatch, StoreRig } from './store-rig.ts';

it('take turns: a follower that lacks something of each of many partitions does not cost a file handle for each', async () => {
  const rig = new StoreRig('many reads');
  const store = await rig.open({ openFilesMax: 16, tailBytesPerLogMax: 0 });
  const logs = [];
  for (let at = 0; at < 60; at += 1) logs.push(await rig.openLog(store, {}, groupId(`topic-${at}:0`)));
  for (const log of logs) await rig.persist(log, { append: [makeBatch(0, 1)] });
  await rig.world.runFor(1000);
  const before = rig.machine.disk.openFiles;
  rig.machine.disk.stall('read');
  const limit = { end: offset(1), bytesMax: byteCount(1000), atLeastOne: true };
  const reads = logs.map((log) => Promise.resolve(log.read(offset(0), limit)));
  await rig.world.runFor(100);
  expect(rig.machine.disk.openFiles).toBeLessThanOrEqual(before);
  rig.machine.disk.unstall();
  for (const run of await rig.run(Promise.all(reads))) expect(run.positions).toHaveLength(1);
});

it.each([
  ['a read', async (log) => (await log.read(0, { end: 1, bytesMax: 1 << 20, atLeastOne: true })).positions[0].base],
  ['a search by time', async (log) => (await log.findTimestamp(0, 1)).offset],
])('%s in each of many small logs allocates no large buffers and opens no index', async (_, firstOffset) => {
  const rig = new StoreRig('many small reads');
  const openAll = async (store) => {
    const logs = [];
    for (let at = 0; at < 60; at += 1) logs.push(await rig.openLog(store, {}, groupId(`topic-${at}:0`)));
    return logs;
  };
  const store = await rig.open();
  for (const log of await openAll(store)) await rig.persist(log, { append: [makeBatch(0, 1)] });
  await rig.run(store.close());
  rig.kill();
  const logs = await openAll(await rig.open());
  const allocations = vi.spyOn(Buffer, 'allocUnsafeSlow');
  onTestFinished(() => allocations.mockRestore());
  const operations = vi.spyOn(rig.machine.disk, 'refusal');
  expect(await rig.run(Promise.all(logs.map(firstOffset)))).toEqual(logs.map(() => 0));
  expect.soft(allocations.mock.calls.reduce((sum, [bytes]) => sum + bytes, 0)).toBeLessThan(256 * 1024);
  expect([...new Set(operations.mock.calls.map(([, path]) => path.split('.').at(-1)))]).toEqual(['log']);
});
