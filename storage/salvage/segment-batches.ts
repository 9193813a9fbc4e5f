/**
 * The intact batches in a log's directory, without its group record.
 *
 * A batch's CRC covers neither its offset nor its term. So it must also agree with `.batches` or `.checksums`, where
 * that lists it, and with its
 * neighbours.
 */
import { present } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { LIST_ENTRY_BYTES } from '../batch-list/list-entries.ts';
import { listPath } from '../batch-list/list-file.ts';
import type { ReadPorts } from '../segment/file-window.ts';
import { checksumsPath } from '../unlisted/batch-checksums.ts';
import { isDistinctive } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { ENTRY_BYTES } from '../unlisted/checksum-entries.ts';
import { FileWindow } from '../segment/file-window.ts';
import { segmentFileName } from '../segment/segment-name.ts';
import { RELATIVE_MAX } from '../segment/segment.ts';
import { readRemains } from './journal-batches.ts';
import { nextBatch } from './next-batch.ts';

/** Several batches have this CRC, or none. */
const AMBIGUOUS = -1;

export interface IntactBatch {
  readonly header: BatchHeader;
  readonly bytes: Buffer;
  /** No record is missing between this offset and the batch. */
  readonly from: number;
}

interface Candidate extends IntactBatch {
  /** Null: the list says nothing about it. */
  readonly isListed: boolean | null;
}

/** @param onSkipped gets the number of bytes that are left out */
export async function* segmentBatches(
  ports: ReadPorts,
  directory: string,
  bases: readonly Offset[],
  onSkipped: (bytes: number) => void,
): AsyncGenerator<IntactBatch> {
  let [term, hasGaps, isAfterSkipped] = [0, false, false];
  const ahead: Candidate[] = [];
  const fits = ({ header, from, isListed }: Candidate): boolean => {
    const next = ahead[0]?.header;
    const isAboveLater =
      next !== undefined && next.term >= term && ahead.every((each) => each.header.term < header.term);
    if (header.term < term || isAboveLater) return false;
    if (isListed !== null || header.base === from) return isListed ?? true;
    return header.base > from && (next === undefined ? hasGaps : header.end <= next.base);
  };
  function* judge(keptAhead: number): Generator<IntactBatch> {
    while (ahead.length > keptAhead) {
      const found = present(ahead.shift(), 'a batch');
      const batch = isAfterSkipped ? { ...found, from: found.header.base } : found;
      isAfterSkipped = !fits(batch);
      if (isAfterSkipped) onSkipped(batch.bytes.length);
      else {
        term = batch.header.term;
        hasGaps ||= batch.header.base > batch.from;
        yield batch;
      }
    }
  }
  for (const base of bases)
    for await (const batch of fileBatches(ports, directory, base, onSkipped)) {
      ahead.push(batch);
      // With one, a term that has risen looks like a next one that has fallen.
      yield* judge(2);
    }
  yield* judge(0);
}

/** The end offsets of the listed batches, by CRC. The entries' own checks need the salt in the lost group record. */
async function listedEnds(ports: ReadPorts, directory: string, base: Offset): Promise<ReadonlyMap<number, number>> {
  const list = await readRemains(ports, listPath(directory, base));
  const bytes = list.length > 0 ? list : await readRemains(ports, checksumsPath(directory, base));
  const [size, endAt, crcAt] = list.length > 0 ? [LIST_ENTRY_BYTES, 8, 16] : [ENTRY_BYTES, 4, 8];
  const ends = new Map<number, number>();
  for (let at = 0; at + size <= bytes.length; at += size) {
    const [end, crc] = [base + bytes.readUInt32BE(at + endAt), bytes.readUInt32BE(at + crcAt)];
    ends.set(crc, (ends.get(crc) ?? end) === end ? end : AMBIGUOUS);
  }
  return ends;
}

async function* fileBatches(
  ports: ReadPorts,
  directory: string,
  base: Offset,
  onSkipped: (bytes: number) => void,
): AsyncGenerator<Candidate> {
  const ends = await listedEnds(ports, directory, base);
  const facts = {
    mayHold: ({ end }: BatchHeader): boolean => end > base && end - 1 - base <= RELATIVE_MAX,
    isListed: ({ crc, end }: BatchHeader): boolean => ends.get(crc) === end,
  };
  const file = await FileWindow.open(ports, `${directory}/${segmentFileName(base, 'log')}`);
  try {
    for (let position = 0, from: number | null = base; position < file.size;) {
      const header = await file.batchAt(position, file.size);
      if (typeof header === 'string' || !facts.mayHold(header)) {
        const next = await nextBatch(file, position, facts);
        onSkipped(next - position);
        [position, from] = [next, null];
        continue;
      }
      const listed = isDistinctive(header) ? (ends.get(header.crc) ?? AMBIGUOUS) : AMBIGUOUS;
      // One that continues its predecessor outweighs an entry that cannot be checked.
      const isListed = listed === AMBIGUOUS || header.base === from ? null : listed === header.end;
      yield { header, bytes: Buffer.from(file.view(position, header.bytes)), from: from ?? header.base, isListed };
      [position, from] = [position + header.bytes, header.end];
    }
  } finally {
    await file.close();
  }
}
