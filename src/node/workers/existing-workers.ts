/** Finds the workers whose directories lie in a data directory, for the supervisor and for offline commands. */
import { DiskError, listData, orDiskError, WORKERS_DIRECTORY } from '../../../storage/index.ts';
import type { Disk } from '../../../storage/index.ts';
import { SETTINGS } from '../../config/index.ts';
import type { StartRefused } from '../start-node.ts';

/**
 * Their numbers, in ascending order and without 0. An entry may be a mount point or a link to another disk. While it is empty,
 * its worker is as new as one without a directory.
 */
export async function existingWorkers(disk: Disk, dataDirectory: string): Promise<readonly number[] | StartRefused> {
  const path = `${dataDirectory}/${WORKERS_DIRECTORY}`;
  const refused = (message: string, next: string): StartRefused => ({ kind: 'refused', exitCode: 78, message, next });
  const unreadable = ({ message }: DiskError): StartRefused =>
    refused(message, 'make it a directory that this user can read and write');
  const entries = await orDiskError(disk.exists(path).then((exists) => (exists ? listData(disk, path) : [])));
  if (entries instanceof DiskError) return unreadable(entries);
  const unknown = entries.find(({ name }) => !/^[1-9]\d*$/.test(name) || Number(name) >= SETTINGS.workers.kind.most);
  if (unknown !== undefined)
    return refused(
      `${path} holds ${JSON.stringify(unknown.name)}, which is not a worker's directory`,
      'move it out of data.dir',
    );
  const used: number[] = [];
  for (const { name } of entries) {
    const files = await orDiskError(listData(disk, `${path}/${name}`));
    if (files instanceof DiskError) return unreadable(files);
    if (files.length > 0) used.push(Number(name));
  }
  return used.sort((left, right) => left - right);
}
