/** Finds the deduplication headers of a batch in its bytes, without decoding its records. */
import { VarintCursor } from '../../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../../storage/batch/index.ts';
import { HEADER_LIMITS, HEADERS, readOptions } from '../../../message/index.ts';
import type { IdHash } from './id-hash.ts';
import { JOB_SPAN, RESUMED_JOB_SPAN } from './id-rows.ts';
import type { RowWriter } from './id-rows.ts';

/** A batch that has passed the checks of a produce request. */
export interface ScannedBatch {
  readonly header: BatchHeader;
  /** The decompressed records. */
  readonly body: Uint8Array;
}

/** `only`: every record has a valid deduplication id and no other header. */
export type IdUse = 'none' | 'some' | 'only';

const ID = Buffer.from(HEADERS.dedupeId);
const WINDOW = Buffer.from(HEADERS.dedupeWindow);
const DEBOUNCE = Buffer.from(HEADERS.debounce);
const JOB_ID = Buffer.from(HEADERS.jobId);
const RESUMED_JOB_ID = Buffer.from(HEADERS.resumedJobId);
/** The end of both names. */
const ANY_JOB_ID = Buffer.from('job-id');

function isAt(bytes: Uint8Array, at: number, length: number, name: Uint8Array): boolean {
  if (length !== name.length) return false;
  for (let index = length - 1; index >= 0; index -= 1) if (bytes[at + index] !== name[index]) return false;
  return true;
}

/** Stands on one record at a time. Of a repeated header, the last one counts. */
class Scanner {
  offsetDelta = -1;
  headers = 0;
  /** -1: the record has no id. */
  idAt = -1;
  idLength = 0;
  /** Null unless the id is a job id. */
  jobSpan: number | null = null;
  /** Of the value of the window or debounce header; -1: there is none. */
  spanAt = -1;
  spanLength = 0;
  isDebounced = false;
  readonly #cursor: VarintCursor;

  constructor(body: Uint8Array) {
    this.#cursor = new VarintCursor(body, 0, body.length);
  }

  skip(): void {
    this.#cursor.skip(this.#cursor.varint());
  }

  next(): void {
    const cursor = this.#cursor;
    const { bytes } = cursor;
    cursor.varint();
    cursor.skip(1);
    cursor.varlong();
    this.offsetDelta = cursor.varint();
    cursor.skip(Math.max(cursor.varint(), 0));
    cursor.skip(Math.max(cursor.varint(), 0));
    this.headers = cursor.varint();
    this.idAt = -1;
    this.spanAt = -1;
    this.isDebounced = false;
    for (let left = this.headers; left > 0; left -= 1) {
      const keyLength = cursor.varint();
      const keyAt = cursor.position;
      cursor.skip(keyLength);
      const length = Math.max(cursor.varint(), 0);
      if (isAt(bytes, keyAt, keyLength, ID)) {
        this.idAt = cursor.position;
        this.idLength = length;
        this.jobSpan = null;
      } else if (isAt(bytes, keyAt, keyLength, JOB_ID) || isAt(bytes, keyAt, keyLength, RESUMED_JOB_ID)) {
        this.idAt = cursor.position;
        this.idLength = length;
        this.jobSpan = keyLength === JOB_ID.length ? JOB_SPAN : RESUMED_JOB_SPAN;
      } else if (isAt(bytes, keyAt, keyLength, WINDOW) || isAt(bytes, keyAt, keyLength, DEBOUNCE)) {
        this.spanAt = cursor.position;
        this.spanLength = length;
        this.isDebounced = keyLength === DEBOUNCE.length;
      }
      cursor.skip(length);
    }
  }
}

export function idUseOf({ body, header }: ScannedBatch): IdUse {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
  if (!bytes.includes(ID) && !bytes.includes(ANY_JOB_ID)) return 'none';
  const scanner = new Scanner(body);
  let isOnly = header.recordCount === header.lastOffsetDelta + 1;
  let hasIds = false;
  for (let index = 0; index < header.recordCount && (isOnly || !hasIds); index += 1) {
    scanner.next();
    const { idAt, idLength, headers, offsetDelta } = scanner;
    hasIds ||= idAt >= 0;
    isOnly &&= idAt >= 0 && headers === 1 && offsetDelta === index && scanner.jobSpan === null;
    isOnly &&= idLength > 0 && idLength <= HEADER_LIMITS.keyBytes;
  }
  return isOnly ? 'only' : hasIds ? 'some' : 'none';
}

export interface ClaimSource {
  readonly hash: IdHash;
  readonly jobHash: IdHash;
  readonly partition: number;
  /** For messages without a window of their own. */
  readonly windowMs: number;
}

/** Appends an id row for each message with an id from offset `from` to below `end`. */
export function appendClaims(
  { body, header }: ScannedBatch,
  from: number,
  end: number,
  { hash, jobHash, partition, windowMs }: ClaimSource,
  rows: RowWriter,
): void {
  const scanner = new Scanner(body);
  const row = { hashA: 0, hashB: 0, hashC: 0, time: Math.max(header.maxTimestamp, 0), span: 0, partition, offset: 0 };
  let span = { text: body.subarray(0, 0), ms: windowMs };
  for (let offset = header.baseOffset; offset < from; offset += 1) scanner.skip();
  for (let offset = from; offset < end; offset += 1) {
    scanner.next();
    const { idAt, idLength, spanAt, spanLength, isDebounced, jobSpan } = scanner;
    if (idAt < 0) continue;
    if (spanAt >= 0 && !isAt(body, spanAt, spanLength, span.text)) {
      const text = body.subarray(spanAt, spanAt + spanLength);
      const { dedupeWindow = windowMs } = readOptions([{ key: HEADERS.dedupeWindow, value: text }]).options;
      span = { text, ms: Math.ceil(dedupeWindow) };
    }
    if (jobSpan === null) hash.fill(row, body, idAt, idAt + idLength, isDebounced);
    else jobHash.fill(row, body, idAt, idAt + idLength, false);
    row.span = jobSpan ?? (spanAt < 0 ? windowMs : span.ms);
    row.offset = offset;
    rows.add(row);
  }
}
