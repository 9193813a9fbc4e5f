/** Deletes old backups, then the chunks that no remaining one needs. In that order, a kill leaves every listed backup whole. */
import { TEMPORARY_FOLDER } from '../platform/ports/index.ts';
import { BackupError, DAMAGE, orFailure } from './backup-error.ts';
import { markedDigests, markKey } from './damage-marks.ts';
import { backupTime, blobsOf, isPartial } from './manifest.ts';
import type { Blob } from './manifest.ts';
import { blobKey } from './repository.ts';
import type { Repository } from './repository.ts';
import { LOCK_EXPIRY_MS, RepositoryLock } from './repository-lock.ts';
import type { LockOptions } from './repository-lock.ts';
import { lostManifestText } from './verify.ts';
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
const PARALLEL_READS = 4;

const dayOf = (id: string): number => Math.floor(backupTime(id) / DAY_MS);

/** `ids` and the result are oldest first. */
export function retainedIds(
  ids: readonly string[],
  { keepLast = 1, keepWithinMs = 0, keepDaily = 0 }: RetentionPolicy,
): readonly string[] {
  const newestMs = backupTime(ids.at(-1) ?? '');
  const lastOfDay = [...new Map(ids.map((id) => [dayOf(id), id])).values()];
  const daily = new Set(lastOfDay.reverse().slice(0, keepDaily));
  return ids.filter(
    (id, at) => ids.length - at <= Math.max(1, keepLast) || newestMs - backupTime(id) < keepWithinMs || daily.has(id),
  );
}

export async function pruneBackups(repository: Repository, options: PruneOptions): Promise<PruneResult> {
  if (options.dryRun === true) return (await planPrune(repository, options)).result;
  const { store } = repository;
  return RepositoryLock.hold('prune', { ...options, store }, async (lock) => {
    const { result, spareKeys, manifestKeys, chunkKeys, markKeys } = await planPrune(repository, options);
    const abandoned = (await store.list(TEMPORARY_FOLDER)).filter(
      ({ key, modifiedMs }) => /^\w+\/[0-9a-f]{32}$/.test(key) && lock.acquiredMs - modifiedMs > LOCK_EXPIRY_MS,
    );
    for (const keys of [
      spareKeys,
      manifestKeys,
      chunkKeys,
      markKeys,
      [...abandoned, ...lock.expired].map(({ key }) => key),
    ])
      await forEachLimited(keys, PARALLEL_DELETES, async (key) => {
        lock.check();
        await store.delete(key);
      });
    return result;
  });
}

interface PrunePlan {
  readonly result: PruneResult;
  readonly spareKeys: readonly string[];
  readonly manifestKeys: readonly string[];
  readonly chunkKeys: readonly string[];
  readonly markKeys: readonly string[];
}

interface Coverage {
  readonly id: string;
  readonly topics: ReadonlySet<string>;
  readonly excluded: readonly string[];
  readonly isIntact: boolean;
}

/** The backups that are not partial, oldest first. One with a damaged manifest counts, because it may be complete. */
async function completeBackups(
  repository: Repository,
  ids: readonly string[],
  isIntact: (blob: Blob) => boolean,
): Promise<readonly Coverage[]> {
  const found = new Map<string, Coverage>();
  await forEachLimited(ids, PARALLEL_READS, async (id) => {
    const manifest = await orFailure(repository.manifest(id), DAMAGE);
    if (manifest instanceof BackupError) found.set(id, { id, topics: new Set(), excluded: [], isIntact: false });
    else if (!isPartial(manifest)) {
      const topics = new Set(manifest.partitions.map(({ topic }) => topic));
      found.set(id, {
        id,
        topics,
        excluded: manifest.excludedTopics ?? [],
        isIntact: blobsOf(manifest).every(isIntact),
      });
    }
  });
  return ids.flatMap((id) => found.get(id) ?? []);
}

