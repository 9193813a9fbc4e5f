/** Writes a backup from a local or a remote replica to a file, which it replaces only when the backup is complete. */
import { present } from '../../../raft/index.ts';
import type { DiskFile } from '../../../storage/index.ts';
import type { LogPorts } from '../contract.ts';
import { storageError } from '../errors.ts';
import { invalid } from '../options.ts';
import type { BackupInfo } from './api.ts';
import { kindOf, parentOf } from './paths.ts';

/** Another `start` discards the bytes before it. */
export type BackupPart = { readonly start: Omit<BackupInfo, 'bytes'> } | { readonly chunk: Uint8Array };

type Ports = Pick<LogPorts, 'disk' | 'random'>;

/** One sync of a whole large file would hold up the journal's. */
const SYNC_BYTES = 16 << 20;

async function writeParts(file: DiskFile, parts: AsyncIterable<BackupPart>): Promise<BackupInfo> {
  let start: Omit<BackupInfo, 'bytes'> | undefined;
  let bytes = 0;
  try {
    for await (const part of parts) {
      if ('start' in part) {
        [start, bytes] = [part.start, 0];
        await file.truncate(0);
        continue;
      }
      await file.write([part.chunk], bytes);
      if ((bytes % SYNC_BYTES) + part.chunk.length >= SYNC_BYTES) await file.datasync();
      bytes += part.chunk.length;
    }
    await file.datasync();
    return { ...present(start, 'the start of a backup'), bytes };
  } finally {
    await file.close();
  }
}

async function replaceFile(
  { disk, random }: Ports,
  path: string,
  parts: AsyncIterable<BackupPart>,
): Promise<BackupInfo> {
  if (!(await disk.exists(parentOf(path)))) throw invalid(`the directory ${parentOf(path)} does not exist`);
  if ((await kindOf(disk, parentOf(path))) === 'file') throw invalid(`${parentOf(path)} is not a directory`);
  if ((await kindOf(disk, path)) === 'directory')
    throw invalid(`${path} is a directory: a backup is one file, so add a file name`);
  const temporary = `${path}.${Buffer.from(random.bytes(4)).toString('hex')}.tmp`;
  const file = await disk.open(temporary, 'exclusive');
  try {
    const info = await writeParts(file, parts);
    await disk.rename(temporary, path);
    await disk.syncDirectory(parentOf(path));
    return info;
  } finally {
    if (await disk.exists(temporary)) await disk.removeFile(temporary);
  }
}

export function saveBackup(ports: Ports, path: string, parts: AsyncIterable<BackupPart>): Promise<BackupInfo> {
  return replaceFile(ports, path, parts).then(undefined, (error: unknown) =>
    Promise.reject(storageError(error) as Error),
  );
}
