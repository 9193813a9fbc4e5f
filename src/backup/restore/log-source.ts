/** The logs of a backup or a tier as a restore reads them: unchanged, or bridged where `scan` has found damage. */
import { Buffer } from 'node:buffer';
import { BackupError, DAMAGE, orFailure } from '../backup-error.ts';
import { readPartition } from '../batch-runs.ts';
import type { BatchRun } from '../batch-runs.ts';
import type { ChunkedLog, ChunkOf, PartitionBackup } from '../manifest.ts';
import type { Repository } from '../repository.ts';
import { readChecked } from '../verify.ts';
import { Bridge } from './bridge.ts';
import type { OffsetRange } from './bridge.ts';

export interface Gap extends OffsetRange {
  readonly cause: string;
}

export interface Scan {
  readonly gaps: readonly Gap[];
  /** At the end of the log. */
  readonly bridge: Bridge;
}

/** Both calls fail with a `BackupError` for a damaged chunk. */
export interface ChunkReader<Log extends ChunkedLog> {
  read(chunk: ChunkOf<Log>): Promise<Buffer>;
  /** Also checks each batch. */
  readChecked(chunk: ChunkOf<Log>): Promise<Buffer>;
}

const chunksOf = <Log extends ChunkedLog>({ chunks, start }: Log): readonly ChunkOf<Log>[] =>
  chunks.filter(({ end }) => end > start);

export function backupSource(repository: Repository): LogSource {
  return new LogSource({
    read: (chunk) => repository.read(chunk),
    readChecked: (chunk) => readChecked(repository, chunk),
  });
}

export class LogSource<Log extends ChunkedLog = PartitionBackup> {
  readonly scans = new Map<Log, Scan>();
  /** A batch to append after the end of a log. */
  readonly repairs = new Map<Log, Buffer>();
  readonly #reader: ChunkReader<Log>;

  constructor(reader: ChunkReader<Log>) {
    this.#reader = reader;
  }

  gaps(log: Log): readonly Gap[] {
    return this.scans.get(log)?.gaps ?? [];
  }

  /** Reads the whole log. A chunk that fails only later stops the restore, so that the report stays true. */
  async scan(log: Log, onChunk: (chunk: ChunkOf<Log>) => void): Promise<void> {
    const [gaps, bridge] = [[] as Gap[], new Bridge(log)];
    for (const chunk of chunksOf(log)) {
      const read = await orFailure(this.#reader.readChecked(chunk), DAMAGE);
      if (read instanceof BackupError)
        gaps.push({ first: Math.max(chunk.start, log.start), last: chunk.end - 1, cause: read.message });
      bridge.next(chunk, read instanceof BackupError ? null : read);
      onChunk(chunk);
    }
    this.scans.set(log, { gaps, bridge });
  }

  /** One run for each chunk that ends after `from`. */
  async *read(log: Log, from = log.start): AsyncGenerator<BatchRun> {
    const gapEnds = new Set(this.gaps(log).map(({ last }) => last + 1));
    if (gapEnds.size === 0) return yield* readPartition(this.#reader, log, from);
    const bridge = new Bridge(log);
    for (const chunk of chunksOf(log)) {
      const batches = bridge.next(chunk, gapEnds.has(chunk.end) ? null : await this.#reader.read(chunk));
      if (chunk.end > from) yield { batches: Buffer.concat(batches), end: chunk.end };
    }
  }

  /** Those of the decided producers whose open transaction in this log may commit. */
  committable(log: Log, producers: readonly number[]): readonly number[] {
    return producers.filter((id) => this.scans.get(log)?.bridge.doomed.has(id) !== true);
  }
}
