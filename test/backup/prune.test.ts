/** Retention rules, and prune beside running, killed and damaged backups. */
import { expect, it } from 'vitest';
import { BackupError, blobsOf, pruneBackups, verifyBackups, withRestoreLock } from '../../src/backup/index.ts';
import { backupId, backupTime } from '../../src/backup/manifest.ts';
import { retainedIds } from '../../src/backup/prune.ts';
import { sleep } from '../../src/platform/ports/index.ts';
import { bytesOf, Rig } from './rig.ts';

const HOUR_MS = 3_600_000;

/** Two backups that share no records. */
async function twoBackups() {
  const rig = new Rig();
  const log = rig.topic('orders', 45);
  await rig.create();
  log.trim(45);
  log.fill(45);
  return { rig, log, newest: (await rig.create()).manifest };
}

async function problems(rig: Rig): Promise<readonly string[]> {
  return (await verifyBackups(await rig.open())).backups.flatMap((backup) => backup.problems);
}

it.each([
  [{}, [75]],
  [{ keepLast: 2 }, [74, 75]],
  [{ keepWithinMs: 30 * HOUR_MS }, [50, 74, 75]],
  [{ keepDaily: 3 }, [30, 50, 75]],
  [{ keepLast: 2, keepDaily: 9 }, [23, 30, 50, 74, 75]],
])('keeps by %o the backups of hours %o', (policy, hours) => {
  const ids = [1, 23, 25, 30, 50, 74, 75].map((hour) => backupId(hour * HOUR_MS, '00000000'));
  expect(retainedIds(ids, policy).map((id) => backupTime(id) / HOUR_MS)).toEqual(hours);
});

it('leaves exactly what the retained backups need, and foreign files', async () => {
  const { rig, newest } = await twoBackups();
  for (const key of ['tmp/notes.txt', 'chunks/README', `tmp/${'a'.repeat(32)}`, `locks/create-${'0'.repeat(16)}`])
    await rig.store.put(key, Buffer.from('x'));
  await rig.world.runFor(HOUR_MS);
  const before = rig.store.objects.size;
  const planned = await rig.prune({ keepLast: 1, dryRun: true });
  expect(rig.store.objects.size).toBe(before);
  expect(await rig.prune({ keepLast: 1 })).toEqual(planned);
  expect(rig.keys('chunks')).toHaveLength(blobsOf(newest).length + 1);
  expect([rig.keys('backups'), rig.keys('tmp'), rig.keys('locks')]).toEqual([
    [`backups/${newest.id}`],
    ['tmp/notes.txt'],
    [],
  ]);
  expect(await problems(rig)).toEqual([]);
});

it.each([1, 2, 3])('leaves every listed backup whole when it fails at delete %i', async (failing) => {
  const { rig } = await twoBackups();
  let deletes = 0;
  const run = rig.prune({ keepLast: 1 }, (call) => {
    if (call === 'delete' && ++deletes === failing) throw new Error('unplugged');
  });
  await expect(run).rejects.toThrow('unplugged');
  expect(await problems(rig)).toEqual([]);
});

it('deletes nothing when the newest backup is incomplete or a retained manifest is damaged', async () => {
  const { rig, newest } = await twoBackups();
  rig.store.objects.delete(rig.keys('chunks').at(-1) ?? '');
  const before = rig.store.objects.size;
  await expect(rig.prune({ keepLast: 1 })).rejects.toThrow('is incomplete or damaged; nothing was deleted');
  await rig.store.put(`backups/${newest.id}`, Buffer.from('{}'));
  await expect(rig.prune({ keepLast: 1 })).rejects.toThrow('fails its checksum; nothing was deleted');
  expect(rig.store.objects.size).toBe(before);
});

it('waits for the lock of a killed backup to expire, and keeps its progress', async () => {
  const { rig, log } = await twoBackups();
  log.fill(100);
  await rig.kill(30);
  await rig.prune({ keepLast: 1 });
  expect(rig.world.now()).toBeGreaterThan(120_000);
  expect((await rig.create()).readBytes).toBeLessThan(5000);
});

