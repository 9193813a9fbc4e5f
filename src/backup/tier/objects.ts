/** Reads and checks the chunks and indexes of a tier. Damage to one object is a `BackupError`; other failures are `StoreError`s. */
import { batchCrc } from '../../../storage/batch/index.ts';
import { isStoreError } from '../../platform/ports/index.ts';
import type { CryptoPort, ObjectStore } from '../../platform/ports/index.ts';
import { chunkKey, decodeIndex, INDEX_BYTES_MAX, indexKeys } from '../../tier/format/index.ts';
import type { ObjectName, RangeIndex, TierPlace } from '../../tier/format/index.ts';
import { BackupError, orFailure } from '../backup-error.ts';
import { batchesIn } from '../batch-runs.ts';
import type { LogChunk } from '../manifest.ts';

export interface TierSource {
  /** Failed calls are not retried here. */
  readonly store: Pick<ObjectStore, 'location' | 'get' | 'list'>;
  readonly crypto: Pick<CryptoPort, 'sha256'>;
  readonly isInterrupted?: (() => boolean) | undefined;
}

export interface StoredChunk extends LogChunk {
  readonly key: string;
  readonly maxTimestamp: number;
  /** Set if this stands for offsets that no index describes. It says why. */
  readonly absence?: string;
}

export const SALVAGE_ADVICE = 'put back a copy of the object, or restore everything else with --salvage';

export const orDamage = <T>(work: Promise<T>): Promise<T | BackupError> => orFailure(work, ['damaged', 'missing']);

export function storedChunks(index: RangeIndex): readonly StoredChunk[] {
  return index.chunks.map((chunk) => ({ ...chunk, key: chunkKey(index, chunk) }));
}

export function checkInterrupt({ isInterrupted }: TierSource): void {
  if (isInterrupted?.() === true) throw new BackupError('interrupted', 'interrupted', 'run the same command again');
}

const damaged = (key: string, problem: string): BackupError =>
  new BackupError('damaged', `${key} ${problem}`, SALVAGE_ADVICE);

async function readObject(source: TierSource, key: string, digest: string, bytesMax: number): Promise<Buffer> {
  checkInterrupt(source);
  const contents = await source.store.get(key, { bytesMax }).catch((error: unknown) => {
    if (isStoreError(error, 'missing')) throw new BackupError('missing', `${key} is missing`, SALVAGE_ADVICE);
    if (isStoreError(error, 'too-large')) throw damaged(key, `has more than ${bytesMax} bytes`);
    throw isStoreError(error, 'failed') ? damaged(key, `cannot be read: ${error.message}`) : error;
  });
  if ((await source.crypto.sha256(contents)).toString('hex') !== digest) throw damaged(key, 'fails its checksum');
  return contents;
}

export function readChunk(source: TierSource, { key, digest, bytes, absence }: StoredChunk): Promise<Buffer> {
  if (absence === undefined) return readObject(source, key, digest, bytes);
  return Promise.reject(new BackupError('missing', absence, 'restore everything else with --salvage'));
}

/** Also checks that its batches are intact, and cover exactly its offsets. */
export async function readCheckedChunk(source: TierSource, chunk: StoredChunk): Promise<Buffer> {
  const contents = await readChunk(source, chunk);
  let next: number | null = null;
  for (const { header, bytes, end } of batchesIn(contents, chunk.key)) {
    const { baseOffset, crc } = header;
    const follows = next === null ? baseOffset <= chunk.start && end > chunk.start : baseOffset === next;
    if (!follows) throw damaged(chunk.key, `has offset ${baseOffset} where ${next ?? chunk.start} is expected`);
    if (crc !== batchCrc(bytes)) throw damaged(chunk.key, `has an invalid batch at offset ${baseOffset}`);
    next = end;
  }
  if (next !== chunk.end) throw damaged(chunk.key, `ends at offset ${next ?? chunk.start} instead of ${chunk.end}`);
  return contents;
}

export async function readIndexCopy(
  source: TierSource,
  place: TierPlace,
  name: ObjectName,
  key: string,
): Promise<RangeIndex> {
  const decoded = decodeIndex(await readObject(source, key, name.digest, INDEX_BYTES_MAX));
  if (decoded.kind === 'invalid') throw damaged(key, `cannot be used: ${decoded.reason}`);
  const { index } = decoded;
  if (index.tierId === place.tierId && index.partition === place.partition && index.end === name.end) return index;
  throw damaged(key, `describes partition ${index.partition} of tier ${index.tierId} up to offset ${index.end}`);
}

/** Reads either copy. The failure is `missing` only if both are. */
export async function readIndex(source: TierSource, place: TierPlace, name: ObjectName): Promise<RangeIndex> {
  const failures: BackupError[] = [];
  for (const key of indexKeys(place, name)) {
    const index = await orDamage(readIndexCopy(source, place, name, key));
    if (!(index instanceof BackupError)) return index;
    failures.push(index);
  }
  const kind = failures.every((each) => each.kind === 'missing') ? 'missing' : 'damaged';
  throw new BackupError(kind, failures.map(({ message }) => message).join(', and '), SALVAGE_ADVICE);
}
