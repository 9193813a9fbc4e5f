/**
 * Compares a segment's batches with its checksums. An intact batch with a possible offset and term may still be a misplaced block
 * of another log, or have moved within a gap.
 *
 * Entries are nearly always in order, so the next one or a binary search confirms a batch. Only a batch that these miss is
 * compared with all entries. One that no valid entry covers passes.
 */
import { offset } from '../../raft/index.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { termBefore } from '../segment/batch-place.ts';
import type { KnownTerms } from '../segment/batch-place.ts';
import type { ReadPorts } from '../segment/file-window.ts';
import { entryAt, FIELDS, isValidIn } from './checksum-entries.ts';
import type { ChecksumBlocks, ChecksumEntry, Fields } from './checksum-entries.ts';
import { segmentFileName } from '../segment/segment-name.ts';

const DIFFERS = 'the batch differs from the one that was written';

type CheckedBatch = Pick<BatchHeader, 'end' | 'crc' | 'term' | 'count'>;

/** These fields of a `SegmentSummary`. */
export interface CheckedSegment {
  readonly base: number;
  readonly end: number;
  readonly lastBatch: number;
  readonly lastCrc: number | null;
}

/** With offsets relative to the segment's. */
interface Sought extends CheckedBatch {
  readonly previousEnd: number;
  /** An entry with a higher `previousEnd` suggests that a batch is missing before this one. */
  readonly previousEndMax: number;
  readonly terms: KnownTerms | null;
}

type Fault = string | null;

/** One per walk. It knows the entries that existed when it was created. */
export class ChecksumCursor {
  /** Some batch was listed, but only with an invalid check. Both files may have been copied from elsewhere. */
  hasMetForeignEntry = false;
  readonly #ports: ReadPorts;
  readonly #segment: CheckedSegment;
  readonly #salt: number;
  readonly #file: ChecksumBlocks | null;
  readonly #unsaved: Fields;
  /** The entry after the one that last confirmed a batch. */
  #fields: Fields = [];
  #at = 0;
  /** No entry covers the offsets up to `to`, and none that is valid for batches of `term` those up to `invalidTo`. */
  #unlisted = { from: 0, to: 0, invalidTo: 0, term: 0 };

  constructor(ports: ReadPorts, segment: CheckedSegment, salt: number, file: ChecksumBlocks | null, unsaved: Fields) {
    this.#ports = ports;
    this.#segment = segment;
    this.#salt = salt;
    this.#file = file;
    this.#unsaved = unsaved;
  }

  /**
   * Why this is not the batch that was written after the one that ends at `previousEnd`, or null.
   * Without `terms`, only an entry of the batch's own term can contradict it.
   */
  faultOf(batch: CheckedBatch, previousEnd: number, terms: KnownTerms | null): Fault | Promise<Fault> {
    return this.#check(batch, previousEnd, previousEnd - this.#segment.base, terms);
  }

  /** Like {@link faultOf}, where the batch before it is damaged and ends at `floor` or later. */
  faultAfterHole(batch: CheckedBatch, floor: number, terms: KnownTerms | null): Fault | Promise<Fault> {
    return this.#check(batch, floor, Infinity, terms);
  }

  /** Whether an entry confirms the batch. */
  async lists(batch: CheckedBatch): Promise<boolean> {
    await this.faultAfterHole(batch, batch.end - 1, null);
    return this.#confirms(this.#fields, this.#at - FIELDS, batch.end - this.#segment.base, batch, Infinity);
  }

