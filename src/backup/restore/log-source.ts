/** The logs of a backup as a restore reads them: unchanged, or bridged where `scan` has found damage. */
import { Buffer } from 'node:buffer';
import { BackupError, DAMAGE, orFailure } from '../backup-error.ts';
import { readPartition } from '../batch-runs.ts';
import type { BatchRun } from '../batch-runs.ts';
import type { Chunk, PartitionBackup } from '../manifest.ts';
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

const chunksOf = ({ chunks, start }: PartitionBackup): readonly Chunk[] => chunks.filter(({ end }) => end > start);

export class LogSource {
  readonly scans = new Map<PartitionBackup, Scan>();
  /** A batch to append after the end of a log. */
  readonly repairs = new Map<PartitionBackup, Buffer>();
  readonly #repository: Repository;

  constructor(repository: Repository) {
    this.#repository = repository;
  }

  gaps(log: PartitionBackup): readonly Gap[] {
    return this.scans.get(log)?.gaps ?? [];
  }

  /** Reads the whole log. A chunk that fails only later stops the restore, so that the report stays true. */
  async scan(log: PartitionBackup, onChunk: (chunk: Chunk) => void): Promise<void> {
    const [gaps, bridge] = [[] as Gap[], new Bridge(log)];
    for (const chunk of chunksOf(log)) {
      const read = await orFailure(readChecked(this.#repository, chunk), DAMAGE);
      if (read instanceof BackupError)
        gaps.push({ first: Math.max(chunk.start, log.start), last: chunk.end - 1, cause: read.message });
      bridge.next(chunk, read instanceof BackupError ? null : read);
      onChunk(chunk);
    }
    this.scans.set(log, { gaps, bridge });
  }

  /** One run for each chunk that ends after `from`. */
  async *read(log: PartitionBackup, from = log.start): AsyncGenerator<BatchRun> {
    const gapEnds = new Set(this.gaps(log).map(({ last }) => last + 1));
    if (gapEnds.size === 0) return yield* readPartition(this.#repository, log, from);
    const bridge = new Bridge(log);
    for (const chunk of chunksOf(log)) {
      const batches = bridge.next(chunk, gapEnds.has(chunk.end) ? null : await this.#repository.read(chunk));
      if (chunk.end > from) yield { batches: Buffer.concat(batches), end: chunk.end };
    }
  }

  /** Those of the decided producers whose open transaction in this log may commit. */
  committable(log: PartitionBackup, producers: readonly number[]): readonly number[] {
    return producers.filter((id) => this.scans.get(log)?.bridge.doomed.has(id) !== true);
  }
}
