/**
 * Loading, rebuilding and saving the indexes of a segment.
 *
 * The files are a cache of what the segment says. They are never synced: a missing, unreadable, torn or stale one is found
 * out (it does not decode, or its entries do not lead to their batches) and rebuilt from the segment.
 */
import { assert } from '../../raft/index.ts';
import type { GroupId } from '../../raft/index.ts';
import { visitingListed } from '../batch-list/list-cursor.ts';
import { DiskError } from '../disk.ts';
import type { Disk } from '../disk.ts';
import { asBuffer } from '../int64.ts';
import type { Warn } from '../open-store.ts';
import type { Clock } from '../clock.ts';
import { BATCH_HEADER_BYTES, readBatchHeader } from './batch-header.ts';
import { DamageError, orDamage } from './damage.ts';
import { decodeOffsetIndex, OffsetIndex } from './offset-index.ts';
import { removeIfThere } from './remove-file.ts';
import { segmentFileName } from './segment-name.ts';
import type { SegmentFileKind } from './segment-name.ts';
import { emptySummary, Segment } from './segment.ts';
import { walkBatches } from './segment-walk.ts';
import type { WalkPorts } from './segment-walk.ts';
import { decodeTimeIndex, TimeIndex } from './time-index.ts';

/** Bytes at the end of a segment that may lack index entries before it is worth walking over them. */
const UNINDEXED_BYTES_MAX = 64 * 1024;

export interface IndexPorts extends WalkPorts {
  /** See `StoreOptions.isPreview`. */
  readonly isPreview?: boolean | undefined;
  readonly disk: Disk;
  readonly clock: Pick<Clock, 'wallNow' | 'isProvisional'>;
  /** See `SegmentSummary.salt`. */
  readonly newSalt: () => number;
  /** Of the data directory. */
  readonly formatVersion: () => number;
  readonly warn?: Warn | undefined;
  /** See `StoreOptions`. */
  readonly isRepairable?: ((group: GroupId) => boolean) | undefined;
}

function indexPath(segment: Segment, kind: SegmentFileKind): string {
  return `${segment.directory}/${segmentFileName(segment.base, kind)}`;
}

/** Why a batch with this CRC is not the last one of the segment; null when it may be. */
export function unknownEnd({ lastCrc }: Pick<Segment, 'lastCrc'>, crc: number): string | null {
  return lastCrc === null || lastCrc === crc ? null : 'the last batch differs from the one that was written';
}

/**
 * The file has the batch at its end that is known to be there: before anything is read that may be another log's. Rejects with
 * {@link DamageError}, or the disk's error.
 */
export async function proveEnd(ports: IndexPorts, segment: Segment): Promise<void> {
  if (segment.isProven) return;
  // What is missing is told by who reads there.
  await compareEnd(ports, segment);
  segment.isProven = true;
}

/** {@link proveEnd} for a file that may have been replaced since, perhaps by a shorter one. */
export async function proveEndAgain(ports: IndexPorts, segment: Segment): Promise<void> {
  if (segment.endsInHole || (await compareEnd(ports, segment))) return;
  throw new DamageError(segment.path, segment.lastBatch, `the file is truncated; expected ${segment.bytes} bytes`);
}

/** False: the file ends before its last batch. */
async function compareEnd(ports: IndexPorts, segment: Segment): Promise<boolean> {
  const { cuts, lastBatch, bytes } = segment;
  const header = Buffer.allocUnsafe(BATCH_HEADER_BYTES);
  const open = await ports.files.use(segment.path, 'write');
  let got: number;
  try {
    got = await open.file.read(header, lastBatch);
  } finally {
    open.release();
  }
  // Written or cut meanwhile.
  if (segment.cuts !== cuts || segment.bytes !== bytes) return compareEnd(ports, segment);
  if (got < BATCH_HEADER_BYTES) return false;
  const reason = unknownEnd(segment, readBatchHeader(header, 0).crc);
  if (reason !== null) throw new DamageError(segment.path, lastBatch, reason);
  return true;
}

