/**
 * The finished messages that a subscription keeps for `queue.history`. The rows say where the log stores them.
 *
 * Like the rest of the state it is a function of the log and reads no clock. A change that finishes a message and has a mark adds
 * it, with the mark as its finish time. A `forget` entry or a replayed copy removes it.
 */
import { present } from '../../../../raft/index.ts';
import { Table } from '../index-store/index.ts';
import type { Decoder, Encoder, Pager, Row, TableRoot } from '../index-store/index.ts';
import { CAUSE_CODES, storedBytesOf } from './run.ts';
import type { Run } from './run.ts';
import { CAUSES } from './types.ts';
import type { Cause, Change } from './types.ts';

/** Consecutive messages of one batch that were finished together. */
export interface FinishedRun extends Readonly<
  Pick<Run, 'first' | 'last' | 'cause' | 'attempts' | 'location' | 'size'>
> {
  readonly finishedAt: number;
  /** 0 unless the messages were delayed when they were finished. */
  readonly dueAt: number;
  /** From the last delivery to the acknowledgement; 0: not known. */
  readonly runMs: number;
  /** Null unless they were forwarded, and the row records why. */
  readonly forwardCause: Cause | null;
}

/** A place in the order of finishing. */
export interface HistoryPosition {
  readonly time: number;
  readonly offset: number;
}

const ROW_WIDTH = 9;
/** The cell of the cause also holds the cause of forwarding and the run time. */
const CAUSE_BASE = 128;

function rowOf({
  first,
  last,
  finishedAt,
  cause,
  forwardCause,
  runMs,
  attempts,
  dueAt,
  location,
  size,
}: FinishedRun): Row {
  const details = (forwardCause === null ? 0 : CAUSE_CODES[forwardCause]) + CAUSE_BASE * runMs;
  return [
    last,
    0,
    last - first,
    finishedAt,
    CAUSE_CODES[cause] + CAUSE_BASE * details,
    attempts,
    dueAt,
    location,
    size,
  ];
}

function runOf([
  last = 0,
  ,
  span = 0,
  finishedAt = 0,
  code = 0,
  attempts = 0,
  dueAt = 0,
  location = 0,
  size = 0,
]: Row): FinishedRun {
  const forwardCode = Math.floor(code / CAUSE_BASE) % CAUSE_BASE;
  return {
    first: last - span,
    last,
    finishedAt,
    cause: present(CAUSES[code % CAUSE_BASE], 'a cause'),
    forwardCause: forwardCode === 0 ? null : present(CAUSES[forwardCode], 'a cause'),
    runMs: Math.floor(code / CAUSE_BASE ** 2),
    attempts,
    dueAt,
    location,
    size,
  };
}

export class History {
  readonly #runs: Table;
  /** (finish time, last offset) and (location, last offset). */
  readonly #byTime: Table;
  readonly #byLocation: Table;
  #bytes: number;

  /** `saved` reads what {@link save} wrote. */
  constructor(pager: Pager, saved?: Decoder) {
    const root = (): TableRoot => [saved?.number() ?? 0, saved?.number() ?? 0];
    this.#runs = new Table(pager, ROW_WIDTH, root());
    this.#byTime = new Table(pager, 2, root());
    this.#byLocation = new Table(pager, 2, root());
    this.#bytes = saved?.number() ?? 0;
  }

  save(encoder: Encoder): void {
    for (const { root } of [this.#runs, this.#byTime, this.#byLocation]) for (const part of root) encoder.number(part);
    encoder.number(this.#bytes);
  }

  destroy(): void {
    for (const table of [this.#runs, this.#byTime, this.#byLocation]) table.clear();
  }

  /** Stored bytes of its messages. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The log must be kept from here on. Infinity if the history is empty. */
  get firstLocation(): number {
    return this.#byLocation.seek()?.[0] ?? Infinity;
  }

  /** Infinity if the history is empty. */
  get oldestTime(): number {
    return this.#byTime.seek()?.[0] ?? Infinity;
  }

  /** The run that contains `offset`, or else the next one. */
  from(offset: number): FinishedRun | null {
    const row = this.#runs.seek(offset);
    return row && runOf(row);
  }

  at(offset: number): FinishedRun | null {
    const run = this.from(offset);
    return run !== null && run.first <= offset ? run : null;
  }

  /** The newest run before a position, cut to that position. */
  before({ time, offset }: HistoryPosition): FinishedRun | null {
    const straddling = this.at(offset);
    if (straddling?.finishedAt === time && straddling.first < offset) return { ...straddling, last: offset - 1 };
    const entry = this.#byTime.seekBefore(time, offset);
    return entry && present(this.from(entry[1] ?? 0), 'the run of a history entry');
  }

  /** The position of the last of the oldest `runsMax` runs that were finished before `time`; null if there is none. */
  oldest(time: number, runsMax: number): HistoryPosition | null {
    let found: HistoryPosition | null = null;
    for (let runs = 0; runs < runsMax; runs += 1) {
      const entry: Row | null = this.#byTime.seek(found?.time ?? 0, (found?.offset ?? -1) + 1);
      const [finishedAt = Infinity, last = 0] = entry ?? [];
      if (finishedAt >= time) break;
      found = { time: finishedAt, offset: last };
    }
    return found;
  }

  add(run: Run, { cause, mark: finishedAt, runMs }: Change): void {
    const { first, last, state, mark, attempts, location, size } = run;
    const forwardCause = cause === 'forwarded' && runMs !== undefined ? run.cause : null;
    this.#insert({
      first,
      last,
      finishedAt,
      cause,
      forwardCause,
      runMs: runMs ?? 0,
      attempts,
      dueAt: state === 'delayed' ? mark : 0,
      location,
      size,
    });
  }

  /** Removes the messages up to and including a position. Replicas may have split the same messages into different runs. */
  forget({ time, offset }: HistoryPosition): void {
    for (let entry = this.#byTime.seek(); entry !== null; entry = this.#byTime.seek()) {
      const run = present(this.from(entry[1] ?? 0), 'the run of a history entry');
      if (run.finishedAt > time || (run.finishedAt === time && run.first > offset)) return;
      this.#cut(run, run.first, run.finishedAt < time ? run.last : Math.min(run.last, offset));
    }
  }

  remove(offset: number): void {
    const run = this.at(offset);
    if (run !== null) this.#cut(run, offset, offset);
  }

  #insert(run: FinishedRun): void {
    this.#runs.put(rowOf(run));
    this.#byTime.put([run.finishedAt, run.last]);
    this.#byLocation.put([run.location, run.last]);
    this.#bytes += storedBytesOf(run);
  }

  #cut(run: FinishedRun, first: number, last: number): void {
    this.#bytes -= (last - run.first + 1) * run.size;
    if (last < run.last) this.#runs.put(rowOf({ ...run, first: last + 1 }));
    else {
      this.#runs.delete(run.last, 0);
      this.#byTime.delete(run.finishedAt, run.last);
      this.#byLocation.delete(run.location, run.last);
    }
    if (run.first < first) this.#insert({ ...run, last: first - 1 });
  }
}
