/** Reads a stretch of a plain topic for a share group, and leaves out what is never delivered: markers and aborted transactions. */
import { byteCount } from '../../../raft/index.ts';
import { readBatchHeader } from '../../../storage/batch/index.ts';
import type { Partition, PartitionRead } from '../../partition/index.ts';
import type { Grant, Receipt } from '../engine/machine/index.ts';
import { addRange } from './share-consumer.ts';
import type { AcquiredRange, Acquisition } from './share-consumer.ts';

export interface DataBatch {
  readonly base: number;
  /** One past its last offset. */
  readonly end: number;
  readonly bytes: Uint8Array;
}

/** Offsets from `from` to below `end` that are in none of the batches hold nothing to deliver. */
export interface LogWindow {
  readonly from: number;
  readonly end: number;
  readonly batches: readonly DataBatch[];
}

/** Null if the partition cannot be read here any more. The window is empty until its records are downloaded from the store. */
export async function readWindow(
  partition: Partition,
  from: number,
  bytesMax: number,
  readCommitted: boolean,
  groupId: string,
): Promise<LogWindow | null> {
  const reader = { name: `share group ${groupId}`, neverWaits: true };
  const view = {
    term: null,
    lastFetchedTerm: null,
    isolation: readCommitted ? 'committed' : 'uncommitted',
    reader,
  } as const;
  const read = await partition.read(from, byteCount(bytesMax), true, view);
  if (read.kind === 'offset-out-of-range' && from < read.logStart) return { from, end: read.logStart, batches: [] };
  if (read.kind === 'tier-unavailable') return { from, end: from, batches: [] };
  if (read.kind !== 'read') return null;
  return { from, end: read.run?.positions.at(-1)?.end ?? Math.max(from, read.end), batches: dataBatches(read) };
}

function dataBatches({ run, aborted }: PartitionRead): readonly DataBatch[] {
  const batches: DataBatch[] = [];
  for (const buffer of run?.buffers ?? []) {
    for (let at = 0; at < buffer.length;) {
      const { baseOffset: base, lastOffsetDelta, size, ...header } = readBatchHeader(buffer, at);
      const isAborted =
        header.transactional &&
        aborted?.some(
          ({ producerId, firstOffset, markerOffset }) =>
            producerId === header.producerId && firstOffset <= base && base < markerOffset,
        ) === true;
      if (!header.control && !isAborted && header.recordCount > 0)
        batches.push({ base, end: base + lastOffsetDelta + 1, bytes: buffer.subarray(at, at + size) });
      at += size;
    }
  }
  return batches;
}

/** Finds the batches of acquired records. `missing`: records that have left the log since their first delivery. */
export function locate(
  grants: readonly Grant[],
  window: LogWindow,
): { readonly acquisition: Acquisition; readonly missing: readonly Receipt[] } {
  const batches = new Set<Uint8Array>();
  const ranges: AcquiredRange[] = [];
  const missing: Receipt[] = [];
  let index = 0;
  for (const { first, last, token, attempts } of grants.toSorted((one, other) => one.first - other.first)) {
    for (let offset = first; offset <= last;) {
      const batch = window.batches[index];
      if (batch !== undefined && batch.end <= offset) index += 1;
      else if (batch === undefined || batch.base > offset) {
        missing.push({ offset, token });
        offset += 1;
      } else {
        batches.add(batch.bytes);
        addRange(ranges, offset, Math.min(last, batch.end - 1), attempts);
        offset = batch.end;
      }
    }
  }
  return { acquisition: { batches: [...batches], ranges }, missing };
}
