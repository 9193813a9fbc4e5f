/** Copies one partition of a cut into chunks. Chunk boundaries depend only on the batches, so a repeated copy uploads nothing. */
import { Buffer } from 'node:buffer';
import { batchCrc } from '../../storage/batch/index.ts';
import type { CutBatches, CutPartition } from '../client/index.ts';
import { BackupError } from './backup-error.ts';
import { batchesIn } from './batch-runs.ts';
import type { PlacedBatch } from './batch-runs.ts';
import type { BatchMark, Blob, Chunk } from './manifest.ts';
import { inBackground } from './workers.ts';

export interface CopyPorts {
  readonly chunkBytes: number;
  read(from: number): Promise<CutBatches>;
  upload(contents: Buffer): Promise<Blob>;
}

export const markOf = ({ header }: PlacedBatch): BatchMark => ({
  offset: header.baseOffset,
  term: header.term,
  crc: header.crc,
});
export const isSameMark = (left: BatchMark, right: BatchMark): boolean =>
  left.offset === right.offset && left.term === right.term && left.crc === right.crc;

/**
 * Appends to `chunks` until they reach the end of the cut. One upload overlaps the reads for the next.
 * Returns false if the log does not continue the chunks that were passed in (see chunk-reuse.ts).
 */
export async function copyPartition(partition: CutPartition, chunks: Chunk[], ports: CopyPorts): Promise<boolean> {
  const kept = chunks.at(-1);
  const writer = new ChunkWriter(chunks, kept?.end ?? partition.logStart, ports);
  let expected = kept?.last ?? null;
  let position = kept === undefined ? partition.logStart : kept.end - 1;
  try {
    for await (const batches of readBatches(partition, position, ports)) {
      for (const batch of batches) {
        const { baseOffset, recordCount, hasDeleteHorizon } = batch.header;
        if (expected !== null) {
          if (!isSameMark(markOf(batch), expected)) return false;
          expected = null;
        } else {
          if (kept !== undefined && (baseOffset !== position || recordCount < batch.end - baseOffset)) return false;
          // A restored log would drop this tombstone in its first compaction, when a consumer may have just read the kept value.
          if (kept !== undefined && hasDeleteHorizon) return false;
          if (!writer.fits(batch)) await writer.flush();
          writer.add(batch);
        }
        position = batch.end;
      }
    }
    if (kept !== undefined && (expected !== null || position < partition.end)) return false;
    await writer.flush();
    return true;
  } finally {
    await writer.drain();
  }
}

/** Reads a chunk's offsets again. Null if the log no longer has as many bytes there. The caller compares the digest. */
export async function rereadChunk(
  partition: CutPartition,
  chunk: Chunk,
  ports: Pick<CopyPorts, 'read'>,
): Promise<Buffer | null> {
  if (chunk.start < partition.logStart || chunk.end > partition.end) return null;
  const parts: Buffer[] = [];
  let size = 0;
  for await (const batches of readBatches(partition, chunk.start, ports)) {
    for (const { bytes, end } of batches) {
      parts.push(bytes);
      size += bytes.length;
      if (end >= chunk.end || size >= chunk.bytes) return size === chunk.bytes ? Buffer.concat(parts) : null;
    }
  }
  return null;
}

/** The checked batches of each read. */
async function* readBatches(
  partition: CutPartition,
  start: number,
  ports: Pick<CopyPorts, 'read'>,
): AsyncGenerator<readonly PlacedBatch[]> {
  const name = `partition ${partition.index} of ${partition.topic}`;
  for (let from = start; from < partition.end;) {
    const { records, next } = await ports.read(from);
    const batches = [
      ...batchesIn(Buffer.from(records.buffer, records.byteOffset, records.length), `${name} at offset ${from}`),
    ];
    const corrupt = batches.find(({ header, bytes }) => header.crc !== batchCrc(bytes));
    if (corrupt !== undefined)
      throw new BackupError(
        'damaged',
        `the batch at offset ${corrupt.header.baseOffset} in ${name} fails its CRC`,
        'see `flotilla doctor`',
      );
    if (next <= from || batches.some(({ end }) => end <= from || end > Math.min(next, partition.end)))
      throw new BackupError(
        'refused',
        `the leader of ${name} answered a read at offset ${from} with batches outside the cut`,
      );
    yield batches;
    from = next;
  }
}

class ChunkWriter {
  readonly #chunks: Chunk[];
  readonly #ports: CopyPorts;
  #start: number;
  #batches: PlacedBatch[] = [];
  #bytes = 0;
  #upload: Promise<unknown> = Promise.resolve();

  constructor(chunks: Chunk[], start: number, ports: CopyPorts) {
    this.#chunks = chunks;
    this.#start = start;
    this.#ports = ports;
  }

  fits({ bytes }: PlacedBatch): boolean {
    return this.#bytes + bytes.length <= this.#ports.chunkBytes;
  }

  add(batch: PlacedBatch): void {
    this.#batches.push(batch);
    this.#bytes += batch.bytes.length;
  }

  /** Waits for the previous upload, and starts the next. */
  async flush(): Promise<void> {
    await this.drain();
    const last = this.#batches.at(-1);
    if (last === undefined) return;
    const place = { start: this.#start, end: last.end, last: markOf(last) };
    const contents = Buffer.concat(this.#batches.map(({ bytes }) => bytes));
    this.#upload = inBackground(this.#ports.upload(contents).then((blob) => this.#chunks.push({ ...blob, ...place })));
    this.#start = last.end;
    this.#batches = [];
    this.#bytes = 0;
  }

  async drain(): Promise<void> {
    await this.#upload;
  }
}
