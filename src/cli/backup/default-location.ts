/** Keeps the systemd unit from beginning a repository that would be lost together with the node's data. */
import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { Repository } from '../../backup/index.ts';
import type { BackupStore } from '../../backup/index.ts';
import { readSettings } from '../../config/index.ts';
import { readPropertiesFile, readYamlFile } from '../../platform/runtime/index.ts';
import { CliError, EXIT } from '../exit-code.ts';

/** The state directories of the units in deploy/systemd. */
export const UNIT_DIRECTORIES = { backup: '/var/lib/flotilla-backup', data: '/var/lib/flotilla' };

/** Null if the file does not say. A machine that only makes backups has no such file. */
async function configuredDataDirectory(path: string): Promise<string | null> {
  const file = await (/\.properties$/i.test(path) ? readPropertiesFile(path) : readYamlFile(path));
  const read = 'problem' in file ? null : readSettings({ file: [file], environment: {}, flags: [] });
  const directory = read?.kind === 'settings' ? read.settings['data.dir'] : null;
  return typeof directory === 'string' ? directory : null;
}

/** Undefined if the path is missing, or hidden by the unit's sandbox. */
function deviceOf(path: string): number | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false })?.dev;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') return undefined;
    throw error;
  }
}

export async function refuseSharedFileSystem(
  store: BackupStore,
  nodeConfigFile: string,
  defaults = UNIT_DIRECTORIES,
): Promise<void> {
  const { location } = store;
  if (location !== defaults.backup || (await Repository.exists(store))) return;
  const dataDirectory = (await configuredDataDirectory(nodeConfigFile)) ?? defaults.data;
  const device = deviceOf(dataDirectory);
  if (device === undefined || device !== (deviceOf(location) ?? deviceOf(dirname(location)))) return;
  throw new CliError(
    EXIT.config,
    `${location} is on the same file system as data.dir ${dataDirectory}, so one disk failure would lose the data and its backups`,
    `mount other storage at ${location}, or set BACKUP_LOCATION in /etc/flotilla/backup.env; to accept this disk, set it to ${location}/local`,
  );
}
