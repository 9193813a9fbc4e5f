/** The real disk keeps the contract, and what only it can show. */
import { chmod, stat } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { NodeDisk } from '../../storage/node-disk.ts';
import { diskContract } from './disk-contract.ts';
import { temporaryRig } from './temporary-rig.ts';
import { seededBytes } from '../seed.ts';

diskContract('files of the operating system', () => temporaryRig(new NodeDisk()));

test('small writes are done when the call returns, large ones later', async () => {
  const rig = await temporaryRig(new NodeDisk());
  const file = await rig.port.open(`${rig.directory}/a`, 'create');
  expect(file.write([Buffer.alloc(100 * 1024), Buffer.alloc(28 * 1024)], 0)).toBeUndefined();
  const later = file.write([Buffer.alloc(128 * 1024 + 1)], 0);
  expect(later).toBeInstanceOf(Promise);
  await later;
  await file.close();
  await rig.close();
});

test('files and directories are for their owner only', async () => {
  const rig = await temporaryRig(new NodeDisk());
  await rig.port.makeDirectory(`${rig.directory}/d`);
  await (await rig.port.open(`${rig.directory}/d/f`, 'create')).close();
  expect((await stat(`${rig.directory}/d`)).mode & 0o777).toBe(0o700);
  expect((await stat(`${rig.directory}/d/f`)).mode & 0o777).toBe(0o600);
  await rig.close();
});

test('a failing write is a rejection, never a throw', async () => {
  const rig = await temporaryRig(new NodeDisk());
  const path = `${rig.directory}/a`;
  await (await rig.port.open(path, 'create')).close();
  await chmod(path, 0o400);
  const file = await rig.port.open(path, 'read');
  await expect(file.write([Buffer.from('x')], 0)).rejects.toMatchObject({ name: 'DiskError', path });
  await expect(file.write([Buffer.alloc(200_000)], 0)).rejects.toMatchObject({ name: 'DiskError', path });
  await file.close();
  await rig.close();
});

test('uncached writes store exactly their bytes, at any alignment and in many files at once', async () => {
  const rig = await temporaryRig(new NodeDisk());
  const content = seededBytes(7 << 20);
  const appendAll = async (first: number) => {
    const file = await rig.port.open(`${rig.directory}/${first}`, 'create');
    // The file is written by its descriptor, whatever has its name.
    await rig.port.rename(file.path, `${file.path}.moved`);
    let end = 0;
    for (const length of [first, 256 << 10, 300_001, 5 << 20, 17, 270_000]) {
      const bytes = content.subarray(end, end + length);
      await file.write([bytes.subarray(0, 9), bytes.subarray(9, 70_000), bytes.subarray(70_000)], end, true);
      end += length;
      expect(content.subarray(0, end).equals(await rig.port.readFile(`${file.path}.moved`))).toBe(true);
    }
    await file.close();
  };
  await Promise.all([0, 1, 511, 4095, 4096, 4097].map(appendAll));
  await rig.close();
});

test('uncached reads see unsynced writes, at any position and length, and many at once', async () => {
  const rig = await temporaryRig(new NodeDisk());
  const content = seededBytes((3 << 20) + 77);
  const writer = await rig.port.open(`${rig.directory}/a`, 'create');
  await writer.write([content], 0);
  const file = await rig.port.open(writer.path, 'read');
  const check = async (position: number, length: number): Promise<void> => {
    const target = Buffer.alloc(length);
    const got = await file.read(target, position, true);
    expect(target.subarray(0, got).equals(content.subarray(position, position + length))).toBe(true);
  };
  for (const position of [0, 1, 4095, 4096, content.length - 1, content.length, content.length + 5000])
    await Promise.all([0, 1, 4096, 4097, 1 << 20, 4 << 20].map((length) => check(position, length)));
  await Promise.all([file.close(), writer.close()]);
  await rig.close();
});
