/** The batches in bytes that no valid entry of a list covers. */
import type { Offset } from '../../raft/index.ts';
import { LIST_ENTRY_BYTES } from '../batch-list/list-entries.ts';
import { listPath } from '../batch-list/list-file.ts';
import { isDistinctive } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import type { FileWindow, ReadPorts } from '../segment/file-window.ts';
import { RELATIVE_MAX } from '../segment/segment.ts';
import { checksumsPath } from '../unlisted/batch-checksums.ts';
import { ENTRY_BYTES } from '../unlisted/checksum-entries.ts';
import { readRemains } from './journal-batches.ts';
import { nextBatch } from './next-batch.ts';

export interface FoundSegment {
  readonly file: FileWindow;
  readonly base: Offset;
  /** End offsets by CRC. Undefined: several batches have it. */
  readonly ends: ReadonlyMap<number, number | undefined>;
}

interface UnlistedBatch {
  readonly header: BatchHeader;
  readonly bytes: Buffer;
  readonly position: number;
  readonly from: number;
  readonly listedEnd: number | undefined;
}

/** From the entries that cannot be checked without the group record: those of `.checksums`, or the only one of a list. */
export async function uncheckedEnds(ports: ReadPorts, directory: string, base: Offset): Promise<FoundSegment['ends']> {
  const list = await readRemains(ports, listPath(directory, base));
  if (list.length === LIST_ENTRY_BYTES) return new Map([[list.readUInt32BE(16), base + list.readUInt32BE(8)]]);
  const bytes = await readRemains(ports, checksumsPath(directory, base));
  const ends = new Map<number, number | undefined>();
  for (let at = 0; at + ENTRY_BYTES <= bytes.length; at += ENTRY_BYTES) {
    const [end, crc] = [base + bytes.readUInt32BE(at + 4), bytes.readUInt32BE(at + 8)];
    ends.set(crc, !ends.has(crc) || ends.get(crc) === end ? end : undefined);
  }
  return ends;
}

/** Between the bytes `position` and `to`. The batch before them ends at offset `from`. */
export async function* unlistedBatches(
  { file, base, ends }: FoundSegment,
  range: { readonly position: number; readonly to: number; readonly from: number },
  onSkipped?: (bytes: number) => void,
): AsyncGenerator<UnlistedBatch> {
  const facts = {
    mayHold: ({ end }: BatchHeader): boolean => end > base && end - 1 - base <= RELATIVE_MAX,
    isListed: ({ crc, end }: BatchHeader): boolean => ends.get(crc) === end,
  };
  const to = Math.min(range.to, file.size);
  for (let { position } = range, from: number | null = range.from; position < to;) {
    const header = await file.batchAt(position, to);
    if (typeof header === 'string' || !facts.mayHold(header)) {
      const next = Math.min(to, await nextBatch(file, position, facts));
      onSkipped?.(next - position);
      [position, from] = [next, null];
      continue;
    }
    // A torn write has zeroed its offset, which no CRC covers.
    if (header.base === 0 && position > 0) {
      onSkipped?.(header.bytes);
      [position, from] = [position + header.bytes, null];
      continue;
    }
    const listedEnd = isDistinctive(header) ? ends.get(header.crc) : undefined;
    yield {
      header,
      bytes: Buffer.from(file.view(position, header.bytes)),
      position,
      from: from ?? header.base,
      listedEnd,
    };
    [position, from] = [position + header.bytes, header.end];
  }
}