it('frees a store that is full', async () => {
  const { rig, newest } = await twoBackups();
  const put = rig.store.put.bind(rig.store);
  rig.store.put = (key, bytes) => (bytes.length > 0 ? Promise.reject(new Error('no space')) : put(key, bytes));
  const { kept } = await rig.run(pruneBackups(await rig.open(), { clock: rig.clock, crypto: rig.crypto }));
  expect(kept).toEqual([newest.id]);
});

it('gives way to a restore, which a backup does not', async () => {
  const { rig } = await twoBackups();
  const restore = withRestoreLock(rig, () => sleep(rig.clock, 300_000));
  await rig.create();
  await expect(rig.prune({ keepLast: 1 })).rejects.toThrow('a backup is being restored from memory');
  await rig.run(restore);
  expect((await rig.prune({ keepLast: 1 })).removed).toHaveLength(2);
});

it('does not hinder a restore from a read-only store', async () => {
  const rig = new Rig();
  const store = rig.store.view((call) => {
    if (call === 'put' || call === 'delete') throw new BackupError('denied', 'read-only');
  });
  const options = { store, clock: rig.clock, crypto: rig.crypto, notice: (text: string) => rig.notices.push(text) };
  expect(await rig.run(withRestoreLock(options, () => Promise.resolve('restored')))).toBe('restored');
  expect(rig.notices).toEqual(['restoring without a lock, so do not prune meanwhile: read-only']);
});

it('gives way to a long backup', async () => {
  const { rig, log } = await twoBackups();
  log.fill(100);
  const slow = rig.start({ bytesPerSecond: 20 });
  await rig.world.runFor(60_000);
  await expect(rig.prune({ keepLast: 1 })).rejects.toThrow('a backup is being written');
  expect(await rig.contents((await rig.run(slow)).manifest, 'orders')).toEqual(bytesOf(log));
});

it.each([-90, -30, -10, 0, 10, 30, 50, 70, 90, 110, 130])(
  'never damages a backup that starts %i ms later',
  async (delay) => {
    const { rig, log, newest } = await twoBackups();
    // The new backup needs chunks that only a pruned one refers to.
    rig.logs.clear();
    await rig.create();
    rig.logs.set('orders', log);
    const slowly = (call: string): Promise<void> => sleep(rig.clock, call === 'delete' ? 60 : 10);
    const created = sleep(rig.clock, Math.max(0, delay)).then(() =>
      rig.start({ store: rig.store.view(() => sleep(rig.clock, 10)) }),
    );
    const pruned = sleep(rig.clock, Math.max(0, -delay)).then(() => rig.startPrune({ keepLast: 1 }, slowly));
    const [{ manifest }, { removed }] = await rig.run(Promise.all([created, pruned]));
    expect(removed).toContain(newest.id);
    expect(await rig.contents(manifest, 'orders')).toEqual(bytesOf(log));
  },
);

it('fails a backup whose lock could not be renewed', async () => {
  const rig = new Rig();
  rig.topic('orders', 100);
  const store = rig.store.view((call, key) => {
    if (call === 'put' && key.startsWith('locks/') && rig.world.now() > 1000) throw new Error('unplugged');
  });
  await expect(rig.create({ store, bytesPerSecond: 20 })).rejects.toThrow('was not renewed for 75 s: unplugged');
  expect(rig.keys('backups')).toEqual([]);
});

it('continues a backup after the store was down for five minutes', async () => {
  const rig = new Rig();
  const log = rig.topic('orders', 100);
  const store = rig.store.view(() =>
    rig.world.now() > 5000 ? sleep(rig.clock, Math.max(0, 305_000 - rig.world.now())) : undefined,
  );
  const { manifest, readBytes } = await rig.create({ store, bytesPerSecond: 1000, restarts: 1 });
  expect(rig.outcomes).toEqual(['failed', 'completed']);
  expect(readBytes).toBeLessThan(bytesOf(log).length);
  expect(await rig.contents(manifest, 'orders')).toEqual(bytesOf(log));
});

