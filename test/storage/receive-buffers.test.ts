/** A receive buffer is reused only after its last holder. */
import { expect, it } from 'vitest';
import { hold, ReceiveBuffers } from '../../storage/receive-buffers.ts';
import { Tail } from '../../storage/log/read/tail.ts';
import { change, makeBatch, StoreRig } from './store-rig.ts';

function poisoningPool() {
  const pool = new ReceiveBuffers();
  pool.limits = { bufferBytesMin: 64, freeBytesMax: 1 << 20, poisons: true };
  return pool;
}

function received(pool, { position, bytes }) {
  const copy = pool.take(bytes.length);
  copy.set(bytes);
  return { position, bytes: copy };
}

it('reuses a buffer for a similar size after its last release', () => {
  const pool = poisoningPool();
  const first = pool.take(1000).fill(1);
  const holds = [hold(first), hold(first.subarray(10))];
  holds[0].release();
  expect(pool.take(1000).buffer).not.toBe(first.buffer);
  expect(first[0]).toBe(1);
  holds[1].release();
  expect(first[0]).not.toBe(1);
  expect(() => holds[1].release()).toThrow('released more often');
  expect(() => hold(first)).toThrow('after its last release');
  expect(pool.take(1010).buffer).toBe(first.buffer);
});

it('keeps no more free memory than its limit', () => {
  const pool = poisoningPool();
  const takeAll = () => Array.from({ length: 40 }, () => hold(pool.take(1 << 16)));
  const first = takeAll();
  for (const each of first) each.release();
  expect(takeAll().filter((each) => first.includes(each)).length).toBe(16);
});

it('makes room for a new size in a full pool', () => {
  const pool = poisoningPool();
  for (const each of Array.from({ length: 16 }, () => hold(pool.take(1 << 16)))) each.release();
  const small = pool.take(1000);
  hold(small).release();
  expect(pool.take(1000).buffer).toBe(small.buffer);
});

it('keeps an evicted batch until each read of it is released', () => {
  const batch = received(poisoningPool(), makeBatch(0, 1));
  const tail = new Tail(0);
  tail.push(batch);
  const runs = [0, 1].map(() => tail.read(0, { end: 1, bytesMax: 1000, atLeastOne: true }));
  tail.markWritten([batch]);
  tail.evict();
  runs[0].release();
  runs[0].release();
  expect(batch.bytes).toEqual(makeBatch(0, 1).bytes);
  runs[1].release();
  expect(batch.bytes).not.toEqual(makeBatch(0, 1).bytes);
});

it.each([1, 2])('keeps an evicted batch for a journal that is behind, at level %i', async (level) => {
  const rig = new StoreRig('journal behind');
  const store = await rig.open({ tailBytesPerLogMax: 1 });
  await rig.run(store.setFeatureLevel(level));
  const log = await rig.openLog(store);
  const pool = poisoningPool();
  const batches = Array.from({ length: 10 }, (_, base) => makeBatch(base, 1, { bytes: 2000 }));
  const copies = batches.map((batch) => received(pool, batch));
  rig.machine.disk.stall('datasync');
  for (const copy of copies) {
    log.persist(change({ append: [copy] }), () => undefined);
    await rig.world.runFor(10);
  }
  expect(log.tailStart).toBe(10);
  rig.machine.disk.unstall();
  await rig.world.runFor(100);
  expect(copies[5].bytes).not.toEqual(batches[5].bytes);
  rig.powerLoss('lose-all');
  const read = await rig.readAll(await rig.openLog(await rig.open()));
  expect(read.map(({ bytes }) => bytes)).toEqual(batches.map(({ bytes }) => bytes));
});
