/** Reads and checks the chunks and indexes of a tier. Damage to one object is a `BackupError`; other failures are `StoreError`s. */
import { batchCrc } from '../../../storage/batch/index.ts';
import { describeStoreError, isStoreError, StoreError } from '../../platform/ports/index.ts';
import type { CryptoPort, ObjectStore } from '../../platform/ports/index.ts';
import { chunkKey, loadChunk, loadIndexCopy } from '../../tier/format/index.ts';
import type { BadObject, ObjectName, RangeIndex, TierChunk, TierPlace } from '../../tier/format/index.ts';
import { BackupError, orFailure } from '../backup-error.ts';
import { batchesIn } from '../batch-runs.ts';

export interface TierSource {
  /** Failed calls are not retried here. */
  readonly store: Pick<ObjectStore, 'location' | 'get' | 'list'>;
  readonly crypto: Pick<CryptoPort, 'sha256'>;
  /** An object that the store keeps refusing counts as lost. Otherwise it ends the command. */
  readonly skipsUnreadable?: boolean | undefined;
  readonly isInterrupted?: (() => boolean) | undefined;
}

export interface StoredChunk extends TierChunk {
  readonly place: TierPlace;
  readonly key: string;
  /** At its upload. A range that was uploaded again lacks the batches below it. */
  readonly logStart: number;
  /** Set if this stands for offsets that no index describes. It says why. */
  readonly absence?: string;
  /** No link leads to it from the newest index, so it may be of another history. */
  readonly isUnlinked?: true;
}

const SALVAGE_ADVICE = 'put back a copy of the object, or restore everything else with --salvage';

const SKIP_ADVICE = 'to give up its records, restore with --salvage --skip-unreadable';
/** In each finding about an object that may well be intact. */
export const UNREADABLE = 'an object stays unreadable';

export const orDamage = <T>(work: Promise<T>): Promise<T | BackupError> => orFailure(work, ['damaged', 'missing']);

export const isLinked = ({ absence, isUnlinked }: StoredChunk): boolean => absence === undefined && isUnlinked !== true;

export function storedChunks(index: RangeIndex): readonly StoredChunk[] {
  const place = { tierId: index.tierId, partition: index.partition };
  return index.chunks.map((chunk) => ({ ...chunk, place, logStart: index.logStart, key: chunkKey(place, chunk) }));
}

export function checkInterrupt({ isInterrupted }: TierSource): void {
  if (isInterrupted?.() === true) throw new BackupError('interrupted', 'interrupted', 'run the same command again');
}

const damaged = (key: string, problem: string): BackupError =>
  new BackupError('damaged', `${key} is damaged: it ${problem}`, SALVAGE_ADVICE);

/** Fails if the store refuses more than single objects. */
async function requireStore({ store }: TierSource): Promise<void> {
  const [marker] = (await store.list('markers')).objects;
  if (marker !== undefined) await store.get(marker.key, { bytesMax: marker.bytes });
}

async function onUnreadable(source: TierSource, error: unknown): Promise<never> {
  if (!isStoreError(error, 'failed', 'denied', 'unreachable')) throw error;
  await requireStore(source);
  if (source.skipsUnreadable === true)
    throw new BackupError('damaged', `${UNREADABLE}: ${describeStoreError(error)}`, SALVAGE_ADVICE);
  const next = [error.next, SKIP_ADVICE].filter(Boolean).join('; ');
  throw error.kind === 'failed'
    ? new BackupError('refused', `${UNREADABLE}: ${error.message}`, next)
    : new StoreError(error.kind, error.message, next, { cause: error });
}

async function loaded<Loaded extends { readonly kind: 'loaded' }>(
  source: TierSource,
  load: () => Promise<Loaded | BadObject>,
): Promise<Loaded> {
  checkInterrupt(source);
  const result = await load().catch((error: unknown) => onUnreadable(source, error));
  if (result.kind === 'loaded') return result;
  throw new BackupError(result.kind, result.reason, SALVAGE_ADVICE);
}

export async function readChunk(source: TierSource, chunk: StoredChunk): Promise<Buffer> {
  if (chunk.absence !== undefined)
    throw new BackupError('missing', chunk.absence, 'restore everything else with --salvage');
  return (await loaded(source, () => loadChunk(source, chunk.place, chunk))).contents;
}

/** Also checks that its batches are intact, and cover exactly its offsets. */
export async function readCheckedChunk(source: TierSource, chunk: StoredChunk): Promise<Buffer> {
  const contents = await readChunk(source, chunk);
  let next: number | null = null;
  for (const { header, bytes, end } of batchesIn(contents, chunk.key)) {
    const { baseOffset, crc } = header;
    const follows =
      next === null ? baseOffset <= Math.max(chunk.start, chunk.logStart) && end > chunk.start : baseOffset === next;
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
  copy: 0 | 1,
): Promise<RangeIndex> {
  return (await loaded(source, () => loadIndexCopy(source, place, name, copy))).index;
}

/** Reads either copy. The failure is `missing` only if both are. */
export async function readIndex(source: TierSource, place: TierPlace, name: ObjectName): Promise<RangeIndex> {
  const first = await orDamage(readIndexCopy({ ...source, skipsUnreadable: true }, place, name, 0));
  if (!(first instanceof BackupError)) return first;
  const second = await orDamage(readIndexCopy(source, place, name, 1));
  if (!(second instanceof BackupError)) return second;
  if (source.skipsUnreadable !== true && first.message.includes(UNREADABLE))
    throw new BackupError('refused', first.message, SKIP_ADVICE);
  const failure = second.kind === 'missing' ? first : second;
  throw new BackupError(failure.kind, `neither copy of an index can be read: ${failure.message}`, SALVAGE_ADVICE);
}
