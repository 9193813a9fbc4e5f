/** Profiles and shell completion. */
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { complete } from '../../src/cli/commands/completion.ts';
import { deleteProfile, listProfiles, setProfile, useProfile } from '../../src/cli/commands/profile.ts';
import { common } from '../../src/cli/program-shared.ts';
import { buildProgram } from '../../src/cli/program.ts';

async function optionsOf(...args: string[]) {
  const program = buildProgram(() => undefined);
  const command = common(program.command('probe')).action(() => undefined);
  await program.parseAsync(['probe', ...args], { from: 'user' });
  return [command.opts()['bootstrap'], command.opts()['timeout']];
}

it('applies a profile below flags, and the current one only to its own cluster', async () => {
  const home = mkdtempSync(join(tmpdir(), 'flotilla-profiles-'));
  const file = join(home, 'profiles.json');
  vi.stubEnv('FLOTILLA_HOME', home).stubEnv('FLOTILLA_BOOTSTRAP', '').stubEnv('FLOTILLA_PROFILE', '');
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true });
  });
  setProfile('prod', { bootstrap: 'a:1' });
  setProfile('prod', { timeout: '5' });
  expect(() => setProfile('prod', { timeout: 'soon' })).toThrow('not a duration');
  expect(statSync(file).mode & 0o777).toBe(0o600);
  useProfile('prod', false);
  expect(await optionsOf()).toEqual(['a:1', 5]);
  expect(await optionsOf('-b', 'b:2')).toEqual(['b:2', 30_000]);
  expect(await optionsOf('-b', 'b:2', '--profile', 'prod')).toEqual(['b:2', 5]);
  deleteProfile('prod');
  expect(await optionsOf()).toEqual([undefined, 30_000]);
  await expect(optionsOf('--profile', 'prod')).rejects.toThrow('unknown profile');
  writeFileSync(file, '{"profiles":{"p":{"sasl-password":"s3cret"}}}');
  expect(listProfiles().table()).toContain('sasl-password=(hidden)');
});

it('completes commands, options and names that are safe in a shell', () => {
  const list = vi.fn((kind: string) => [`${kind}-1`, '$(date)']);
  const after = (line: string) =>
    complete(
      buildProgram(() => undefined),
      line.split(' '),
      list,
    );
  expect(after('group se')).toEqual(['seek']);
  expect(after('consume t --iso')).toEqual(['--isolation']);
  expect(after('consume t -g ')).toEqual(['group-1']);
  expect(after('topic describe -b a:1 -o json ')).toEqual(['topic-1']);
  expect(list).toHaveBeenLastCalledWith('topic', ['-b', 'a:1']);
});