it('lets no partial backup displace a complete one, also in an older release', async () => {
  const rig = new Rig();
  rig.topic('orders', 5);
  const create = async () => (await rig.create()).manifest.id;
  const format = async () => JSON.parse(String(await rig.store.get('repository.json'))).format;
  const [, complete] = [await create(), await create()];
  expect(await format()).toBe(1);
  rig.omitted = [{ topic: 'orders', index: 1, reason: 'has no leader' }];
  const [, partial] = [await create(), await create()];
  expect(await format()).toBe(2);
  expect((await rig.prune({ keepLast: 1 })).kept).toEqual([complete, partial]);
  expect(rig.keys('spare')).toEqual([`spare/${complete}`, `spare/${partial}`]);
});

it('deletes nothing when the newest complete backup is damaged, although a partial one is intact', async () => {
  const { rig } = await twoBackups();
  rig.store.objects.delete(rig.keys('chunks').at(-1) ?? '');
  rig.logs.clear();
  rig.omitted = [{ topic: 'orders', index: 0, reason: 'has no leader' }];
  await rig.create();
  await expect(rig.prune({ keepLast: 1 })).rejects.toThrow('is incomplete or damaged; nothing was deleted');
  expect(rig.keys('backups')).toHaveLength(3);
});

it.each([1, 2])('keeps what a salvage needs after the loss of %i manifests, until the policy ends', async (lost) => {
  const { rig, newest } = await twoBackups();
  for (const key of rig.keys('backups').slice(-lost)) rig.store.objects.delete(key);
  await rig.prune({ keepLast: 1 });
  expect(rig.keys('spare')).toContain(`spare/${newest.id}`);
  await (await rig.open()).requireStored(blobsOf(newest));
  expect(rig.keys('backups')).toHaveLength(2 - lost);
  await rig.world.runFor(HOUR_MS);
  const { id } = (await rig.create()).manifest;
  await rig.prune({ keepLast: 1 });
  expect(rig.keys('spare')).toEqual([`spare/${id}`]);
});

it.each([
  ['the last full one', ['', '', 'a', 'a'], 1, [1, 3]],
  ['the last one of each excluded topic', ['a', 'a', 'b', 'b'], 1, [1, 3]],
  ['only full ones once they are back', ['', 'a', ''], 1, [2]],
  ['no extra one for a topic that was always excluded', ['a', 'a'], 1, [1]],
])('keeps, of backups with exclusions, %s', async (_, exclusions, keepLast, kept) => {
  const [rig, ids] = [new Rig(), [] as string[]];
  for (const topic of ['a', 'b']) rig.topic(topic, 5);
  for (const topic of exclusions) {
    rig.excluded = topic === '' ? [] : [topic];
    ids.push((await rig.create()).manifest.id);
  }
  expect((await rig.prune({ keepLast })).kept).toEqual(kept.map((at) => ids[at]));
  expect(await problems(rig)).toEqual([]);
});

it('keeps the daily full backups among more frequent ones with exclusions', async () => {
  const [rig, ids] = [new Rig(), [] as string[]];
  rig.topic('a', 5);
  for (let day = 0; day < 3; day += 1) {
    for (rig.excluded of [[], ['a']]) ids.push((await rig.create()).manifest.id);
    await rig.world.runFor(24 * HOUR_MS);
  }
  expect((await rig.prune({ keepDaily: 2 })).kept).toEqual(ids.slice(2));
});

it('keeps an intact full backup besides a damaged one, when newer ones have exclusions', async () => {
  const { rig } = await twoBackups();
  rig.store.objects.delete(rig.keys('chunks').at(-1) ?? '');
  rig.excluded = ['orders'];
  await rig.create();
  expect((await rig.prune({ keepLast: 1 })).removed).toEqual([]);
});
