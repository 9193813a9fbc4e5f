/**
 * The life of a coordinator's state: it belongs to (partition, term).
 *
 * ```
 *  loading ──log start … termStart replayed──▶ active ──term over──▶ closed
 *    14          ├── not readable ──▶ failed: 15                       16
 *                └── too large for the heap ──▶ withheld: 15, and loading again once there is room
 * ```
 *
 * The log is read once everything before the term is committed. What the log calls back after `close` has no effect.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { ERROR_CODES } from '../../kafka-wire/index.ts';
import type { CoordinatorMemory } from './coordinator-memory.ts';
import type { PartitionLog, RecordRun } from './partition-log.ts';

export const WITHHELD_STATE_REMEDY = 'restart the node with more memory, or delete other groups or topics';

/** The heap is checked whenever the state has grown by this much. */
const CHECK_BYTES = 64 << 10;
const RETRY = millis(5000);
/** A load that failed is repeated once this many times what it had reached would fit. */
const RETRY_FACTOR = 1.25;

export interface PartitionTermOptions {
  readonly log: PartitionLog;
  readonly clock: Clock;
  readonly sink: LogSink;
  /** What is loaded, for log lines: `groups`. */
  readonly subject: string;
  readonly memory: CoordinatorMemory;
  /** Of what has been read. */
  readonly chargedBytes: () => number;
  /** Forget all that has been read. */
  readonly onDropped: () => void;
  /** The next batch of the log, in order. */
  readonly onRun: (run: RecordRun) => void;
  /** Everything was read: serve. Returns what to tell of it. */
  readonly onActive: () => Readonly<Record<string, number>>;
  /** The term is over; called once. */
  readonly onClosed: () => void;
}

export class PartitionTerm {
  readonly #options: PartitionTermOptions;
  #condition: 'loading' | 'active' | 'failed' | 'closed' = 'loading';
  #isWithheld = false;
  #timer: ReturnType<Clock['setTimer']> | null = null;

  constructor(options: PartitionTermOptions) {
    this.#options = options;
  }

  get condition(): 'loading' | 'active' | 'failed' | 'closed' {
    return this.#condition;
  }

  /** Its condition stays `loading`. */
  get isWithheld(): boolean {
    return this.#isWithheld;
  }

  /** Begins to read the log. */
  start(): void {
    const { log } = this.#options;
    log.whenCommitted(log.termStart, (settlement) => {
      if (settlement === 'lost') return this.close();
      this.#load().then(
        () => undefined,
        (error: unknown) => this.#failed(error),
      );
    });
  }

  async #load(): Promise<void> {
    const { log, clock, sink, subject, onRun, onActive, memory, chargedBytes } = this.#options;
    const begun = clock.now();
    let checkedBytes = 0;
    for await (const run of log.readCommitted(log.logStart(), log.termStart)) {
      if (this.#condition !== 'loading') return;
      onRun(run);
      if (chargedBytes() < checkedBytes + CHECK_BYTES) continue;
      checkedBytes = chargedBytes();
      if (memory.isHeapExhausted()) return this.#withhold();
    }
    if (this.#condition !== 'loading') return;
    this.#condition = 'active';
    this.#isWithheld = false;
    const told = onActive();
    const { partition, term } = log;
    sink.log('debug', `${subject} loaded`, { partition, term, ...told, milliseconds: clock.now() - begun });
  }

  #withhold(): void {
    const { log, sink, subject, chargedBytes, onDropped } = this.#options;
    const neededBytes = chargedBytes() * RETRY_FACTOR;
    onDropped();
    if (!this.#isWithheld)
      sink.log('error', `${subject} stay offline: the heap is too small for them`, {
        partition: log.partition,
        next: WITHHELD_STATE_REMEDY,
      });
    this.#isWithheld = true;
    this.#retry(neededBytes);
  }

  #retry(neededBytes: number): void {
    const { clock, memory } = this.#options;
    this.#timer = clock.setTimer(RETRY, () => (memory.fitsHeap(neededBytes) ? this.start() : this.#retry(neededBytes)));
  }

  /** The replica goes offline or changes its leader after this. */
  #failed(error: unknown): void {
    if (this.#condition !== 'loading') return;
    this.#condition = 'failed';
    this.#isWithheld = false;
    const { log, sink, subject } = this.#options;
    const reason = error instanceof Error ? error.message : String(error);
    sink.log('error', `${subject} cannot be loaded`, { partition: log.partition, reason });
  }

  /** 0 when requests can be served; else the error to answer with. */
  unavailable(): number {
    switch (this.#condition) {
      case 'loading':
        return ERROR_CODES[this.#isWithheld ? 'COORDINATOR_NOT_AVAILABLE' : 'COORDINATOR_LOAD_IN_PROGRESS'].code;
      case 'active':
        return 0;
      case 'failed':
        return ERROR_CODES.COORDINATOR_NOT_AVAILABLE.code;
      case 'closed':
        return ERROR_CODES.NOT_COORDINATOR.code;
    }
  }

  close(): void {
    if (this.#condition === 'closed') return;
    this.#condition = 'closed';
    this.#timer?.cancel();
    this.#options.onClosed();
  }
}
