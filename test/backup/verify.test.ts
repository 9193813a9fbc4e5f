/** Every kind of damage to every object of a repository is found, with and without encryption. */
import { describe, expect, it } from 'vitest';
import { BackupError, Repository, verifyBackups } from '../../src/backup/index.ts';
import { AES_GCM } from '../../src/cli/backup/encryption.ts';
import { Rig } from './rig.ts';

const flipped = (contents: Buffer, at: number): Buffer =>
  Buffer.from(contents.map((byte, index) => (index === at ? byte ^ 1 : byte)));

describe.each([
  ['plain', null],
  ['encrypted', { key: Buffer.alloc(32, 7), cipher: AES_GCM }],
])('a %s repository', (_title, encryption) => {
  it('names each object that is altered, truncated, replaced by another or missing', async () => {
    const rig = Object.assign(new Rig(), { encryption });
    const log = rig.topic('orders', 40);
    await rig.create();
    log.fill(5);
    await rig.create();
    const repository = await rig.open();
    const problems = async () =>
      (await verifyBackups(repository)).backups.flatMap((backup) => backup.problems).join('\n');
    expect(await problems()).toBe('');
    for (const folder of ['chunks', 'backups']) {
      const stored = [...rig.store.objects].filter(([key]) => key.startsWith(folder));
      for (const [index, [key, { contents }]] of stored.entries()) {
        const other = stored.at(index - 1)?.[1].contents ?? contents;
        const flips = [0, contents.length >> 1, contents.length - 1].map((at) => flipped(contents, at));
        for (const damaged of [...flips, contents.subarray(0, -1), Buffer.alloc(0), other]) {
          await rig.store.put(key, damaged);
          expect(await problems()).toContain(key);
        }
        await rig.store.delete(key);
        if (folder === 'chunks') expect(await problems()).toContain(`${key} in memory is missing`);
        await rig.store.put(key, contents);
      }
    }
  });
});

it('blames only the backups that need a damaged chunk', async () => {
  const rig = new Rig();
  const log = rig.topic('orders', 5);
  await rig.create();
  log.fill(5);
  await rig.create();
  await rig.store.delete(rig.keys('chunks').at(-1) ?? '');
  const { backups } = await verifyBackups(await rig.open());
  expect(backups.map(({ problems }) => problems)).toEqual([[], [expect.stringMatching(/^orders-0, offsets 5 to 9: /)]]);
});

it('blames the backups that need an unreadable object, but fails if the whole store does', async () => {
  const rig = new Rig();
  const log = rig.topic('orders', 5);
  await rig.create();
  log.fill(5);
  await rig.create();
  const problems = async (fails: (key: string) => boolean) => {
    const store = rig.store.view((_call, key) => {
      if (fails(key)) throw new BackupError('store', 'EIO');
    });
    const repository = await Repository.open({ store, crypto: rig.crypto, encryption: null });
    return (await verifyBackups(repository)).backups.map((backup) => backup.problems);
  };
  const [chunk, manifest] = [rig.keys('chunks').at(-1), rig.keys('backups').at(-1)];
  expect(await problems((key) => key === chunk)).toEqual([[], ['orders-0, offsets 5 to 9: EIO']]);
  let reads = 0;
  expect(await problems((key) => key === chunk || (key === manifest && (reads += 1) > 1))).toEqual([[], ['EIO']]);
  let isGone = false;
  await expect(problems((key) => (isGone ||= key === chunk))).rejects.toThrow('EIO');
});

it('refuses a newer format, a damaged descriptor and a location without a repository', async () => {
  const rig = new Rig();
  await expect(rig.open()).rejects.toThrow('memory is not a backup repository');
  await rig.store.put('repository.json', Buffer.from('{"format":3}'));
  await expect(rig.open()).rejects.toThrow('has repository format 3; this version reads 2');
  await rig.store.put('repository.json', Buffer.from('{"form'));
  await expect(rig.open()).rejects.toThrow('repository.json in memory is damaged');
});

it('has the next backup heal the older ones that share a small chunk', async () => {
  const rig = new Rig();
  const log = rig.topic('orders');
  for (let round = 0; round < 3; round += 1) {
    log.fill(2);
    await rig.create();
  }
  rig.store.objects.get(rig.keys('chunks')[1] ?? '')?.contents.fill(0, 70, 80);
  const problems = async () => (await verifyBackups(await rig.open())).backups.map((each) => each.problems.length);
  expect(await problems()).toEqual([1, 1, 1]);
  await rig.create();
  expect(await problems()).toEqual([0, 0, 0, 0]);
});
