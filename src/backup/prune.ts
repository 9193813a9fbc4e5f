/** Deletes old backups, then the chunks that no remaining one needs. In that order, a kill leaves every listed backup whole. */
import { BackupError } from './backup-error.ts';
import { backupTime, blobsOf } from './manifest.ts';
import { blobKey } from './repository.ts';
import type { Repository } from './repository.ts';
import { LOCK_EXPIRY_MS, RepositoryLock } from './repository-lock.ts';
import type { LockOptions } from './repository-lock.ts';
import { TEMPORARY_FOLDER } from './store.ts';
import { forEachLimited } from './workers.ts';

/** A backup stays if any rule keeps it. The newest always stays. */
export interface RetentionPolicy {
  readonly keepLast?: number | undefined;
  /** Counted back from the newest backup, so that nothing expires while backups fail. */
  readonly keepWithinMs?: number | undefined;
  /** The last backup of each of this many days (UTC) that have one. */
  readonly keepDaily?: number | undefined;
}

export interface PruneOptions extends RetentionPolicy, Omit<LockOptions, 'store'> {
  readonly dryRun?: boolean;
}

export interface PruneResult {
  readonly kept: readonly string[];
  readonly removed: readonly string[];
  readonly removedChunks: number;
  readonly freedBytes: number;
}

const DAY_MS = 86_400_000;
const PARALLEL_DELETES = 16;

/** `ids` and the result are oldest first. */
export function retainedIds(
  ids: readonly string[],
  { keepLast = 1, keepWithinMs = 0, keepDaily = 0 }: RetentionPolicy,
): readonly string[] {
  const newestMs = backupTime(ids.at(-1) ?? '');
  const lastOfDay = [...new Map(ids.map((id) => [Math.floor(backupTime(id) / DAY_MS), id])).values()];
  const daily = new Set(lastOfDay.reverse().slice(0, keepDaily));
  return ids.filter(
    (id, at) => ids.length - at <= Math.max(1, keepLast) || newestMs - backupTime(id) < keepWithinMs || daily.has(id),
  );
}

export async function pruneBackups(repository: Repository, options: PruneOptions): Promise<PruneResult> {
  if (options.dryRun === true) return (await planPrune(repository, options)).result;
  const { store } = repository;
  return RepositoryLock.hold('prune', { ...options, store }, async (lock) => {
    const { result, manifestKeys, chunkKeys } = await planPrune(repository, options);
    const abandoned = (await store.list(TEMPORARY_FOLDER)).filter(
      ({ key, modifiedMs }) => /^\w+\/[0-9a-f]{32}$/.test(key) && lock.acquiredMs - modifiedMs > LOCK_EXPIRY_MS,
    );
    for (const keys of [manifestKeys, chunkKeys, [...abandoned, ...lock.expired].map(({ key }) => key)])
      await forEachLimited(keys, PARALLEL_DELETES, async (key) => {
        lock.check();
        await store.delete(key);
      });
    return result;
  });
}

interface PrunePlan {
  readonly result: PruneResult;
  readonly manifestKeys: readonly string[];
  readonly chunkKeys: readonly string[];
}

async function planPrune(repository: Repository, policy: RetentionPolicy): Promise<PrunePlan> {
  const [ids, partialIds] = [await repository.ids(), await repository.ids('partial')];
  const kept = retainedIds(ids, policy);
  const unneeded = await repository.inventory();
  // The next backup resumes from this one.
  let resumable = partialIds.findLast((id) => id > (ids.at(-1) ?? ''));
  for (const id of kept.toReversed()) {
    const blobs = blobsOf(await repository.manifest(id).catch((error: unknown) => refuseDamaged(error, id)));
    if (id === kept.at(-1) && blobs.some(({ digest, bytes }) => unneeded.get(digest) !== bytes))
      throw new BackupError(
        'damaged',
        `the newest backup, ${id}, is incomplete; nothing was deleted`,
        'run `flotilla backup create` first',
      );
    for (const { digest } of blobs) unneeded.delete(digest);
  }
  const partial = resumable === undefined ? null : await repository.manifest(resumable, 'partial').catch(nullIfDamaged);
  if (partial === null) resumable = undefined;
  else for (const { digest } of blobsOf(partial)) unneeded.delete(digest);
  const keptSet = new Set(kept);
  const removed = ids.filter((id) => !keptSet.has(id));
  const freedBytes = [...unneeded.values()].reduce((sum, bytes) => sum + bytes + repository.envelope.overhead, 0);
  return {
    result: { kept, removed, removedChunks: unneeded.size, freedBytes },
    manifestKeys: [
      ...removed.map((id) => `backups/${id}`),
      ...partialIds.filter((id) => id !== resumable).map((id) => `partial/${id}`),
    ],
    chunkKeys: [...unneeded.keys()].map(blobKey),
  };
}

/** Without its manifest, nobody knows which chunks a retained backup needs. */
function refuseDamaged(error: unknown, id: string): never {
  if (!(error instanceof BackupError && error.kind === 'damaged')) throw error;
  throw new BackupError(
    'damaged',
    `${error.message}; nothing was deleted`,
    `to give up that backup, delete backups/${id}`,
  );
}

function nullIfDamaged(error: unknown): null {
  if (error instanceof BackupError && error.kind === 'damaged') return null;
  throw error;
}
