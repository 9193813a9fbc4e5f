/** `restoreLog` and `recoverLog`: fill an empty directory from backups or from a survivor's directory, completely or not at all. */
import { millis } from '../../../raft/index.ts';
import { listData, logsPath } from '../../../storage/index.ts';
import type { LogPorts, Settings } from '../contract.ts';
import { logNameOf, openStoreIn, refuseOtherContent, RESTORE_MARKER, storePath } from '../directory.ts';
import { failureError, LogError, storageError } from '../errors.ts';
import { Fuse } from '../fuse.ts';
import { Guard } from '../guard.ts';
import { readIdentity } from '../identity.ts';
import { isDirectoryOpen } from '../open-group.ts';
import { checkInteger, checkNames, checkOptions, DEFAULT_SIZES, invalid, parseVoter } from '../options.ts';
import { appliedEnd, recoverGroup } from '../recovery.ts';
import { withoutFacts } from '../snapshots.ts';
import type { NewGroupOptions, RecoverOptions, RestoredLog, RestoreOptions } from './api.ts';
import { decodeBackup } from './backup-file.ts';
import { importLog, TERM_MAX } from './import-log.ts';
import type { Floors, Target } from './import-log.ts';
import { batchRuns } from './log-copy.ts';
import type { LogCopy } from './log-copy.ts';
import { checkPath, isWithin, kindOf, parentOf } from './paths.ts';

const OPTIONS = ['from', 'id', 'directory', 'voters', 'minTerm', 'minIndex', 'signal'];
const FILES_MAX = 1000;

type Plan = Floors & NewGroupOptions & { readonly settings: Settings };
type AddLog = (copy: LogCopy) => Promise<void>;

function planOf(ports: LogPorts, subject: string, options: NewGroupOptions): Plan {
  checkNames(subject, options, OPTIONS);
  const { id, voters, minTerm = 0, minIndex = 0 } = options;
  const directory = checkPath(ports, 'directory', options.directory);
  if (Array.isArray(voters) && voters.every((voter) => parseVoter(voter)[0] !== id))
    throw invalid(`id ${id} is not among the voters of the new group`);
  return {
    ...options,
    directory,
    settings: checkOptions({ id, directory, voters }, 'log', []),
    minTerm: checkInteger('minTerm', minTerm, 0, TERM_MAX),
    minIndex: checkInteger('minIndex', minIndex, 0, 2 ** 52),
    second: Math.floor(ports.clock.wallNow() / 1000) + 1,
  };
}

/** Runs `work` on a store, and leaves no file open that it opened through the target's ports. */
async function withStore(
  given: LogPorts,
  place: Parameters<typeof openStoreIn>[1],
  guard: Guard,
  work: (target: Target) => Promise<void>,
): Promise<void> {
  const fuse = new Fuse();
  const ports = fuse.ports(given);
  const sizes = { ...DEFAULT_SIZES, ...given.sizes };
  const fatal = (reason: string): void => guard.stop(new LogError('disk', `the disk failed: ${reason}`));
  try {
    const store = await guard.wait(openStoreIn(ports, place, sizes, fatal));
    store.onLogFailure((_group, failure) => guard.stop(failureError(failure)));
    store.onHeldUp((_group, reason) => guard.stop(new LogError('disk-full', `the disk is full: ${reason}`)));
    try {
      await work({ ports, store, sizes });
    } finally {
      await guard.wait(store.close());
    }
  } finally {
    await fuse.blow();
  }
}

async function fillDirectory(
  ports: LogPorts,
  plan: Plan,
  guard: Guard,
  source: (add: AddLog, target: Target) => Promise<void>,
): Promise<RestoredLog[]> {
  const { disk, clock } = ports;
  const { id, directory, voters } = plan;
  const existed = await disk.exists(directory);
  const [found] = existed ? await listData(disk, directory) : [];
  if (found !== undefined)
    throw new LogError('wrong-directory', `${directory} is not empty: it holds ${JSON.stringify(found.name)}`);
  const marker = `${directory}/${RESTORE_MARKER}`;
  await disk.makeDirectory(directory);
  await (await disk.open(marker, 'exclusive')).close();
  const logs: RestoredLog[] = [];
  const addTo = async (target: Target, copy: LogCopy): Promise<void> => {
    const { name, mode } = copy.head;
    if (logs.some((log) => log.name === name)) throw invalid(`from has two backups of log "${name}"`);
    logs.push(await importLog(target, checkOptions({ id, directory, voters, name }, mode, []), copy, plan));
  };
  try {
    for (const path of existed ? [directory] : [directory, parentOf(directory)]) await disk.syncDirectory(path);
    await withStore(ports, plan.settings, guard, (target) => guard.wait(source((copy) => addTo(target, copy), target)));
    // The next restore must fall into a later second. A timer may be a little early, and does not keep the process alive.
    const rest = Math.min(1000 * plan.second - clock.wallNow(), 1000);
    if (rest > 0)
      await guard
        .wait(new Promise<void>((resolve) => clock.setTimer(millis(rest + 5), resolve)))
        .finally(ports.keepAlive?.());
  } catch (error) {
    await disk.removeTree(storePath(directory));
    await (existed ? disk.removeFile(marker) : disk.removeTree(directory));
    throw error;
  }
  await disk.removeFile(marker);
  await disk.syncDirectory(directory);
  return logs;
}

