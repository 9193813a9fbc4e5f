/** Repositories that earlier versions wrote stay readable. Never regenerate them: add one for each new format. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { batchesIn, readPartition, verifyBackups } from '../../src/backup/index.ts';
import { openRepository, selectBackup } from '../../src/cli/backup/open-repository.ts';
import { decodeImage } from '../../src/cluster/metadata/index.ts';
import { readRecords, refuseCompressed } from '../../storage/batch/index.ts';

const folder = join(import.meta.dirname, '../fixtures/backups');

it.each([
  ['format-1', 2, {}],
  ['format-1-encrypted', 1, { keyFile: join(folder, 'test.key') }],
])('reads %s', async (name, backups, flags) => {
  const repository = await openRepository({ from: join(folder, name), ...flags });
  expect((await verifyBackups(repository)).backups.map(({ problems }) => problems)).toEqual(Array(backups).fill([]));
  const { metadata, partitions } = await repository.manifest(await selectBackup(repository, undefined));
  const decoded = decodeImage(await repository.read(metadata));
  expect('image' in decoded && [...decoded.image.topicsByName.keys()].sort()).toEqual([
    '__consumer_offsets',
    'jobs',
    'orders',
  ]);
  const values: string[] = [];
  for (const partition of partitions.filter(({ topic }) => topic === 'orders'))
    for await (const { batches } of readPartition(repository, partition))
      for (const { bytes } of batchesIn(batches, 'orders')) {
        const read = readRecords(bytes, refuseCompressed, 1 << 20);
        if ('records' in read) values.push(...read.records.map(({ value }) => Buffer.from(value ?? []).toString()));
      }
  expect(values.join('')).toBe('12345678');
});

it('selects a backup only by its own time or id', async () => {
  const repository = await openRepository({ from: join(folder, 'format-1') });
  const [first = ''] = await repository.ids();
  for (const at of [first, '2026-12-26T19:52:58.015Z', '2026-12-26T19:52:58Z', '2026-12-26T20:52:58+01:00'])
    expect(await selectBackup(repository, at)).toBe(first);
  await expect(selectBackup(repository, '2026-12-26T19:52:58.016Z')).rejects.toMatchObject({
    next: expect.stringContaining('2026-12-26T19:52:58.015Z and 2026-12-26T19:52:59.458Z'),
  });
  for (const at of ['', '-2h', '2026-12-26', '2026-12-26T19:52:58'])
    await expect(selectBackup(repository, at)).rejects.toThrow('is not the time or id of a backup');
});
