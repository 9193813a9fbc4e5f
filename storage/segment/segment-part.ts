/** Reads some bytes of one batch from its segment, for a caller that checks them itself. */
import { DiskError } from '../disk.ts';
import type { BatchPlace } from '../replica-log.ts';
import { DamageError } from './damage.ts';
import { segmentFor } from './segment-read.ts';
import { seekBatch } from './segment-seek.ts';
import type { SegmentSet } from './segment-set.ts';

/** Null unless the batch has been located, its file is open and the page cache has the bytes. */
export function readCachedPart(set: SegmentSet, place: BatchPlace, from: number, length: number): Buffer | null {
  const segment = segmentFor(set.segments, place.base);
  if (place.position === null || segment === undefined || segment.removed) return null;
  const open = set.ports.files.tryUse(segment.path);
  if (open === null) return null;
  const part = open.file.readIfCached?.(place.position + from, length) ?? null;
  open.release();
  return part;
}

/** Null if they cannot be read. The caller then reads the whole batch, which meets the same fault and reports it. */
export async function readPart(
  set: SegmentSet,
  place: BatchPlace,
  from: number,
  length: number,
): Promise<Buffer | null> {
  const segment = segmentFor(set.segments, place.base);
  if (segment === undefined || segment.removed) return null;
  try {
    place.position ??= await seekBatch(set.ports, segment, place.base, set.shape.indexIntervalBytes);
    if (place.position === null || segment.removed) return null;
    const open = await set.ports.files.use(segment.path, 'write');
    try {
      const part = Buffer.allocUnsafe(length);
      return (await open.file.read(part, place.position + from)) === length ? part : null;
    } finally {
      open.release();
    }
  } catch (error) {
    if (error instanceof DiskError || error instanceof DamageError) return null;
    throw error;
  }
}
