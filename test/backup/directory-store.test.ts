/** A repository's directory on the real file system. */
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { repositoryPorts } from '../../src/cli/backup/open-repository.ts';
import { seededBytes } from '../seed.ts';

describe('the directory store', () => {
  const folder = mkdtempSync(join(tmpdir(), 'flotilla-backup-'));
  const storeAt = async (path: string) => (await repositoryPorts({ to: join(folder, path) })).store;
  afterAll(() => rmSync(folder, { recursive: true }));

  it('creates private files and directories, and only when it writes', async () => {
    const store = await storeAt('new/repository');
    await store.delete('backups/none');
    expect([await store.get('chunks/aa/one'), await store.list('chunks'), readdirSync(folder)]).toEqual([null, [], []]);
    await Promise.all(
      ['chunks/aa/one', 'chunks/aa/two', 'chunks/bb/three'].map((key) => store.put(key, Buffer.from(key))),
    );
    await store.put('chunks/aa/one', Buffer.from('again'));
    await store.delete('chunks/aa/two');
    expect((await store.list('chunks')).map(({ key, bytes }) => `${key} ${bytes}`).sort()).toEqual([
      'chunks/aa/one 5',
      'chunks/bb/three 15',
    ]);
    expect(String(await store.get('chunks/aa/one'))).toBe('again');
    const modes = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map(
      (name) => statSync(join(folder, name)).mode & 0o777,
    );
    expect(new Set(modes)).toEqual(new Set([0o700, 0o600]));
  });

  it('stores objects of any size whole when they are written at the same time', async () => {
    const store = await storeAt('large');
    const objects = [0, 2 ** 20, 2 ** 20 + 1, 3 * 2 ** 20].map((size) => seededBytes(size));
    await Promise.all(objects.map((bytes, index) => store.put(`chunks/aa/${index}`, bytes)));
    for (const [index, bytes] of objects.entries())
      expect((await store.get(`chunks/aa/${index}`))?.equals(bytes)).toBe(true);
  });

  it('names the cause of a failed write, and leaves no temporary file', async () => {
    const store = await storeAt('blocked');
    await store.put('backups/one', Buffer.from('x'));
    await expect(store.put('backups', Buffer.from('x'))).rejects.toMatchObject({ kind: 'store' });
    expect(await store.list('tmp')).toEqual([]);
    writeFileSync(join(folder, 'file'), '');
    await expect((await storeAt('file')).put('a/b', Buffer.from('x'))).rejects.toThrow('ENOTDIR');
  });
});
