/** The marks by which `verify` tells `create` and `prune` which chunks are damaged: empty objects, named by the chunks' digests. */
import { BackupError, orFailure } from './backup-error.ts';
import type { LockOptions } from './repository-lock.ts';

export const markKey = (digest: string): string => `damaged/${digest}`;

/** Marks that another user wrote may be unreadable, which must not stop backups. */
export async function markedDigests({ store, notice }: Pick<LockOptions, 'store' | 'notice'>): Promise<Set<string>> {
  const marks = await orFailure(store.list('damaged'), ['store', 'denied']);
  if (!(marks instanceof BackupError))
    return new Set(marks.flatMap(({ key }) => /^damaged\/([0-9a-f]{64})$/.exec(key)?.[1] ?? []));
  notice?.(`cannot tell which chunks verify found damaged: ${marks.message}`);
  return new Set();
}
