/** LevelDB keeps the contract, and says what is wrong with a damaged store. */
import { readdir, readFile, truncate, unlink, writeFile } from 'node:fs/promises';
import { Level } from 'level';
import { expect, test, vi } from 'vitest';
import { LevelKeyValueOpener } from '../../storage/level-key-value.ts';
import { checkingTables } from '../../storage/level-tables.ts';
import { NodeDisk } from '../../storage/node-disk.ts';
import { keyValueContract } from './key-value-contract.ts';
import { temporaryRig } from './temporary-rig.ts';

async function corrupt(directory: string, kind: string) {
  const ending = kind === 'lose-tail' || kind === 'lose-batch' ? '.log' : '.ldb';
  const path = `${directory}/${(await readdir(directory)).find((name) => name.endsWith(ending))}`;
  const bytes = await readFile(path);
  const at = kind === 'lose-key' ? bytes.indexOf('key-c') : bytes.length >> 1;
  bytes[at] ^= 1;
  await writeFile(path, kind === 'lose-tail' ? bytes.subarray(0, at) : bytes);
}

keyValueContract('level', async () => ({ ...(await temporaryRig(new LevelKeyValueOpener())), corrupt }));

test('a synced batch also waits for a sync through the Disk port', async () => {
  const disk = new NodeDisk();
  const open = vi.spyOn(disk, 'open');
  const rig = await temporaryRig(new LevelKeyValueOpener(disk));
  const store = await rig.port.openKeyValue(rig.directory);
  vi.spyOn(await open.mock.results[0].value, 'datasync').mockRejectedValue(new Error('flush failed'));
  await expect(store.apply([{ kind: 'delete', key: 'a' }], { sync: true })).rejects.toThrow('flush failed');
  await store.close();
  await rig.close();
});

test.each(['truncated table', 'corrupt CURRENT'])('a %s is damage, not a disk error', async (what) => {
  const rig = await temporaryRig(new LevelKeyValueOpener());
  let store = await rig.port.openKeyValue(rig.directory);
  await store.apply([{ kind: 'put', key: 'a', value: Buffer.from('1') }], { sync: true });
  await store.close();
  await (await rig.port.openKeyValue(rig.directory)).close();
  const table = (await readdir(rig.directory)).find((name) => name.endsWith('.ldb'));
  if (what === 'truncated table') await truncate(`${rig.directory}/${table}`, 20);
  else await writeFile(`${rig.directory}/CURRENT`, 'mANIFEST-000004\n');
  const read = rig.port.openKeyValue(rig.directory).then((opened) => (store = opened).range({}));
  await expect(read).rejects.toMatchObject({ kind: 'damaged' });
  await store.close();
  await rig.close();
});

test('a store without CURRENT is refused and keeps its tables', async () => {
  const rig = await temporaryRig(new LevelKeyValueOpener());
  const store = await rig.port.openKeyValue(rig.directory);
  await store.apply([{ kind: 'put', key: 'a', value: Buffer.from('1') }], { sync: true });
  await store.close();
  await (await rig.port.openKeyValue(rig.directory)).close();
  await unlink(`${rig.directory}/CURRENT`);
  const before = await readdir(rig.directory);
  await expect(rig.port.openKeyValue(rig.directory)).rejects.toMatchObject({ kind: 'damaged' });
  expect(await readdir(rig.directory)).toEqual(before);
  await rig.close();
});

test('a store whose manifest is gone or cut is reported as damaged', async () => {
  const rig = await temporaryRig(new LevelKeyValueOpener());
  const store = await rig.port.openKeyValue(rig.directory);
  await store.apply([{ kind: 'put', key: 'a', value: Buffer.from('1') }], { sync: true });
  await store.close();
  const manifest = (await readdir(rig.directory)).find((name) => name.startsWith('MANIFEST'));
  await truncate(`${rig.directory}/${manifest}`, 0);
  await expect(rig.port.openKeyValue(rig.directory)).rejects.toMatchObject({ name: 'KeyValueError', kind: 'damaged' });
  await unlink(`${rig.directory}/${manifest}`);
  await expect(rig.port.openKeyValue(rig.directory)).rejects.toMatchObject({ kind: 'damaged' });
  await rig.close();
});

test('a large store with a damaged table is refused before LevelDB reads it', async () => {
  const rig = await temporaryRig(new LevelKeyValueOpener());
  const open = () => checkingTables(rig.port, new NodeDisk()).openKeyValue(rig.directory, { large: true });
  const store = await open();
  const put = (n: number) => ({ kind: 'put', key: `page/${n}`, value: Buffer.from(`${n ** 3}`.repeat(20)) });
  await store.apply(
    Array.from({ length: 2000 }, (_, n) => put(n)),
    { sync: true },
  );
  await store.close();
  await (await open()).close();
  const path = `${rig.directory}/${(await readdir(rig.directory)).find((name) => name.endsWith('.ldb'))}`;
  const intact = await readFile(path);
  const blockBytes = intact.length - 48;
  for (let at = 0; at < blockBytes; at += at < blockBytes - 1000 ? 512 : 16) {
    const flipped = Buffer.from(intact);
    flipped[at] ^= 1;
    await writeFile(path, flipped);
    await expect(open()).rejects.toMatchObject({ kind: 'damaged' });
  }

  await writeFile(path, intact);
  await writeFile(`${rig.directory}/000099.ldb`, intact.subarray(0, 5000));
  const reopened = await open();
  expect(await reopened.range({})).toHaveLength(2000);
  await reopened.close();
  await rig.close();
});

test('a write waits for an open read, whose snapshot could make a compaction keep the older value', async () => {
  const rig = await temporaryRig(new LevelKeyValueOpener());
  const store = await rig.port.openKeyValue(rig.directory);
  const events = [];
  const { iterator, batch } = Level.prototype;
  const spies = [
    vi.spyOn(Level.prototype, 'iterator').mockImplementation(function (options) {
      const opened = iterator.call(this, options);
      return { all: () => opened.all().finally(() => events.push('read ends')) };
    }),
    vi.spyOn(Level.prototype, 'batch').mockImplementation(function () {
      events.push('write starts');
      return batch.call(this);
    }),
  ];
  await Promise.all([store.range({}), store.apply([{ kind: 'delete', key: 'a' }], { sync: false })]);
  for (const spy of spies) spy.mockRestore();
  expect(events).toEqual(['read ends', 'write starts']);
  await store.close();
  await rig.close();
});

test('a small store with a damaged table is refused once reading it has ended a process', async () => {
  const rig = await temporaryRig(new LevelKeyValueOpener());
  const open = (opener = rig.port) => checkingTables(opener, new NodeDisk()).openKeyValue(rig.directory);
  const store = await open();
  await store.apply([{ kind: 'put', key: 'key', value: Buffer.from('value') }], { sync: true });
  await store.close();
  await (await open()).close();
  const path = `${rig.directory}/${(await readdir(rig.directory)).find((name) => name.endsWith('.ldb'))}`;
  const table = await readFile(path);
  // The checksum of the last block, which LevelDB ignores.
  table[table.length - 49] ^= 1;
  await writeFile(path, table);
  await (await open()).close();
  await new Promise((aborted, refused) => {
    open({ openKeyValue: async () => ({ range: () => new Promise(aborted) }) }).then(aborted, refused);
  });
  await expect(open()).rejects.toMatchObject({ kind: 'damaged' });
  await rig.close();
});
