/** `backup`: copies this replica's newest snapshot and the committed batches after it. Commands continue, and trimming waits. */
import { present, termBefore } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import type { DiskFile } from '../../../storage/index.ts';
import { LogError, storageError } from '../errors.ts';
import type { ReplicatedGroup } from '../group.ts';
import { Guard } from '../guard.ts';
import { checkNames, invalid } from '../options.ts';
import type { BackupCalls, BackupInfo } from './api.ts';
import { encodeBackup } from './backup-file.ts';
import { batchRuns } from './log-copy.ts';
import { checkPath, isWithin, parentOf } from './paths.ts';

const BACKUPS_MAX = 4;
/** One sync of a whole large file would hold up the journal's. */
const SYNC_BYTES = 16 << 20;

async function writeChunks(file: DiskFile, chunks: AsyncIterable<Buffer>): Promise<number> {
  let position = 0;
  await file.truncate(0);
  for await (const chunk of chunks) {
    await file.write([chunk], position);
    if ((position % SYNC_BYTES) + chunk.length >= SYNC_BYTES) await file.datasync();
    position += chunk.length;
  }
  await file.datasync();
  return position;
}

/** Null: a snapshot from the leader has replaced the log meanwhile. */
async function copyTo(file: DiskFile, group: ReplicatedGroup, guard: Guard): Promise<BackupInfo | null> {
  const { replica, ledger, appliedFile, settings } = group;
  const stored = await group.openSnapshot();
  const start = stored?.end ?? 0;
  const { highWatermark: end, term, log } = replica;
  try {
    if (group.machineOf(settings.id)?.health === 'diverged')
      throw new LogError('refused', 'the majority contradicts the state of this replica: back up another node');
    if (start > end || start < log.logStart) return null;
    const snapshot = stored && {
      end: start,
      term: present(termBefore(replica.core, start as Offset), 'the term at a snapshot'),
    };
    const { name, mode } = settings;
    const head = {
      name,
      mode,
      snapshot,
      committed: end,
      end,
      term,
      facts: ledger.facts(),
      applied: appliedFile.record,
    };
    const chunks = encodeBackup({ head, state: stored?.chunks ?? [], batches: batchRuns(log, start, end) });
    return { offset: end, term, bytes: await writeChunks(file, guard.each(chunks)) };
  } catch (error) {
    if (start < log.logStart && guard.stopped === null) return null;
    throw error;
  } finally {
    await stored?.close();
  }
}

async function writeBackup(group: ReplicatedGroup, path: string, guard: Guard): Promise<BackupInfo> {
  const { disk, random } = group.host.ports;
  if (!(await disk.exists(parentOf(path)))) throw invalid(`the directory ${parentOf(path)} does not exist`);
  const temporary = `${path}.${Buffer.from(random.bytes(4)).toString('hex')}.tmp`;
  const file = await disk.open(temporary, 'exclusive');
  const copy = async (): Promise<BackupInfo> => {
    try {
      for (;;) {
        await guard.wait(group.barrier());
        const info = await group.withoutTrimming(() => copyTo(file, group, guard));
        if (info !== null) return info;
      }
    } finally {
      await file.close();
    }
  };
  try {
    const info = await copy();
    await disk.rename(temporary, path);
    await disk.syncDirectory(parentOf(path));
    group.sink.log('info', 'backup written', { path, ...info });
    return info;
  } finally {
    if (await disk.exists(temporary)) await disk.removeFile(temporary);
  }
}

export function backupApi(group: ReplicatedGroup): BackupCalls {
  const running = new Map<Guard, Promise<unknown>>();
  /** A failed store ends no disk call, so a backup cannot even clean up. */
  const halted = new Guard();
  group.onStop(async () => {
    if (running.size === 0) return;
    for (const guard of running.keys()) guard.stop(present(group.stopped, 'the reason of a stop'));
    void group.host.halted.then((error) => halted.stop(error));
    await Promise.allSettled(running.values());
  });
  return {
    async backup(file, options = {}) {
      checkNames('backup', options, ['signal']);
      const path = checkPath(group.host.ports, 'file', file);
      if (isWithin(path, group.settings.directory)) throw invalid(`${path} must be outside of the log's directory`);
      if (group.stopped !== null) throw group.stopped;
      if (running.size >= BACKUPS_MAX) throw new LogError('overloaded', `${BACKUPS_MAX} backups are running`);
      return await Guard.until(options.signal, (guard) => {
        const written = halted.wait(writeBackup(group, path, guard)).finally(() => running.delete(guard));
        running.set(guard, written);
        return written.then(undefined, (error: unknown) => Promise.reject(storageError(error) as Error));
      });
    },
  };
}
