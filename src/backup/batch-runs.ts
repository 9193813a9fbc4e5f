/** Reads the batches of a backed-up partition, and walks over runs of batches without decoding their records. */
import { BATCH_HEADER_SIZE, nextBatch, readBatchHeader } from '../../storage/batch/index.ts';
import type { BatchHeader } from '../../storage/batch/index.ts';
import { BackupError } from './backup-error.ts';
import type { ChunkedLog, ChunkOf } from './manifest.ts';
import { inBackground } from './workers.ts';

export interface PlacedBatch {
  readonly header: BatchHeader;
  readonly bytes: Buffer;
  /** One past its last offset. */
  readonly end: number;
}

/** Checks the framing but not the CRCs. `what` names the run in errors. */
export function* batchesIn(run: Buffer, what: string): Generator<PlacedBatch> {
  for (let at = 0; at < run.length;) {
    const next = nextBatch(run, at);
    if (next.kind !== 'batch' || next.size < BATCH_HEADER_SIZE)
      throw new BackupError('damaged', `${what} has no whole batch at byte ${at}`);
    const header = readBatchHeader(run, at);
    yield { header, bytes: run.subarray(at, at + next.size), end: header.baseOffset + header.lastOffsetDelta + 1 };
    at += next.size;
  }
}

/** Consecutive whole batches. The first may begin before the offset that was asked for. */
export interface BatchRun {
  readonly batches: Buffer;
  /** One past the last offset of the last batch. */
  readonly end: number;
}

/** Yields the batches that end after `from`, one chunk at a time, while it reads the next chunk. */
export async function* readPartition<Log extends ChunkedLog>(
  repository: { read(chunk: ChunkOf<Log>): Promise<Buffer> },
  partition: Log,
  from = partition.start,
): AsyncGenerator<BatchRun> {
  const chunks = partition.chunks.filter(({ end }) => end > from);
  let ahead: Promise<Buffer> | undefined;
  for (const [at, chunk] of chunks.entries()) {
    const contents = await (ahead ?? repository.read(chunk));
    const next = chunks[at + 1];
    if (next !== undefined) ahead = inBackground(repository.read(next));
    let skipped = 0;
    for (const { bytes, end } of batchesIn(contents, `chunk ${chunk.digest}`)) {
      if (end > from) break;
      skipped += bytes.length;
    }
    yield { batches: contents.subarray(skipped), end: chunk.end };
  }
}
