/** The guard on the store: its marker checks, its back-off and its limits, against the simulated store. */
import { expect, it } from 'vitest';
import { World } from '../../../chaos/sim/index.ts';
import { GuardedStore } from '../../../src/tier/engine/store/index.ts';

const BYTES = Buffer.from('abc');
const READ = { bytesMax: 3 };
const NOT_OURS = { kind: 'unreachable', message: expect.stringContaining("is not this cluster's store") };

function guarded(location = 's3://sim/tier') {
  const world = new World({ seed: 'guard' });
  const sim = world.store(location);
  sim.objects.set('markers/ours', { contents: Buffer.alloc(0), modifiedMs: 0 });
  const ports = world.machine('node').ports();
  const store = new GuardedStore({ ports, settings: { location, s3: {} }, storeId: () => 'ours' });
  return { world, sim, store, wait: <T>(work: Promise<T>) => world.complete(work) };
}

it('reads the marker of a bucket once for many writes and reads', async () => {
  const { sim, store, wait } = guarded();
  for (const key of ['a', 'b', 'c']) await wait(store.uploads.put(key, BYTES));
  expect(await wait(store.reads.get('a', READ))).toEqual(BYTES);
  expect(sim.requests).toEqual({ get: 2, put: 3, list: 0, delete: 0 });
});

it('trusts no missing object and no listing of a bucket that has been replaced, and then writes nothing', async () => {
  const { sim, store, wait } = guarded();
  await expect(wait(store.reads.get('a', READ))).rejects.toMatchObject({ kind: 'missing' });
  sim.objects.clear();
  await expect(wait(store.reads.get('a', READ))).rejects.toMatchObject(NOT_OURS);
  await expect(wait(store.background.list(''))).rejects.toMatchObject(NOT_OURS);
  await expect(wait(store.uploads.put('a', BYTES))).rejects.toMatchObject(NOT_OURS);
  expect(sim.keys()).toEqual([]);
});

it.each(['put', 'list', 'delete', 'get'] as const)(
  'fails a %s during which its directory is unmounted',
  async (call) => {
    const { sim, store, wait } = guarded('/mnt/tier');
    await wait(store.uploads.put('a', BYTES));
    sim.fault = ({ key }) => {
      if (key === 'a') sim.condition = 'unmounted';
      return null;
    };
    const calls = {
      put: () => store.checks.put('a', BYTES),
      list: () => store.checks.list('a'),
      delete: () => store.checks.delete('a'),
      get: () => store.checks.get('a', READ),
    };
    await expect(wait<unknown>(calls[call]())).rejects.toMatchObject(NOT_OURS);
    sim.heal();
    expect(await wait(store.reads.get('a', READ))).toEqual(BYTES);
  },
);

it('paces a caller that retries at once, and does not slow reads for writes that are denied', async () => {
  const { world, sim, store, wait } = guarded();
  await wait(store.uploads.put('a', BYTES));
  sim.condition = 'read-only';
  const retry = (): Promise<void> => store.uploads.put('b', BYTES).catch(retry);
  const written = retry();
  await world.runFor(60_000);
  expect(sim.requests.put).toBeLessThan(30);
  await world.complete(store.reads.get('a', READ), { milliseconds: 20 });
  sim.heal();
  await world.complete(written, { milliseconds: 5100 });
});

it('bounds the requests to a store that hangs, keeps room for readers, and cancels all when it closes', async () => {
  const { world, sim, store, wait } = guarded();
  await wait(store.uploads.put('a', BYTES));
  sim.fault = ({ operation }) => (operation === 'put' ? { kind: 'hang' } : null);
  const cancel = new AbortController();
  const puts = Promise.allSettled(Array.from({ length: 50 }, (_, at) => store.uploads.put(`${at}/b`, BYTES)));
  const waiting = store.uploads.put('c', BYTES, { signal: cancel.signal });
  await world.runFor(1000);
  expect(sim.pending.get('node')?.calls).toBe(8);
  await world.complete(store.reads.get('a', READ), { milliseconds: 20 });
  cancel.abort();
  await expect(waiting).rejects.toMatchObject({ kind: 'cancelled' });
  store.close();
  expect(await puts).toMatchObject(Array(50).fill({ reason: { kind: 'cancelled' } }));
  expect([sim.pending.get('node')?.calls, sim.requests.put]).toEqual([0, 9]);
});

it.each(['put', 'list', 'delete', 'get'] as const)('repeats a %s that fails three times', async (call) => {
  const { sim, store, wait } = guarded();
  await wait(store.uploads.put('a', BYTES));
  let failures = 0;
  sim.fault = ({ key }) => (key === 'a' && failures++ < 3 ? { kind: 'fail' } : null);
  const calls = {
    put: () => store.checks.put('a', BYTES),
    list: () => store.checks.list('a'),
    delete: () => store.checks.delete('a'),
    get: () => store.checks.get('a', READ),
  };
  await wait<unknown>(calls[call]());
  expect(failures).toBe(4);
});

it('sends fewer requests at once after timeouts, gives them longer, and recovers', async () => {
  const { world, sim, store, wait } = guarded();
  await wait(store.uploads.put('a', BYTES));
  const putAll = (bytes: Buffer) =>
    Promise.all(Array.from({ length: 8 }, (_, at) => store.uploads.put(`${at}/b`, bytes)));
  // The default timeout of 1 MiB is 24 s.
  sim.fault = () => ({ kind: 'delay', afterMs: 30_000 });
  const slow = putAll(Buffer.alloc(1 << 20));
  await world.runFor(26_000);
  expect(sim.pending.get('node')?.calls).toBe(1);
  await world.complete(slow, { milliseconds: 300_000 });
  sim.fault = null;
  await wait(putAll(BYTES));
  const fast = putAll(BYTES);
  await world.runFor(1);
  expect(sim.pending.get('node')?.calls).toBe(8);
  await wait(fast);
});

it('gives a small object more time on a link that is too slow for the first attempt', async () => {
  const { world, sim, store } = guarded();
  sim.fault = ({ operation }) => (operation === 'put' ? { kind: 'delay', afterMs: 50_000 } : null);
  await world.complete(store.uploads.put('a', BYTES), { milliseconds: 120_000 });
  expect(sim.requests.put).toBe(3);
});

it.each(['fail', 'hang'] as const)('objects whose downloads %s hold up no other reader', async (kind) => {
  const { world, sim, store, wait } = guarded();
  await wait(store.uploads.put('good', BYTES));
  sim.fault = ({ key }) => (key.startsWith('bad') ? { kind } : null);
  const retry = (key: string): Promise<unknown> => store.reads.get(key, READ).catch(() => retry(key));
  for (let at = 0; at < 6; at += 1) void retry(`bad${at}`);
  for (let round = 0; round < 5; round += 1) {
    await world.runFor(30_000);
    expect(await world.complete(store.reads.get('good', READ), { milliseconds: 20 })).toEqual(BYTES);
  }
  expect(sim.requests.get).toBeLessThan(300);
});