  #check(
    batch: CheckedBatch,
    previousEnd: number,
    previousEndMax: number,
    terms: KnownTerms | null,
  ): Fault | Promise<Fault> {
    const { base, lastBatch, lastCrc } = this.#segment;
    const end = batch.end - base;
    if (this.#confirms(this.#fields, this.#at, end, batch, previousEndMax)) return null;
    // A segment with one batch may have no file.
    if (lastBatch === 0 && lastCrc !== null)
      return batch.crc === lastCrc && batch.end === this.#segment.end ? null : DIFFERS;
    if (previousEnd - base >= this.#unlisted.from && end <= this.#unlisted.to) return null;
    const { crc, term, count } = batch;
    return this.#lookUp({ previousEnd: previousEnd - base, previousEndMax, end, crc, term, count, terms });
  }

  #confirms(fields: Fields, at: number, end: number, { crc, term }: CheckedBatch, previousEndMax: number): boolean {
    if (at >= fields.length || fields[at + 1] !== end || fields[at + 2] !== crc) return false;
    const entry = entryAt(fields, at);
    if (entry.previousEnd > previousEndMax || !isValidIn(this.#salt, term, entry)) return false;
    this.#fields = fields;
    this.#at = at + FIELDS;
    return true;
  }

  async #lookUp(sought: Sought): Promise<Fault> {
    const { end } = sought;
    const fields = end > (this.#unsaved[0] ?? Infinity) ? this.#unsaved : await this.#likelyBlock(end);
    let [low, high] = [0, fields.length / FIELDS];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((fields[middle * FIELDS + 1] ?? 0) < end) low = middle + 1;
      else high = middle;
    }
    if (this.#confirms(fields, low * FIELDS, end, sought, sought.previousEndMax)) return null;
    const { from, invalidTo, term } = this.#unlisted;
    if (sought.previousEnd < from || end > invalidTo || sought.term !== term) return this.#compareWithAll(sought);
    const nearest = entryAt(fields, low * FIELDS);
    this.hasMetForeignEntry ||= nearest.end === end && nearest.crc === sought.crc;
    return null;
  }

  async #likelyBlock(end: number): Promise<Fields> {
    const file = this.#file;
    if (file === null) return [];
    for (let low = 0, high = await file.count(this.#ports); low < high;) {
      const middle = (low + high) >>> 1;
      if (file.known(middle) === undefined) await file.fields(this.#ports, middle);
      const { from = 0, to = 0 } = file.known(middle) ?? {};
      if (to < end) low = middle + 1;
      else if (from >= end) high = middle;
      else return file.fields(this.#ports, middle);
    }
    return [];
  }

  /** The entry that covers a gap is that of the batch after the gap, whose term may be a later one. */
  #isValid(entry: ChecksumEntry, { term, terms }: Sought): boolean {
    if (isValidIn(this.#salt, term, entry)) return true;
    return terms !== null && isValidIn(this.#salt, termBefore(terms, this.#segment.base + entry.end), entry);
  }

  async #compareWithAll(sought: Sought): Promise<Fault> {
    const { previousEnd, end, crc, count } = sought;
    const met = { invalid: false, shifted: false, other: false, itself: false, predecessor: false };
    let [unlistedTo, invalidTo] = [Infinity, Infinity];
    const isConfirmedIn = (fields: Fields): boolean => {
      for (let at = 0; at < fields.length; at += FIELDS) {
        if (this.#confirms(fields, at, end, sought, sought.previousEndMax)) return true;
        const entry = entryAt(fields, at);
        met.invalid ||= entry.end === end && entry.crc === crc;
        if (entry.end > end) unlistedTo = Math.min(unlistedTo, entry.previousEnd);
        if (entry.end > end && entry.previousEnd < invalidTo && this.#isValid(entry, sought))
          invalidTo = entry.previousEnd;
        // Empty batches are too alike to be recognized at another offset.
        const isTwin = entry.crc === crc && count > 0 && previousEnd < entry.end && entry.end < end;
        const isCovered = entry.previousEnd < end && end <= entry.end;
        if ((isTwin || isCovered) && this.#isValid(entry, sought))
          met[entry.crc !== crc ? 'other' : entry.end === end ? 'itself' : 'shifted'] = true;
        met.predecessor ||= previousEnd < entry.end && entry.end < end;
      }
      return false;
    };
    if (isConfirmedIn(this.#unsaved)) return null;
    const file = this.#file;
    const blocks = (await file?.count(this.#ports)) ?? 0;
    for (let index = 0; file !== null && index < blocks; index += 1) {
      const { from = 0, to = Infinity } = file.known(index) ?? {};
      if (from >= end) [unlistedTo, invalidTo] = [Math.min(unlistedTo, from), Math.min(invalidTo, from)];
      else if (to > previousEnd && isConfirmedIn(await file.fields(this.#ports, index))) return null;
    }
    this.#unlisted = { from: end, to: unlistedTo, invalidTo, term: sought.term };
    // An entry that was written after a hole has the hole's end, which may lie in a gap.
    if (met.itself && !met.predecessor) return null;
    this.hasMetForeignEntry ||= met.invalid;
    if (!met.shifted && !met.other && !met.itself) return null;
    const name = segmentFileName(offset(this.#segment.base), 'checksums');
    return `the batch is intact, but ${name} lists ${met.shifted || met.itself ? 'it in another place' : 'another one at its offset'}`;
  }
}
