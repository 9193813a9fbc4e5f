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
  /** A list or the journal has it. */
  readonly isProven?: true;
}

interface Candidate extends IntactBatch {
  /** According to an entry that cannot be checked. */
  readonly listedEnd?: number | undefined;
}

export interface SegmentListener {
  /** Gets the number of bytes that are left out. */
  readonly onSkipped: (bytes: number) => void;
  /** Gets the entries whose batches are missing. */
  readonly onLost?: (entry: ListEntry) => void;
  /** Gets the files that are left out, because their list is another log's or they are. */
  readonly onForeign?: ((path: string) => void) | undefined;
}

/** Ascending. Rejects with the disk's error. */
export async function* segmentBatches(
  ports: ReadPorts,
  directory: string,
  bases: readonly Offset[],
  listener: SegmentListener,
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
      if (isAfterSkipped) listener.onSkipped(batch.bytes.length);
      else {
        term = batch.header.term;
        hasGaps ||= batch.header.base > batch.from;
        yield batch;
      }
    }
  }
  for (const [at, base] of bases.entries()) {
    const onLost = (entry: ListEntry): void => {
      if (entry.end <= (bases[at + 1] ?? Infinity)) listener.onLost?.(entry);
    };
    for await (const batch of fileBatches(ports, directory, base, { ...listener, onLost })) {
      ahead.push(batch);
      // With one, a term that has risen looks like a next one that has fallen.
      yield* judge(2);
    }
  }
  yield* judge(0);
}

async function* fileBatches(
  ports: ReadPorts,
  directory: string,
  base: Offset,
  { onSkipped, onLost, onForeign }: SegmentListener,
): AsyncGenerator<Candidate> {
  const path = `${directory}/${segmentFileName(base, 'log')}`;
  const file = await FileWindow.open(ports, path);
  try {
    const segment = { file, base, ends: await uncheckedEnds(ports, directory, base) };
    const { entries, isForeign } = await currentEntries(ports, directory, segment);
    if (isForeign) {
      onForeign?.(path);
      onSkipped(file.size);
      for (const entry of entries) onLost?.(entry);
      return;
    }
    let position = 0;
    let from: number = base;
    for (const entry of entries) {
      const { previous } = entry;
      if (position < previous.to) yield* unlistedBatches(segment, { position, from, to: previous.to }, onSkipped);
      const bytes = await listedBytes(file, entry);
      if (bytes === null) {
        onSkipped(Math.max(0, Math.min(entry.to, file.size) - previous.to));
        onLost?.(entry);
      } else yield { header: readBatchHeader(bytes, 0), bytes, from: previous.end, isProven: true };
      [position, from] = [entry.to, entry.end];
    }
    yield* unlistedBatches(segment, { position, from, to: file.size }, onSkipped);
  } finally {
    await file.close();
  }
}
