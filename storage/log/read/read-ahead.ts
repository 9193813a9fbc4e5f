/** Reads that were started before a sequential reader asked for them. One per store, so that their memory is bounded. */
import type { BatchRun, ReadLimit } from '../../replica-log.ts';
import type { ReadHint, SegmentRun } from '../../segment/segment-run.ts';

const READS_MAX = 8;

/** A hint must not be taken after its log was truncated or its files were moved. */
export class ReadAhead {
  /** Oldest first. A read is null if it failed; the reader then repeats it and gets the error itself. */
  readonly #reads = new Map<ReadHint, Promise<SegmentRun | null>>();

  start(hint: ReadHint, read: Promise<SegmentRun>): void {
    const [oldest] = this.#reads.keys();
    if (oldest !== undefined && this.#reads.size >= READS_MAX) this.#reads.delete(oldest);
    this.#reads.set(
      hint,
      Promise.allSettled([read]).then(([result]) => (result.status === 'fulfilled' ? result.value : null)),
    );
  }

  /** Null if nothing was read ahead from `hint` that keeps to `limit`. */
  async take(hint: ReadHint, limit: ReadLimit): Promise<SegmentRun | null> {
    const read = this.#reads.get(hint);
    this.#reads.delete(hint);
    const found = (await read) ?? null;
    if (found === null || fits(found.run, limit)) return found;
    found.run.release();
    return null;
  }
}

function fits({ positions, bytes }: BatchRun, limit: ReadLimit): boolean {
  const last = positions.at(-1);
  if (last === undefined || last.end > limit.end) return false;
  return bytes <= limit.bytesMax || (limit.atLeastOne && positions.length === 1);
}
