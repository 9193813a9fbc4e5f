/** A real LevelDB store gives back the space of what is deleted or overwritten. */
import { readdirSync, statSync, truncateSync } from 'node:fs';
import { Level } from 'level';
import { expect, onTestFinished, test, vi } from 'vitest';
import { millis, seededRandom } from '../../raft/index.ts';
import { NodeClock } from '../../src/platform/runtime/index.ts';
import { MetaEntries } from '../../storage/data/meta-entries.ts';
import { MetaStore } from '../../storage/data/meta-store.ts';
import type { OpenedKeyValue } from '../../storage/index.ts';
import { LevelKeyValueOpener } from '../../storage/level-key-value.ts';
import { NodeDisk } from '../../storage/node-disk.ts';
import { temporaryRig } from './temporary-rig.ts';

const MIB = 1 << 20;
const PAGE = seededRandom('page').bytes(4096);
const KEYS = Array.from({ length: 12_000 }, (_, id) => `p/${String(id).padStart(9, '0')}`);
const PATIENT = { timeout: 60_000 };

async function write(store: OpenedKeyValue, value: Uint8Array | null): Promise<void> {
  for (let at = 0; at < KEYS.length; at += 500) {
    const changes = KEYS.slice(at, at + 500).map((key) =>
      value === null ? { kind: 'delete' as const, key } : { kind: 'put' as const, key, value },
    );
    await store.apply(changes, { sync: false });
  }
}

/** `prepare` gets a store without a compactor, as older releases had. */
async function reopened(prepare: (store: OpenedKeyValue) => Promise<void>, disk = new NodeDisk()) {
  const rig = await temporaryRig(new LevelKeyValueOpener());
  const old = await rig.port.openKeyValue(rig.directory, { large: true });
  await old.apply([{ kind: 'put', key: 'h/kept', value: PAGE }], { sync: false });
  await prepare(old);
  await old.close();
  const [real, clock] = [new NodeClock(), new NodeClock()];
  clock.now = () => millis(0);
  clock.setTimer = (_delay, callback) => real.setTimer(millis(10), callback);
  const store = await new LevelKeyValueOpener(disk, clock).openKeyValue(rig.directory, { large: true });
  onTestFinished(() => store.close().then(() => rig.close()));
  await expect.poll(() => store.sizeBytes, PATIENT).toBeGreaterThan(0);
  const sizeOf = (name: string): number => statSync(`${rig.directory}/${name}`, { throwIfNoEntry: false })?.size ?? 0;
  const bytes = (): number => readdirSync(rig.directory).reduce((sum, name) => sum + sizeOf(name), 0);
  return { store, bytes, directory: rig.directory };
}

test.each([
  ['deleted keys', (store: OpenedKeyValue) => write(store, null), 8],
  ['a cleared range', (store: OpenedKeyValue) => store.clear({ from: 'p/', to: 'p0' }), 1],
  [
    'values that shrank',
    (store: OpenedKeyValue) => write(store, PAGE.subarray(0, 9)).then(() => write(store, PAGE.subarray(0, 8))),
    2,
  ],
])('the space of %s comes back', async (_what, free, leftMiB) => {
  const { store, bytes } = await reopened((old) => write(old, PAGE));
  expect(store.sizeBytes).toBeGreaterThan(45 * MIB);
  await free(store);
  await expect.poll(() => Math.max(bytes(), store.sizeBytes ?? 0), PATIENT).toBeLessThan(leftMiB * MIB);
  expect(store.getSync('h/kept')).toHaveLength(PAGE.length);
});

test('a store that has already grown shrinks without a write, once the disk has room for that', async () => {
  const disk = new NodeDisk();
  const free = vi.spyOn(disk, 'freeBytes').mockResolvedValue(MIB);
  const { bytes } = await reopened((old) => write(old, PAGE).then(() => write(old, null)), disk);
  expect(bytes()).toBeGreaterThan(16 * MIB);
  free.mockRestore();
  await expect.poll(bytes, PATIENT).toBeLessThan(MIB);
});

