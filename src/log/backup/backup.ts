/** `backup`: copies this replica's newest snapshot and the committed batches after it. Commands continue, and trimming waits. */
import { present, termBefore } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import { LogError, storageError } from '../errors.ts';
import type { ReplicatedGroup } from '../group.ts';
import { Guard } from '../guard.ts';
import { checkNames, invalid } from '../options.ts';
import { abortError } from '../pending-calls.ts';
import type { BackupCalls } from './api.ts';
import { encodeBackup } from './backup-file.ts';
import { batchRuns } from './log-copy.ts';
import { checkPath, isWithin } from './paths.ts';
import { saveBackup } from './save-backup.ts';
import type { BackupPart } from './save-backup.ts';

const BACKUPS_MAX = 4;

export interface Backups {
  readonly calls: BackupCalls;
  /** For a client that writes the file itself. */
  parts(signal: AbortSignal | undefined): AsyncGenerator<BackupPart, void>;
}

/** False: a snapshot from the leader has replaced the log meanwhile. */
async function* copy(group: ReplicatedGroup, guard: Guard): AsyncGenerator<BackupPart, boolean> {
  const { replica, ledger, appliedFile, settings } = group;
  const stored = await group.openSnapshot();
  const start = stored?.end ?? 0;
  const { highWatermark: end, term, log } = replica;
  try {
    if (group.machineOf(settings.id)?.health === 'diverged')
      throw new LogError('refused', 'the majority contradicts the state of this replica: back up another node');
    if (start > end || start < log.logStart) return false;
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
    const chunks = encodeBackup({
      head,
      state: stored?.chunks ?? [],
      batches: batchRuns(log, start, end, group.repair),
    });
    yield { start: { offset: end, term } };
    for await (const chunk of guard.each(chunks)) {
      yield { chunk };
      if (guard.stopped !== null) throw guard.stopped;
    }
    return true;
  } catch (error) {
    if (start < log.logStart && guard.stopped === null) return false;
    throw storageError(error);
  } finally {
    await stored?.close();
  }
}

async function* partsOf(
  group: ReplicatedGroup,
  running: Set<Guard>,
  confirmed: (() => Promise<void>) | undefined,
  signal: AbortSignal | undefined,
): AsyncGenerator<BackupPart, void> {
  if (running.size >= BACKUPS_MAX) throw new LogError('overloaded', `${BACKUPS_MAX} backups are running`);
  if (signal?.aborted === true) throw abortError(signal);
  const guard = new Guard();
  const abort = (): void => guard.stop(abortError(present(signal, 'the signal that aborted')));
  const resumeTrimming = group.holdTrimming();
  running.add(guard);
  signal?.addEventListener('abort', abort);
  try {
    do await guard.wait(group.barrier().then(confirmed));
    while (!(yield* copy(group, guard)));
  } finally {
    signal?.removeEventListener('abort', abort);
    running.delete(guard);
    resumeTrimming();
  }
}

/** `confirmed` resolves once the machine's state is not in doubt. */
export function backupApi(group: ReplicatedGroup, confirmed?: () => Promise<void>): Backups {
  const { ports } = group.host;
  const running = new Set<Guard>();
  const writes = new Set<Promise<unknown>>();
  /** A failed store ends no disk call, so a backup cannot even clean up. */
  const halted = new Guard();
  group.onStop(async () => {
    for (const guard of running) guard.stop(present(group.stopped, 'the reason of a stop'));
    if (writes.size === 0) return;
    void group.host.halted.then((error) => halted.stop(error));
    await Promise.allSettled(writes);
  });
  const parts: Backups['parts'] = (signal) => partsOf(group, running, confirmed, signal);
  const backup: BackupCalls['backup'] = async (file, options = {}) => {
    checkNames('backup', options, ['signal']);
    const path = checkPath(ports, 'file', file);
    if (isWithin(path, group.settings.directory)) throw invalid(`${path} must be outside of the log's directory`);
    if (group.stopped !== null) throw group.stopped;
    const written = halted.wait(saveBackup(ports, path, parts(options.signal)));
    writes.add(written);
    const info = await written.finally(() => writes.delete(written));
    group.sink.log('info', 'backup written', { path, ...info });
    return info;
  };
  return { calls: { backup }, parts };
}
