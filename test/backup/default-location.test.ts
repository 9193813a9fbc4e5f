/** The repository of the systemd unit must not begin on the file system of the data. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Repository } from '../../src/backup/index.ts';
import { refuseSharedFileSystem, UNIT_DIRECTORIES } from '../../src/cli/backup/default-location.ts';
import { repositoryPorts } from '../../src/cli/backup/open-repository.ts';

const unit = (name) => readFileSync(join(import.meta.dirname, `../../deploy/systemd/${name}.service`), 'utf8');

it('knows the directories of the units', () => {
  expect(unit('flotilla-backup')).toContain(`BACKUP_LOCATION=${UNIT_DIRECTORIES.backup}\n`);
  expect(unit('flotilla-backup')).toMatch(/backup create .*--node-config /);
  expect(unit('flotilla')).toContain(`RequiresMountsFor=${UNIT_DIRECTORIES.data}\n`);
});

it('refuses only a new repository, at the default location, beside the data', async () => {
  const root = mkdtempSync(join(tmpdir(), 'flotilla-location-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const defaults = { backup: join(root, 'backup'), data: join(root, 'data') };
  const config = join(root, 'node.yaml');
  const check = async (to = defaults.backup) =>
    refuseSharedFileSystem((await repositoryPorts({ to })).store, config, defaults);
  await check();
  mkdirSync(defaults.data);
  await expect(check()).rejects.toThrow(`same file system as data.dir ${defaults.data}`);
  writeFileSync(config, 'data.dir: /dev\n');
  await check();
  writeFileSync(config, `data.dir: ${root}\n`);
  await expect(check(`${defaults.backup}/`)).rejects.toThrow(`same file system as data.dir ${root},`);
  await check(`${defaults.backup}/local`);
  await Repository.openFor('AAAAAAAAAAAAAAAAAAAAAg', await repositoryPorts({ to: defaults.backup }));
  await check();
});
