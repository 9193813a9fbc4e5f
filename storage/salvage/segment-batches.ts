/**
 * The intact batches in a log's directory, without its group record.
 *
 * A batch's CRC covers neither its offset nor its term. Where `.batches` covers its bytes, the entry decides. Any other batch must
 * agree with its neighbours.
 */
import { present } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import type { ListEntry } from '../batch-list/list-entries.ts';
import { readBatchHeader } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { ReadPorts } from '../segment/file-window.ts';
import { segmentFileName } from '../segment/segment-name.ts';
import { currentEntries, listedBytes } from './current-entries.ts';
import { uncheckedEnds, unlistedBatches } from './unlisted-batches.ts';

export interface IntactBatch {
  readonly header: BatchHeader;
  readonly bytes: Buffer;
  /** No record is missing between this offset and the batch. */
  readonly from: number;
}

interface Candidate extends IntactBatch {
  readonly isProven?: true;
  /** According to an entry that cannot be checked. */
  readonly listedEnd?: number | undefined;
}

/**
 * @param onSkipped gets the number of bytes that are left out
 * @param onLost gets the entries whose batches are missing
 */
export async function* segmentBatches(
  ports: ReadPorts,
  directory: string,
  bases: readonly Offset[],
  onSkipped: (bytes: number) => void,
  onLost?: (entry: ListEntry) => void,
): AsyncGenerator<IntactBatch> {
  let [term, hasGaps, isAfterSkipped] = [0, false, false];
  const ahead: Candidate[] = [];
  const fits = ({ header, from, isProven, listedEnd }: Candidate): boolean => {
    if (isProven) return true;
    const next = ahead[0]?.header;
    const isAboveLater =
      next !== undefined && next.term >= term && ahead.every((each) => each.header.term < header.term);
    if (header.term < term || isAboveLater) return false;
    if (listedEnd === header.end) return true;
    // It outweighs an unchecked entry only if it continues its predecessor, and the entry's offsets have no room.
    if (listedEnd !== undefined)
      return (
        header.base === from && (listedEnd < header.end || (next === undefined ? !hasGaps : listedEnd > next.base))
      );
    if (header.base === from) return true;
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
  for (const [at, base] of bases.entries())
    for await (const batch of fileBatches(ports, directory, base, onSkipped, (entry) => {
      if (entry.end <= (bases[at + 1] ?? Infinity)) onLost?.(entry);
    })) {
      ahead.push(batch);
      // With one, a term that has risen looks like a next one that has fallen.
      yield* judge(2);
    }
  yield* judge(0);
}

async function* fileBatches(
  ports: ReadPorts,
  directory: string,
  base: Offset,
  onSkipped: (bytes: number) => void,
  onLost: (entry: ListEntry) => void,
): AsyncGenerator<Candidate> {
  const file = await FileWindow.open(ports, `${directory}/${segmentFileName(base, 'log')}`);
  try {
    const segment = { file, base, ends: await uncheckedEnds(ports, directory, base) };
    let position = 0;
    let from: number = base;
    for (const entry of await currentEntries(ports, directory, segment)) {
      const { previous } = entry;
      if (position < previous.to) yield* unlistedBatches(segment, { position, from, to: previous.to }, onSkipped);
      const bytes = await listedBytes(file, entry);
      if (bytes === null) {
        onSkipped(Math.max(0, Math.min(entry.to, file.size) - previous.to));
        onLost(entry);
      } else yield { header: readBatchHeader(bytes, 0), bytes, from: previous.end, isProven: true };
      [position, from] = [entry.to, entry.end];
    }
    yield* unlistedBatches(segment, { position, from, to: file.size }, onSkipped);
  } finally {
    await file.close();
  }
}
