/**
 * Writes the listed batches over a hole.
 *
 * They are the bytes that were there before the damage. So a crash leaves no more damage than there was, and
 * pages that `sendfile` has queued keep their contents.
 */
import { METADATA_GROUP, offset } from '../../raft/index.ts';
import { readBatchHeader } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { isDamage } from '../segment/damage.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { Segment } from '../segment/segment.ts';
import { SMALL_WRITE_BYTES } from '../space-account.ts';
import type { ListedCopies } from './listed-copies.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';

/** Appends wait for one write. */
export const WRITE_BYTES = 4 * 1024 * 1024;

/** The holes stay until a survey has read the batches back. */
export async function fillInPlace(target: RepairedLog, segment: Segment, copies: ListedCopies): Promise<void> {
  await target.holes.untilSteady();
  const { cuts } = target.holes;
  let run = { from: 0, to: 0, batches: [] as Buffer[] };
  const flush = async (next: number): Promise<void> => {
    if (run.to > run.from) await overwrite(target, segment, cuts, Buffer.concat(run.batches), run.from);
    run = { from: next, to: next, batches: [] };
  };
  for (const hole of segment.holes)
    for await (const { bytes, within } of copies.read(hole)) {
      if (bytes === null) continue;
      if (within.from !== run.to || run.to - run.from >= WRITE_BYTES) await flush(within.from);
      noteTimestamp(segment, readBatchHeader(bytes, 0));
      run.batches.push(bytes);
      run.to = within.to;
    }
  await flush(0);
}

/** Recovery and truncation cannot see the timestamps in a hole. */
export function noteTimestamp(segment: Segment, { end, maxTimestamp }: BatchHeader): void {
  if (maxTimestamp > (segment.largest?.timestamp ?? -1))
    segment.largest = { timestamp: maxTimestamp, offset: offset(end - 1) };
}

/** If a sector refuses the write, the read-back finds the hole again, and the segment is rewritten. */
export async function overwrite(
  target: RepairedLog,
  segment: Segment,
  cuts: number,
  bytes: Buffer,
  at: number,
): Promise<void> {
  const { disk } = target.environment.ports;
  const writeDurably = async (): Promise<void> => {
    const file = await disk.open(segment.path, 'create');
    try {
      await file.write([bytes], at);
      await file.datasync();
    } finally {
      await file.close();
    }
    await disk.syncDirectory(segment.directory);
  };
  let results: PromiseSettledResult<void>[] = [];
  await withSpace(target, segment, bytes.length, at, () =>
    target.holes.withoutHandle(segment, async () => {
      if (target.holes.cuts === cuts) results = await Promise.allSettled([writeDurably()]);
    }),
  );
  const [result] = results;
  if (result === undefined) throw new RepairAbandoned('the log was truncated or trimmed');
  if (result.status === 'rejected' && !isDamage(result.reason)) throw result.reason as Error;
}

/** Rejects with `SpaceRefused`. Consumers may need these batches to free the disk, so they can use half of the reserve. */
async function withSpace(
  { environment, log }: RepairedLog,
  segment: Segment,
  bytes: number,
  at: number,
  write: () => Promise<void>,
): Promise<void> {
  const { space, ports, journal } = environment;
  const window = await FileWindow.open(ports, segment.path);
  if (await window.use(() => isAllocated(window, at, at + bytes))) return write();
  const leftBytes = space.reserveBytes / 2 + (space.reserveBytes > 0 ? journal.files.missingSpareBytes : 0);
  if (log.group !== METADATA_GROUP) return space.writeAbove('repair', bytes, leftBytes, write);
  environment.charge(bytes);
  return write();
}

/** False if the file is missing or truncated, or may be sparse there. */
async function isAllocated(window: FileWindow, from: number, to: number): Promise<boolean> {
  return to <= window.size && !(await window.salvage(from, to)).includes(Buffer.alloc(SMALL_WRITE_BYTES));
}
