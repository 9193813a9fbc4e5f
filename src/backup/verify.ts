/** Reads every object of some backups and checks it down to the CRC of each batch. A shared chunk is read once. */
import { Buffer } from 'node:buffer';
import { batchCrc } from '../../storage/batch/index.ts';
import { BackupError, DAMAGE, orFailure } from './backup-error.ts';
import { batchesIn } from './batch-runs.ts';
import type { PlacedBatch } from './batch-runs.ts';
import { markedDigests, markKey } from './damage-marks.ts';
import { blobsOf, totalBytes } from './manifest.ts';
import type { Blob, Chunk, Manifest } from './manifest.ts';
import { isSameMark, markOf } from './partition-copy.ts';
import type { Repository } from './repository.ts';
import { warnOnFailure } from './repository-lock.ts';
import { forEachLimited } from './workers.ts';

export interface VerifyOptions {
  /** Default: all. */
  readonly ids?: readonly string[];
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
  /** Receives findings that cost no data. */
  readonly notice?: (text: string) => void;
}

export interface Verification {
  /** Oldest first. A backup that was pruned during the run is omitted. */
  readonly backups: readonly { readonly id: string; readonly problems: readonly string[] }[];
  readonly readBytes: number;
}

const PARALLEL_READS = 4;

/** An object that is damaged or cannot be read is a result. Other failures, such as an unreachable store, are thrown. */
const orDamage = <T>(work: Promise<T>): Promise<T | BackupError> => orFailure(work, [...DAMAGE, 'denied']);

/** Marks the damaged chunks, so that the next backup replaces them. */
export async function verifyBackups(
  repository: Repository,
  { ids, onProgress, notice = () => undefined }: VerifyOptions = {},
): Promise<Verification> {
  const chosen = ids ?? (await repository.ids());
  const blobs = new Map<string, Blob | Chunk>();
  const problems = new Map<string, readonly string[]>();
  for (const id of chosen) {
    const manifest = await orDamage(repository.manifest(id));
    if (manifest instanceof BackupError) problems.set(id, [manifest.message]);
    else for (const blob of blobsOf(manifest)) blobs.set(blob.digest, blob);
    if (manifest instanceof BackupError || manifest.version === undefined) continue;
    const spare = await orDamage(repository.spare(id));
    if (spare instanceof BackupError) notice(`spare/${id} is missing or damaged; only --salvage would use it`);
  }
  const damage = new Map<string, string>();
  const total = totalBytes([...blobs.values()]);
  let readBytes = 0;
  await forEachLimited([...blobs.values()], PARALLEL_READS, async (blob) => {
    const result = await orDamage(readChecked(repository, blob));
    if (result instanceof BackupError) damage.set(blob.digest, result.message);
    readBytes += blob.bytes;
    onProgress?.(readBytes, total);
  });
  // Reading the manifests again is cheaper than keeping them all in memory.
  for (const id of damage.size === 0 ? [] : chosen) {
    const manifest = await orDamage(repository.manifest(id));
    if (manifest instanceof BackupError) problems.set(id, [manifest.message]);
    // The chunks of a manifest that was unreadable at first have not been checked.
    else if (!problems.has(id)) problems.set(id, problemsOf(manifest, damage));
  }
  // This throws if the whole store has failed, and not just some objects.
  const remaining = new Set(await repository.ids());
  for (const id of await repository.ids('spare')) if (!remaining.has(id)) notice(lostManifestText(id));
  const { store } = repository;
  const marked = await markedDigests({ store, notice });
  const changed = [...blobs.keys()].filter((digest) => damage.has(digest) !== marked.has(digest));
  const marking = forEachLimited(changed, PARALLEL_READS, (digest) =>
    damage.has(digest) ? store.put(markKey(digest), Buffer.alloc(0)) : store.delete(markKey(digest)),
  );
  await warnOnFailure(
    { notice },
    'cannot mark the damaged chunks, so only `backup create --full` replaces them',
    marking,
  );
  return {
    backups: chosen.filter((id) => remaining.has(id)).map((id) => ({ id, problems: problems.get(id) ?? [] })),
    readBytes,
  };
}

export const lostManifestText = (id: string): string =>
  `backups/${id} is missing; --salvage can restore that backup from spare/${id}`;

/** The contents, checked down to the CRC of each batch. */
export async function readChecked(repository: Repository, blob: Blob | Chunk): Promise<Buffer> {
  const contents = await repository.read(blob);
  if (!('last' in blob)) return contents;
  const what = `chunk ${blob.digest}`;
  let previous: PlacedBatch | null = null;
  for (const batch of batchesIn(contents, what)) {
    const { baseOffset, crc } = batch.header;
    if (crc !== batchCrc(batch.bytes) || baseOffset < (previous?.end ?? 0) || batch.end <= blob.start)
      throw new BackupError('damaged', `${what} has an invalid batch at offset ${baseOffset}`);
    previous = batch;
  }
  if (previous === null || previous.end !== blob.end || !isSameMark(markOf(previous), blob.last))
    throw new BackupError('damaged', `${what} does not end with the batch that the manifest names`);
  return contents;
}

function problemsOf({ metadata, partitions }: Manifest, damage: ReadonlyMap<string, string>): readonly string[] {
  const problem = ({ digest }: Blob, what: string): readonly string[] =>
    damage.has(digest) ? [`${what}: ${damage.get(digest)}`] : [];
  return [
    ...problem(metadata, 'metadata'),
    ...partitions.flatMap(({ topic, index, chunks }) =>
      chunks.flatMap((chunk) => problem(chunk, `${topic}-${index}, offsets ${chunk.start} to ${chunk.end - 1}`)),
    ),
  ];
}
