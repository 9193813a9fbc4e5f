/** Splits the result of a log read into its batches, without copying their bytes. */
import { present } from '../raft/index.ts';
import { readBatchHeader } from './batch/index.ts';
import type { BatchHeader } from './batch/index.ts';
import type { BatchRun, StoredBatch } from './replica-log.ts';

/** Views that are valid until the run is released. */
export function batchesOf({ buffers, positions }: Pick<BatchRun, 'buffers' | 'positions'>): Uint8Array[] {
  let buffer = 0;
  let at = 0;
  return positions.map(({ bytes }) => {
    while (at === buffers[buffer]?.length) {
      buffer += 1;
      at = 0;
    }
    at += bytes;
    return present(buffers[buffer], 'the bytes of a batch').subarray(at - bytes, at);
  });
}

/** Like {@link batchesOf}, with the headers that this node has already parsed. */
export function storedBatchesOf(run: Pick<BatchRun, 'batches' | 'buffers' | 'positions'>): readonly StoredBatch[] {
  if (run.batches !== undefined) return run.batches;
  return batchesOf(run).map((bytes, at) => ({
    position: present(run.positions[at], 'a position'),
    bytes,
    header: readBatchHeader(bytes),
    isFromLeader: false,
  }));
}

export function headerOf(batch: StoredBatch): BatchHeader {
  return batch.header ?? readBatchHeader(batch.bytes);
}