/** What backups with exclusions must not displace. Other full ones still expire when a topic is excluded for good. */
function keptDespiteExclusions(backups: readonly Coverage[], policy: RetentionPolicy): readonly string[] {
  const retained = (some: readonly Coverage[]): readonly string[] =>
    retainedIds(
      some.map(({ id }) => id),
      policy,
    );
  const full = backups.filter(({ excluded }) => excluded.length === 0);
  const firstDay = dayOf(retained(backups)[0] ?? '');
  const holders = (backups.at(-1)?.excluded ?? []).map((topic) => backups.filter(({ topics }) => topics.has(topic)));
  const newest = [full, ...holders].flatMap((some) => [some.at(-1), some.findLast(({ isIntact }) => isIntact)]);
  return [...retained(full).filter((id) => dayOf(id) >= firstDay), ...newest.flatMap((backup) => backup?.id ?? [])];
}

async function planPrune(repository: Repository, policy: PruneOptions): Promise<PrunePlan> {
  const [ids, partialIds] = [await repository.ids(), await repository.ids('partial')];
  const marked = await markedDigests({ ...policy, store: repository.store });
  const unneeded = await repository.inventory();
  const intact = new Map([...unneeded].filter(([digest]) => !marked.has(digest)));
  const isIntact = ({ digest, bytes }: Blob): boolean => intact.get(digest) === bytes;
  const [backups, spareIds] = [await completeBackups(repository, ids, isIntact), await repository.ids('spare')];
  const complete = backups.map(({ id }) => id);
  // The policy also applies to the complete backups alone, so that partial ones displace none of them.
  const keptSet = new Set([
    ...retainedIds(ids, policy),
    ...retainedIds(complete, policy),
    ...keptDespiteExclusions(backups, policy),
  ]);
  const kept = ids.filter((id) => keptSet.has(id));
  const retain = (blobs: readonly Blob[]): void => {
    for (const { digest } of blobs) {
      unneeded.delete(digest);
      marked.delete(digest);
    }
  };
  // The next backup resumes from this one.
  let resumable = partialIds.findLast((id) => id > (ids.at(-1) ?? ''));
  for (const id of kept.toReversed()) {
    const blobs = blobsOf(await repository.manifest(id).catch((error: unknown) => refuseDamaged(error, id)));
    const isNewest = id === kept.at(-1);
    if ((isNewest || id === complete.at(-1)) && !blobs.every(isIntact))
      throw new BackupError(
        'damaged',
        `the newest backup${isNewest ? '' : ' that is not partial'}, ${id}, is incomplete or damaged; nothing was deleted`,
        'run `flotilla backup create` first',
      );
    retain(blobs);
  }
  // A backup that has lost its manifest can be salvaged. It expires like the others, but displaces none.
  const listed = new Set(ids);
  const known = [...new Set([...complete, ...spareIds.filter((id) => !listed.has(id))])].sort();
  for (const id of retainedIds(known, policy).filter((each) => !listed.has(each))) {
    const spare = await repository.spare(id).catch(nullIfDamaged);
    if (spare === null) continue;
    policy.notice?.(lostManifestText(id));
    keptSet.add(id);
    retain(blobsOf(spare.manifest));
  }
  const partial = resumable === undefined ? null : await repository.manifest(resumable, 'partial').catch(nullIfDamaged);
  if (partial === null) resumable = undefined;
  else retain(blobsOf(partial));
  const removed = ids.filter((id) => !keptSet.has(id));
  const freedBytes = [...unneeded.values()].reduce((sum, bytes) => sum + bytes + repository.envelope.overhead, 0);
  return {
    result: { kept, removed, removedChunks: unneeded.size, freedBytes },
    spareKeys: spareIds.filter((id) => !keptSet.has(id)).map((id) => `spare/${id}`),
    manifestKeys: [
      ...removed.map((id) => `backups/${id}`),
      ...partialIds.filter((id) => id !== resumable).map((id) => `partial/${id}`),
    ],
    chunkKeys: [...unneeded.keys()].map(blobKey),
    markKeys: [...marked].map(markKey),
  };
}

/** Without its manifest, nobody knows which chunks a retained backup needs. */
function refuseDamaged(error: unknown, id: string): never {
  if (!(error instanceof BackupError && error.kind === 'damaged')) throw error;
  throw new BackupError(
    'damaged',
    `${error.message}; nothing was deleted`,
    `to give up that backup, delete backups/${id} and spare/${id}`,
  );
}

function nullIfDamaged(error: unknown): null {
  if (error instanceof BackupError && error.kind === 'damaged') return null;
  throw error;
}