/** Makes the segment's indexes cover it from its beginning. */
export async function loadIndex(ports: IndexPorts, segment: Segment, indexIntervalBytes: number): Promise<void> {
  if (segment.indexedFrom === 0) return;
  await proveEnd(ports, segment);
  const upTo = segment.indexedFrom;
  // Too short for an entry. A restart would otherwise open two more files for each small log.
  if (upTo <= Math.min(indexIntervalBytes, UNINDEXED_BYTES_MAX))
    return adopt(segment, new OffsetIndex(), new TimeIndex());
  const offsets = await readOr(
    ports.disk,
    indexPath(segment, 'index'),
    (bytes) => decodeOffsetIndex(bytes, upTo),
    new OffsetIndex(),
  );
  const times = await readOr(ports.disk, indexPath(segment, 'timeindex'), decodeTimeIndex, new TimeIndex());
  // A checkpoint that a crash interrupted may have saved them with what was written since the last one, and is no more.
  times.truncate(segment.foundEnd - segment.base);
  const trusted = offsets.length > 0 && upTo - offsets.lastPosition <= UNINDEXED_BYTES_MAX;
  // Somebody may have done it, or cut the segment, while the files were read.
  if (segment.indexedFrom !== upTo) return loadIndex(ports, segment, indexIntervalBytes);
  if (!trusted && upTo > UNINDEXED_BYTES_MAX) return rebuildIndex(ports, segment, indexIntervalBytes, offsets);
  adopt(segment, offsets, times);
}

/**
 * Walks over the whole segment and makes its indexes anew; the files are written at the next save. Bytes that are no
 * batch end the index there and are no failure of its own: whoever reads them finds them. The `old` entries after such bytes
 * stay, because only they show where the damage ends.
 */
export async function rebuildIndex(
  ports: IndexPorts,
  segment: Segment,
  indexIntervalBytes: number,
  old: OffsetIndex = segment.offsets,
): Promise<void> {
  const { cuts } = segment;
  const upTo = segment.indexedFrom === 0 ? segment.bytes : segment.indexedFrom;
  const twin = new Segment(segment.directory, emptySummary(segment.base));
  let gapless = { bytes: 0, end: segment.base };
  const visit = visitingListed(segment, ({ header }) => {
    if (header.base < twin.end || header.end > segment.end) return false;
    twin.note(header, indexIntervalBytes);
    if (header.base === gapless.end) gapless = { bytes: twin.bytes, end: twin.end };
    return true;
  });
  await orDamage(walkBatches(ports, segment.path, 0, upTo, visit));
  if (segment.cuts !== cuts) return rebuildIndex(ports, segment, indexIntervalBytes);
  segment.isIndexPartial = twin.bytes < upTo;
  if (segment.isIndexPartial) {
    // In a damaged file, the batches after a jump in offsets may be a misplaced block.
    twin.offsets.truncate(gapless.bytes);
    twin.times.truncate(gapless.end - segment.base);
    for (const { relative, position } of old.between(gapless.bytes, upTo)) twin.offsets.add(relative, position);
  }
  if (segment.indexedFrom === 0) {
    // A rebuild of a distrusted index: entries added meanwhile lie behind `upTo` and are lost, which only costs time.
    segment.offsets = twin.offsets;
    segment.times = twin.times;
  } else if (segment.indexedFrom === upTo) adopt(segment, twin.offsets, twin.times);
  segment.indexSaved = false;
}

function adopt(segment: Segment, offsets: OffsetIndex, times: TimeIndex): void {
  offsets.join(segment.offsets);
  times.join(segment.times);
  segment.offsets = offsets;
  segment.times = times;
  segment.indexedFrom = 0;
}

/** Writes the index files whole. The index must be loaded. */
export async function saveIndex(disk: Disk, segment: Segment): Promise<void> {
  assert(segment.indexedFrom === 0, () => `the index of ${segment.path} is not loaded`);
  segment.indexSaved = true;
  await replaceFile(disk, indexPath(segment, 'index'), segment.offsets.encode());
  const times = new TimeIndex();
  times.join(segment.times);
  if (segment.largest !== null && segment.largest.timestamp >= 0) {
    times.add(segment.largest.timestamp, segment.largest.offset - segment.base);
  }
  await replaceFile(disk, indexPath(segment, 'timeindex'), times.encode());
}

/** Removes the index files, if there are any: the segment was cut, and entries behind the cut must not come back. */
export async function removeIndex(disk: Disk, segment: Segment): Promise<void> {
  segment.indexSaved = false;
  await removeIfThere(disk, indexPath(segment, 'index'));
  await removeIfThere(disk, indexPath(segment, 'timeindex'));
}

async function replaceFile(disk: Disk, path: string, bytes: Buffer): Promise<void> {
  const file = await disk.open(path, 'create');
  try {
    await file.truncate(0);
    if (bytes.length > 0) await file.write([bytes], 0);
  } finally {
    await file.close();
  }
}

async function readOr<T>(disk: Disk, path: string, decode: (bytes: Buffer) => T | string, otherwise: T): Promise<T> {
  try {
    const decoded = decode(asBuffer(await disk.readFile(path)));
    return typeof decoded === 'string' ? otherwise : decoded;
  } catch (error) {
    // What the disk cannot read any more can be made anew, like what is not there. The segment itself is another matter.
    if (error instanceof DiskError && (error.kind === 'missing' || error.kind === 'io')) return otherwise;
    throw error;
  }
}
