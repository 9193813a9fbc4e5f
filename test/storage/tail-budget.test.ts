/** The memory of all tails together. */
import { expect, it } from 'vitest';
import { offset } from '../../raft/index.ts';
import { TailBudget } from '../../storage/log/read/tail-budget.ts';
import { Tail } from '../../storage/log/read/tail.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';
import { change, makeBatch, StoreRig } from './store-rig.ts';

it('does not count a closed log twice, whose compaction ends after it', () => {
  const budget = new TailBudget(new StoreRig('closed log').machine.clock, 1000, 1000);
  const tail = new Tail(offset(0));
  const batch = makeBatch(0, 1);
  tail.push(batch);
  budget.grew(tail, tail.bytes);
  tail.markWritten([batch]);
  budget.forget(tail);
  budget.outdate(tail, offset(1));
  expect(budget.bytes).toBe(0);
});

it.each(['always', 'os'] as const)('the store tells what waits for its disk (flush=%s)', async (flush) => {
  const rig = new StoreRig(`waiting ${flush}`);
  const store = await rig.open({ tailBytesMax: 1000, journalFileBytes: 1 << 20, checkpointBytes: 1 << 20 });
  const log = await rig.openLog(store, { flush });
  rig.machine.disk.stall();
  for (let at = 0; at < 10; at += 1)
    log.persist(change({ append: [makeBatch(at, 1, { bytes: 10_000 })] }), () => undefined);
  await rig.world.runFor(100);
  expect(store.status().waitingBytes).toBeGreaterThan(90_000);
  rig.machine.disk.unstall();
  await rig.world.runFor(1000);
  expect(store.status().waitingBytes).toBe(0);
});

it('what a failed log had not written waits for nothing any more', async () => {
  const rig = new StoreRig('failed with unwritten bytes');
  const store = await rig.open({ tailBytesMax: 1000 });
  const log = await rig.openLog(store, { flush: 'os' });
  rig.machine.disk.inject({ operation: 'write', path: '.log' });
  log.persist(change({ append: [makeBatch(0, 1, { bytes: 10_000 })] }), () => undefined);
  await rig.world.runFor(100);
  expect([log.failure?.kind, store.status().waitingBytes]).toEqual(['disk', 0]);
});

it('counts the objects of a small batch, not only its bytes', async () => {
  const rig = new StoreRig('small batches');
  const log = await rig.openLog(await rig.open({ tailBytesMax: 10_000 }));
  for (let at = 0; at < 50; at += 1) await rig.persist(log, { append: [makeBatch(at, 1, { bytes: 100 })] });
  const limit = { end: 50, bytesMax: 1e6, atLeastOne: true };
  expect(log.read(40, limit)).not.toBeInstanceOf(Promise);
  expect(log.read(30, limit)).toBeInstanceOf(Promise);
});

it.each([
  { tailBytesRetained: 20_000, expired: true },
  { tailBytesRetained: 1 << 20, expired: false },
])('batches above $tailBytesRetained retained bytes expire: $expired', async ({ tailBytesRetained, expired }) => {
  const rig = new StoreRig('expiry');
  const log = await rig.openLog(
    await rig.open({ tailBytesMax: 1 << 20, tailBytesPerLogMax: 1 << 20, tailBytesRetained }),
  );
  const inMemory = (at) => !(log.read(at, { end: at + 1, bytesMax: 1e6, atLeastOne: true }) instanceof Promise);
  const append = async (from) => {
    for (let at = from; at < from + 10; at += 1)
      await rig.persist(log, { append: [makeBatch(at, 1, { bytes: 5000 })] });
  };
  await append(0);
  await rig.world.runFor(1100);
  expect(inMemory(0)).toBe(true);
  await append(10);
  await rig.world.runFor(1000);
  expect([0, 9, 10].map(inMemory)).toEqual([!expired, !expired, true]);
  await rig.world.runFor(60_000);
  expect([10, 16, 17, 19].map(inMemory)).toEqual([!expired, !expired, true, true]);
});

it('a kept tail expires only after it is released, and still obeys its size limit', async () => {
  const rig = new StoreRig('kept');
  const limits = { tailBytesMax: 1 << 20, tailBytesPerLogMax: 30_000, tailBytesRetained: 1000 };
  const log = await rig.openLog(await rig.open(limits));
  log.keepTail(true);
  for (let at = 0; at < 10; at += 1) await rig.persist(log, { append: [makeBatch(at, 1, { bytes: 5000 })] });
  await rig.world.runFor(60_000);
  expect(log.tailStart).toBe(5);
  log.keepTail(false);
  await rig.world.runFor(2100);
  expect(log.tailStart).toBe(10);
});

it('a kept tail leaves the retained bytes to the others', async () => {
  const clock = new TestClock();
  const budget = new TailBudget(clock, 1 << 20, 1 << 20, 10_000);
  const [kept, other] = [50_000, 5000].map((bytes) => {
    const [tail, batch] = [new Tail(offset(0)), makeBatch(0, 1, { bytes })];
    tail.push(batch);
    tail.markWritten([batch]);
    budget.grew(tail, tail.bytes);
    return tail;
  });
  budget.keep(kept, true);
  await clock.advance(1500);
  budget.grew(kept, 0);
  await clock.advance(5000);
  expect([kept.begin, other.begin]).toEqual([0, 0]);
});
