/** Uncached reads against the real kernel, when `O_DIRECT` is refused. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { blocksRead } from '../../../src/platform/runtime/linux-page-cache.ts';
import { pageEviction } from '../../../src/platform/runtime/page-eviction.ts';
import { DirectIo } from '../../../storage/node-disk-direct.ts';
import { NodeDisk } from '../../../storage/node-disk.ts';
import { seededBytes } from '../../seed.ts';

it('reaches the disk wherever a direct read does', async () => {
  const [directory, data] = [mkdtempSync(join(tmpdir(), 'flotilla-test-')), seededBytes(1 << 20)];
  const errors: string[] = [];
  const log = { log: (_level, _message, { error }) => void errors.push(error), child: () => log };
  const file = await new NodeDisk(undefined, pageEviction(log)).open(join(directory, '0.log'), 'exclusive');
  onTestFinished(() => file.close().then(() => rmSync(directory, { recursive: true })));
  await file.write([data], 0);
  await file.datasync();
  const readsDisk = async (): Promise<boolean> => {
    const [before, target] = [blocksRead(), Buffer.alloc(100)];
    await file.read(target, 5000, true);
    expect(target.equals(data.subarray(5000, 5100))).toBe(true);
    return blocksRead() > before;
  };
  // A file system in memory reads no blocks. Twice, because the first call may load code from the disk.
  const hasDisk = (await readsDisk()) && (await readsDisk());
  const open = vi.spyOn(DirectIo.prototype, 'open').mockReturnValue(null);
  onTestFinished(() => open.mockRestore());
  const isEvicted = (await readsDisk()) && (await readsDisk());
  if (errors.length > 0) expect(errors).toEqual([expect.stringMatching(/Cannot find module|libc/)]);
  else expect(isEvicted || !hasDisk).toBe(true);
});
