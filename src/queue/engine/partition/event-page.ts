/** Reads one page of a subscription's events from the committed log, and notices what is missing there. */
import { byteCount } from '../../../../raft/index.ts';
import { isGapMark } from '../../../../storage/batch/index.ts';
import { headerOf, storedBatchesOf } from '../../../../storage/index.ts';
import type { StoredBatch } from '../../../../storage/index.ts';
import type { AttemptError, EventCursor, EventGap, EventPage, LoggedEvent } from '../../../message/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { readQueueControl } from './control-record.ts';
import type { StoredSubscription } from './partition-state.ts';
import { isPurged } from './purged-jobs.ts';
import { eventRuns } from './record-events.ts';
import type { EventRun } from './record-events.ts';
import { decodeOutcome, OUTCOME_SLOT } from './report-record.ts';
import type { Report } from './report-record.ts';

/** An estimate of an event without its value and error. */
const EVENT_BYTES = 256;

export interface EventSource {
  readonly partition: Partition;
  readonly stored: StoredSubscription;
  readonly wallNow: number;
}

export interface SizedPage extends EventPage {
  readonly bytes: number;
}

export function cursorAt({ partition, stored }: Omit<EventSource, 'wallNow'>, offset: number): EventCursor {
  return [offset, 0, partition.termAt(offset - 1) ?? -1, stored.id];
}

function gapPage(source: EventSource, reason: EventGap['reason'], from: number, end: number): SizedPage {
  const cursor = cursorAt(source, reason === 'truncated' ? from : end);
  return { gap: { reason, from, end }, events: [], cursor, bytes: 0 };
}

class PageBuilder {
  readonly #source: EventSource;
  readonly #bytesMax: number;
  readonly #events: LoggedEvent[] = [];
  /** The runs of one turn share their reports. */
  readonly #data = new Map<readonly Report[], ReadonlyMap<number, Uint8Array>>();
  #cursor: EventCursor;
  #bytes = 0;

  constructor(source: EventSource, cursor: EventCursor, bytesMax: number) {
    this.#source = source;
    this.#cursor = cursor;
    this.#bytesMax = bytesMax;
  }

  get page(): SizedPage {
    return { gap: null, events: this.#events, cursor: this.#cursor, bytes: this.#bytes };
  }

  /** False if the page is full before the end of the batch. */
  add(batch: StoredBatch): boolean {
    const [{ control, term }, { base, end }, { id }] = [headerOf(batch), batch.position, this.#source.stored];
    const [, seen] = this.#cursor;
    let count = 0;
    for (const run of control ? eventRuns(readQueueControl(batch.bytes), id) : []) {
      for (let offset = run.first + Math.max(0, seen - count); offset <= run.last; offset += 1) {
        if (this.#bytes >= this.#bytesMax) return false;
        this.#cursor = [base, count + offset - run.first + 1, term, id];
        this.#addEvent(run, offset);
      }
      count += run.last - run.first + 1;
    }
    this.#cursor = [end, 0, term, id];
    return true;
  }

  #addEvent({ type, cause, isFinal, reports }: EventRun, offset: number): void {
    const found = this.#dataOf(reports).get(offset);
    const data = found === undefined ? null : Buffer.from(found);
    const error = data !== null && type === 'failed' ? (JSON.parse(data.toString()) as AttemptError) : null;
    const value = data !== null && type !== 'failed' ? data.toString('base64') : null;
    this.#events.push({ type, offset, cause, isFinal, error, value, cursor: this.#cursor });
    this.#bytes += EVENT_BYTES + (value?.length ?? data?.length ?? 0);
  }

  /** By the offset of the job. */
  #dataOf(reports: readonly Report[]): ReadonlyMap<number, Uint8Array> {
    const known = this.#data.get(reports);
    if (known !== undefined) return known;
    const data = new Map(
      reports.flatMap((report) =>
        report.slot === OUTCOME_SLOT ? this.#keptResults(report) : [[report.first, report.data] as const],
      ),
    );
    this.#data.set(reports, data);
    return data;
  }

  /** The log also has results that have expired or were purged. */
  #keptResults({ first, expiresAt, data }: Report): (readonly [number, Uint8Array])[] {
    const { stored, wallNow } = this.#source;
    const { results, time } = decodeOutcome(data);
    if (expiresAt <= wallNow || isPurged(stored, 'completed', first, time)) return [];
    return results.map((result, at) => [first + at, result]);
  }
}

function pageOf(
  source: EventSource,
  cursor: EventCursor,
  batches: readonly StoredBatch[],
  bytesMax: number,
): SizedPage {
  const [[offset, seen, term], [first]] = [cursor, batches];
  if (first !== undefined && isGapMark(headerOf(first))) return gapPage(source, 'damaged', offset, first.position.end);
  // The read has checked only the records before the cursor.
  if (first !== undefined && seen > 0 && headerOf(first).term !== term)
    return gapPage(source, 'truncated', offset, offset + 1);
  const builder = new PageBuilder(source, cursor, bytesMax);
  for (const batch of batches) if (isGapMark(headerOf(batch)) || !builder.add(batch)) break;
  return builder.page;
}

/**
 * Null if this node cannot read the log at present.
 * @param bytesMax of the events. The last one may exceed it.
 */
export async function readEventPage(
  source: EventSource,
  cursor: EventCursor,
  logBytesMax: number,
  bytesMax: number,
): Promise<SizedPage | null> {
  const [{ partition }, [offset, seen, term]] = [source, cursor];
  const view = { term: null, lastFetchedTerm: term < 0 ? null : term };
  const read = await partition.read(offset, byteCount(logBytesMax), true, view);
  if (read.kind === 'offset-out-of-range' && offset < read.logStart)
    return gapPage(source, 'deleted', offset, read.logStart);
  if (read.kind === 'offset-out-of-range' || read.kind === 'diverged') {
    const kept = Math.min(offset, read.kind === 'diverged' ? read.end : partition.highWatermark);
    return gapPage(source, 'truncated', kept, offset + Math.min(seen, 1));
  }
  if (read.kind !== 'read') return null;
  try {
    return pageOf(source, cursor, read.run === null ? [] : storedBatchesOf(read.run), bytesMax);
  } finally {
    read.run?.release();
  }
}