test('a long LOG asks for a reopen, and a long LOG.old is deleted', async () => {
  const { store, directory } = await reopened(() => Promise.resolve());
  expect(store.needsReopen).toBe(false);
  for (const name of ['LOG', 'LOG.old']) truncateSync(`${directory}/${name}`, 17 * MIB);
  await store.apply([{ kind: 'delete', key: 'a' }], { sync: false });
  await expect.poll(() => readdirSync(directory), PATIENT).not.toContain('LOG.old');
  expect(store.needsReopen).toBe(true);
});

test('one large value does not make later deletions count as large', async () => {
  const disk = new NodeDisk();
  const { store } = await reopened((old) => write(old, PAGE), disk);
  const [passes, checks] = [vi.spyOn(disk, 'freeBytes'), vi.spyOn(disk, 'list')];
  const deletions = KEYS.slice(0, 100).map((key) => ({ kind: 'delete' as const, key }));
  await store.apply([{ kind: 'put', key: 'large', value: new Uint8Array(MIB) }, ...deletions], { sync: false });
  await expect.poll(() => checks, PATIENT).toHaveBeenCalled();
  expect(passes).not.toHaveBeenCalled();
});

test('a failed check fails one write, and later checks run', async () => {
  const disk = new NodeDisk();
  const { store } = await reopened(() => Promise.resolve(), disk);
  const checks = vi.spyOn(disk, 'list').mockRejectedValueOnce(new Error('planted'));
  const change = (): Promise<void> => store.apply([{ kind: 'delete', key: 'a' }], { sync: false });
  await change();
  await expect.poll(() => checks, PATIENT).toHaveBeenCalled();
  await expect(change()).rejects.toThrow('planted');
  await change();
  await expect.poll(() => checks, PATIENT).toHaveBeenCalledTimes(2);
});

test('the store of a data directory is reopened while reads go on and other openers are refused', async () => {
  const { store, directory, bytes } = await reopened(() => Promise.resolve());
  const entries = new MetaEntries();
  await entries.load(store);
  const meta = new MetaStore({ entries, onDurable: () => {}, fatal: expect.unreachable }, store);
  const change = (): Promise<void> => meta.apply([{ kind: 'delete', key: 'a' }], { sync: true });
  truncateSync(`${directory}/LOG`, 17 * MIB);
  await change();
  await expect.poll(() => store.needsReopen, PATIENT).toBe(true);
  let read: Promise<Uint8Array | null> = Promise.resolve(null);
  let refusal: unknown;
  const close = vi.spyOn(Level.prototype, 'close').mockImplementation(async function () {
    close.mockRestore();
    await this.close();
    read = meta.get('h/kept');
    refusal = await new LevelKeyValueOpener().openKeyValue(directory).catch((error) => error.kind);
  });
  await change();
  expect([refusal, (await read)?.length, store.needsReopen]).toEqual(['locked', PAGE.length, false]);
  await expect.poll(bytes, PATIENT).toBeLessThan(MIB);
  await store.close();
  await (await new LevelKeyValueOpener().openKeyValue(directory)).close();
});

test.each(['', '/guard'])('a broken store stays locked while there is no space to open meta%s', async (suffix) => {
  const { store, directory } = await reopened(() => Promise.resolve());
  const full = new Error('IO error: No space left on device');
  const openOther = () => new LevelKeyValueOpener().openKeyValue(directory);
  vi.spyOn(Level.prototype, 'batch').mockReturnValueOnce({ write: () => Promise.reject(full) });
  onTestFinished(() => void vi.restoreAllMocks());
  await expect(store.apply([], { sync: true })).rejects.toMatchObject({ kind: 'full' });
  const open = Level.prototype['_open'];
  for (let round = 0; round < 2; round += 1) {
    const spy = vi.spyOn(Level.prototype, '_open').mockImplementation(function (options) {
      return this.location === directory + suffix ? Promise.reject(full) : open.call(this, options);
    });
    await expect(store.reopen()).rejects.toMatchObject({ kind: 'full' });
    spy.mockRestore();
    await expect(openOther()).rejects.toMatchObject({ kind: 'locked' });
  }
  await store.reopen();
  expect(await store.get('h/kept')).toHaveLength(PAGE.length);
  await store.close();
  await (await openOther()).close();
});