function guarded(plan: Plan, work: (guard: Guard) => Promise<RestoredLog[]>): Promise<RestoredLog[]> {
  return Guard.until(plan.signal, work).then(undefined, (error: unknown) =>
    Promise.reject(storageError(error) as Error),
  );
}

export async function restoreLogOn(ports: LogPorts, options: RestoreOptions): Promise<RestoredLog[]> {
  const plan = planOf(ports, 'restoreLog', options);
  const paths = [options.from].flat().map((path) => checkPath(ports, 'from', path));
  checkInteger('the number of files in from', paths.length, 1, FILES_MAX);
  return await guarded(plan, async (guard) => {
    for (const path of paths) {
      if (!(await ports.disk.exists(path))) throw invalid(`the backup ${path} does not exist`);
      if ((await kindOf(ports.disk, path)) === 'directory')
        throw invalid(`${path} is a directory: for that of a survivor, call recoverLog`);
    }
    return fillDirectory(ports, plan, guard, async (add, target) => {
      for (const path of paths) {
        const file = await target.ports.disk.open(path, 'read');
        await add(await decodeBackup(file));
        await file.close();
      }
    });
  });
}

/** Keeps the batches that the survivor does not know to be committed: the leader may have acknowledged them. */
async function copySurvivor(survivor: Target, settings: Settings, add: AddLog): Promise<void> {
  const { log, recovered, files, ledger, appliedFile } = await recoverGroup(survivor, settings, survivor.sizes);
  const { logEnd: end, highWatermark: committed, hardState } = recovered;
  const stored = await files.openNewest();
  const snapshot = stored?.meta.last ?? null;
  const applied = appliedEnd(recovered, appliedFile) > 0 ? appliedFile.record : null;
  const { name, mode } = settings;
  await add({
    head: { name, mode, snapshot, committed, end, term: hardState.term, facts: ledger.facts(), applied },
    state: stored === null ? [] : withoutFacts(stored.chunks),
    batches: batchRuns(log, snapshot?.end ?? 0, end),
  });
  await Promise.all([stored?.close(), appliedFile.close()]);
}

export async function recoverLogOn(ports: LogPorts, options: RecoverOptions): Promise<RestoredLog[]> {
  const plan = planOf(ports, 'recoverLog', options);
  const from = checkPath(ports, 'from', options.from);
  if (isWithin(plan.directory, from)) throw invalid(`directory must be outside of ${from}, whose data stays as it is`);
  if (isDirectoryOpen(ports, from))
    throw new LogError('directory-in-use', `${from} is open in this process: close it first`);
  return await guarded(plan, async (guard) => {
    const { disk } = ports;
    const root = logsPath(storePath(from));
    const sources: Settings[] = [];
    for (const entry of (await disk.exists(root)) ? await disk.list(root) : []) {
      const name = logNameOf(entry.name);
      if (name === null) continue;
      const settings = { ...plan.settings, directory: from, name };
      const identity = await readIdentity(disk, settings);
      if (identity !== null)
        sources.push({ ...settings, mode: identity.mode, voters: new Map(identity.voters.map(parseVoter)) });
    }
    if (sources.length === 0) throw new LogError('wrong-directory', `${from} holds no log that has joined a group`);
    await refuseOtherContent(ports, from);
    let logs: RestoredLog[] = [];
    await withStore(ports, { directory: from, id: null }, guard, async (survivor) => {
      logs = await fillDirectory(ports, plan, guard, async (add) => {
        for (const settings of sources) await copySurvivor(survivor, settings, add);
      });
    });
    return logs;
  });
}
