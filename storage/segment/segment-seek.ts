/**
 * Finding an offset in a segment by its sparse index, and not believing the index blindly.
 *
 * The entry found must lead to the batch that it names; if it does not, the index (a torn or stale file) is rebuilt
 * from the segment, and only what is wrong with the segment itself counts as damage.
 */
import { offset } from '../../raft/index.ts';
import { ListCursor, visitingListed } from '../batch-list/list-cursor.ts';
import { isHoleMark } from '../batch/index.ts';
import type { Boundary } from './batch-boundaries.ts';
import { BATCH_HEADER_BYTES, invalidBatchHeader, readBatchHeader } from './batch-header.ts';
import type { BatchHeader } from './batch-header.ts';
import { misplaced } from './batch-place.ts';
import { DamageError, orDamage } from './damage.ts';
import { loadIndex, rebuildIndex } from './segment-index.ts';
import type { IndexPorts } from './segment-index.ts';
import { walkBatches } from './segment-walk.ts';
import type { BatchVisitor } from './segment-walk.ts';
import { HOLE_MARK_REASON } from './segment.ts';
import type { Segment } from './segment.ts';
import type { TimeIndex } from './time-index.ts';

/** Where a batch begins, as close before `target` as the list or the index knows, and after all known holes below it. */
export async function seekBoundary(
  ports: IndexPorts,
  segment: Segment,
  target: number,
  indexIntervalBytes: number,
): Promise<Boundary> {
  if (segment.list !== null) {
    const { to, end } = (await new ListCursor(segment.list).seek(target))?.previous ?? segment.list.last;
    return { position: to, offset: offset(end) };
  }
  await loadIndex(ports, segment, indexIntervalBytes);
  const hole = segment.holes.findLast(({ end }) => end <= target);
  const floor = { position: hole?.to ?? 0, offset: hole?.end ?? segment.base };
  // An entry that is still wrong after a rebuild lies in damage. Earlier ones are tried at growing distances.
  for (let back = 0, relative = target - segment.base; ; back = 2 * back + 1) {
    const entry = segment.offsets.lookup(relative);
    if (entry === null || entry.position <= floor.position) return floor;
    const header = await orDamage(headerAt(ports, segment, entry.position));
    if (!(header instanceof Error) && header?.end === segment.base + entry.relative + 1)
      return { position: entry.position, offset: offset(header.base) };
    if (back > 0) relative = entry.relative - back;
    else if (!segment.isIndexPartial) await rebuildIndex(ports, segment, indexIntervalBytes);
  }
}

/** The first byte of the batch with this base offset, by headers alone. Null if it is not found. */
export async function seekBatch(
  ports: IndexPorts,
  segment: Segment,
  base: number,
  indexIntervalBytes: number,
): Promise<number | null> {
  let { position } = await seekBoundary(ports, segment, base, indexIntervalBytes);
  while (position < segment.intactUntil(position) && !segment.removed) {
    const header = await headerAt(ports, segment, position);
    if (header === null || header.base >= base) return header?.base === base ? position : null;
    position += header.bytes;
  }
  return null;
}

/**
 * Walks from {@link seekBoundary} of `target` to byte `to`. Rejects with {@link DamageError} at bytes that are no batch. With `log`,
 * it checks offsets too.
 */
export async function walkFromOffset(
  ports: IndexPorts,
  segment: Segment,
  target: number,
  to: number,
  indexIntervalBytes: number,
  visit: BatchVisitor,
  log?: { readonly hasGaps: boolean },
): Promise<void> {
  const start = await seekBoundary(ports, segment, target, indexIntervalBytes);
  const from = Math.min(start.position, to);
  let previousEnd: number = start.offset;
  const intact = Math.min(to, segment.intactUntil(from));
  const visitChecked = visitingListed(segment, visit);
  const end = await walkBatches(ports, segment.path, from, intact, (batch, source, at) => {
    if (isHoleMark(source, at)) throw new DamageError(segment.path, batch.position, HOLE_MARK_REASON);
    const reason = log === undefined ? null : misplaced(segment, batch.header, previousEnd, !log.hasGaps);
    if (reason !== null) throw new DamageError(segment.path, batch.position, reason);
    previousEnd = batch.header.end;
    return visitChecked(batch, source, at);
  });
  if (end.kind === 'bad') throw new DamageError(segment.path, end.position, end.reason);
  if (end.kind === 'end' && intact < to) throw new DamageError(segment.path, intact, 'the batch is damaged');
}

/** Looks an entry up in the time index. The index is rebuilt when the entry does not match its batch. */
export async function seekTime(
  ports: IndexPorts,
  segment: Segment,
  indexIntervalBytes: number,
  lookup: (times: TimeIndex) => ReturnType<TimeIndex['lookup']>,
): Promise<ReturnType<TimeIndex['lookup']>> {
  await loadIndex(ports, segment, indexIntervalBytes);
  const entry = lookup(segment.times);
  // Only entries that were read from a file can be wrong.
  if (entry === null || !segment.isFound) return entry;
  const target = segment.base + entry.relative;
  if (segment.holes.some(({ base, end }) => base <= target && target < end)) return null;
  let matches = false;
  await walkFromOffset(ports, segment, target, segment.bytes, indexIntervalBytes, ({ header }) => {
    matches = header.end === target + 1 && header.maxTimestamp === entry.timestamp;
    return header.end <= target;
  });
  if (!matches) await rebuildIndex(ports, segment, indexIntervalBytes);
  return lookup(segment.times);
}

async function headerAt(ports: IndexPorts, segment: Segment, position: number): Promise<BatchHeader | null> {
  const open = await ports.files.use(segment.path, 'write');
  try {
    const header = Buffer.allocUnsafe(BATCH_HEADER_BYTES);
    const got = await open.file.read(header, position);
    return got < BATCH_HEADER_BYTES || invalidBatchHeader(header, 0) !== null ? null : readBatchHeader(header, 0);
  } finally {
    open.release();
  }
}
