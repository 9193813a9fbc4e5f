/**
 * Finishes a ledger whose recovery stopped at a hole. The replica votes and replicates meanwhile, so the hole can be filled by a peer,
 * truncated by the leader or replaced by a snapshot. Nothing above the ledger is acknowledged, read or proposed.
 */
import { byteCount, offset } from '../../raft/index.ts';
import { batchesOf } from '../../storage/index.ts';
import type { ReplicaLog } from '../../storage/index.ts';
import { positionOf } from '../replication/replica/index.ts';
import type { Guard } from './guard.ts';
import type { Ledger } from './ledger.ts';

const READ_BYTES = byteCount(1 << 20);

export class LedgerReplay {
  /** The ledger has seen the batches below this offset. Infinity: it sees each one as it is appended. */
  end: number;
  readonly #log: ReplicaLog;
  readonly #ledger: Ledger;
  #moves = 0;

  constructor(log: ReplicaLog, ledger: Ledger, end: number) {
    this.#log = log;
    this.#ledger = ledger;
    this.end = end < log.logEnd ? end : Infinity;
  }

  get isDone(): boolean {
    return this.end === Infinity;
  }

  /** After a truncation, or when a snapshot has supplied the facts below `end`. */
  continueAt(end: number): void {
    if (this.isDone) return;
    this.#moves += 1;
    this.end = end;
  }

  /** Rejects with the log's failure, or when `guard` stops. */
  async run(guard: Guard, onProgress: () => void): Promise<void> {
    const log = this.#log;
    while (!this.isDone) {
      const moves = this.#moves;
      const run = await guard.wait(
        log.read(offset(this.end), { end: log.logEnd, bytesMax: READ_BYTES, atLeastOne: true, waitsForSpace: true }),
      );
      if (moves === this.#moves) {
        for (const bytes of batchesOf(run)) this.#ledger.append({ position: positionOf(bytes), bytes });
        this.end = run.positions.at(-1)?.end ?? this.end;
      }
      run.release();
      if (this.end >= log.logEnd) this.end = Infinity;
      onProgress();
    }
  }
}
