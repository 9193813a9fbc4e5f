/** The output and exit codes of the backup commands that need no cluster, on a copy of a fixture. */
import { cpSync, mkdtempSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runCommand } from './command.ts';

const fixtures = join(import.meta.dirname, '../fixtures/backups');

it('reports a damaged backup, prunes it, and asks for a key', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'flotilla-backup-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(join(fixtures, 'format-1'), folder, { recursive: true });
  truncateSync(join(folder, 'backups/1798314778015-281f0f78'), 100);
  const run = async (...args: readonly string[]) => {
    const { code, stdout } = await runCommand(['backup', ...args, '--from', folder, '-o', 'json']);
    return [code, JSON.parse(stdout)];
  };
  const [damaged, intact] = [{ time: '2026-12-26T19:52:58.015Z' }, { time: '2026-12-26T19:52:59.458Z' }];
  expect(await run('list')).toMatchObject([65, [{ ...intact, topics: 3, bytes: 1879 }]]);
  expect(await run('verify')).toMatchObject([
    65,
    [
      { ...damaged, intact: false },
      { ...intact, intact: true },
    ],
  ]);
  expect(await run('prune', '--keep-last', '1')).toMatchObject([0, { kept: [intact], removed: [damaged] }]);
  const locked = await runCommand(['backup', 'list', '--from', join(fixtures, 'format-1-encrypted')]);
  expect(locked).toMatchObject({ code: 77, stderr: expect.stringContaining('pass its key with --key-file') });
});
