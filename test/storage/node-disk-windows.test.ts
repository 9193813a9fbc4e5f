/** The Windows file operations, as far as any file system can show them. The `platform` task runs them on Windows. */
import { randomUUID } from 'node:crypto';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { list, retryWhileInUse, syncDirectory, unlink } from '../../storage/node-disk-windows.ts';
import { temporaryRig } from './temporary-rig.ts';

const failure = (code: string): Error => Object.assign(new Error(code), { code });

afterEach(() => void vi.useRealTimers());

test('a file in use is waited for, and other errors are not', async () => {
  const work = vi.fn<() => Promise<string>>().mockResolvedValue('done');
  for (const code of ['ENOSPC', 'EPERM', 'EBUSY']) work.mockRejectedValueOnce(failure(code));
  await expect(retryWhileInUse(work)).rejects.toThrow('ENOSPC');
  expect(await retryWhileInUse(work)).toBe('done');
});

test('the wait ends after ten seconds', async () => {
  vi.useFakeTimers();
  const failed = vi.fn<(error: unknown) => void>();
  retryWhileInUse(() => Promise.reject(failure('EPERM'))).catch(failed);
  await vi.advanceTimersByTimeAsync(9900);
  expect(failed).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(200);
  expect(failed).toHaveBeenCalledWith(failure('EPERM'));
});

test('unlink leaves nothing behind, also after a crash, and never hides a directory', async () => {
  const rig = await temporaryRig(null);
  await writeFile(`${rig.directory}/file`, 'x');
  await mkdir(`${rig.directory}/folder`);
  await unlink(`${rig.directory}/file`);
  await expect(unlink(`${rig.directory}/folder`)).rejects.toMatchObject({ syscall: 'unlink' });
  expect(await readdir(rig.directory)).toEqual(['folder']);
  await writeFile(`${rig.directory}/.unlinked-${randomUUID()}`, 'x');
  expect(await list(rig.directory)).toMatchObject([{ name: 'folder' }]);
  expect(await readdir(rig.directory)).toEqual(['folder']);
  await rig.close();
});

test('a directory that cannot be flushed is no error, but a missing one is', async () => {
  const rig = await temporaryRig(null);
  await syncDirectory(rig.directory);
  await rig.close();
  await expect(syncDirectory(rig.directory)).rejects.toMatchObject({ code: 'ENOENT' });
});

test('a directory that another program has open is flushed later', async () => {
  const flush = vi.fn<() => Promise<void>>().mockRejectedValueOnce(failure('EBUSY')).mockResolvedValue();
  await syncDirectory('C:/data', flush);
  expect(flush).toHaveBeenCalledTimes(2);
});
