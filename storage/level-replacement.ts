/**
 * Replaces the files of a LevelDB store in one step.
 *
 * The new store is built in a subdirectory, with file numbers above those of the old one. LevelDB ignores tables and manifests that
 * CURRENT does not lead to, so these can be moved in first. The rename of CURRENT switches, and the next open deletes the old files.
 */
import type { Disk } from './disk.ts';
import { KeyValueError } from './key-value.ts';
import type { KeyValue, KeyValueEntries, KeyValueOpener } from './key-value.ts';
import { holdsExactly } from './key-value-scan.ts';
import { checkTables } from './level-tables.ts';

/** The store in `path` must be closed, and guarded against other processes. Rejects with the disk's or LevelDB's error. */
export async function replaceFiles(
  disk: Disk,
  opener: KeyValueOpener,
  path: string,
  entries: KeyValueEntries,
): Promise<void> {
  const staged = `${path}/replacement`;
  await disk.removeTree(staged);
  await disk.makeDirectory(staged);
  try {
    const numbers = (await disk.list(path)).map(({ name }) => /^(?:MANIFEST-)?(\d{6,15})(\.\w+)?$/.exec(name)?.[1]);
    const highest = numbers.reduce((most, each) => Math.max(most, Number(each ?? 0)), 0);
    // LevelDB numbers its files from above the last write-ahead file that it finds.
    await (await disk.open(`${staged}/${String(highest + 1).padStart(6, '0')}.log`, 'exclusive')).close();
    await fill(opener, staged, entries);
    await checkTables(disk, staged);
    for (const { name } of await disk.list(staged))
      if (/^(\d+\.ldb|MANIFEST-\d+)$/.test(name)) await disk.rename(`${staged}/${name}`, `${path}/${name}`);
    await disk.syncDirectory(path);
    await disk.rename(`${staged}/CURRENT`, `${path}/CURRENT`);
    await disk.syncDirectory(path);
  } finally {
    await disk.removeTree(staged);
  }
}

/** The second open moves the entries from the write-ahead file into a table. */
async function fill(opener: KeyValueOpener, path: string, entries: KeyValueEntries): Promise<void> {
  const puts = Array.from(entries, ([key, value]) => ({ kind: 'put', key, value }) as const);
  const opened = async <T>(work: (store: KeyValue) => Promise<T>): Promise<T> => {
    const store = await opener.openKeyValue(path);
    try {
      return await work(store);
    } finally {
      await store.close();
    }
  };
  await opened((store) => store.apply(puts, { sync: true }));
  if (!(await opened((store) => holdsExactly(store, entries))))
    throw new KeyValueError('io', path, 'the new store does not read back as it was written');
}
