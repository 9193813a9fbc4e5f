/** Finds the workers whose directories lie in a data directory, for the supervisor and for offline commands. */
import { DiskError, listData, orDiskError, WORKERS_DIRECTORY } from '../../../storage/index.ts';
import type { Disk } from '../../../storage/index.ts';
import { SETTINGS } from '../../config/index.ts';
import type { StartRefused } from '../start-node.ts';

/** Their numbers, in ascending order and without 0. An entry may be a mount point or a link to another disk. */
export async function existingWorkers(disk: Disk, dataDirectory: string): Promise<readonly number[] | StartRefused> {
  const path = `${dataDirectory}/${WORKERS_DIRECTORY}`;
  const refused = (message: string, next: string): StartRefused => ({ kind: 'refused', exitCode: 78, message, next });
  const entries = await orDiskError(disk.exists(path).then((exists) => (exists ? listData(disk, path) : [])));
  if (entries instanceof DiskError)
    return refused(entries.message, 'make it a directory that this user can read and write');
  const unknown = entries.find(({ name }) => !/^[1-9]\d*$/.test(name) || Number(name) >= SETTINGS.workers.kind.most);
  if (unknown !== undefined)
    return refused(
      `${path} holds ${JSON.stringify(unknown.name)}, which is not a worker's directory`,
      'move it out of data.dir',
    );
  return entries.map(({ name }) => Number(name)).sort((left, right) => left - right);
}
