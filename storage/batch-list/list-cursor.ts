/** Compares a segment's bytes with its list. This is the only test of whether they are a batch. */
import { DamageError } from '../segment/damage.ts';
import type { BatchVisitor } from '../segment/segment-walk.ts';
import { HOLE_MARK_REASON } from '../segment/segment.ts';
import type { Segment } from '../segment/segment.ts';
import type { BatchList } from './batch-list.ts';
import { MARK_TERM, UNKNOWN_TERM } from './list-entries.ts';
import type { ListedBatch, ListEntry } from './list-entries.ts';
import type { ListColumn } from './list-file.ts';

/** Why the entry stands for a hole, or null if it is a batch's. */
export function whyNoBatch({ term }: ListEntry): string | null {
  if (term === MARK_TERM) return HOLE_MARK_REASON;
  return term === UNKNOWN_TERM ? 'the segment is damaged, and its batch list has no entry here' : null;
}

/** Why a batch with a valid CRC is not the listed one, or null. */
export function listFault(entry: ListEntry, { base, end, term, bytes, crc }: ListedBatch): string | null {
  if (entry.term < 0) return whyNoBatch(entry);
  if (crc !== entry.crc || bytes !== entry.bytes) return 'the batch differs from the one that was written';
  if (base !== entry.base || end !== entry.end) return `batch has offset ${base}, expected ${entry.base}`;
  return term === entry.term ? null : `batch has term ${term}, expected ${entry.term}`;
}

/** One per walk. In sequence, most calls return at once. */
export class ListCursor {
  readonly #list: BatchList;
  readonly #isUncached: boolean;
  #entries: readonly ListEntry[] = [];
  #next = 0;

  constructor(list: BatchList, isUncached = false) {
    this.#list = list;
    this.#isUncached = isUncached;
  }

  /** The entry that contains or follows this offset. */
  seek(from: number): Promise<ListEntry | undefined> {
    return this.#find('end', from);
  }

  /** The entry that contains this byte. */
  at(position: number): ListEntry | Promise<ListEntry | undefined> {
    if (this.#entries[this.#next]?.to === position) this.#next += 1;
    const entry = this.#entries[this.#next];
    return entry?.previous.to === position ? entry : this.#find('to', position);
  }

  /** {@link listFault} for the batch at this byte. */
  faultOf(batch: ListedBatch, position: number): string | null | Promise<string | null> {
    const compare = (entry: ListEntry | undefined): string | null =>
      entry?.previous.to === position ? listFault(entry, batch) : 'no batch is listed at this byte';
    const found = this.at(position);
    return found instanceof Promise ? found.then(compare) : compare(found);
  }

  async #find(column: ListColumn, value: number): Promise<ListEntry | undefined> {
    this.#entries = await this.#list.find(column, value, this.#isUncached);
    this.#next = 0;
    return this.#entries[0];
  }
}

/** Rejects with {@link DamageError} at a batch that the segment's list does not have. */
export function visitingListed({ list, path }: Segment, visit: BatchVisitor): BatchVisitor {
  if (list === null) return visit;
  const cursor = new ListCursor(list);
  return (batch, source, at) => {
    const onChecked = (fault: string | null): ReturnType<BatchVisitor> => {
      if (fault !== null) throw new DamageError(path, batch.position, fault);
      return visit(batch, source, at);
    };
    const fault = cursor.faultOf(batch.header, batch.position);
    return fault instanceof Promise ? fault.then(onChecked) : onChecked(fault);
  };
}
